/* watch_encoding.h -- the bytes of a watch's events, in protobuf or in the gateway's JSON.
 *
 * A client may take an event in many parts, so any window of its bytes can be made, at a cost that
 * does not grow with the values outside the window. */
#ifndef ETCD_WATCH_WATCH_ENCODING_H
#define ETCD_WATCH_WATCH_ENCODING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "etcd/message/messages.h"
#include "wire/changes.h"
#include "wire/record.h"

struct watch_event {
    enum etcd_event_type type;
    struct record record;
    struct record previous; /* it may not exist */
};

/* The bytes begin..end of an event are appended to `out`. */
struct event_window {
    struct bytes *out;
    uint64_t begin, end;
    bool is_first; /* the event is the first of its response */
};

struct watch_encoding {
    /* A response is its head, one event or more, and the tail. `fields` has all of it but the
     * events, in protobuf. */
    void (*append_head)(struct view fields, struct bytes *out);
    /* Returns the size of the whole event, which does not depend on the window. */
    uint64_t (*append_event)(const struct watch_event *event, struct event_window window);
    const char *tail;
};

extern const struct watch_encoding watch_in_protobuf, watch_in_json;

/* With views of the change. */
struct watch_event watch_event_of(const struct key_change *change);
uint64_t watch_event_size(const struct watch_event *event); /* in protobuf */

#endif
