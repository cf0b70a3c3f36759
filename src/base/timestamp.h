/* timestamp.h -- times of the wall clock as text, by RFC 3339. The unit is milliseconds since 1970.
 * Nothing here reads a clock or the machine's time zone. */
#ifndef BASE_TIMESTAMP_H
#define BASE_TIMESTAMP_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* With its NUL. It is a struct so that timestamp_of(ms).text can be the argument of a call. */
struct timestamp {
    char text[sizeof "2026-11-21T02:07:00.123Z"];
};
/* In UTC. A time after the year 9999 is written as the last of that year. */
struct timestamp timestamp_of(uint64_t wall_ms);

/* Takes "2026-11-21T03:07:00.123+01:00", and the ways in which people and programs vary it:
 *
 * - "t" or a space for "T"; no fraction, or no seconds; a comma before the fraction.
 * - "Z", "z" or "UTC" for the offset; +0100 or +01; spaces before it.
 * - A space for "+", which is what a query makes of it.
 *
 * A part of a millisecond is dropped, a leap second is the last millisecond of its minute, and a
 * time before 1970 is 0. ERR_INVALID: *why has the cause, but no word of `text`. */
int timestamp_parse(struct view text, uint64_t *wall_ms, struct why *why);

#endif
