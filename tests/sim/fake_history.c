/* fake_history.c -- the rows of a store's history (store/kv/kv_tables.h), in memory. A store has
 * one array of them, and each of its states knows how many are its own; so a rollback only takes
 * that number back. Rows below the compact revision stay until a snapshot is loaded. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sim.h"
#include "wire/content.h"

struct history_row sim_row_show(const struct kv_store *s, uint64_t position)
{
    const struct sim_row *r = &s->rows[position];

    return (struct history_row){
        .position = r->place,
        .kind = r->kind,
        .key = key_name(r->key),
        .old = {.revision = r->old.revision, .at = position},
        .origin = {r->time_ms, view_of(r->user, r->user_size), view_of(r->client, r->client_size)},
        .before = r->before,
    };
}

static enum err find_among(const struct kv_store *s, uint64_t count, struct history_position place, enum row_side side,
                           struct history_row *out)
{
    uint64_t begin = 0, end = count;

    while (begin < end) {
        const uint64_t middle = (begin + end) / 2;

        if (history_position_compare(s->rows[middle].place, place) < 0)
            begin = middle + 1;
        else
            end = middle;
    }
    if (side == ROW_FROM ? begin == count : begin == 0)
        return ERR_NOT_FOUND;
    *out = sim_row_show(s, side == ROW_FROM ? begin : begin - 1);
    return 0;
}

static enum err find_open(void *store, struct history_position place, enum row_side side, struct history_row *out)
{
    const struct kv_store *s = store;

    return find_among(s, s->now.row_count, place, side, out);
}

static enum err find_committed(void *store, struct history_position place, enum row_side side, struct history_row *out)
{
    const struct kv_store *s = store;

    return find_among(s, s->committed.row_count, place, side, out);
}

static enum err read_old(void *store, struct view key, struct history_old old, struct bytes *buffer, struct record *out)
{
    const struct sim_row *r = &((const struct kv_store *)store)->rows[old.at];

    CHECK(key_number(key) == r->key);
    CHECK(old.revision == r->old.revision);
    bytes_reset(buffer);
    *out = store_record_show(r->key, &r->old, bytes_reserve(buffer, SIM_KEPT_MAX));
    buffer->size = out->value.size;
    return 0;
}

static size_t copy_text(uint8_t out[SIM_ORIGIN_MAX], struct view text)
{
    CHECK(text.size <= SIM_ORIGIN_MAX);
    if (text.size > 0)
        memcpy(out, text.data, text.size);
    return text.size;
}

void sim_row_append(struct kv_store *s, struct store_state *state, const struct history_row *row,
                    const struct record *old)
{
    struct sim_row *r = NULL;

    if (state->row_count == s->row_capacity) {
        s->row_capacity = 2 * s->row_capacity + 64;
        s->rows = xrealloc(s->rows, s->row_capacity * sizeof *s->rows);
    }
    r = &s->rows[state->row_count++];
    *r = (struct sim_row){.place = row->position,
                          .kind = row->kind,
                          .key = key_number(row->key),
                          .time_ms = row->origin.time_ms,
                          .before = row->before};
    r->user_size = copy_text(r->user, row->origin.user);
    r->client_size = copy_text(r->client, row->origin.client);
    if (record_exists(old))
        r->old = store_record_of(old);
}

/* The history gets the true record, also of a key whose value is wrong: an operator mends that by
 * overwriting the key, and the simulator's operator does not go on to compact. The row was counted
 * with the wrong one, so it is counted again. */
static enum err append(void *store, const struct history_row *row, const struct record *old)
{
    struct kv_store *s = store;
    const unsigned key = key_number(row->key);
    const struct store_record slot = store_true_record(&s->now, key);
    uint8_t value[SIM_KEPT_MAX];
    const struct record truth = store_record_show(key, &slot, value);

    s->now.metadata.kept.sum += content_row_hash(row, &truth) - content_row_hash(row, old);
    sim_row_append(s, &s->now, row, &truth);
    return 0;
}

struct kv_rows sim_rows_open(struct kv_store *s)
{
    return (struct kv_rows){.context = s, .find = find_open, .read_old = read_old, .append = append};
}

struct kv_rows sim_rows_committed(struct kv_store *s)
{
    return (struct kv_rows){.context = s, .find = find_committed, .read_old = read_old};
}

/* No fault corrupts a row. */
enum err kv_store_scrub_history(struct kv_store *, struct kv_history_pass *, unsigned, uint64_t, unsigned *checked)
{
    *checked = 0;
    return ERR_NOT_FOUND;
}

/* Nothing is ever deleted. */
bool kv_store_needs_trim(const struct kv_store *)
{
    return false;
}

bool kv_queue_can_shrink(const struct kv_store *)
{
    return false;
}

struct metadata kv_store_metadata(const struct kv_store *s)
{
    return s->now.metadata;
}
