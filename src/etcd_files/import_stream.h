/* import_stream.h -- copies a snapshot from a stream to a file, for import.c. A snapshot's pages
 * are in no particular order, so the import needs random access. */
#ifndef ETCD_FILES_IMPORT_STREAM_H
#define ETCD_FILES_IMPORT_STREAM_H

#include "store/disk/dump_file.h"

/* Creates `copy` as an unnamed file, and fills it with the rest of `stream`. `scratch` is the path
 * of `copy`, for messages. Returns the error of `stream`, an error of file.h, or ERR_CORRUPT if the
 * stream continues far beyond the end of the snapshot. */
int import_stream_copy(struct reader *stream, struct dump_file *copy, const char *scratch, struct why *why);

#endif
