/* protobuf.h -- encodes and decodes proto3 messages, driven by tables of their fields.
 *
 * A message's struct has one member for each row of its table, in the same order. The member is an
 * int64_t for the types up to PB_ENUMS, and otherwise a struct view of the input. A nested message
 * stays encoded, and its `data` is NULL if it was not sent. */
#ifndef WIRE_PROTOBUF_H
#define WIRE_PROTOBUF_H

#include "base/bytes.h"

/* PB_SMALL has 32 bits. PB_ENUMS is a repeated enum, packed or not, with a bit for each value. */
enum pb_type { PB_INT, PB_SMALL, PB_BOOL, PB_ENUM, PB_ENUMS, PB_BYTES, PB_TEXT, PB_MESSAGE };

struct pb_field {
    unsigned number; /* 0 ends a table */
    enum pb_type type;
    const char *name;
    const struct pb_field *fields; /* the table of a PB_MESSAGE */
    const char *values;            /* an enum's names from value 0 on, separated by spaces */
    bool repeated;                 /* the field's view is a list for pb_take */
};

/* One encoded field. `bytes.data` is NULL unless the field is length-delimited. */
struct pb_item {
    uint64_t number, value;
    struct view bytes;
};

/* Decodes the next field and advances *rest. Returns false if no valid field is left. */
bool pb_next(struct view *rest, struct pb_item *out);

/* Decodes a message. Unknown fields are skipped, and if a field occurs twice, the last value wins.
 * Returns false if the input is malformed. */
bool pb_decode(const struct pb_field *fields, struct view in, void *message);
bool pb_take(struct view *list, struct view *item);

/* Appends the fields that are not 0 or empty. A repeated field is written as a single item. */
void pb_encode(struct bytes *out, const struct pb_field *fields, const void *message);
/* Returns the number of bytes that pb_encode would append. */
size_t pb_size(const struct pb_field *fields, const void *message);
void pb_put_number(struct bytes *out, unsigned number, uint64_t value);
/* Appends the tag and length of a field. The caller then appends `size` bytes of content. */
void pb_put_length(struct bytes *out, const struct pb_field *field, size_t size);
/* Returns the encoded size of a field, including its tag and length. */
size_t pb_field_size(const struct pb_field *field, size_t content_size);

/* pb_open begins a field, and pb_close ends it. The bytes appended in between are its content. */
size_t pb_open(struct bytes *out, const struct pb_field *field);
void pb_close(struct bytes *out, size_t opened);
/* Returns the field called `name`, which must exist. */
const struct pb_field *pb_field(const struct pb_field *fields, const char *name);
void pb_nest(struct bytes *out, const struct pb_field *field, const void *message);
/* Returns the number of bytes that pb_nest would append. */
size_t pb_nested_size(const struct pb_field *field, const void *message);

#endif
