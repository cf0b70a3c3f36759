/* base64.h -- base64 with padding [RFC 4648 4], of less than 1 GB. Both functions append. */
#ifndef WIRE_BASE64_H
#define WIRE_BASE64_H

#include <stdbool.h>

#include "base/bytes.h"

void base64_encode(struct bytes *out, struct view in);
/* False: `in` is not what encoding gives, or `out` has no room for twice its size. */
bool base64_decode(struct bytes *out, struct view in);

#endif
