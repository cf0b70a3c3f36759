/* diff.h -- prints the lines in which two texts differ, much as diff -u does. */
#ifndef CTL_IO_DIFF_H
#define CTL_IO_DIFF_H

#include "base/bytes.h"

struct diff_texts {
    struct view before, after;
};

/* Prints the diff. Each line is indented, and escaped for a terminal (visible.h). */
void diff_print(struct diff_texts texts);
/* Prints only the remarks about a byte-order mark (UTF-8 or UTF-16) and about CR LF, which editors
 * and git on Windows add silently. The values may be binary. */
void diff_print_encoding(struct diff_texts texts);

#endif
