/* command_compression.h -- compresses the values that a command sets (compression.h). */
#ifndef WIRE_COMMAND_COMPRESSION_H
#define WIRE_COMMAND_COMPRESSION_H

#include "base/bytes.h"
#include "wire/command.h"

/* Updates c->value and c->plain_size. The value may then point into *buffer, which must be empty.
 * Values that are compressed already stay as they are. */
void command_compress(struct command *c, struct bytes *buffer);

#endif
