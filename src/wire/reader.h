/* reader.h -- reads the records of a dump (dump.h) or of lines (pairs.h) from a file, a pipe, a
 * request or memory. It keeps one record at a time.
 *
 * The first error is sticky. A function that reads returns false at the end and after an error;
 * `err` tells which. Records are valid until the next call. A reader belongs to one thread. */
#ifndef WIRE_READER_H
#define WIRE_READER_H

#include "base/err.h"
#include "wire/auth/auth.h"
#include "wire/dump.h"

/* Gets at most `size` bytes, from r->received on. 0: the end, or an error, which it sets in *r. */
typedef size_t reader_source(struct reader *r, void *out, size_t size);

struct reader {
    reader_source *source; /* NULL: `rest` is all that is left */
    void *context;
    uint64_t size;             /* of the input; 0: unknown */
    uint64_t received, offset; /* bytes from the source, and bytes taken */
    struct view rest;          /* received and not taken */
    struct bytes buffer;

    int err;                   /* of the source, or as in dump.h and pairs.h */
    struct why fault;          /* its position and cause, without full stop */
    struct dump_header header; /* lines have only cluster and position, or 0 */
    uint64_t count, line;      /* records and lines read */
    uint64_t keys;             /* of those records: all but leases and staged ones */
    struct auth_census census; /* of the users that were read or passed over */
    bool in_lines;             /* the header of a backup in lines was read */
    bool has_old_leases;       /* see old_lease.h */
    bool ended;                /* the trailer was read */

    /* For dump.c and pairs_read.c: */
    struct bytes key;        /* of this line */
    struct record_name last; /* of the last record; a view of `last_key` */
    struct bytes last_key;
    struct checksum_stream *sum, *trimmed_sum;
    struct evp_md_ctx_st *seal; /* SHA-256 of the bytes taken; NULL: no seal may follow */
    uint64_t hash;              /* of the content so far */
    struct metadata rows_read;  /* only `kept` */
    struct auth_totals auth_read;
    struct history_place next_row; /* if the revision of the last row has another */
    bool staged;                   /* the records that follow are staged ... */
    uint64_t before_staged;        /* ... and so many were not */
    struct bytes texts, value;     /* decoded from a line, and from base64 */
};

struct reader *reader_new(reader_source *source, void *context, uint64_t size);
struct reader *reader_of_view(struct view all); /* does not copy it */
void reader_free(struct reader *r);

/* Whether the input is a file of bbolt, as etcd's snapshots are (etcd_files/import.h). It takes
 * nothing. */
#define READER_BBOLT_MAGIC 0xed0cdaedu
bool reader_has_bbolt(struct reader *r);
/* Reads the header of a backup in either form. A dump may be sealed. */
bool reader_begin_backup(struct reader *r);
/* The next record, after that or dump_read_header. Only an end without an error shows that the
 * records were right. */
bool reader_next(struct reader *r, struct record *out);

/* Receives until `rest` has `size` bytes, which moves it. False: there are fewer. */
bool reader_has(struct reader *r, size_t size);
struct view reader_take(struct reader *r, size_t size); /* from `rest` */
/* Makes `name` the last one. False: it is not greater than the one before. */
bool reader_ascends(struct reader *r, struct record_name name);
/* Sets the error, at the present line or byte. Returns false. */
bool reader_fail(struct reader *r, int err, const char *fault);

#endif
