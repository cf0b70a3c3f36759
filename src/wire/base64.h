/* base64.h -- base64 with padding [RFC 4648 4], for inputs of less than 1 GB. All functions append
 * their result to `out`. */
#ifndef WIRE_BASE64_H
#define WIRE_BASE64_H

#include "base/bytes.h"

/* Each group of three bytes becomes four characters. */
#define BASE64_GROUP_BYTES      3
#define BASE64_GROUP_CHARACTERS 4

void base64_encode(struct bytes *out, struct view in);
/* Decodes strictly. Returns false if base64_encode could not have produced `in`, or if `out` does
 * not have space for twice the size of `in`. */
bool base64_decode(struct bytes *out, struct view in);
/* Decodes like base64_decode, but also accepts the URL alphabet [RFC 4648 5], line breaks, missing
 * padding, and unused bits that are not 0. Returns false for any other invalid input. */
bool base64_decode_tolerantly(struct bytes *out, struct view in);

#endif
