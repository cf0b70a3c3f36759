/* seeker.c -- the task by which members find each other after all of them have moved. It asks the
 * servers that -join or -cluster names who they are (join.h). */
#include "base/address.h"
#include "base/clock.h"
#include "base/logger.h"
#include "server/join/join.h"
#include "server/state/shared.h"
#include "server/task.h"

#define SEEK_MS       500
#define SEEK_AFTER_MS 2000 /* so long without a leader: the known addresses are tried first */

struct seeker_job {
    struct task_context c;
    struct view rest; /* of shared.address.seeds */
    struct address target;
    struct join_self found; /* the server there */
    bool told;              /* a seed that belongs to another cluster was logged */
};

static raft_time seeker_due(const struct shared *s, unsigned which)
{
    raft_time first = s->leader.heard_at + SEEK_AFTER_MS;

    (void)which;
    if (s->address.seeds == NULL || s->lifecycle.phase != PHASE_SERVING || shared_is_ending(s))
        return RAFT_NEVER;
    if (!s->address.seeds_asked)
        return s->address.seek_at;
    if (raft_leader(s->raft) != 0)
        return RAFT_NEVER;
    return s->address.seek_at > first ? s->address.seek_at : first;
}

static void seeker_take(struct shared *s, raft_time now, void *job)
{
    struct seeker_job *j = job;

    s->address.seek_at = now + SEEK_MS;
    if (j->rest.size == 0)
        j->rest = view_of_text(s->address.seeds);
    if (join_next_target(&j->rest, &j->target) != 0)
        s->address.seeds = NULL;
    if (j->rest.size == 0)
        s->address.seeds_asked = true;
}

static void seeker_work(void *job)
{
    struct seeker_job *j = job;

    join_identify(j->target, clock_now_ms() + j->c.election_ms, NULL, &j->found, NULL);
}

static void seeker_done(struct shared *s, raft_time now, void *job)
{
    struct seeker_job *j = job;
    struct join_self *f = &j->found;
    const struct member *m = membership_find(&s->membership, f->id);
    struct address known;
    char at[ADDRESS_MAX];

    (void)now;
    if (f->cluster != 0 && f->cluster != s->self.cluster && !j->told) {
        log_warn("-join or -cluster names a server of another cluster, and this server stays in its own: address=%s "
                 "cluster=%llu own-cluster=%llu to-do=\"to join that cluster, start this server with a new DATADIR\"",
                 address_format(&f->at, at, sizeof at), (unsigned long long)f->cluster,
                 (unsigned long long)s->self.cluster);
        j->told = true;
    }
    if (f->cluster != s->self.cluster || f->id == s->self.id || raft_leader(s->raft) != 0)
        return;
    if (f->peer[0] == '\0' && m != NULL && address_parse(m->peer, &known) == 0) {
        f->at.port = known.port; /* most likely the host has changed, and the port has not */
        address_format(&f->at, f->peer, sizeof f->peer);
    }
    if (f->peer[0] != '\0')
        peers_note_found(s, f->id, f->peer);
}

const struct task_ops seeker_ops = {
    .name = "seeker",
    .job_size = sizeof(struct seeker_job),
    .due = seeker_due,
    .take = seeker_take,
    .work = seeker_work,
    .done = seeker_done,
};
