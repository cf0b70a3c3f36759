/* watch_stream.h -- one watch request, whose response is delivered line by line. */
#ifndef CTL_PROCESS_WATCH_STREAM_H
#define CTL_PROCESS_WATCH_STREAM_H

#include <jansson.h>

#include "base/bytes.h"
#include "ctl/args/operand.h"
#include "ctl/client/client.h"

struct watch_stream {
    struct operand prefix;
    bool resumes;     /* if false, the stream begins with the existing keys */
    long revision;    /* if `resumes` is set, the stream begins after this revision */
    bool has_details; /* see "Details of changes" in raftd-http(7); it needs `resumes` */

    /* Set one of these. take_text gets the line unparsed, with its newline. */
    void (*take_line)(void *context, json_t *line); /* must not keep or release `line` */
    void (*take_text)(void *context, struct view line);
    void *context;
};

/* Reads the stream until it ends. Returns OUTCOME_DONE if the stream was established and later
 * interrupted. An incomplete line is dropped. */
enum outcome watch_stream_read(const struct watch_stream *stream, struct client *client);

#endif
