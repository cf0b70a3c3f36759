/* spool.h -- a "spool" presents data of any size as one contiguous range of memory. A regular file
 * is mapped into memory. A stream, such as a pipe, is first copied to an unnamed file in TMPDIR.
 * raftctl can thus validate all the data before acting on it, and can resend it to another member.
 * On failure, these functions exit with EXIT_LOCAL_ERROR. */
#ifndef CTL_IO_SPOOL_H
#define CTL_IO_SPOOL_H

#include "base/bytes.h"
#include "wire/reader.h"

struct spool {
    const char *name; /* the name to use in messages */
    int fd;
    int stream;        /* the descriptor that is still to be copied to `fd`, or -1 */
    uint64_t appended; /* bytes appended so far */
    bool is_in_memory; /* true if `fd` is in memory instead of a temporary file */
    /* All the data. It is set when a regular file is opened, and otherwise by spool_map. */
    struct view content;
};

/* Makes all later spools of this process use memory, so that their data reaches no disk. */
void spool_avoid_disk(void);

/* Opens the user's file, or standard input for "-". */
void spool_open_file(struct spool *s, const char *path);
/* Returns a reader that starts at the beginning of the user's file. The caller frees it. A stream
 * is copied only as far as it is read, so invalid input is detected even if the stream never
 * ends. */
struct reader *spool_reader(struct spool *s);

/* Opens an empty spool. spool_append adds data to it, and can be the callback that receives a
 * streamed HTTP response (client/http.h). */
void spool_open(struct spool *s);
void spool_append(void *spool, struct view piece);

/* Sets `content` to all the data. If the user's input is a stream, a reader must have reached its
 * end. */
void spool_map(struct spool *s);
/* Sets `content` to what spool_reader has read to its end: UTF-16 is converted to UTF-8. */
void spool_map_file(struct spool *s);
/* Closes `s`, which takes over the data of `other` and keeps its name. It is then mapped. */
void spool_replace(struct spool *s, struct spool *other);
void spool_close(struct spool *s);

#endif
