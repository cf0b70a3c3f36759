/* etcd_file.h -- code that raftd restore and raftd verify share for an etcd snapshot
 * (etcd_files/import.h): opening the file, printing progress, and reporting what is left out. */
#ifndef CMD_OFFLINE_ETCD_FILE_H
#define CMD_OFFLINE_ETCD_FILE_H

#include <stdio.h>

#include "etcd_files/import.h"

struct etcd_file_source {
    const char *name; /* the name to use in messages */
    FILE *stream;
    struct reader *peeked; /* a reader of `stream` that has not consumed anything yet */
    const char *scratch;   /* the path prefix for temporary files */
};

struct etcd_file;

/* Starts converting the snapshot to raftd's own backup format, a "dump". etcd_file_reader returns a
 * reader for that dump, whose header has already been read. The reader also holds any error.
 * Progress, and any keys that exceed raftd's limits, are printed to stderr. The caller still owns
 * the source. */
struct etcd_file *etcd_file_open(const struct etcd_file_source *source);
void etcd_file_close(struct etcd_file *f); /* `f` may be NULL */
struct reader *etcd_file_reader(struct etcd_file *f);

/* Returns a summary of the import. Call it when reading has ended, before printing anything
 * else. */
const struct import_info *etcd_file_finish(struct etcd_file *f);
/* Prints a warning if the file has no checksum. Also prints a warning if the data came from a raftd
 * export and was later changed by etcd. In that case, a restore omits the exported tokens, rate
 * limits and lease owners. */
void etcd_file_print_warnings(const struct import_info *info);
/* Prints what a restore leaves out and what it imports, and then calls etcd_file_print_warnings. */
void etcd_file_print_notes(const struct import_info *info);

/* Returns whether `path` is an etcd data directory. If so, prints a line to stderr that names the
 * file to use instead. */
bool etcd_file_refuse_directory(const char *path);

#endif
