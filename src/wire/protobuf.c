#include "wire/protobuf.h"

#include <string.h>

#include "base/check.h"
#include "base/codec.h"

/* The tag before each field is its number, and in the lowest three bits one of these. */
enum { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_LENGTH = 2, WIRE_32 = 5 };
#define WIRE_TYPES 8u

#define ENUM_BITS 63u /* of a PB_ENUMS: larger values are dropped */

/* Whether the field is an int64_t in the struct of its message; else it is a struct view. */
static bool is_number(const struct pb_field *f)
{
    return f->type <= PB_ENUMS;
}

/* Both types have the same alignment, so the members of a struct follow each other without gaps. */
static size_t member_size(const struct pb_field *f)
{
    return is_number(f) ? sizeof(int64_t) : sizeof(struct view);
}

/* ---- decoding ---- */

bool pb_next(struct view *rest, struct pb_item *out)
{
    struct view in = *rest;
    uint64_t tag = 0, size = 0;

    if (!codec_take_varint(&in, &tag))
        return false;
    *out = (struct pb_item){.number = tag / WIRE_TYPES};
    switch (tag % WIRE_TYPES) {
    case WIRE_VARINT:
        if (!codec_take_varint(&in, &out->value))
            return false;
        break;
    case WIRE_LENGTH:
        if (!codec_take_varint(&in, &size))
            return false;
        break;
    case WIRE_64: /* no table has a field of a fixed size, so these two are only skipped */
        size = 8;
        break;
    case WIRE_32:
        size = 4;
        break;
    default:
        return false;
    }
    if (size > in.size || out->number == 0)
        return false;
    if (tag % WIRE_TYPES == WIRE_LENGTH)
        out->bytes = view_of(in.data, size);
    *rest = view_of(in.data + size, in.size - size);
    return true;
}

static void add_enum(int64_t *set, uint64_t value)
{
    if (value < ENUM_BITS)
        *set |= INT64_C(1) << value;
}

/* An item of a repeated enum is one value, or many that are packed into its bytes. */
static void store_enums(struct pb_item item, int64_t *set)
{
    if (item.bytes.data == NULL) {
        add_enum(set, item.value);
        return;
    }
    while (codec_take_varint(&item.bytes, &item.value))
        add_enum(set, item.value);
}

/* `from`: the message from this item on. False: the item is not of the field's type. */
static bool store(const struct pb_field *f, struct pb_item item, struct view from, void *member)
{
    const bool has_length = item.bytes.data != NULL;
    struct view *view = member;
    int64_t *number = member;

    if (f->type == PB_ENUMS) {
        store_enums(item, number);
        return true;
    }
    if (is_number(f)) {
        *number = (int64_t)item.value;
        return !has_length;
    }
    if (!f->repeated)
        *view = item.bytes;
    else if (view->data == NULL) /* a list begins at its first item */
        *view = from;
    return has_length;
}

/* Stores the item in its member. An item whose number the table lacks is skipped. */
static bool store_in(const struct pb_field *fields, struct pb_item item, struct view from, uint8_t *message)
{
    size_t offset = 0;

    for (const struct pb_field *f = fields; f->number != 0; f++) {
        if (f->number == item.number)
            return store(f, item, from, message + offset);
        offset += member_size(f);
    }
    return true;
}

bool pb_decode(const struct pb_field *fields, struct view in, void *message)
{
    size_t size = 0;

    for (const struct pb_field *f = fields; f->number != 0; f++)
        size += member_size(f);
    if (size > 0)
        memset(message, 0, size);
    while (in.size > 0) {
        const struct view from = in;
        struct pb_item item;

        if (!pb_next(&in, &item) || !store_in(fields, item, from, message))
            return false;
    }
    return true;
}

/* A list is the rest of its message, from its next item on. */
bool pb_take(struct view *list, struct view *item)
{
    struct pb_item first, next;
    struct view rest;

    if (!pb_next(list, &first))
        return false;
    rest = *list;
    while (pb_next(&rest, &next) && next.number != first.number) /* other fields may come between */
        *list = rest;
    *item = first.bytes;
    return true;
}

/* ---- encoding ---- */

static size_t varint_size(uint64_t value)
{
    size_t size = 1;

    for (; value >= 0x80; value >>= 7)
        size++;
    return size;
}

static inline void put_tagged(struct bytes *out, unsigned tag, uint64_t value)
{
    /* Near its limit the buffer must not be asked for more than the exact size. */
    const bool is_tight = out->capacity - out->size <= 2 * VARINT_MAX;
    uint8_t *room = bytes_reserve(out, is_tight ? varint_size(tag) + varint_size(value) : 2 * VARINT_MAX);

    if (room == NULL)
        return;
    room += codec_put_varint(room, tag);
    room += codec_put_varint(room, value);
    out->size = (size_t)(room - out->data);
}

void pb_put_number(struct bytes *out, unsigned number, uint64_t value)
{
    put_tagged(out, WIRE_TYPES * number + WIRE_VARINT, value);
}

void pb_put_length(struct bytes *out, const struct pb_field *field, size_t size)
{
    put_tagged(out, WIRE_TYPES * field->number + WIRE_LENGTH, size);
}

void pb_encode(struct bytes *out, const struct pb_field *fields, const void *message)
{
    size_t offset = 0;

    for (const struct pb_field *f = fields; f->number != 0; f++) {
        const void *member = (const uint8_t *)message + offset;
        const struct view *view = member;
        const int64_t *number = member;

        if (is_number(f) && *number != 0) {
            pb_put_number(out, f->number, (uint64_t)*number);
        } else if (!is_number(f) && view->size > 0) {
            pb_put_length(out, f, view->size);
            bytes_append(out, view->data, view->size);
        }
        offset += member_size(f);
    }
}

/* As put_tagged. The wire type takes only bits that the tag has anyway. */
static size_t tagged_size(const struct pb_field *f, uint64_t value)
{
    return varint_size((uint64_t)WIRE_TYPES * f->number) + varint_size(value);
}

size_t pb_field_size(const struct pb_field *field, size_t content_size)
{
    return tagged_size(field, content_size) + content_size;
}

size_t pb_size(const struct pb_field *fields, const void *message)
{
    size_t offset = 0, size = 0;

    for (const struct pb_field *f = fields; f->number != 0; f++) {
        const void *member = (const uint8_t *)message + offset;
        const struct view *view = member;
        const int64_t *number = member;

        if (is_number(f) && *number != 0)
            size += tagged_size(f, (uint64_t)*number);
        else if (!is_number(f) && view->size > 0)
            size += pb_field_size(f, view->size);
        offset += member_size(f);
    }
    return size;
}

size_t pb_open(struct bytes *out, const struct pb_field *field)
{
    pb_put_length(out, field, 0);
    return out->size;
}

/* pb_open has left one byte for the length. */
void pb_close(struct bytes *out, size_t opened)
{
    uint8_t length[VARINT_MAX];
    size_t content = out->size - opened, size = codec_put_varint(length, content);

    bytes_append(out, length, size - 1);
    CHECK(!out->overflow);
    memmove(out->data + opened + size - 1, out->data + opened, content);
    memcpy(out->data + opened - 1, length, size);
}

const struct pb_field *pb_field(const struct pb_field *fields, const char *name)
{
    const struct pb_field *f = fields;

    while (f->number != 0 && strcmp(f->name, name) != 0)
        f++;
    CHECK(f->number != 0);
    return f;
}

/* With the size known before, the content need not be moved as in pb_close. */
void pb_nest(struct bytes *out, const struct pb_field *field, const void *message)
{
    const size_t size = pb_size(field->fields, message);

    (void)bytes_reserve(out, pb_field_size(field, size)); /* one allocation */
    pb_put_length(out, field, size);
    pb_encode(out, field->fields, message);
    CHECK(!out->overflow);
}

size_t pb_nested_size(const struct pb_field *field, const void *message)
{
    return pb_field_size(field, pb_size(field->fields, message));
}
