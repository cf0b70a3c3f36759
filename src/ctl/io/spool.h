/* spool.h -- data of any size as one view: a file that is mapped, or a stream that is first kept in
 * a nameless file in TMPDIR. So raftctl can check all of it before it acts on any, and can send it
 * again to another member. A failure ends the process with EXIT_LOCAL_ERROR. */
#ifndef CTL_IO_SPOOL_H
#define CTL_IO_SPOOL_H

#include "base/bytes.h"
#include "wire/reader.h"

struct spool {
    const char *name; /* for messages */
    int fd;
    int stream;          /* that is still to be copied to `fd`; -1: none */
    uint64_t appended;   /* bytes */
    bool is_in_memory;   /* for want of a directory */
    struct view content; /* of a regular file at once; else after spool_map */
};

/* The user's file; "-" is standard input. */
void spool_open_file(struct spool *s, const char *path);
/* Reads that file from its beginning; the caller frees the reader. A stream is copied only as far
 * as it is read, so an invalid one need not end. */
struct reader *spool_reader(struct spool *s);

/* An empty one, for a stream. spool_append fits `take` of struct http_request. */
void spool_open(struct spool *s);
void spool_append(void *spool, struct view piece);

/* Makes `content` all of the data. A reader must have come to the end of the user's stream. */
void spool_map(struct spool *s);
void spool_close(struct spool *s);

#endif
