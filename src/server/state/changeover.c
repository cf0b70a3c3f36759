#include "server/state/changeover.h"

#include "base/mutants.h"
#include "server/state/shared.h"

#define LOOK_MS 100

/* A member tells its format on each new link, before any message. */
static bool takes_format(const struct shared *s, raft_id id)
{
    const struct peer *p = peer_find(s, id); /* NULL: this member */
    const struct about *about = p != NULL ? &p->about : &s->self.about;

    return about->store_format >= KV_STORE_FORMAT || BROKEN(FORMAT_WITH_OLDER);
}

bool changeover_awaits(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    if (s->changeover.done)
        return false;
    if (id == raft_leader(s->raft))
        return !takes_format(s, id);
    if (!raft_progress(s->raft, now, id, &progress))
        return false; /* only a leader knows it of others */
    return !takes_format(s, id) || progress.heard == 0 || !progress.active;
}

enum service_code changeover_state(const struct shared *s)
{
    raft_term term = raft_current_term(s->raft);

    if (s->changeover.done)
        return SERVICE_OK;
    if (s->changeover.proposed == term)
        return SERVICE_NO_LEADER;
    /* A leader that has applied no entry of its term may have that of its predecessor in its
     * log. */
    if (raft_term_at(s->raft, raft_applied_index(s->raft)) != term)
        return SERVICE_NO_LEADER;
    return SERVICE_OLD_FORMAT;
}

raft_time changeover_due(const struct shared *s)
{
    return changeover_state(s) == SERVICE_OLD_FORMAT && raft_is_leader(s->raft) ? s->changeover.look_at : RAFT_NEVER;
}

bool changeover_look(struct shared *s, raft_time now)
{
    struct changeover *c = &s->changeover;
    /* A new leader does not know what its predecessor has seen. */
    bool older = c->term != raft_current_term(s->raft), awaits = false;

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        older = older || !takes_format(s, s->membership.latest.list[i].id);
        awaits = awaits || changeover_awaits(s, now, s->membership.latest.list[i].id);
    }
    if (older)
        c->ready_at = now + LOOK_MS + c->wait_ms; /* it may stay until the next look */
    c->term = raft_current_term(s->raft);
    c->look_at = now + LOOK_MS;
    if (older)
        return false;
    if (awaits && !BROKEN(FORMAT_UNHEARD))
        return false;
    if (now < c->ready_at && !BROKEN(FORMAT_TOO_SOON))
        return false;
    /* The members that were looked at must be those of a committed configuration. */
    return raft_may_reconfigure(s->raft, raft_config_latest(s->raft)) == RAFT_RECONFIG_OK;
}
