/* base_file.h -- reads a base backup of an archive, and checks it against its checksums and its
 * name. Only the end of the file shows that it is intact. */
#ifndef CTL_REBUILD_BASE_FILE_H
#define CTL_REBUILD_BASE_FILE_H

#include <stddef.h>

#include "ctl/archive_files/catalogue.h"
#include "store/disk/dump_file.h"
#include "wire/reader.h"
#include "wire/record.h"

struct base_file {
    const char *directory;
    struct catalogue_entry *entry;
    struct dump_file *file;
    struct reader *in;    /* has the header, and the first error */
    struct record record; /* the current key or lease, if `has_record` */
    bool has_record;
};

/* Reads the header. Exits if the user may not read the file. */
void base_file_open(struct base_file *b, struct catalogue *c, size_t entry);
void base_file_advance(struct base_file *b);
/* Reads the remaining records, and returns whether the file is intact. */
bool base_file_finish(struct base_file *b);
/* If an error has occurred, it reports that, and marks the file's entry as unusable. */
void base_file_close(struct base_file *b);

/* Does all of the above, and returns whether the file is intact. */
bool base_file_check(struct catalogue *c, size_t entry);

#endif
