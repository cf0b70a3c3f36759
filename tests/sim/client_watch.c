/* client_watch.c -- clients that watch a prefix, and the turns of a member's event loop that serve
 * them from api_common/feed.c, as watches.c does. They ask with `stale`, which allows the most:
 * a member may be far behind the revision at which a watch resumes. */
#include <stdlib.h>
#include <sys/param.h>

#include "base/check.h"
#include "sim.h"
#include "store/kv/history/kv_catch_up.h"

#define POLL_US 20000 /* while a catch-up batch cannot be read */

/* ---- the member ---- */

static struct changes *read_changes(void *machine, raft_index index, raft_index *last)
{
    struct machine *m = machine;

    *last = m->shared.change_lists.last;
    return change_lists_after(&m->shared, index);
}

static struct entry *read_entry(void *machine, raft_index index)
{
    const struct machine *m = machine;
    struct entry *e = disk_entry_at(&m->log, index);

    return e != NULL ? entry_ref(e) : NULL;
}

static struct feed_reach read_reach(void *machine)
{
    const struct machine *m = machine;

    return change_lists_reach(&m->shared);
}

/* Small limits let catch-up batches end within revisions, and holds end before their watches are
 * done. */
static void open_feed(struct machine *m)
{
    struct world *w = m->world;

    m->feed = xmalloc(sizeof *m->feed);
    feed_init(m->feed, (struct feed_source){m, read_changes, read_entry, read_reach});
    if (sim_random_event(w, 200))
        return;
    m->feed->limits.held_bytes = sim_between(w, 1, 2000);
    m->feed->limits.batch_bytes = sim_between(w, 1, 600);
    m->feed->limits.batch_rows = sim_between(w, 1, 40);
    m->feed->limits.entries_behind = sim_below(w, 20);
}

static void schedule_turn_within(struct machine *m, uint64_t us)
{
    if (m->turn_due)
        return;
    m->turn_due = true;
    sim_push(m->world, sim_below(m->world, us), EVENT_FEED, m->slot, m->generation, 0);
}

static void schedule_turn(struct machine *m)
{
    schedule_turn_within(m, !m->world->healed && sim_random_event(m->world, 100) ? 50000 : 1000);
}

/* As service_read_catch_up. It leaves the search for corruption of the scrubber. */
static bool read_batch(struct machine *m)
{
    struct budget budget = {.work_max = BUDGET_NO_LIMIT, .until_ms = UINT64_MAX, .next_check_work = UINT64_MAX};
    struct kv_read_txn *t = NULL;
    enum err err = 0;

    if (integrity_is_quarantined(&m->shared) || m->shared.store.published < m->batch->needed)
        return false;
    CHECK(kv_read_txn_open(&m->kv, &t) == 0);
    err = kv_catch_up_read(t, &budget, m->batch);
    kv_read_txn_close(t);
    m->world->tally.batches += m->batch->list != NULL;
    return err == 0;
}

/* Ordering, reading and taking are in three turns, so anything may happen between them. Returns
 * whether it has done one of them. */
static bool advance_batch(struct machine *m)
{
    if (m->batch == NULL) {
        m->batch = feed_order_batch(m->feed);
        m->batch_is_read = false;
        return m->batch != NULL;
    }
    if (!m->batch_is_read) {
        m->batch_is_read = read_batch(m);
        return m->batch_is_read;
    }
    feed_take_batch(m->feed);
    m->batch = NULL;
    return true;
}

void watchers_notify(struct machine *m)
{
    if (m->feed == NULL)
        return;
    m->notified = true;
    schedule_turn(m);
}

/* The client forgets the lines after the last revision. */
static void disconnect(struct watcher *c)
{
    feed_remove(c->machine->feed, &c->watch);
    c->machine = NULL;
    c->stream.had = 0;
}

/* The client tries another member, or begins again with a listing. */
static void gone(struct world *w, struct watcher *c)
{
    w->tally.watches_gone++;
    c->resumes = sim_random_event(w, 500);
}

/* A wrong value with the right checksum reaches watches, as it does reads, until members compare
 * their hashes. So the values of a key that has had one are not checked. The store had the record
 * at `seen_at`; at its own revision a record of a restore was only staged. */
static void excuse_value(const struct machine *m, struct record *r, raft_index seen_at, uint8_t value[SIM_KEPT_MAX])
{
    const unsigned key = record_exists(r) ? key_number(r->key) : 0;

    if (!record_exists(r) || (m->kv.ever_wrong & 1u << key) == 0)
        return;
    const struct store_record right = model_record(m->world, key, seen_at);

    value_show(&right, value, r);
}

/* Now and then a line does not fit the socket, or the events of a revision do not fit memory. */
static void take_change(struct machine *m, struct watcher *c, struct key_change *change)
{
    struct world *w = m->world;
    uint8_t value[SIM_KEPT_MAX], previous_value[SIM_KEPT_MAX];

    if (!w->healed && sim_random_event(w, 100)) {
        feed_put_back(m->feed, &c->watch);
        return;
    }
    w->tally.changes_watched++;
    check_plain(w, &change->record);
    check_plain(w, &change->previous);
    excuse_value(m, &change->record, change->record.revision, value);
    excuse_value(m, &change->previous, change->record.revision - 1, previous_value);
    check_change(w, &c->stream, change);
    if (c->watch.wants_previous)
        check_previous(w, change);
}

/* Whether it needs a previous record that neither the list in memory nor the history has. */
static bool lacks_previous(struct machine *m, const struct watch *watch)
{
    struct changes *list = change_lists_after(&m->shared, watch->index);
    struct key_change change;
    bool lacks = false;

    for (size_t at = 0; list != NULL && !lacks && changes_next(list, &at, &change);)
        lacks = change.record.revision == watch->index + 1 && change.lacks_previous;
    changes_unref(list);
    return lacks && watch->wants_previous && !metadata_can_follow(&m->shared.store.metadata, watch->index);
}

static bool has_more(enum feed_result step)
{
    return step != FEED_IDLE && step != FEED_WAITING && step != FEED_COMPACTED;
}

/* One piece of the stream. The revision is checked whenever a server might send it. */
static void serve(struct machine *m, struct watcher *c)
{
    struct world *w = m->world;
    enum feed_result step = FEED_SKIPPED;
    struct key_change change;

    if (c->watch.open != 0 && !w->healed && sim_random_event(w, 100)) {
        feed_rewind(m->feed, &c->watch, 0);
        c->stream.had = 0;
    }
    for (uint64_t left = sim_between(w, 1, 24); left > 0 && has_more(step); left--) {
        step = feed_next(m->feed, &c->watch, &change);
        if (step == FEED_CHANGE)
            take_change(m, c, &change);
        else if (step != FEED_COMPACTED && c->watch.open == 0)
            check_revision(w, &c->stream, c->watch.index);
    }
    trace(w, TRACE_WATCHED, m, (uint64_t)(c - w->watchers), c->stream.revision, step == FEED_COMPACTED, 0);
    if (step == FEED_COMPACTED) {
        if (!lacks_previous(m, &c->watch))
            check_gone(m, c->watch.index);
        gone(w, c);
        disconnect(c);
    } else if (c->slow && !w->healed && sim_random_event(w, 300))
        c->blocked = true;
    else if (has_more(step))
        feed_make_due(m->feed, &c->watch);
}

void watchers_serve(struct machine *m)
{
    struct watcher *c = NULL;

    m->turn_due = false;
    for (uint64_t left = sim_between(m->world, 1, 4); left > 0 && m->notified; left--)
        m->notified = feed_advance(m->feed);
    for (uint64_t left = sim_between(m->world, 1, 8); left > 0; left--) {
        c = (struct watcher *)feed_take_due(m->feed);
        if (c != NULL && !c->blocked)
            serve(m, c);
    }
    if (advance_batch(m) || c != NULL || m->notified)
        schedule_turn(m);
    else if (m->batch != NULL)
        schedule_turn_within(m, POLL_US);
}

void watchers_stopped(struct machine *m)
{
    for (unsigned i = 0; i < SIM_WATCHERS_MAX; i++)
        if (m->world->watchers[i].machine == m)
            disconnect(&m->world->watchers[i]);
    if (m->batch != NULL)
        feed_take_batch(m->feed);
    m->batch = NULL;
    free(m->feed);
    m->feed = NULL;
    m->notified = m->turn_due = false;
}

bool watchers_lag(const struct machine *m)
{
    const struct world *w = m->world;

    for (unsigned i = 0; i < SIM_WATCHERS_MAX; i++)
        if (w->watchers[i].machine == m && stream_next(w, &w->watchers[i].stream) != 0)
            return true;
    return false;
}

/* ---- the client ---- */

static bool may_resume(struct machine *m, raft_index since)
{
    const bool admits = feed_admits(m->feed, since);

    check_admission(m, since, admits);
    return admits;
}

static void begin(struct world *w, struct watcher *c)
{
    struct machine *m = &w->machines[sim_below(w, w->machine_count)];

    if (!m->up || m->paused || integrity_is_quarantined(&m->shared) || !machine_serves_keys(m))
        return;
    if (m->feed == NULL)
        open_feed(m);
    if (!c->resumes) {
        c->watch.keys = (struct watched_keys){prefix_draw(w, &c->stream.keys), KEY_SPAN_ALL};
        c->stream.revision = m->kv.committed.applied.index; /* that of a read transaction */
        w->tally.listings++;
    } else if (may_resume(m, c->stream.revision)) {
        w->tally.resumptions++;
    } else {
        gone(w, c);
        return;
    }
    trace(w, TRACE_WATCH, m, (uint64_t)(c - w->watchers), c->stream.keys, c->stream.revision, c->resumes);
    c->watch =
        (struct watch){.keys = c->watch.keys, .wants_previous = sim_random_event(w, 500), .index = c->stream.revision};
    c->machine = m;
    c->resumes = true;
    c->blocked = false;
    c->slow = sim_random_event(w, 400);
    feed_add(m->feed, &c->watch);
    schedule_turn(m);
}

/* After the healing nothing but a change makes an idle watch due, so a lost wake-up shows. */
void watcher_step(struct world *w, uint32_t number)
{
    struct watcher *c = &w->watchers[number];

    if (c->machine != NULL && !w->healed && sim_random_event(w, 150))
        disconnect(c);
    if (c->machine == NULL) {
        /* Another program takes its place, and begins further back. */
        if (!w->healed && sim_random_event(w, 200))
            c->stream.revision -= sim_below(w, MIN(c->stream.revision, 200) + 1);
        begin(w, c);
    } else if (c->blocked || (!w->healed && sim_random_event(w, 200))) {
        c->blocked = false;
        feed_make_due(c->machine->feed, &c->watch);
        schedule_turn(c->machine);
    }
    sim_push(w, sim_below(w, 1000 * w->config.election_ms) + 1, EVENT_WATCHER, 0, 0, number);
}
