/* import_stream.h -- copies a snapshot from a stream to a file, for import.c. A snapshot's pages
 * are in no particular order, so the import needs random access. */
#ifndef ETCD_FILES_IMPORT_STREAM_H
#define ETCD_FILES_IMPORT_STREAM_H

#include "store/disk/dump_file.h"

/* Creates a temporary file without a name for `copy`, and writes the rest of `stream` to it.
 * `scratch` is the path with which `copy` was set up; it is used only to name the directory in
 * error messages. Returns 0, the error of `stream`, an error of file.h, or ERR_CORRUPT if the
 * stream continues far beyond the end of the snapshot. */
int import_stream_copy(struct reader *stream, struct dump_file *copy, const char *scratch, struct why *why);

#endif
