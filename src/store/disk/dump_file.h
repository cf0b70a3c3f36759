/* dump_file.h -- the file of a snapshot that a leader sends or a member receives. wire/dump.h
 * defines the format.
 *
 * A struct dump_file belongs to one thread at a time. A file that is open for reading stays
 * readable when it is replaced or removed. */
#ifndef STORE_DISK_DUMP_FILE_H
#define STORE_DISK_DUMP_FILE_H

#include <stdatomic.h>
#include <stdio.h>

#include "base/err.h"
#include "wire/reader.h"
#include "wire/snapshot_transfer.h"

struct dump_file;

struct dump_file *dump_file_new(const char *path); /* does not open the file yet */
/* Returns a dump_file without a file, which only counts the bytes passed to dump_file_append. */
struct dump_file *dump_file_new_counter(void);
void dump_file_free(struct dump_file *f);  /* closes the file; `f` may be NULL */
void dump_file_close(struct dump_file *f); /* does nothing if the file is not open */

/* Opens the file for reading. Unless `id` is NULL, *id is filled from the file's header and
 * trailer. The records are not checked. Returns 0, ERR_NOT_FOUND, ERR_CORRUPT, ERR_FORMAT or
 * ERR_IO. */
enum err dump_file_open(struct dump_file *f, struct dump_id *id);
/* Reads all `size` bytes, or returns ERR_CORRUPT or ERR_IO. */
enum err dump_file_read(struct dump_file *f, uint64_t offset, void *out, size_t size);
uint64_t dump_file_size(const struct dump_file *f);  /* 0 if the file is not open */
int dump_file_descriptor(const struct dump_file *f); /* -1 if the file is not open */
/* Drops the file's pages that are already on the disk from the kernel's page cache. */
void dump_file_drop_cache(struct dump_file *f);
/* These functions return a new reader for an open file, from its beginning, or for a stream that
 * stdio has not read from yet. The caller keeps ownership of the file or stream. */
struct reader *dump_file_reader(struct dump_file *f);
struct reader *dump_stream_reader(FILE *stream);

/* Creates or truncates the file, and opens it for writing. */
enum err dump_file_create(struct dump_file *f);
/* Creates the file for writing, without following links, so it is safe in a directory that others
 * write to. Returns ERR_EXISTS if the name exists. */
enum err dump_file_create_new(struct dump_file *f);
/* Makes writes to this file leave `bytes` bytes of the disk free, instead of DUMP_FILE_RESERVE. */
void dump_file_set_reserve(struct dump_file *f, uint64_t bytes);
/* Creates an unnamed file in the directory of `path`: no other process sees it, and it disappears
 * when it is closed. A crash during the call can leave an empty PATH.XXXXXX, which datadir_open
 * removes. */
enum err dump_file_create_nameless(struct dump_file *f);
enum dump_file_pace {
    DUMP_FILE_WAITS, /* the default: each write waits for the disk */
    /* Each write waits only for the previous write. This is faster, but leaves the disk no idle
     * time for the log. */
    DUMP_FILE_OVERLAPS,
    /* The kernel decides when to write. A short-lived file may never reach the disk, but any other
     * is written in bursts that delay the log. */
    DUMP_FILE_DEFERS
};
void dump_file_set_pace(struct dump_file *f, enum dump_file_pace pace);
/* Sets a function that is called after each write, with the bytes by which the file has grown. */
typedef void dump_file_observer(void *context, uint64_t added);
void dump_file_observe(struct dump_file *f, dump_file_observer *observer, void *context);
/* Opens the file if needed, and writes `bytes` at `offset`. The data is sent to the disk at the
 * file's pace, but is not durable yet. Sending the data early keeps dump_file_sync short, so that
 * it does not delay the syncs of other files.
 *
 * Returns ERR_NO_SPACE if the write would need the last few megabytes of the disk, which are
 * reserved for the log and the store. Such a write can be retried. The other error is ERR_IO. */
enum err dump_file_write(struct dump_file *f, uint64_t offset, struct view bytes);
/* Writes *bytes at the end of the file like dump_file_write, and empties *bytes. Returns
 * ERR_STOPPED if *cancel is true. */
enum err dump_file_append(struct dump_file *f, struct bytes *bytes, const atomic_bool *cancel);
enum err dump_file_sync(struct dump_file *f);
/* Syncs and closes the file, and renames it durably to `path`, replacing any older file. */
enum err dump_file_publish(struct dump_file *f, const char *path);

enum err dump_file_remove(const char *path); /* returns 0 if the file does not exist */

/* ---- incomplete snapshots ---- */

/* Reads the cluster id and the log position from the file's header, and ignores the rest of the
 * file. The errors are as for dump_file_open. */
enum err dump_file_peek(const char *path, uint64_t *cluster, struct raft_pos *pos);
/* Reads the whole file, and sets *whole to the length of its valid beginning. That part consists of
 * the header and the records, as far as they are complete and in order. It includes the trailer if
 * the trailer is correct. Returns ERR_STOPPED if *cancel becomes true. The other errors are
 * ERR_NOT_FOUND, ERR_FORMAT and ERR_IO. */
enum err dump_file_valid_size(const char *path, const atomic_bool *cancel, uint64_t *whole);

#endif
