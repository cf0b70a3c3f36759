/* protobuf.h -- encodes and decodes proto3 messages, driven by tables of their fields.
 *
 * Each message type has a table, which is an array of struct pb_field, and a C struct for its
 * decoded form. The struct has one member for each field in the table, in the same order. The
 * member is an int64_t for the types PB_INT to PB_ENUMS, and otherwise a struct view that points
 * into the input. A nested message is not decoded: its view holds the encoded bytes, and has a NULL
 * `data` if the message was not sent. */
#ifndef WIRE_PROTOBUF_H
#define WIRE_PROTOBUF_H

#include "base/bytes.h"

/* The type of a field. PB_INT is a 64-bit integer, and PB_SMALL a 32-bit integer. PB_ENUMS is a
 * repeated enum, in either packed or unpacked encoding. It is decoded into a bit mask, with the bit
 * 1 << N set for each value N. */
enum pb_type { PB_INT, PB_SMALL, PB_BOOL, PB_ENUM, PB_ENUMS, PB_BYTES, PB_TEXT, PB_MESSAGE };

struct pb_field {
    unsigned number; /* the field number; 0 marks the end of a table */
    enum pb_type type;
    const char *name;
    const struct pb_field *fields; /* for a PB_MESSAGE: the table of the nested message */
    /* For an enum: the names of the values 0, 1, ..., separated by spaces. */
    const char *values;
    /* True for a repeated field, whose items are read with pb_take. */
    bool repeated;
};

/* One field as it occurs in the input, with its field number. A varint field has its content in
 * `value`, and a NULL `bytes.data`. A length-delimited field has its content in `bytes`. */
struct pb_item {
    uint64_t number, value;
    struct view bytes;
};

/* Decodes the next field and advances *rest. Returns false if no valid field is left. */
bool pb_next(struct view *rest, struct pb_item *out);

/* Decodes `in` into `message`, the struct for the table `fields`. Unknown fields are skipped, and
 * if a field occurs twice, the last value wins. Returns false if the input is malformed. */
bool pb_decode(const struct pb_field *fields, struct view in, void *message);
/* Sets *item to the next item of a repeated field, and advances *list, which is initially that
 * field's view in the decoded struct. Returns false if no item is left. */
bool pb_take(struct view *list, struct view *item);

/* Encodes the struct `message`, and appends it to `out`. Fields that are 0 or empty are omitted.
 * For a repeated field, the struct's view must hold a single item, not a list as after decoding. */
void pb_encode(struct bytes *out, const struct pb_field *fields, const void *message);
/* Returns the number of bytes that pb_encode would append. */
size_t pb_size(const struct pb_field *fields, const void *message);
void pb_put_number(struct bytes *out, unsigned number, uint64_t value);
/* Appends the tag and length of a field. The caller then appends `size` bytes of content. */
void pb_put_length(struct bytes *out, const struct pb_field *field, size_t size);
/* Returns the encoded size of a field, including its tag and length. */
size_t pb_field_size(const struct pb_field *field, size_t content_size);

/* pb_open begins a length-delimited field whose size is not known yet, and pb_close ends it. The
 * bytes appended in between are its content. Pass the result of pb_open as `opened`. */
size_t pb_open(struct bytes *out, const struct pb_field *field);
void pb_close(struct bytes *out, size_t opened);
/* Returns the field called `name`, which must exist. */
const struct pb_field *pb_field(const struct pb_field *fields, const char *name);
/* Encodes the struct `message`, and appends it as the nested message `field`. */
void pb_nest(struct bytes *out, const struct pb_field *field, const void *message);
/* Returns the number of bytes that pb_nest would append. */
size_t pb_nested_size(const struct pb_field *field, const void *message);

#endif
