/* change_check.h -- checks a whole change file against its checksums and its name. */
#ifndef CTL_REBUILD_CHANGE_CHECK_H
#define CTL_REBUILD_CHANGE_CHECK_H

#include <stddef.h>

#include "ctl/archive_files/catalogue.h"

/* If the file is corrupt, it reports that, and updates the entry's health and reach. Exits if the
 * user may not read the file. */
void change_check_file(struct catalogue *c, size_t entry);
/* The same for a closed file, but faster, because it does not parse the changes. */
void change_check_checksums(struct catalogue *c, size_t entry);

#endif
