/* spool.h -- data of any size as one view: a file that is mapped, or a stream that is first kept in
 * a nameless file in TMPDIR. So raftctl can check all of it before it acts on any, and can send it
 * again to another member. A failure ends the process with EXIT_LOCAL_ERROR. */
#ifndef CTL_SPOOL_H
#define CTL_SPOOL_H

#include "base/bytes.h"

struct spool {
    const char *name; /* for messages */
    int fd;
    struct view content; /* after spool_read_file or spool_map */
};

/* The user's file; "-" is standard input. */
void spool_read_file(struct spool *s, const char *path);

/* An empty one, for a stream. spool_append fits `take` of struct http_request. */
void spool_open(struct spool *s);
void spool_append(void *spool, struct view piece);
void spool_map(struct spool *s);

void spool_close(struct spool *s);

#endif
