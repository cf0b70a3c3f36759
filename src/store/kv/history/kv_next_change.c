/* kv_next_change.c -- two ways lead to the row, and neither needs an index by key:
 *
 *     the scan    reads all rows forwards from the revision. It is short if the key changes often.
 *     the chain   goes backwards from the current record. A record names the revision of its row,
 *                 and that row names the record before it. It is short if the key changes rarely.
 *
 * Their lengths are not known in advance, so they take turns until one arrives. The scan has a head
 * start as long as the chain is expected to be, so that a key that changes often does not pay for
 * the chain. Reads 400 000 changes back are 100 times as fast as by the scan alone. */
#include "store/kv/history/kv_next_change.h"

#include "base/err.h"
#include "store/kv/limits.h"

struct walk {
    const struct kv_rows *rows;
    const struct change_search *search;
    struct history_position *unscanned;
    struct history_position chain; /* its next row; the revision is 0 if the chain has ended */
    uint64_t guess;                /* the number to try first in that revision; 0: none */
    bool has_arrived;
    struct history_row *row; /* that was read last */
};

/* A creation breaks the chain: only the scan finds out whether the key had existed before. */
static raft_index start_of_chain(const struct change_search *search)
{
    const struct record *live = search->live;

    if (live == NULL || live->created > search->revision)
        return 0;
    return live->revision;
}

/* Returns the expected work of the chain, in rows. It assumes that the key's versions are spread
 * evenly over its lifetime. */
static double expected_work(const struct change_search *search)
{
    const struct record *live = search->live;

    if (start_of_chain(search) <= search->revision)
        return 0;

    const double share = (double)(live->revision - search->revision) / (double)(live->revision - live->created);
    return share * (double)(live->version - 1) * KV_CHANGE_SEEK_ROWS;
}

static enum err scan(struct walk *w)
{
    for (unsigned i = 0; i < KV_CHANGE_SCAN_ROWS; i++) {
        struct history_position next = *w->unscanned;
        const enum err err = kv_rows_take(w->rows, &next, w->row);

        if (err != 0)
            return err;
        w->has_arrived = view_equal(w->row->key, w->search->key);
        if (w->has_arrived)
            return 0;
        *w->unscanned = next;
    }
    return 0;
}

/* The chain has met the key's row in its revision. */
static void pass_link(struct walk *w)
{
    const struct history_position at = w->row->position;
    const raft_index before = w->row->old.revision;

    w->has_arrived = before != 0 && before <= w->search->revision;
    w->chain = (struct history_position){before < at.revision ? before : 0, 0};
    w->guess = at.number;
}

/* The rows of a revision are in no order, so the chain reads them until it meets the key. But it
 * tries the key's previous number first, since clients often repeat a transaction. */
static enum err take_chain_step(struct walk *w)
{
    const bool is_guess = w->guess != 0;
    struct history_position next = {w->chain.revision, is_guess ? w->guess : w->chain.number};
    const enum err err = kv_rows_take(w->rows, &next, w->row);

    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    w->guess = 0;

    const bool is_in_revision = err == 0 && w->row->position.revision == w->chain.revision;
    if (is_in_revision && view_equal(w->row->key, w->search->key)) {
        pass_link(w);
        return 0;
    }
    if (is_guess)
        return 0;
    if (is_in_revision)
        w->chain = next;
    else
        w->chain.revision = 0; /* the chain is only a shortcut, so the scan judges such a history */
    return 0;
}

static enum err follow_chain(struct walk *w)
{
    unsigned work = 0;

    /* In the revision that the scan has reached, the chain would only repeat the scan's work. */
    while (work < KV_CHANGE_CHAIN_ROWS && w->chain.revision > w->unscanned->revision && !w->has_arrived) {
        const bool seeks = w->chain.number == 0;
        const enum err err = take_chain_step(w);

        if (err != 0)
            return err;
        work += seeks ? KV_CHANGE_SEEK_ROWS : 1;
    }
    return 0;
}

enum err kv_next_change(const struct kv_rows *rows, const struct change_search *search,
                        struct history_position *unscanned, struct history_row *out)
{
    struct walk w = {
        .rows = rows, .search = search, .unscanned = unscanned, .chain = {start_of_chain(search), 0}, .row = out};
    double head_start = expected_work(search);
    enum err err = 0;

    while (err == 0 && !w.has_arrived) {
        err = scan(&w);
        head_start -= KV_CHANGE_SCAN_ROWS;
        if (err == 0 && head_start <= 0)
            err = follow_chain(&w);
    }
    return err;
}
