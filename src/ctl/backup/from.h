/* from.h -- reads the backup that -from names, for get and ls, without contacting a server. */
#ifndef CTL_BACKUP_FROM_H
#define CTL_BACKUP_FROM_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/command_line.h"
#include "ctl/args/operand.h"

/* from_read_key appends the key's value and returns its revision. from_read_key and
 * from_print_pairs exit with EXIT_UNMET if the backup has no matching key. */
uint64_t from_read_key(const struct arguments *args, const struct operand *key, struct bytes *value);
void from_print_pairs(const struct arguments *args, const struct operand *prefix);
void from_print_keys(const struct arguments *args, const struct operand *prefix);

#endif
