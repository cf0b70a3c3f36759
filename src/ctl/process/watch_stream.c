/* The request of a watch, and the splitting of its response into lines. */
#include "ctl/process/watch_stream.h"

#include <string.h>

#include "base/text.h"
#include "ctl/client/fields.h"
#include "ctl/limits.h"

struct splitter {
    const struct watch_stream *stream;
    struct bytes line; /* the beginning of a line */
};

static void deliver_line(const struct splitter *s)
{
    if (s->stream->take_text != NULL) {
        s->stream->take_text(s->stream->context, bytes_view(&s->line));
        return;
    }
    json_auto_t *line = fields_parse(&s->line);
    s->stream->take_line(s->stream->context, line);
}

static void take_piece(void *context, struct view piece)
{
    struct splitter *s = context;

    while (piece.size > 0 && memchr(piece.data, '\n', piece.size) != NULL) {
        const struct view end_of_line = text_cut(&piece, '\n');

        bytes_append(&s->line, end_of_line.data, end_of_line.size);
        bytes_append_char(&s->line, '\n');
        deliver_line(s);
        bytes_reset(&s->line);
    }
    bytes_append(&s->line, piece.data, piece.size);
}

enum outcome watch_stream_read(const struct watch_stream *stream, struct client *client)
{
    struct splitter splitter = {.stream = stream, .line.limit = BYTES_NO_LIMIT};
    struct request r = {.http = {.take = take_piece, .context = &splitter, .limit_ms = WATCH_SILENCE_MAX_MS}};

    http_set_path(&r.http, "/db/?watch&prefix=%s", stream->prefix.encoded);
    if (stream->resumes)
        http_add_to_path(&r.http, "&since=%ld", stream->revision);
    if (stream->has_details)
        http_add_to_path(&r.http, "&details");
    const enum outcome outcome = client_request(client, &r);
    http_request_clear(&r.http);
    bytes_clear(&splitter.line);
    return outcome;
}
