/* kv_times.c -- finds the revisions that belong to a time.
 *
 * Times need not ascend with revisions, since a leader's clock may have been wrong. A binary search
 * would be led astray by a single such revision, so these walk: over the rows that a read of the
 * past walks anyway, or over those that are about to be dropped. */
#include <sys/param.h>

#include "base/err.h"
#include "store/kv/history/kv_compact.h"
#include "store/kv/history/kv_history.h"
#include "store/kv/limits.h"

struct dated {
    raft_index revision; /* 0: there is none */
    uint64_t time_ms;
};

/* Two revisions with changes that follow each other. */
struct neighbours {
    struct dated earlier, later;
};

struct walk {
    const struct kv_rows *rows;
    raft_index first;
};

static struct walk walk_of(struct kv_read_txn *t, struct budget *budget)
{
    return (struct walk){&kv_read_txn_tables(t, budget)->rows, kv_read_txn_metadata(t)->first};
}

/* Moves the pair one revision back. */
static int step_back(const struct walk *w, struct neighbours *n)
{
    struct history_row row;
    int err = w->rows->find(w->rows->context, (struct history_position){n->earlier.revision, 0}, ROW_BEFORE, &row);

    *n = (struct neighbours){.later = n->earlier};
    if (err == ERR_NOT_FOUND || (err == 0 && row.position.revision < w->first))
        return 0;
    if (err == 0 && row.position.number != 0)
        err = kv_compact_find_revision(w->rows, row.position.revision, &row);
    if (err == 0)
        n->earlier = (struct dated){row.position.revision, row.origin.time_ms};
    return err;
}

/* Moves the pair back until its earlier revision was made by that time, or is none. */
static int go_back_to(const struct walk *w, uint64_t time_ms, struct neighbours *n)
{
    int err = 0;

    while (err == 0 && n->earlier.revision != 0 && n->earlier.time_ms > time_ms)
        err = step_back(w, n);
    return err;
}

/* Whether the clock was behind for a moment, and came back between these two: shortly before them
 * it was set back from about the later one's time. *step is then that place; else ERR_NOT_FOUND. */
static int find_step_back(const struct walk *w, struct neighbours n, struct neighbours *step)
{
    const struct neighbours back = n;

    if (back.later.time_ms - back.earlier.time_ms <= METADATA_DISORDER_MS)
        return ERR_NOT_FOUND;
    do {
        const int err = step_back(w, &n);

        if (err != 0)
            return err;
        if (n.earlier.revision == 0 || n.earlier.time_ms + KV_CLOCK_TRANSIENT_MS < back.earlier.time_ms)
            return ERR_NOT_FOUND;
    } while (n.earlier.time_ms <= n.later.time_ms);
    if (n.earlier.time_ms > back.later.time_ms || back.later.time_ms - n.earlier.time_ms > KV_CLOCK_TRANSIENT_MS)
        return ERR_NOT_FOUND;
    *step = n;
    return 0;
}

/* Moves the pair, which lies around that time, to before the moments in which the clock was behind.
 *
 * A clock that was ahead and is then put right also steps back. But it has jumped forward by as
 * much before, and a time within such a gap keeps the later state: an undo to that deletes less. */
static int pass_clock_behind(const struct walk *w, uint64_t time_ms, struct neighbours *n)
{
    struct neighbours next = *n;
    uint64_t least_step_ms = UINT64_MAX; /* of those between `next` and *n */

    for (;;) {
        int err = find_step_back(w, next, &next);

        if (err != 0)
            return err == ERR_NOT_FOUND ? 0 : err;
        if (next.earlier.time_ms <= time_ms)
            return 0;
        least_step_ms = MIN(least_step_ms, next.earlier.time_ms - next.later.time_ms);
        err = go_back_to(w, time_ms, &next);
        if (err != 0 || next.earlier.revision == 0)
            return err;
        if (next.later.time_ms - next.earlier.time_ms < least_step_ms) {
            *n = next;
            least_step_ms = UINT64_MAX;
        }
    }
}

/* A compact revision that has risen leaves the result as it is, until it passes the revision
 * itself. */
static bool still_holds(const struct walk *w, const struct time_search *known)
{
    return known->first <= w->first && (known->found == 0 || known->found >= w->first);
}

/* n.earlier is the newest revision, and was made after that time. *found as in time_search. */
static int search_back(const struct walk *w, uint64_t time_ms, struct neighbours n, const struct time_search *known,
                       raft_index *found)
{
    const raft_index known_last = still_holds(w, known) ? known->last : 0;
    int err = 0;

    while (err == 0 && n.earlier.revision > known_last && n.earlier.time_ms > time_ms)
        err = step_back(w, &n);
    if (err == 0 && n.earlier.revision > known_last)
        err = pass_clock_behind(w, time_ms, &n);
    else if (n.earlier.revision != 0)
        n.earlier.revision = known->found;
    if (err == 0)
        *found = n.earlier.revision;
    return err;
}

int kv_history_search_time(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms, struct time_search *known,
                           raft_index *out)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);
    const struct walk w = walk_of(t, budget);
    struct neighbours n = {.earlier.revision = metadata->store_revision + 1};
    int err = step_back(&w, &n);
    const bool has_later_change = n.earlier.time_ms > time_ms;
    raft_index found = n.earlier.revision;

    if (err == 0 && has_later_change)
        err = search_back(&w, time_ms, n, known, &found);
    if (err != 0)
        return err;
    if (has_later_change)
        *known = (struct time_search){.first = w.first, .last = metadata->store_revision, .found = found};
    if (found == 0 && time_ms < metadata->compact_time_ms)
        return ERR_NOT_FOUND;
    *out = has_later_change ? MAX(found, metadata->compact_revision) : metadata->store_revision;
    return 0;
}

int kv_history_compact_revision_for_age(struct kv_read_txn *t, struct history_age age, raft_index *out)
{
    const struct walk w = walk_of(t, NULL);
    struct history_row row;
    raft_index last_old = 0;
    bool is_followed = false; /* by a revision with the very next number */
    int err = kv_compact_find_revision(w.rows, w.first, &row);

    while (err == 0) {
        const bool is_old = row.origin.time_ms + age.max_ms <= age.now_ms;
        const bool is_to_come = row.origin.time_ms > age.now_ms + KV_CLOCK_TRANSIENT_MS;

        if (is_old) {
            last_old = row.position.revision;
            is_followed = false;
        } else if (row.position.revision == last_old + 1) {
            is_followed = true;
        }
        if (!is_old && !is_to_come)
            break;
        err = kv_compact_find_revision(w.rows, row.position.revision + 1, &row);
    }
    if (err != 0 && err != ERR_NOT_FOUND)
        return err;
    if (last_old == 0)
        *out = kv_read_txn_metadata(t)->compact_revision;
    else if (is_followed)
        *out = last_old; /* no other revision shows the keys as of that time */
    else
        *out = last_old + 1;
    return 0;
}
