#include "store/kv/queue/adjacency.h"

#include <stdcountof.h>

#include "base/checksum.h"

static uint32_t hash_of(struct view key)
{
    return (uint32_t)checksum(key.data, key.size, 0);
}

/* `err` is the result of the cursor's last move. A corrupt row counts as the end of the table,
 * because the change does not depend on it. */
static uint32_t hash_of_row(const struct key_cursor *rows, enum err err)
{
    return err == 0 ? hash_of(rows->key) : 0;
}

static struct adjacent_run *slot_of(struct adjacency *a, uint32_t row)
{
    return &a->runs[row % countof(a->runs)];
}

static unsigned extend_run(struct adjacency *a, uint32_t row, uint32_t next_row)
{
    const struct adjacent_run run = *slot_of(a, row);
    const unsigned earlier = run.next_row == row ? run.changes : 0;

    *slot_of(a, next_row) = (struct adjacent_run){.next_row = next_row, .changes = earlier + 1};
    return earlier;
}

unsigned adjacency_add(struct adjacency *a, struct key_cursor *rows, const struct key_state *k)
{
    if (!k->has_row) {
        const uint32_t next_row = hash_of_row(rows, key_cursor_seek(rows, k->key));

        return extend_run(a, next_row, next_row);
    }
    const uint32_t row = hash_of(k->key);

    return extend_run(a, row, hash_of_row(rows, key_cursor_next(rows)));
}
