/* The reader of etcd's WAL, and the code that applies its entries. The input is used twice: as a
 * segment, and as protobuf fields from which the target writes a segment with correct checksums.
 * A field's number is the record type, or NEXT_REQUEST. */
#include "../etcd_files/wal_writer.h"
#include "base/check.h"
#include "etcd_files/redo.h"
#include "fuzz.h"
#include "scratch.h"

#define NEXT_REQUEST 6u

static bool copy_password(struct view password, struct bytes *hash)
{
    bytes_append(hash, password.data, password.size);
    return true;
}

static void check_rows(const struct redo *r)
{
    const struct redo_rows rows = redo_table_all(r->table);

    for (const struct redo_row *row = rows.begin; row < rows.end; row++) {
        CHECK(row->next == NULL || row->next->previous == row);
        if (!row->exists || row->name.lease != 0)
            continue;
        CHECK(row->version > 0 && row->created > 1 && row->created <= row->revision && row->revision <= r->revision);
        CHECK(row->lease == 0 || redo_table_lease(r->table, row->lease) != NULL);
    }
}

static void read_and_apply(struct view segment)
{
    struct wal wal = {};
    struct why why = {};

    (void)wal_read_segment(&wal, segment, &why);
    wal_clear(&wal);
    if (wal_read_last_segment(&wal, segment, &why) == 0) {
        const struct redo_source source = {.wal = &wal, .hash = copy_password};
        struct redo *r = redo_new(&source, scratch_path("table"));

        for (size_t i = 0; i < wal.count; i++)
            CHECK(wal.entries[i].index == wal.snapshot.index + 1 + i);
        if (redo_run(r, &why) == 0)
            check_rows(r);
        redo_free(r);
    }
    wal_clear(&wal);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct wal_writer w = wal_writer_begin(0);
    struct pb_item item;
    uint64_t index = 0;

    read_and_apply(view_of(data, size));
    for (struct view rest = view_of(data, size); pb_next(&rest, &item);) {
        if (item.number == NEXT_REQUEST)
            wal_write_entry(&w, ++index, item.bytes);
        else
            wal_write(&w, item.number, item.bytes);
    }
    read_and_apply(bytes_view(&w.segment));
    bytes_clear(&w.segment);
    return 0;
}
