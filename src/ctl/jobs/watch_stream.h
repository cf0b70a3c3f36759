/* watch_stream.h -- one watch request, whose response is delivered line by line. */
#ifndef CTL_JOBS_WATCH_STREAM_H
#define CTL_JOBS_WATCH_STREAM_H

#include <jansson.h>
#include <stdbool.h>

#include "ctl/args/operand.h"
#include "ctl/client/client.h"

struct watch_stream {
    struct operand prefix;
    bool resumes;  /* false: the stream begins with the keys that exist */
    long revision; /* if it resumes: the stream begins after this revision */

    void (*take_line)(void *context, json_t *line); /* it borrows the line */
    void *context;
};

/* Returns OUTCOME_DONE when a stream has begun and has broken. An incomplete line is dropped. */
enum outcome watch_stream_read(const struct watch_stream *stream, struct client *client);

#endif
