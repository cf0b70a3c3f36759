/* client_watch.c -- clients that watch a prefix, and the turns of a member's event loop that serve
 * them from api_common/feed.c, as front/watch.c does. They ask with `stale`, which allows the most:
 * a member may be far behind the revision at which a watch resumes. */
#include <stdlib.h>

#include "base/check.h"
#include "sim.h"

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

static void schedule_turn(struct machine *m)
{
    struct world *w = m->world;

    if (m->turn_due)
        return;
    m->turn_due = true;
    sim_push(w, sim_below(w, !w->healed && sim_chance(w, 100) ? 50000 : 1000), EVENT_FEED, m->slot, m->generation, 0);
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
static void gone(const struct machine *m, struct watcher *c)
{
    check_gone(m, c->stream.revision);
    m->world->tally.watches_gone++;
    c->resumes = sim_chance(m->world, 500);
}

/* One piece of the stream. The revision is checked whenever a server might send it. */
static void serve(struct machine *m, struct watcher *c)
{
    struct world *w = m->world;
    enum feed_step step = FEED_SKIPPED;
    struct key_change change;

    for (uint64_t left = sim_between(w, 1, 24); left > 0 && step != FEED_IDLE && step != FEED_GONE; left--) {
        step = feed_next(m->feed, &c->watch, &change);
        w->tally.changes_watched += step == FEED_CHANGE;
        if (step == FEED_CHANGE)
            check_change(w, &c->stream, &change);
        else if (step != FEED_GONE && c->watch.open == 0)
            check_revision(w, &c->stream, c->watch.index);
    }
    trace(w, TRACE_WATCHED, m, (uint64_t)(c - w->watchers), c->stream.revision, step == FEED_GONE, 0);
    if (step == FEED_GONE) {
        gone(m, c);
        disconnect(c);
    } else if (c->slow && !w->healed && sim_chance(w, 300))
        c->blocked = true;
    else if (step != FEED_IDLE)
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
    if (c != NULL || m->notified)
        schedule_turn(m);
}

void watchers_stopped(struct machine *m)
{
    for (unsigned i = 0; i < SIM_WATCHERS_MAX; i++)
        if (m->world->watchers[i].machine == m)
            disconnect(&m->world->watchers[i]);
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

/* As watch_since in api/listing.c. */
static bool knows_since(struct machine *m, raft_index since)
{
    raft_index last = 0;
    struct changes *next = read_changes(m, since, &last);
    bool knows = next != NULL || since >= last;

    changes_unref(next);
    return knows;
}

static void begin(struct world *w, struct watcher *c)
{
    struct machine *m = &w->machines[sim_below(w, w->machine_count)];

    if (!m->up || m->paused || integrity_is_quarantined(&m->shared))
        return;
    if (!c->resumes) {
        c->watch.prefix = prefix_draw(w, &c->stream.keys);
        c->stream.revision = m->kv.committed.applied.index; /* that of a read transaction */
        w->tally.listings++;
    } else if (knows_since(m, c->stream.revision)) {
        w->tally.resumptions++;
    } else {
        gone(m, c);
        return;
    }
    trace(w, TRACE_WATCH, m, (uint64_t)(c - w->watchers), c->stream.keys, c->stream.revision, c->resumes);
    if (m->feed == NULL) {
        m->feed = xmalloc(sizeof *m->feed);
        feed_init(m->feed, (struct feed_source){m, read_changes, read_entry});
    }
    c->watch = (struct watch){.prefix = c->watch.prefix, .index = c->stream.revision};
    c->machine = m;
    c->resumes = true;
    c->blocked = false;
    c->slow = sim_chance(w, 400);
    feed_add(m->feed, &c->watch);
    schedule_turn(m);
}

/* After the healing nothing but a change makes an idle watch due, so a lost wake-up shows. */
void watcher_step(struct world *w, uint32_t number)
{
    struct watcher *c = &w->watchers[number];

    if (c->machine != NULL && !w->healed && sim_chance(w, 150))
        disconnect(c);
    if (c->machine == NULL) {
        begin(w, c);
    } else if (c->blocked || (!w->healed && sim_chance(w, 200))) {
        c->blocked = false;
        feed_make_due(c->machine->feed, &c->watch);
        schedule_turn(c->machine);
    }
    sim_push(w, sim_below(w, 1000 * w->config.election_ms) + 1, EVENT_WATCHER, 0, 0, number);
}
