/* watch_lines.h -- produces the lines that an HTTP watch sends after its headers and its initial
 * listing. */
#ifndef API_KV_WATCH_LINES_H
#define API_KV_WATCH_LINES_H

#include <stdint.h>

#include "base/bytes.h"
#include "front/stream.h"

/* A protocol for http_response_continue. It streams the changes after x->watch_since to the keys
 * that begin with x->key, for as long as x->user may read those keys. */
extern const struct stream_protocol watch_lines_protocol;

/* Appends the line that tells the client that it has received all changes up to the entry
 * `index`. */
void watch_lines_append_revision(struct bytes *out, uint64_t index);

#endif
