/* dump_file.h -- a snapshot in a file (format: wire/dump.h): the one that a leader sends, and the
 * one that a member receives.
 *
 * A struct dump_file belongs to one thread at a time. A file that is open for reading stays
 * readable when it is replaced or removed. */
#ifndef STORE_DISK_DUMP_FILE_H
#define STORE_DISK_DUMP_FILE_H

#include <stdatomic.h>
#include <stdio.h>

#include "wire/reader.h"
#include "wire/snapshot_transfer.h"

struct dump_file;

struct dump_file *dump_file_new(const char *path); /* opens nothing yet */
/* Has no file: dump_file_append only adds to its size. */
struct dump_file *dump_file_new_counter(void);
void dump_file_free(struct dump_file *f);  /* closes; NULL is fine */
void dump_file_close(struct dump_file *f); /* harmless if it is not open */

/* Opens the file for reading. *id (may be NULL) comes from header and trailer; the records are not
 * checked. ERR_NOT_FOUND, ERR_CORRUPT, ERR_FORMAT, ERR_IO. */
int dump_file_open(struct dump_file *f, struct dump_id *id);
int dump_file_read(struct dump_file *f, uint64_t offset, void *out,
                   size_t size);                    /* all of it, or ERR_CORRUPT, ERR_IO */
uint64_t dump_file_size(const struct dump_file *f); /* 0 if it is not open */
void dump_file_drop_cache(struct dump_file *f);     /* the kernel's, of what is on the disk */
/* A new reader of an open file from its beginning, or of a stream that stdio has not read
 * from. The caller keeps these. */
struct reader *dump_file_reader(struct dump_file *f);
struct reader *dump_stream_reader(FILE *stream);

/* Makes the file, or empties it, for writing. */
int dump_file_create(struct dump_file *f);
/* The same for a directory that others write to: it follows no link. ERR_EXISTS. */
int dump_file_create_new(struct dump_file *f);
/* Writes leave so many bytes of the disk free, in place of DUMP_FILE_RESERVE. */
void dump_file_set_reserve(struct dump_file *f, uint64_t bytes);
/* Makes a file without a name in the directory of `path`: no other process sees it, and it is gone
 * once closed. A crash during the call can leave PATH.XXXXXX, empty; datadir_open removes it. */
int dump_file_create_nameless(struct dump_file *f);
/* Opens the file if needed, and writes. The data has gone to the disk on return, so that a later
 * sync is short and delays no other, but it is not durable. ERR_NO_SPACE: some megabytes are
 * reserved for log and store; it can be tried again. ERR_IO. */
int dump_file_write(struct dump_file *f, uint64_t offset, struct view bytes);
/* The same at the end of the file; empties *bytes. ERR_STOPPED: *cancel is true. */
int dump_file_append(struct dump_file *f, struct bytes *bytes, const atomic_bool *cancel);
int dump_file_sync(struct dump_file *f);
/* Syncs, closes and renames to `path`, durably; replaces an older file. */
int dump_file_publish(struct dump_file *f, const char *path);

int dump_file_remove(const char *path); /* 0 if it is not there */

/* ---- incomplete snapshots ---- */

/* Reads the header only. Errors as for dump_file_open. */
int dump_file_peek(const char *path, uint64_t *cluster, struct raft_pos *pos);
/* Reads the whole file. *whole: how many bytes from its beginning are valid: header, complete
 * records in order, and the trailer if it is right. ERR_STOPPED: *cancel became true.
 * ERR_NOT_FOUND, ERR_FORMAT, ERR_IO. */
int dump_file_whole(const char *path, const atomic_bool *cancel, uint64_t *whole);

#endif
