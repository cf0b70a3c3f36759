/* from.h -- lets raftctl get and ls read keys from a backup file (-from FILE), without contacting a
 * server. */
#ifndef CTL_KEY_SETS_FROM_H
#define CTL_KEY_SETS_FROM_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/args/arguments.h"
#include "ctl/args/operand.h"

/* from_read_key appends the key's value to *value, and returns the key's revision. from_print_pairs
 * prints the keys with the prefix and their values, and from_print_keys prints only the keys.
 * from_read_key and from_print_pairs exit with EXIT_UNMET if the backup has no matching key. */
uint64_t from_read_key(const struct arguments *args, const struct operand *key, struct bytes *value);
void from_print_pairs(const struct arguments *args, const struct operand *prefix);
void from_print_keys(const struct arguments *args, const struct operand *prefix);

#endif
