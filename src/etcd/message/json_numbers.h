/* json_numbers.h -- parses integers in every notation that protobuf's JSON allows: 1000, 1000.0 and
 * 1e3.
 *
 * Parsing is exact, because a double has only 53 bits and would turn one lease ID into another. */
#ifndef ETCD_MESSAGE_JSON_NUMBERS_H
#define ETCD_MESSAGE_JSON_NUMBERS_H

#include <stdint.h>

#include "base/bytes.h"

/* Parses an integer. Returns false if the text is not a number, has a fraction, or is out of
 * range. */
bool json_numbers_parse(struct view text, int64_t *out);

/* Appends the JSON text to `out`, with each integer rewritten in plain digits and any other number
 * replaced by 0.5. This keeps the JSON parser (jansson) from rounding a number or rejecting it as
 * too large. The 0.5 is a placeholder, which no integer field accepts. */
void json_numbers_simplify(struct view json, struct bytes *out);

#endif
