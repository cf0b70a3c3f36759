/* from.h -- reads the backup that -from names, for get and ls. No server is asked. */
#ifndef CTL_BACKUP_FROM_H
#define CTL_BACKUP_FROM_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

/* Appends the value, and returns the key's revision. The first two end the process with EXIT_UNMET
 * if the backup has no such key. */
uint64_t from_read_key(const struct arguments *args, const struct operand *key, struct bytes *value);
void from_print_pairs(const struct arguments *args, const struct operand *prefix);
void from_print_keys(const struct arguments *args, const struct operand *prefix);

#endif
