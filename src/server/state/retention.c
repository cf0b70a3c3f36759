#include "server/state/retention.h"

#include <sys/param.h>

#include "base/logger.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

static const struct space_report unlimited = {.capacity = UINT64_MAX, .growth = UINT64_MAX};

void retention_init(struct shared *s, uint64_t time_ms, uint64_t size)
{
    s->retention = (struct retention){.time_ms = time_ms, .size = size, .own = unlimited, .others = unlimited};
}

/* ---- this member's space, and that of the others ---- */

void retention_reported(struct shared *s, raft_time now, raft_id from, const struct space_report *r)
{
    struct peer *p = peer_slot(s, from);

    if (p == NULL)
        return;
    p->space.theirs = *r;
    p->space.counts_until = now + RETENTION_REPORTS_MISSED * s->report_ms;
    retention_review_reports(s, now);
}

void retention_review_reports(struct shared *s, raft_time now)
{
    struct retention *r = &s->retention;

    r->others = unlimited;
    r->poorest = 0;
    for (const struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        if (p->id == 0 || p->non_member || now >= p->space.counts_until)
            continue;
        if (p->space.theirs.capacity < r->others.capacity) {
            r->others.capacity = p->space.theirs.capacity;
            r->poorest = p->id;
        }
        r->others.growth = MIN(r->others.growth, p->space.theirs.growth);
    }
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
    if (p->space.told_in != raft_current_term(s->raft))
        return 0;
    if (is_news(own->capacity, p->space.ours.capacity) || is_news(own->growth, p->space.ours.growth))
        return 0;
    return p->space.repeat_at;
}

void retention_next_report(struct shared *s, raft_time now, struct peer *p, struct bytes *frame)
{
    p->space.ours = s->retention.own;
    p->space.told_in = raft_current_term(s->raft);
    p->space.repeat_at = now + s->report_ms;
    space_report_encode(&p->space.ours, frame);
}

/* ---- what a leader makes of it ---- */

uint64_t retention_capacity(const struct shared *s)
{
    const struct retention *r = &s->retention;

    return retention_is_displaced(s) ? 0 : MIN(r->own.capacity, r->others.capacity);
}

/* The bound is on the size of the history after the entry, so all entries in flight share one
 * growth. */
uint64_t retention_room(const struct shared *s)
{
    const uint64_t growth = MIN(s->retention.own.growth, s->retention.others.growth);
    const uint64_t kept = s->store.metadata.kept.bytes;

    if (growth == 0)
        return 0; /* not even in place of what a floor in flight drops */
    return kept + MIN(growth, UINT64_MAX - kept);
}

void retention_begin_freeing(struct shared *s, raft_time now)
{
    s->retention.freeing_until = now + RETENTION_FREEING_MS;
}

void retention_note_freeing(struct shared *s, raft_time now)
{
    if (now < s->retention.freeing_until)
        retention_begin_freeing(s, now);
}

bool retention_frees_space(const struct shared *s, raft_time now)
{
    return s->store.metadata.kept.bytes > retention_capacity(s) || now < s->retention.freeing_until;
}

bool retention_displace(struct shared *s, uint64_t lacking)
{
    if (lacking == 0 || lacking > s->store.metadata.kept.bytes)
        return false;
    s->retention.displaced_in = raft_current_term(s->raft);
    return true;
}

bool retention_is_displaced(const struct shared *s)
{
    return s->retention.displaced_in != 0 && s->retention.displaced_in == raft_current_term(s->raft);
}

/* On a disk that stays full this happens with every write. */
void retention_note_loss(struct shared *s, raft_time now, raft_index index)
{
    if (now < s->retention.loss_logged_until)
        return;
    s->retention.loss_logged_until = now + RETENTION_LOSS_LOG_MS;
    log_warn("a change keeps no history and cannot be undone, since a member is short of space: revision=%llu",
             (unsigned long long)index);
}
