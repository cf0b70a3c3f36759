/* zone.h -- this machine's time zone, and the zones that the user names in a time.
 *
 * A UTC time is in milliseconds since 1970. A local time is in the same unit: it is the UTC time
 * plus the zone's offset. For example, 12:00 UTC is the local time 14:00 in the zone +02:00. */
#ifndef CTL_ARGS_ZONE_H
#define CTL_ARGS_ZONE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Returns whether TZ is unset or names a known zone. The C library silently treats any other value
 * as UTC. */
bool zone_is_found(void);

/* Returns the last word of the text that looks like a zone ("CET", "utc", "-03", "+05:30"), or an
 * empty view. */
struct view zone_find_word(const char *text);

/* These convert between UTC and the local time of the zone that `word` names. An empty `word` means
 * this machine's zone. On ERR_INVALID, *why is a message to print after the name of the option that
 * gave the time. */
enum err zone_local_to_utc(struct view word, uint64_t local_ms, uint64_t *utc_ms, struct why *why);
uint64_t zone_utc_to_local(struct view word, uint64_t utc_ms);

#endif
