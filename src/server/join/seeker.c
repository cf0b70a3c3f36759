/* seeker.c -- the task that asks the servers of -join or -cluster who they are (join.h). It finds
 * members after all of them have moved, and servers of other clusters. */
#include <sys/param.h>

#include "base/address.h"
#include "base/clock.h"
#include "base/logger.h"
#include "server/join/join.h"
#include "server/join/limits.h"
#include "server/state/shared.h"
#include "server/task.h"

struct seeker_job {
    struct task_context c;
    struct view rest;  /* of shared.seeds.list */
    unsigned position; /* of `target` in that list */
    struct address target;
    enum join_port port;
    struct join_self found; /* the server there */
    bool told;              /* a seed that belongs to another cluster was logged */
};

static bool seeks_other_clusters(const struct shared *s)
{
    if (s->seeds.may_be_outdated)
        return false;
    return !s->seeds.are_queried || seeds_is_restored_alone(s) || seeds_find_foreign(s) != NULL;
}

static raft_time seeker_due(const struct shared *s, unsigned)
{
    if (s->seeds.list == NULL || s->lifecycle.phase != PHASE_SERVING || shared_is_ending(s))
        return RAFT_NEVER;
    if (seeks_other_clusters(s))
        return s->seeds.seek_at;
    if (raft_leader(s->raft) != 0)
        return RAFT_NEVER;
    return MAX(s->seeds.seek_at, s->leader.heard_at + SEEK_AFTER_MS);
}

static void seeker_take(struct shared *s, raft_time now, void *job)
{
    struct seeker_job *j = job;

    s->seeds.seek_at = seeds_delay_keys(s) ? now : now + SEEK_MS;
    j->port = s->seeds.are_peer_ports ? JOIN_PEER_PORT : JOIN_ANY_PORT;
    j->position++;
    if (j->rest.size == 0) {
        j->rest = view_of_text(s->seeds.list);
        j->position = 0;
    }
    if (join_next_target(&j->rest, &j->target) != 0)
        s->seeds.list = NULL;
}

static void seeker_work(void *job)
{
    struct seeker_job *j = job;

    join_identify(j->target, j->port, clock_now_ms() + j->c.election_ms, NULL, &j->found, NULL);
}

static void note_cluster(struct shared *s, struct seeker_job *j)
{
    const struct join_self *f = &j->found;
    struct foreign_seed seed = {
        .cluster = f->cluster, .is_etcd = f->is_etcd, .is_serving = f->is_serving || f->is_etcd};
    const struct foreign_seed *foreign = NULL;

    address_format(&j->target, seed.address, sizeof seed.address);
    if (f->id != 0 || (f->is_etcd && !split_brain_expects_etcd(s, seed.address)))
        seeds_record_response(s, j->position, &seed);
    else
        seeds_record_silence(s, j->position);
    if (j->rest.size == 0)
        s->seeds.are_queried = true;
    foreign = seeds_find_foreign(s);
    if (foreign == NULL || j->told)
        return;
    if (foreign->is_etcd)
        log_error("a peer runs etcd: address=%s error=\"" NO_MIXED_CLUSTER "\"", foreign->address);
    else
        log_warn("-join or -cluster names a server of another cluster, and this server stays in its own: address=%s "
                 "cluster=%llu own-cluster=%llu to-do=\"to join that cluster, start this server with a new DATADIR\"",
                 foreign->address, (unsigned long long)foreign->cluster, (unsigned long long)s->self.cluster);
    j->told = true;
}

static void seeker_done(struct shared *s, raft_time, void *job)
{
    struct seeker_job *j = job;
    const struct join_self *f = &j->found;

    if (!s->seeds.may_be_outdated)
        note_cluster(s, j);
    if (f->cluster != s->self.cluster || f->id == s->self.id || raft_leader(s->raft) != 0)
        return;
    if (f->peer[0] != '\0')
        peers_record_found(s, f->id, f->peer);
}

const struct task_ops seeker_ops = {
    .name = "seeker",
    .job_size = sizeof(struct seeker_job),
    .due = seeker_due,
    .take = seeker_take,
    .work = seeker_work,
    .done = seeker_done,
};
