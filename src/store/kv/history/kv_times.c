/* kv_times.c -- finds the revisions that belong to a time (wire/revision_times.h). These functions
 * walk over the rows that a read of the past walks anyway, or over those that are about to be
 * dropped. */
#include <sys/param.h>

#include "base/err.h"
#include "store/kv/history/kv_compact.h"
#include "store/kv/history/kv_history.h"
#include "wire/limits.h"
#include "wire/revision_times.h"

struct walk {
    const struct kv_rows *rows;
    raft_index first;
};

static struct walk walk_of(struct kv_read_txn *t, struct budget *budget)
{
    return (struct walk){&kv_read_txn_tables(t, budget)->rows, kv_read_txn_metadata(t)->first};
}

static enum err find_before(void *walk, raft_index revision, struct dated_revision *out)
{
    const struct walk *w = walk;
    struct history_row row;
    enum err err = w->rows->find(w->rows->context, (struct history_position){revision, 0}, ROW_BEFORE, &row);

    if (err == ERR_NOT_FOUND || (err == 0 && row.position.revision < w->first))
        return 0;
    if (err == 0 && row.position.number != 0)
        err = kv_compact_find_revision(w->rows, row.position.revision, &row);
    if (err == 0)
        *out = (struct dated_revision){row.position.revision, row.origin.time_ms};
    return err;
}

/* A compact revision that has risen leaves the result as it is, until it passes the revision
 * itself. */
static bool still_holds(const struct walk *w, const struct time_search *known)
{
    return known->first <= w->first && (known->found == 0 || known->found >= w->first);
}

/* n.earlier is the newest revision, and was made after that time. *found as in time_search. */
static enum err search_back(struct walk *w, uint64_t time_ms, struct revision_pair n, const struct time_search *known,
                            raft_index *found)
{
    const struct revision_times times = {find_before, w};
    const raft_index known_last = still_holds(w, known) ? known->last : 0;
    enum err err = 0;

    while (err == 0 && n.earlier.revision > known_last && n.earlier.time_ms > time_ms)
        err = revision_times_step_back(&times, &n);
    if (err == 0 && n.earlier.revision > known_last)
        err = revision_times_pass_clock_behind(&times, time_ms, &n);
    else if (n.earlier.revision != 0)
        n.earlier.revision = known->found;
    if (err == 0)
        *found = n.earlier.revision;
    return err;
}

enum err kv_history_search_time(struct kv_read_txn *t, struct budget *budget, uint64_t time_ms,
                                struct time_search *known, raft_index *out)
{
    const struct metadata *metadata = kv_read_txn_metadata(t);
    struct walk w = walk_of(t, budget);
    struct revision_pair n = {};
    enum err err = find_before(&w, metadata->store_revision + 1, &n.earlier);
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

enum err kv_history_compact_revision_for_age(struct kv_read_txn *t, struct history_age age, raft_index *out)
{
    const struct walk w = walk_of(t, NULL);
    struct history_row row;
    raft_index last_old = 0;
    bool is_followed = false; /* by a revision with the very next number */
    enum err err = kv_compact_find_revision(w.rows, w.first, &row);

    while (err == 0) {
        const bool is_old = row.origin.time_ms + age.max_ms <= age.now_ms;
        const bool is_to_come = row.origin.time_ms > age.now_ms + HISTORY_CLOCK_TRANSIENT_MS;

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
