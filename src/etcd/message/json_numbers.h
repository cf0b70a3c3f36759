/* json_numbers.h -- integers in each notation that protobuf's JSON allows: 1000, 1000.0 and 1e3.
 *
 * They are read exactly. A double has 53 bits, and would turn the id of a lease into another. */
#ifndef ETCD_MESSAGE_JSON_NUMBERS_H
#define ETCD_MESSAGE_JSON_NUMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/* False: the text is no number, has a fraction, or does not fit. */
bool json_numbers_parse(struct view text, int64_t *out);

/* Appends the JSON text with each such integer in plain digits, and with 0.5 in the place of any
 * other number. jansson then neither rounds a number nor refuses it for its size. */
void json_numbers_simplify(struct view json, struct bytes *out);

#endif
