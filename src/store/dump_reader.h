/* dump_reader.h -- reads the records of a snapshot file (wire/dump.h) one by one, in constant
 * memory.
 *
 * A struct dump_reader belongs to one thread at a time. */
#ifndef STORE_DUMP_READER_H
#define STORE_DUMP_READER_H

#include "store/dump_file.h"
#include "wire/dump.h"

struct dump_reader;

/* Begins at the start of `f`, which must be open when it is read. The caller keeps `f`. */
struct dump_reader *dump_reader_new(struct dump_file *f);
void dump_reader_free(struct dump_reader *r); /* NULL is fine */
/* Reads the next step: DUMP_HEADER once, DUMP_RECORD for each record, DUMP_END when all was read
 * and the checksum is right. *record is valid until the next call. ERR_CORRUPT, ERR_FORMAT: see
 * dump_reader_fault. ERR_IO. */
int dump_reader_next(struct dump_reader *r, enum dump_step *step, struct record *record);
/* The same for the next record; ERR_NOT_FOUND in place of DUMP_END. */
int dump_reader_record(struct dump_reader *r, struct record *record);
const struct dump_header *dump_reader_header(const struct dump_reader *r); /* after DUMP_HEADER */

/* After an error: a description without full stop, and the byte of the file where it was found. */
const char *dump_reader_fault(const struct dump_reader *r);
uint64_t dump_reader_offset(const struct dump_reader *r);

#endif
