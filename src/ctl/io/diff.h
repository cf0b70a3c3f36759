/* diff.h -- prints the lines in which two texts differ, much as diff -u does. */
#ifndef CTL_IO_DIFF_H
#define CTL_IO_DIFF_H

#include "base/bytes.h"

struct diff_texts {
    struct view before, after;
};

/* Compares `texts`, but prints the corresponding lines of `shown`, which are masked versions of
 * them. A changed secret thus appears as a changed line. Each line is indented, and escaped for a
 * terminal (visible.h). */
void diff_print_as(struct diff_texts texts, struct diff_texts shown);
/* Prints no diff, but only remarks about a byte-order mark (UTF-8 or UTF-16) or CR LF line endings
 * in the texts. Editors and git on Windows add these silently. The texts may be binary. */
void diff_print_encoding(struct diff_texts texts);

#endif
