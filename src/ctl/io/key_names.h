/* key_names.h -- collects the keys or files that have a problem, and names the first few. */
#ifndef CTL_IO_KEY_NAMES_H
#define CTL_IO_KEY_NAMES_H

#include <stdint.h>

#include "base/bytes.h"
#include "ctl/limits.h"

/* All zeros is the empty collection. It needs no clearing. */
struct key_names {
    uint64_t count;
    /* Percent-encoded, as in "a, b and 7 more". */
    char text[KEY_NAMES_TEXT_SIZE];
    size_t listed_size; /* of the text before " and 7 more" */
};

void key_names_add(struct key_names *names, struct view key);

#endif
