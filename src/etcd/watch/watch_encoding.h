/* watch_encoding.h -- encodes the events of a watch in protobuf or in the gateway's JSON.
 *
 * A large event is sent in many parts. The encoder can therefore produce any byte range of an
 * event, called a "window". The bytes of a value that lie outside the window are skipped without
 * being encoded. */
#ifndef ETCD_WATCH_WATCH_ENCODING_H
#define ETCD_WATCH_WATCH_ENCODING_H

#include <stdint.h>

#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "wire/changes.h"
#include "wire/record.h"

struct watch_event {
    enum etcd_event_type type;
    struct record record;
    struct record previous; /* the key's record before the change, if the key existed */
};

/* A request to append the bytes begin..end of an encoded event to `out`. */
struct event_window {
    struct bytes *out;
    uint64_t begin, end;
    bool is_first; /* true if the event is the first in its response */
};

struct watch_encoding {
    /* Appends the bytes that precede the events of a response. The response continues with one or
     * more events, and ends with `tail`. `fields` holds all fields of the response except the
     * events, in protobuf. */
    void (*append_head)(struct view fields, struct bytes *out);
    /* Appends a window of the event. Returns the size of the whole event, regardless of the
     * window. */
    uint64_t (*append_event)(const struct watch_event *event, struct event_window window);
    const char *tail;
};

extern const struct watch_encoding watch_in_protobuf, watch_in_json;

/* Returns the event for a change. The event's views point to the change's data. */
struct watch_event watch_event_of(const struct key_change *change);
uint64_t watch_event_size(const struct watch_event *event); /* returns the size in protobuf */

#endif
