#include "wire/protobuf.h"

#include <string.h>

#include "base/check.h"
#include "base/codec.h"

enum { WIRE_VARINT = 0, WIRE_64 = 1, WIRE_LENGTH = 2, WIRE_32 = 5 };

static size_t member_size(const struct pb_field *f)
{
    return f->type <= PB_ENUMS ? sizeof(int64_t) : sizeof(struct view);
}

/* ---- decoding ---- */

bool pb_next(struct view *rest, struct pb_item *out)
{
    struct view in = *rest;
    uint64_t tag = 0, size = 0;

    if (!codec_take_varint(&in, &tag))
        return false;
    *out = (struct pb_item){.number = tag / 8};
    if (tag % 8 == WIRE_64 || tag % 8 == WIRE_32)
        size = tag % 8 == WIRE_64 ? 8 : 4;
    else if (tag % 8 > WIRE_LENGTH || !codec_take_varint(&in, tag % 8 == WIRE_LENGTH ? &size : &out->value))
        return false;
    if (size > in.size || out->number == 0)
        return false;
    if (tag % 8 == WIRE_LENGTH)
        out->bytes = view_of(in.data, size);
    *rest = view_of(in.data + size, in.size - size);
    return true;
}

/* `from`: the message from this item on. */
static bool store(const struct pb_field *f, struct pb_item item, struct view from, void *member)
{
    struct view *view = member;
    int64_t *number = member;

    if (f->type == PB_ENUMS) {
        for (bool single = item.bytes.data == NULL; single || codec_take_varint(&item.bytes, &item.value);
             single = false)
            *number |= item.value < 63 ? INT64_C(1) << item.value : 0;
        return true;
    }
    if (f->type < PB_ENUMS)
        *number = (int64_t)item.value;
    else if (!f->repeated || view->data == NULL)
        *view = f->repeated ? from : item.bytes;
    return (f->type < PB_ENUMS) == (item.bytes.data == NULL);
}

bool pb_decode(const struct pb_field *fields, struct view in, void *message)
{
    uint8_t *member = message;
    const struct pb_field *f = NULL;
    struct pb_item item;

    for (f = fields; f->number != 0; member += member_size(f++))
        memset(member, 0, member_size(f));
    for (struct view from = in; pb_next(&in, &item); from = in) {
        for (f = fields, member = message; f->number != 0 && f->number != item.number; f++)
            member += member_size(f);
        if (f->number != 0 && !store(f, item, from, member))
            return false;
    }
    return in.size == 0;
}

/* A list is the rest of its message, from its next item on. */
bool pb_take(struct view *list, struct view *item)
{
    struct pb_item first, next;

    if (!pb_next(list, &first))
        return false;
    for (struct view rest = *list; pb_next(&rest, &next) && next.number != first.number;)
        *list = rest;
    *item = first.bytes;
    return true;
}

/* ---- encoding ---- */

static void put_tagged(struct bytes *out, unsigned tag, uint64_t value)
{
    uint8_t both[2 * VARINT_MAX];
    size_t size = codec_put_varint(both, tag);

    bytes_append(out, both, size + codec_put_varint(both + size, value));
}

void pb_put_number(struct bytes *out, unsigned number, uint64_t value)
{
    put_tagged(out, 8 * number + WIRE_VARINT, value);
}

void pb_encode(struct bytes *out, const struct pb_field *fields, const void *message)
{
    for (const struct pb_field *f = fields; f->number != 0; message = (const uint8_t *)message + member_size(f++)) {
        const struct view *view = message;
        const int64_t *number = message;

        if (f->type <= PB_ENUMS && *number != 0) {
            pb_put_number(out, f->number, (uint64_t)*number);
        } else if (f->type > PB_ENUMS && view->size > 0) {
            put_tagged(out, 8 * f->number + WIRE_LENGTH, view->size);
            bytes_append(out, view->data, view->size);
        }
    }
}

size_t pb_open(struct bytes *out, const struct pb_field *field)
{
    put_tagged(out, 8 * field->number + WIRE_LENGTH, 0);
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
    for (; strcmp(fields->name, name) != 0; fields++)
        CHECK(fields[1].number != 0);
    return fields;
}

void pb_nest(struct bytes *out, const struct pb_field *field, const void *message)
{
    size_t opened = pb_open(out, field);

    pb_encode(out, field->fields, message);
    pb_close(out, opened);
}
