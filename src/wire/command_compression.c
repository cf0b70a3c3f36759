#include "wire/command_compression.h"

#include "base/check.h"
#include "wire/compression.h"
#include "wire/txn.h"

/* One item in the value of a command: a transaction's step, or a record. */
struct item {
    bool is_step;
    struct txn_step step;
    struct record record; /* of a step: its value if it is a PUT */
};

static bool has_items(const struct command *c)
{
    return c->op == COMMAND_TXN || c->op == COMMAND_SET_MANY || c->op == COMMAND_RESTORE_PART;
}

static bool take_item(const struct command *c, struct view *rest, struct item *out)
{
    out->is_step = c->op == COMMAND_TXN;
    if (!out->is_step)
        return command_part_take(rest, &out->record) == 0;
    if (!txn_take(rest, &out->step))
        return false;
    out->record = out->step.kind == TXN_PUT ? txn_record_of(&out->step) : (struct record){};
    return true;
}

static void append_item(struct bytes *out, struct item *item)
{
    if (!item->is_step) {
        command_part_append_whole(out, &item->record);
        return;
    }
    item->step.value = item->record.value;
    item->step.plain_size = item->record.plain_size;
    txn_append(out, &item->step);
}

/* Items are copied only from the first one that shrinks, so that other commands need no copy. */
static void compress_items(struct command *c, struct bytes *out)
{
    bytes_auto_t value = {.limit = BYTES_NO_LIMIT};
    struct view rest = c->value;
    const uint8_t *uncopied = rest.data;
    struct item item;

    c->plain_size = 0;
    for (const uint8_t *begin = rest.data; take_item(c, &rest, &item); begin = rest.data) {
        const bool was_compressed = record_is_compressed(&item.record);

        compression_compress(&item.record, &value);
        c->plain_size += item.record.plain_size;
        if (was_compressed || !record_is_compressed(&item.record))
            continue;
        bytes_append(out, uncopied, (size_t)(begin - uncopied));
        append_item(out, &item);
        uncopied = rest.data;
    }
    if (out->size == 0)
        return;
    bytes_append(out, uncopied, (size_t)(c->value.data + c->value.size - uncopied));
    CHECK(!out->overflow);
    c->value = bytes_view(out);
}

void command_compress(struct command *c, struct bytes *buffer)
{
    CHECK(buffer->size == 0);
    if (command_sets_one_key(c)) {
        struct record r = command_record_of(c);

        compression_compress(&r, buffer);
        c->value = r.value;
        c->plain_size = r.plain_size;
    } else if (has_items(c)) {
        compress_items(c, buffer);
    }
}
