#include "server/state/retention.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/logger.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

static const struct space_report unlimited = {.capacity = UINT64_MAX, .growth = UINT64_MAX};
static const struct history_bound unbounded = {.bytes = UINT64_MAX};

void retention_init(struct shared *s, uint64_t time_ms, uint64_t size)
{
    s->retention = (struct retention){.time_ms = time_ms,
                                      .size = size,
                                      .own = unlimited,
                                      .with_self = unlimited,
                                      .allowance = unbounded,
                                      .ceiling = unbounded,
                                      .revision_max = UINT64_MAX};
}

static uint64_t plus(uint64_t a, uint64_t b)
{
    uint64_t sum;

    return ckd_add(&sum, a, b) ? UINT64_MAX : sum;
}

static bool is_short(const struct shared *s, const struct space_report *r)
{
    return r->growth == 0 || r->capacity < s->store.metadata.kept.bytes;
}

static struct history_bound least_of(struct history_bound a, struct history_bound b)
{
    return b.bytes < a.bytes ? b : a;
}

/* ---- the space of one member ---- */

/* Keys and values take the same disk. */
static uint64_t ceiling_now(const struct shared *s, const struct space_state *st)
{
    if (s->store.bytes <= st->ceiling_data)
        return plus(st->ceiling, st->ceiling_data - s->store.bytes);
    return st->ceiling - MIN(st->ceiling, s->store.bytes - st->ceiling_data);
}

/* A disk that fills reports less and less, so the best figure is kept for as long as a wait. */
static void record_space(const struct shared *s, raft_time now, struct space_state *st, uint64_t capacity)
{
    const uint64_t ceiling = plus(s->store.metadata.kept.bytes, capacity);

    st->short_since = 0;
    if (st->ceiling != 0 && ceiling < ceiling_now(s, st) && now < st->ceiling_at + RETENTION_WAIT_MS)
        return;
    st->ceiling = ceiling;
    st->ceiling_data = s->store.bytes;
    st->ceiling_at = now;
}

/* Dropped rows add to the capacity, so a member needs less to go than it lacks. */
static void fit_allowance(struct space_state *st, raft_time now, uint64_t kept, uint64_t capacity)
{
    if (now < st->step_at) {
        st->allowance = MAX(st->allowance, capacity);
        return;
    }
    st->allowance = capacity + (MAX(kept, capacity) - capacity) / 2;
    st->step_at = now + RETENTION_STEP_MS;
}

static void review_member(struct shared *s, raft_time now, raft_id id, const struct space_report *report,
                          struct space_state *st)
{
    struct retention *r = &s->retention;
    const uint64_t kept = s->store.metadata.kept.bytes;
    const bool is_near_limit = is_short(s, report) || report->capacity / 2 < kept;

    if (!is_short(s, report))
        record_space(s, now, st, report->capacity);
    else if (st->short_since == 0)
        st->short_since = now;
    const bool has_waited = st->short_since != 0 && now >= st->short_since + RETENTION_WAIT_MS;
    if (has_waited || (now < st->heeded_until && is_near_limit))
        st->heeded_until = now + RETENTION_WAIT_MS;
    if (now < st->heeded_until) {
        fit_allowance(st, now, kept, report->capacity);
        r->allowance = least_of(r->allowance, (struct history_bound){st->allowance, id});
    }
    if (st->ceiling == 0)
        return;
    r->ceiling = least_of(r->ceiling, (struct history_bound){ceiling_now(s, st), id});
    r->revision_max = MIN(r->revision_max, MAX(ceiling_now(s, st), st->ceiling / RETENTION_LARGE_PART));
}

/* ---- the majority ---- */

/* One figure of each of the other voters. */
struct figures {
    unsigned count;
    struct history_bound list[RAFT_MEMBERS_MAX];
};

static int compare_descending(const void *a, const void *b)
{
    const struct history_bound *x = a, *y = b;

    return (x->bytes < y->bytes) - (x->bytes > y->bytes);
}

/* The figure that so many of them reach; that of all if they are fewer. */
static struct history_bound reached_by(struct figures *f, unsigned voters)
{
    if (voters == 0 || f->count == 0)
        return unbounded;
    qsort(f->list, f->count, sizeof f->list[0], compare_descending);
    return f->list[MIN(voters, f->count) - 1];
}

/* NULL: it is silent. The first report of a term may be that of the one member that is short, so
 * the others are taken to have room until theirs are due. */
static const struct space_report *report_of(const struct shared *s, raft_time now, const struct peer *p)
{
    if (now < p->space.counts_until)
        return &p->space.theirs;
    return now < s->retention.led_since + s->report_ms ? &unlimited : NULL;
}

static void review_majority(struct shared *s, raft_time now)
{
    const struct members *all = &s->membership.latest;
    const unsigned majority = member_voters(all) / 2 + 1;
    struct retention *r = &s->retention;
    struct figures capacities = {}, growths = {};

    for (const struct member *m = all->list; m < all->list + all->count; m++) {
        const struct peer *p = m->role == RAFT_VOTER ? peer_find(s, m->id) : NULL;
        const struct space_report *report = p != NULL ? report_of(s, now, p) : NULL;

        if (report == NULL)
            continue;
        capacities.list[capacities.count++] = (struct history_bound){report->capacity, m->id};
        growths.list[growths.count++] = (struct history_bound){report->growth, m->id};
    }
    const struct history_bound capacity = reached_by(&capacities, majority - 1);
    r->poorest = capacity.member;
    r->with_self =
        (struct space_report){.capacity = capacity.bytes, .growth = reached_by(&growths, majority - 1).bytes};
    r->without_self = (struct space_report){};
    if (capacities.count < majority)
        return;
    r->without_self.capacity = reached_by(&capacities, majority).bytes;
    r->without_self.growth = reached_by(&growths, majority).bytes;
}

/* ---- this member's space, and that of the others ---- */

/* The space that a deletion frees is what its history takes. By a report from before it, a store
 * that was more than half full would lose the undo of it at once. */
static void credit_deletion(const struct shared *s, raft_time now, struct space_report *report)
{
    const struct retention *r = &s->retention;

    if (now < r->deleted_until && report->capacity < r->own.capacity)
        report->capacity += MIN(r->deleted_bytes, r->own.capacity - report->capacity);
}

void retention_record_deletion(struct shared *s, raft_time now, uint64_t bytes)
{
    struct retention *r = &s->retention;

    if (now < r->deleted_until && bytes <= r->deleted_bytes)
        return;
    r->deleted_bytes = bytes;
    r->deleted_until = now + RETENTION_DELETION_MS;
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        credit_deletion(s, now, &p->space.theirs);
    retention_review_reports(s, now);
}

void retention_reported(struct shared *s, raft_time now, raft_id from, const struct space_report *r)
{
    struct peer *p = peer_slot(s, from);

    if (p == NULL)
        return;
    p->space.theirs = *r;
    credit_deletion(s, now, &p->space.theirs);
    p->space.counts_until = now + RETENTION_REPORTS_MISSED * s->report_ms;
    clocks_reported(s, now, p, r->wall_ms);
    retention_review_reports(s, now);
}

/* A member may have had space while another one led, so each leader begins the waits again. */
static void note_term(struct shared *s, raft_time now)
{
    struct retention *r = &s->retention;
    const raft_term led_in = raft_is_leader(s->raft) ? raft_current_term(s->raft) : 0;

    if (led_in == r->led_in)
        return;
    r->led_in = led_in;
    r->led_since = now;
    r->own_state = (struct space_state){};
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        p->space.state = r->own_state;
}

void retention_review_reports(struct shared *s, raft_time now)
{
    struct retention *r = &s->retention;

    note_term(s, now);
    if (r->led_in == 0)
        return;
    r->allowance = unbounded;
    r->ceiling = unbounded;
    r->revision_max = UINT64_MAX;
    review_member(s, now, s->self.id, &r->own, &r->own_state);
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        if (p->id != 0 && !p->non_member && now < p->space.counts_until)
            review_member(s, now, p->id, &p->space.theirs, &p->space.state);
    review_majority(s, now);
}

void retention_begin_term(struct shared *s, raft_time now)
{
    if (s->retention.led_in != raft_current_term(s->raft))
        retention_review_reports(s, now);
}

/* NULL: there is none, or this member leads. */
static const struct peer *peer_of_leader(const struct shared *s)
{
    return raft_leader(s->raft) != 0 ? peer_find(s, raft_leader(s->raft)) : NULL;
}

bool retention_waits_for_space(const struct shared *s, raft_time now)
{
    const struct peer *leader = peer_of_leader(s);
    const struct space_budget b = space_budget(s);

    if (!b.lacks_space || b.is_at_limit || leader == NULL)
        return false;
    return now < leader->space.counts_until && leader->space.theirs.growth > 0;
}

void retention_record_stuck(struct shared *s, raft_time now, const struct kv_space *left)
{
    const struct peer *leader = peer_of_leader(s);
    struct retention *r = &s->retention;

    if (s->space.retry_apply_at == 0)
        r->stuck_since = now;
    if (now < r->stuck_since + RETENTION_WAIT_MS || leader == NULL || now >= leader->space.counts_until)
        return;
    /* A snapshot takes the disk twice, as a set does. If none fits, the store is of more use for
     * stale reads. */
    if (leader->space.theirs.held != 0 && leader->space.theirs.held < MIN(left->on_disk, left->for_all_sets))
        integrity_quarantine(s, "there is no space to apply the log, but enough for a snapshot");
}

static bool is_news(uint64_t figure, uint64_t told)
{
    return MAX(figure, told) - MIN(figure, told) > told / RETENTION_NEWS_PART;
}

raft_time retention_report_due(const struct shared *s, const struct peer *p)
{
    const struct space_report *own = &s->retention.own;

    if (!metadata_has_history(&s->store.metadata) || p->non_member)
        return RAFT_NEVER;
    if (!raft_is_leader(s->raft) && raft_leader(s->raft) != p->id)
        return RAFT_NEVER;
    if (p->space.reported_in != raft_current_term(s->raft))
        return 0;
    if (is_news(own->capacity, p->space.ours.capacity) || is_news(own->growth, p->space.ours.growth))
        return 0;
    return p->space.repeat_at;
}

void retention_next_report(struct shared *s, raft_time now, uint64_t wall_ms, struct peer *p, struct bytes *frame)
{
    const uint64_t time_ms = raft_is_leader(s->raft) ? clocks_time(&s->clocks, now, wall_ms) : wall_ms;

    p->space.ours = s->retention.own;
    p->space.ours.wall_ms = s->store.metadata.format >= FORMAT_USERS ? time_ms : 0;
    p->space.ours.held = s->store.bytes + s->store.metadata.kept.bytes;
    p->space.reported_in = raft_current_term(s->raft);
    p->space.repeat_at = now + s->report_ms;
    space_report_encode(&p->space.ours, frame);
}

/* ---- what a leader makes of it ---- */

struct history_bound retention_capacity(const struct shared *s)
{
    const struct retention *r = &s->retention;
    struct history_bound majority = least_of((struct history_bound){r->own.capacity, s->self.id},
                                             (struct history_bound){r->with_self.capacity, r->poorest});

    if (retention_is_displaced(s))
        return (struct history_bound){0, s->self.id};
    majority.bytes = MAX(majority.bytes, r->without_self.capacity);
    return least_of(majority, r->allowance);
}

struct history_bound retention_size(const struct shared *s)
{
    const struct retention *r = &s->retention;

    return r->size != 0 ? least_of((struct history_bound){.bytes = r->size}, r->ceiling) : r->ceiling;
}

bool retention_is_short_alone(const struct shared *s)
{
    return is_short(s, &s->retention.own) && !is_short(s, &s->retention.without_self);
}

raft_time retention_wait_left(const struct shared *s, raft_time now, raft_id id)
{
    const struct peer *p = peer_find(s, id);
    const struct space_state *st = p != NULL ? &p->space.state : &s->retention.own_state;

    if (st->short_since == 0 || now < st->heeded_until || (p != NULL && now >= p->space.counts_until))
        return 0;
    return MAX(st->short_since + RETENTION_WAIT_MS, now) - now;
}

/* The bound is on the size of the history after the entry, so all entries in flight share one
 * growth. The leader answers for the entry, so it counts unless it alone is short. */
uint64_t retention_history_capacity(const struct shared *s, uint64_t cost)
{
    const struct retention *r = &s->retention;
    const uint64_t reported =
        retention_is_short_alone(s) ? r->without_self.growth : MIN(r->own.growth, r->with_self.growth);
    /* That growth takes half of the spare disk space. The entry may need more than the rest. */
    const uint64_t excess = cost - MIN(cost, reported);
    const uint64_t growth = reported - MIN(reported, excess);

    if (growth == 0)
        return 0; /* not even in place of what a compact revision in flight drops */
    return plus(s->store.metadata.kept.bytes, growth);
}

void retention_begin_freeing(struct shared *s, raft_time now)
{
    s->retention.freeing_until = now + RETENTION_FREEING_MS;
}

void retention_record_freeing(struct shared *s, raft_time now)
{
    if (now < s->retention.freeing_until)
        retention_begin_freeing(s, now);
}

bool retention_frees_space(const struct shared *s, raft_time now)
{
    return s->store.metadata.kept.bytes > retention_capacity(s).bytes || now < s->retention.freeing_until;
}

bool retention_can_displace(const struct shared *s, uint64_t lacking)
{
    return lacking > 0 && lacking <= s->store.metadata.kept.bytes;
}

bool retention_displace(struct shared *s, uint64_t lacking)
{
    if (!retention_can_displace(s, lacking))
        return false;
    s->retention.displaced_in = raft_current_term(s->raft);
    return true;
}

bool retention_is_displaced(const struct shared *s)
{
    return s->retention.displaced_in != 0 && s->retention.displaced_in == raft_current_term(s->raft);
}

/* On a disk that stays full this happens with every write. */
void retention_record_loss(struct shared *s, raft_time now, raft_index index)
{
    s->retention.shortened = SHORTENED_FOR_SPACE;
    s->retention.shortened_to = index;
    if (now < s->retention.loss_logged_until)
        return;
    s->retention.loss_logged_until = now + RETENTION_LOSS_LOG_MS;
    log_warn("a change keeps no history and cannot be undone, since a member is short of space: revision=%llu",
             (unsigned long long)index);
}

/* ---- a history that is short ---- */

/* The entry does not say why, but every member can tell: so the next leader knows it, too. A
 * compact revision for -history-time passes for one of the others, and is never far too high. */
void retention_record_compact_revision(struct shared *s, const struct metadata *before)
{
    struct retention *r = &s->retention;
    const struct metadata *m = &s->store.metadata;
    const uint64_t bytes = history_totals_of_all(m).bytes - before->dropped.bytes;

    if (m->compact_revision == before->compact_revision)
        return;
    r->shortened_to = m->compact_revision;
    if (r->size != 0 && bytes > r->size)
        r->shortened = SHORTENED_FOR_SIZE;
    else
        r->shortened = SHORTENED_FOR_SPACE;
}

enum shortening retention_why_far_shorter(const struct shared *s, uint64_t time_ms)
{
    const struct retention *r = &s->retention;
    const struct metadata *m = &s->store.metadata;

    if (r->time_ms == 0 || m->compact_time_ms == 0 ||
        m->compact_time_ms + r->time_ms / RETENTION_FAR_SHORTER_PART <= time_ms)
        return SHORTENED_NOT;
    if (r->shortened_to == m->compact_revision)
        return r->shortened;
    /* It was a client or a restore, or it happened before this member's start. */
    return r->size != 0 && m->kept.bytes > r->size - r->size / 8 ? SHORTENED_FOR_SIZE : SHORTENED_NOT;
}

bool retention_is_exceeded(const struct shared *s)
{
    return s->store.metadata.kept.bytes > MIN(retention_size(s).bytes, retention_capacity(s).bytes);
}
