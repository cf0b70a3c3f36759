/* protobuf.h -- messages of proto3, driven by tables of their fields.
 *
 * The struct of a message has a member for each row of its table, in that order: an int64_t for
 * types up to PB_ENUMS, else a struct view of the input. A nested message stays encoded; its `data`
 * is NULL if it was not sent. */
#ifndef WIRE_PROTOBUF_H
#define WIRE_PROTOBUF_H

#include "base/bytes.h"

/* PB_SMALL has 32 bits. PB_ENUMS is a repeated enum, packed or not, with a bit for each value. */
enum pb_type { PB_INT, PB_SMALL, PB_BOOL, PB_ENUM, PB_ENUMS, PB_BYTES, PB_TEXT, PB_MESSAGE };

struct pb_field {
    unsigned number; /* 0 ends a table */
    enum pb_type type;
    const char *name;
    const struct pb_field *fields; /* of a PB_MESSAGE */
    const char *values;            /* the names of an enum from 0 on, with spaces between them */
    bool repeated;                 /* its view is a list for pb_take */
};

/* One field as it is encoded. `bytes.data` is NULL unless it has a length. */
struct pb_item {
    uint64_t number, value;
    struct view bytes;
};

bool pb_next(struct view *rest, struct pb_item *out); /* false: no valid one is left */

/* Unknown fields are skipped, and of one that comes twice the last counts. False: malformed. */
bool pb_decode(const struct pb_field *fields, struct view in, void *message);
bool pb_take(struct view *list, struct view *item);

/* Appends the fields that are not 0 or empty; of a repeated one a single item. */
void pb_encode(struct bytes *out, const struct pb_field *fields, const void *message);
size_t pb_size(const struct pb_field *fields, const void *message); /* that pb_encode appends */
void pb_put_number(struct bytes *out, unsigned number, uint64_t value);
/* Begins a field with so many bytes of content, which the caller appends. */
void pb_put_length(struct bytes *out, const struct pb_field *field, size_t size);
size_t pb_field_size(const struct pb_field *field, size_t content_size); /* with tag and length */

/* All that is appended between these two is the content of the field. */
size_t pb_open(struct bytes *out, const struct pb_field *field);
void pb_close(struct bytes *out, size_t opened);
const struct pb_field *pb_field(const struct pb_field *fields, const char *name); /* must exist */
void pb_nest(struct bytes *out, const struct pb_field *field, const void *message);
size_t pb_nested_size(const struct pb_field *field, const void *message); /* that pb_nest appends */

#endif
