/* watch_lines.h -- the lines of a watch of the HTTP API, after its head and its listing. */
#ifndef API_KV_WATCH_LINES_H
#define API_KV_WATCH_LINES_H

#include <stdint.h>

#include "base/bytes.h"
#include "front/stream.h"

/* For http_reply_continue: streams the changes after x->watch_since of the keys that begin with
 * x->key, for as long as x->user may read them. */
extern const struct stream_protocol watch_lines_protocol;

/* The line that says that the client has had all changes up to that entry. */
void watch_lines_append_revision(struct bytes *out, uint64_t index);

#endif
