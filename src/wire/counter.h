/* counter.h -- a counter is a key whose value is a signed 64-bit integer in decimal.
 * COMMAND_INCREMENT adds to it.
 *
 * Every member must reach the same result, so the set of values that are numbers is part of the
 * store's format. */
#ifndef WIRE_COUNTER_H
#define WIRE_COUNTER_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "wire/record.h"

enum counter_outcome {
    COUNTER_DONE,
    COUNTER_NOT_A_NUMBER,
    COUNTER_OVERFLOW,
    COUNTER_OLD_FORMAT /* the cluster does not have FORMAT_COMPRESSED yet; only from the service */
};

struct counter_text {
    char text[sizeof "-9223372036854775808"];
};

/* Parses digits with an optional sign. It ignores what editors and echo add: surrounding white
 * space, and UTF-8's byte-order mark. Fails with ERR_INVALID, or ERR_TOO_LONG beyond 64 bits. */
enum err counter_parse(struct view text, int64_t *out);
struct counter_text counter_text_of(int64_t number);
/* Sets *sum to the value of `old` plus `delta`. A record that does not exist counts as 0. */
enum counter_outcome counter_add(const struct record *old, int64_t delta, int64_t *sum);
/* Returns the message for a refusal. It never contains the value, which may be a secret. */
const char *counter_outcome_text(enum counter_outcome outcome);

#endif
