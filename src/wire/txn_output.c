#include "wire/txn_output.h"

#include <string.h>

#include "base/check.h"
#include "wire/compression.h"

/* An output is a list of records (record_append), since nearly all items are records. Any other
 * item is a record without a key whose value is this struct. */
struct mark {
    uint64_t kind, count, store_revision, branch;
};

void txn_output_add_record(struct bytes *output, const struct record *r)
{
    struct record plain = *r;

    CHECK(r->key.size > 0);
    if (!record_is_compressed(r)) {
        record_append(output, r);
        return;
    }
    plain.value.size = r->plain_size;
    plain.plain_size = 0;
    uint8_t *value = record_append_head(output, &plain);

    if (value != NULL)
        compression_expand_to(r, value, r->plain_size);
}

void txn_output_add(struct bytes *output, const struct txn_item *item)
{
    const struct mark mark = {item->kind, item->count, item->store_revision, item->branch};

    if (item->kind == TXN_ITEM_RECORD)
        txn_output_add_record(output, &item->record);
    else
        record_append(output, &(struct record){.value = view_of(&mark, sizeof mark)});
}

bool txn_output_take(struct view *rest, struct txn_item *out)
{
    struct record r;
    struct mark mark;

    if (!record_take(rest, &r))
        return false;
    if (r.key.size > 0) {
        *out = (struct txn_item){.kind = TXN_ITEM_RECORD, .record = r};
        return true;
    }
    CHECK(r.value.size == sizeof mark);
    memcpy(&mark, r.value.data, sizeof mark);
    *out = (struct txn_item){.kind = (enum txn_item_kind)mark.kind,
                             .count = mark.count,
                             .store_revision = mark.store_revision,
                             .branch = mark.branch};
    return true;
}
