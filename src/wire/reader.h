/* reader.h -- reads the records of a dump (dump.h) or of JSON Lines (jsonl.h) from a file, a pipe,
 * a request or memory. It keeps one record at a time.
 *
 * The first error is sticky. A function that reads returns false at the end and after an error;
 * `err` tells which. Records are valid until the next call. A reader belongs to one thread. */
#ifndef WIRE_READER_H
#define WIRE_READER_H

#include "base/err.h"
#include "base/unicode.h"
#include "wire/auth/auth.h"
#include "wire/dump.h"

/* A callback that supplies the input. It reads at most `size` bytes, starting at the offset
 * r->received, and returns their number. It returns 0 at the end, or after setting an error in
 * *r. */
typedef size_t reader_source(struct reader *r, void *out, size_t size);

struct reader {
    reader_source *source; /* NULL: `rest` holds all the remaining input */
    void *context;
    /* If set, it is called after each call of `source`, to show progress. */
    void (*on_receive)(void *observer, const struct reader *r);
    void *observer;
    uint64_t size;             /* the size of the input; 0: unknown */
    uint64_t received, offset; /* bytes received from the source, and bytes consumed */
    struct view rest;          /* bytes received but not yet consumed */
    struct bytes buffer;
    struct reader *encoded;     /* the reader of the UTF-16 that this one converts, or NULL */
    enum unicode_mark encoding; /* of that file */

    enum err err;   /* the first error, from the source or from decoding; 0: none */
    struct why why; /* the error's position and cause, without a full stop */
    /* The input's header. JSON Lines set only `cluster` and `position`, which may be 0. */
    struct dump_header header;
    uint64_t count, line; /* records and lines read */
    /* The number of keys read. Leases, and the keys of an unfinished restore, are not counted. */
    uint64_t keys;
    struct auth_census census; /* the users, roles and rate limits read or skipped so far */
    bool in_lines;             /* true if the header of a JSON Lines backup has been read */
    /* True if the input stores leases under special keys (old/old_lease.h). */
    bool has_old_leases;
    bool ended; /* true if the trailer has been read */

    /* For dump.c and jsonl_read.c: */
    struct bytes key;        /* the key of the current line */
    struct record_name last; /* the name of the last record; it points into `last_key` */
    struct bytes last_key;
    struct checksum_stream *sum, *trimmed_sum;
    /* The SHA-256 of the bytes consumed, for checking the checksum that may follow a backup's
     * trailer (the "seal" in dump.h). NULL if this input cannot have a seal. */
    struct evp_md_ctx_st *seal;
    uint64_t hash; /* the hash of the content read so far */
    /* rows_read.kept is the total size and hash of the history rows read so far. The struct's other
     * fields are unused. */
    struct metadata rows_read;
    struct auth_totals auth_read;
    /* The expected position of the next history row, for checking the order of the rows. The first
     * row of a later revision is also accepted. */
    struct history_position next_row;
    bool staged;            /* true if the records that follow belong to an unfinished restore */
    uint64_t before_staged; /* the number of records before those of the unfinished restore */
    /* Buffers for a line's decoded strings, and for a base64 or compressed value. */
    struct bytes texts, value;
};

struct reader *reader_new(reader_source *source, void *context, uint64_t size);
/* Returns a reader for bytes in memory, without copying them. */
struct reader *reader_of_view(struct view all);
/* Takes over a new reader of a user's file. The result reads the same bytes, unless the file is
 * UTF-16 with a byte-order mark. It then reads the text in UTF-8, whose size is unknown. */
struct reader *reader_of_file(struct reader *bytes);
void reader_free(struct reader *r);

/* The magic number that identifies a bbolt file. */
#define READER_BBOLT_MAGIC 0xed0cdaedu
/* Bytes from the start of the file to the end of the magic number. */
#define READER_BBOLT_MAGIC_END 20u
/* Returns whether the input is a bbolt file, such as an etcd snapshot (etcd_files/import.h). It
 * consumes no input. */
bool reader_has_bbolt(struct reader *r);
/* Reads the header of a backup, which is either JSON Lines or a dump. A dump may have a SHA-256
 * appended. */
bool reader_begin_backup(struct reader *r);
/* Reads the next record, after reader_begin_backup or dump_read_header. The checksum is at the end
 * of the input, so do not trust any record until the reader has reached the end without an
 * error. */
bool reader_next(struct reader *r, struct record *out);
/* Works like reader_next, but leaves the compressed values of a snapshot as they are. */
bool reader_next_stored(struct reader *r, struct record *out);

/* Receives input until `rest` has at least `size` bytes, which may move `rest` in memory. Returns
 * false if fewer bytes are available. */
bool reader_has(struct reader *r, size_t size);
/* Consumes and returns the first `size` bytes of `rest`. */
struct view reader_take(struct reader *r, size_t size);
/* Stores `name` in r->last. Returns false if it is not greater than the previous name. */
bool reader_ascends(struct reader *r, struct record_name name);
/* Sets r->err, and sets r->why to `error` with the current line number or byte offset. Returns
 * false. */
bool reader_fail(struct reader *r, enum err err, const char *error);

#endif
