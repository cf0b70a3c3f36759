/* All but the values is short. It is appended whole, and then cut down to the window. A value comes
 * last in its record, since both encodings take fields in any order. */
#include "etcd/watch/watch_encoding.h"

#include <string.h>
#include <sys/param.h>

#include "etcd/kv/kv_response.h"
#include "etcd/message/message_json.h"
#include "wire/base64.h"
#include "wire/protobuf.h"

struct watch_event watch_event_of(const struct key_change *change)
{
    struct watch_event event = {.type = ETCD_EVENT_PUT, .record = change->record, .previous = change->previous};

    /* To etcd an expiry is a deletion, too. Either shows only the key and the revision. */
    if (change->kind != KEY_SET) {
        event.type = ETCD_EVENT_DELETE;
        event.record = (struct record){.key = change->record.key, .revision = change->record.revision};
    }
    return event;
}

/* ---- the window ---- */

struct writer {
    struct event_window window;
    size_t kept;     /* the size of window.out after the last cut */
    uint64_t offset; /* in the event, of the byte that is appended there */
};

struct overlap {
    uint64_t begin, end;
};

/* The part of the next `size` bytes that lies in the window, counted from the first of them. */
static struct overlap overlap_of(const struct writer *w, uint64_t size)
{
    const uint64_t end = w->offset + size;

    return (struct overlap){MIN(MAX(w->window.begin, w->offset), end) - w->offset,
                            MIN(MAX(w->window.end, w->offset), end) - w->offset};
}

/* Of the bytes that were appended since the last cut, those in the window stay. */
static void cut(struct writer *w)
{
    struct bytes *out = w->window.out;
    const size_t size = out->size - w->kept;
    const struct overlap part = overlap_of(w, size);

    if (part.begin > 0)
        memmove(out->data + w->kept, out->data + w->kept + part.begin, part.end - part.begin);
    out->size = w->kept + (part.end - part.begin);
    w->kept = out->size;
    w->offset += size;
}

static void write_value(struct writer *w, struct view value)
{
    struct overlap part;

    cut(w);
    part = overlap_of(w, value.size);
    bytes_append(w->window.out, value.data + part.begin, part.end - part.begin);
    w->kept = w->window.out->size;
    w->offset += value.size;
}

/* Encodes the groups that reach into the window. */
static void write_value_in_base64(struct writer *w, struct view value)
{
    const uint64_t size = howmany(value.size, BASE64_GROUP_BYTES) * BASE64_GROUP_CHARACTERS;
    uint64_t value_offset = 0, first_group = 0, begin = 0, end = 0;
    struct overlap part;

    cut(w);
    value_offset = w->offset;
    part = overlap_of(w, size);
    if (part.begin < part.end) {
        first_group = part.begin / BASE64_GROUP_CHARACTERS;
        begin = first_group * BASE64_GROUP_BYTES;
        end = MIN(howmany(part.end, BASE64_GROUP_CHARACTERS) * BASE64_GROUP_BYTES, value.size);
        w->offset += first_group * BASE64_GROUP_CHARACTERS;
        base64_encode(w->window.out, view_of(value.data + begin, end - begin));
        cut(w);
    }
    w->offset = value_offset + size;
}

static void append_all_but_value(struct bytes *out, const struct record *record)
{
    struct etcd_key_value kv = kv_response_key_value(record);

    kv.value.size = 0;
    pb_encode(out, etcd_key_value, &kv);
}

/* ---- protobuf ---- */

static void append_protobuf_head(struct view fields, struct bytes *out)
{
    bytes_append(out, fields.data, fields.size);
}

static void write_protobuf_record(struct writer *w, const char *name, const struct record *record)
{
    const struct etcd_key_value kv = kv_response_key_value(record);

    pb_put_length(w->window.out, pb_field(etcd_event, name), pb_size(etcd_key_value, &kv));
    append_all_but_value(w->window.out, record);
    if (record->value.size == 0)
        return;
    pb_put_length(w->window.out, pb_field(etcd_key_value, "value"), record->value.size);
    write_value(w, record->value);
}

static size_t content_size(const struct watch_event *event)
{
    size_t size = pb_size(etcd_event, &(struct etcd_event){.type = event->type});

    size += kv_response_record_size(pb_field(etcd_event, "kv"), &event->record);
    if (record_exists(&event->previous))
        size += kv_response_record_size(pb_field(etcd_event, "prev_kv"), &event->previous);
    return size;
}

uint64_t watch_event_size(const struct watch_event *event)
{
    return pb_field_size(pb_field(etcd_watch_response, "events"), content_size(event));
}

static uint64_t append_protobuf_event(const struct watch_event *event, struct event_window window)
{
    struct writer w = {.window = window, .kept = window.out->size};

    pb_put_length(window.out, pb_field(etcd_watch_response, "events"), content_size(event));
    pb_encode(window.out, etcd_event, &(struct etcd_event){.type = event->type});
    write_protobuf_record(&w, "kv", &event->record);
    if (record_exists(&event->previous))
        write_protobuf_record(&w, "prev_kv", &event->previous);
    cut(&w);
    return w.offset;
}

const struct watch_encoding watch_in_protobuf = {
    .append_head = append_protobuf_head, .append_event = append_protobuf_event, .tail = ""};

/* ---- JSON ---- */

static void append_json_head(struct view fields, struct bytes *out)
{
    unsigned last_field = 0;

    bytes_append_text(out, JSON_LINE_BEGIN);
    message_part_to_json(etcd_watch_response, fields, &last_field, out);
    bytes_append_text(out, ",\"events\":");
}

static void write_json_record(struct writer *w, const struct record *record)
{
    bytes_auto_t fields = {.limit = BYTES_NO_LIMIT};
    struct bytes *out = w->window.out;
    unsigned last_field = 0;

    append_all_but_value(&fields, record);
    message_part_to_json(etcd_key_value, bytes_view(&fields), &last_field, out);
    if (record->value.size > 0) {
        bytes_append_text(out, ",\"value\":\"");
        write_value_in_base64(w, record->value);
        bytes_append_char(out, '"');
    }
    message_end_json(etcd_key_value, last_field, out);
}

static uint64_t append_json_event(const struct watch_event *event, struct event_window window)
{
    struct writer w = {.window = window, .kept = window.out->size};

    bytes_append_char(window.out, window.is_first ? '[' : ',');
    bytes_append_text(window.out, event->type == ETCD_EVENT_DELETE ? "{\"type\":\"DELETE\",\"kv\":" : "{\"kv\":");
    write_json_record(&w, &event->record);
    if (record_exists(&event->previous)) {
        bytes_append_text(window.out, ",\"prev_kv\":");
        write_json_record(&w, &event->previous);
    }
    bytes_append_char(window.out, '}');
    cut(&w);
    return w.offset;
}

const struct watch_encoding watch_in_json = {
    .append_head = append_json_head, .append_event = append_json_event, .tail = "]}" JSON_LINE_END};
