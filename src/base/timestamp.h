/* timestamp.h -- formats and parses wall-clock times according to RFC 3339. The unit is
 * milliseconds since 1970. Nothing here reads a clock or the machine's time zone. */
#ifndef BASE_TIMESTAMP_H
#define BASE_TIMESTAMP_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* A formatted time, with its NUL. It is a struct so that timestamp_of(ms).text can be the argument
 * of a call. */
struct timestamp {
    char text[sizeof "2026-11-21T02:07:00.123Z"];
};
/* Formats a time in UTC. A time after the year 9999 is written as the end of that year. */
struct timestamp timestamp_of(uint64_t wall_ms);

/* Parses a time such as "2026-11-21T03:07:00.123+01:00". It also accepts these variations:
 *
 * - The "T" may be a "t" or a space.
 * - The fraction or the seconds may be omitted. A comma may replace the decimal point.
 * - The offset may be "Z", "z" or "UTC", or have the form +0100 or +01. Spaces may precede it.
 * - The "+" may be a space, as produced by decoding a URL query.
 *
 * A fraction of a millisecond is dropped, a leap second is the last millisecond of its minute, and
 * a time before 1970 is 0. On ERR_INVALID, *why states the cause without quoting `text`. */
enum err timestamp_parse(struct view text, uint64_t *wall_ms, struct why *why);

#endif
