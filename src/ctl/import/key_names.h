/* key_names.h -- collects the keys that have one problem, and names the first ones in a message. */
#ifndef CTL_IMPORT_KEY_NAMES_H
#define CTL_IMPORT_KEY_NAMES_H

#include <stddef.h>

#include "base/bytes.h"

/* Initialize it with {}. */
struct key_names {
    size_t count;
    char *text; /* such as "a, b, ..."; NULL if `count` is 0 */
};

void key_names_add(struct key_names *names, struct view key);
void key_names_clear(struct key_names *names);

#endif
