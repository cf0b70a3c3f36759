/* fields.h -- reads single fields of a protobuf message that etcd has encoded.
 *
 * A missing field is 0 or empty, as in proto3. A field after a malformed one counts as missing. */
#ifndef ETCD_FILES_FIELDS_H
#define ETCD_FILES_FIELDS_H

#include "wire/protobuf.h"

/* Advances *rest past the next field with this number. Returns false if there is none. */
static inline bool field_take(struct view *rest, uint64_t number, struct pb_item *out)
{
    while (pb_next(rest, out)) {
        if (out->number == number)
            return true;
    }
    return false;
}

static inline uint64_t field_number(struct view message, uint64_t number)
{
    struct pb_item item;

    return field_take(&message, number, &item) ? item.value : 0;
}

static inline struct view field_bytes(struct view message, uint64_t number)
{
    struct pb_item item;

    return field_take(&message, number, &item) ? item.bytes : view_of(NULL, 0);
}

static inline void field_append(struct bytes *message, unsigned number, struct view content)
{
    pb_put_length(message, &(struct pb_field){.number = number}, content.size);
    bytes_append(message, content.data, content.size);
}

#endif
