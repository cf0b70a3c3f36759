/* archive_open.h -- opens an archive for reading.
 *
 * An archiver may be writing to the directory meanwhile. It only adds to its open file, so all that
 * was valid when the directory was read stays so, unless it expires. */
#ifndef CTL_ARCHIVE_FILES_ARCHIVE_OPEN_H
#define CTL_ARCHIVE_FILES_ARCHIVE_OPEN_H

#include <stdint.h>

#include "ctl/archive_files/catalogue.h"

/* Initializes *c with the files of `directory`, and finds how far each open change file leads.
 * Unless `cluster` is 0, the files of other clusters are left out. Exits if the directory cannot be
 * read, or has no such file. */
void archive_open(struct catalogue *c, const char *directory, uint64_t cluster);

#endif
