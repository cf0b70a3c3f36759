/* watch_lines.h -- produces the lines that an HTTP watch sends after its headers and its initial
 * listing. */
#ifndef API_KV_WATCH_LINES_H
#define API_KV_WATCH_LINES_H

#include <stdint.h>

#include "base/bytes.h"
#include "front/stream.h"

/* The callbacks with which http_response_continue streams the body of a watch's response. The body
 * has the changes to the keys that begin with x->key, starting after the index x->watch_since. The
 * stream continues for as long as x->user may read those keys. */
extern const struct stream_protocol watch_lines_protocol;

/* Appends the line that tells the client that it has received all changes up to the entry
 * `index`. */
void watch_lines_append_revision(struct bytes *out, uint64_t index);

#endif
