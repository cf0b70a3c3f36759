/* dump_writer.h -- writes a snapshot file (wire/dump.h): header, records in order of their keys,
 * trailer.
 *
 * A struct dump_writer belongs to one thread at a time. */
#ifndef STORE_DUMP_WRITER_H
#define STORE_DUMP_WRITER_H

#include <stdatomic.h>

#include "store/dump_file.h"
#include "wire/dump.h"

struct dump_writer;

/* Sleeps twice as long as the work took that began at `began` (clock_now_ms), within limits, so
 * that disk and processor are free for others most of the time. */
void dump_rest_since(uint64_t began);

/* Writes to `file`, which must be empty and open for writing; the caller keeps it. Pauses after
 * each piece, and ends with ERR_STOPPED once *cancel is true. `cancel` NULL: no pauses, for when
 * nothing else needs the disk. */
struct dump_writer *dump_writer_new(struct dump_file *file, const atomic_bool *cancel);
void dump_writer_free(struct dump_writer *w); /* NULL is fine; the file may then be incomplete */
void dump_writer_header(struct dump_writer *w, const struct dump_header *h);
void dump_writer_staged(struct dump_writer *w); /* dump_encode_staged */
/* ERR_NO_SPACE, ERR_IO, ERR_STOPPED */
int dump_writer_record(struct dump_writer *w, const struct record *r);
int dump_writer_end(struct dump_writer *w, struct dump_id *out); /* no sync; `out` may be NULL */

#endif
