/* base64.h -- base64 with padding [RFC 4648 4], of less than 1 GB. All functions append. */
#ifndef WIRE_BASE64_H
#define WIRE_BASE64_H

#include <stdbool.h>

#include "base/bytes.h"

/* Each group of three bytes becomes four characters. */
#define BASE64_GROUP_BYTES      3
#define BASE64_GROUP_CHARACTERS 4

void base64_encode(struct bytes *out, struct view in);
/* False: `in` is not what encoding gives, or `out` has no room for twice its size. */
bool base64_decode(struct bytes *out, struct view in);
/* Also takes the alphabet for URLs [RFC 4648 5], line breaks, a missing padding, and unused bits
 * that are not 0. False: it is no base64 even so. */
bool base64_decode_tolerantly(struct bytes *out, struct view in);

#endif
