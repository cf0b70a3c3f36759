/* etcd_file.h -- what raftd restore and raftd verify share for a snapshot of etcd
 * (etcd_files/import.h): getting at the file, the lines of progress, and the report of what is
 * left out. */
#ifndef CMD_ETCD_FILE_H
#define CMD_ETCD_FILE_H

#include <stdio.h>

#include "etcd_files/import.h"

struct etcd_file_source {
    const char *name; /* for messages */
    FILE *stream;
    struct reader *peeked; /* of the stream; nothing is taken from it yet */
    const char *scratch;   /* for file_create_nameless */
};

struct etcd_file;

/* Reads the file up to the header of its dump. Errors are those of its reader. Progress, and the
 * keys beyond the limits, go to stderr. The source stays the caller's. */
struct etcd_file *etcd_file_open(const struct etcd_file_source *source);
void etcd_file_close(struct etcd_file *f); /* NULL is fine */
struct reader *etcd_file_reader(struct etcd_file *f);

/* When the reading is over, and before anything else is printed. */
const struct import_facts *etcd_file_finish(struct etcd_file *f);
/* Prints what a restore leaves out, and what the user has to know. */
void etcd_file_print_notes(const struct import_facts *facts);

/* Whether that is the data directory of an etcd. Then a line on stderr names the file to take. */
bool etcd_file_refuse_directory(const char *path);

#endif
