/* right.h -- a right as the file of -users spells it (raftd-security(7)): "RIGHT" or
 * "RIGHT:PREFIX". Members read it, and raftctl writes no line that they would refuse. */
#ifndef WIRE_RIGHT_H
#define WIRE_RIGHT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "wire/limits.h"
#include "wire/record.h"

/* Each right includes those before it. Every user has RIGHT_STATUS. */
enum right { RIGHT_STATUS, RIGHT_READ, RIGHT_WRITE, RIGHT_ADMIN };

const char *right_name(enum right right);
/* *prefix is decoded into `buffer`; it is empty if the right is for all keys. False: `text` is no
 * right. */
bool right_parse(struct view text, enum right *right, uint8_t buffer[COMMAND_KEY_MAX], struct view *prefix);
/* A valid right whose prefix is hardly what was meant. */
struct right_doubt {
    const char *cause;  /* follows "a right has a prefix, in which" */
    const char *remedy; /* without quotation marks */
};
/* The first doubt about "RIGHT[,RIGHT...]"; NULL: there is none. */
const struct right_doubt *right_find_doubt(struct view rights);

#endif
