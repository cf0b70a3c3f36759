#include "server/state/split_brain.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/address.h"
#include "base/check.h"
#include "base/logger.h"
#include "server/state/bootstrap.h"
#include "server/state/limits.h"
#include "server/state/shared.h"

/* A follower's configuration may be outdated, and a stopping member may belong to a cluster that is
 * being replaced. */
static bool speaks_for_cluster(const struct shared *s)
{
    if (s->lifecycle.phase != PHASE_SERVING || s->lifecycle.is_transferring || s->split_brain.is_fenced)
        return false;
    return raft_status(s->raft).role != RAFT_FOLLOWER;
}

void split_brain_expect(const struct shared *s, raft_id id, struct expectation *out)
{
    const struct member *m = membership_find(&s->membership, id);

    *out = (struct expectation){.is_from_leader = raft_is_leader(s->raft)};
    if (m == NULL || !speaks_for_cluster(s))
        return;
    memcpy(out->name, m->name, sizeof out->name);
    memcpy(out->client, m->client, sizeof out->client);
    memcpy(out->peer, m->peer, sizeof out->peer);
    out->cluster_token = s->split_brain.cluster_token;
    out->created_ns = bootstrap_is_from_etcd(s, m) ? 0 : m->created_ns; /* it predates the import */
}

/* ---- deciding ---- */

/* For the member that created the cluster. */
static uint64_t created_ns(const struct shared *s)
{
    const struct member *self = membership_find(&s->membership, s->self.id);

    CHECK(self != NULL);
    return self->created_ns;
}

static bool is_young(const struct shared *s)
{
    return s->envelopes.wall_ms(s->envelopes.clock) < created_ns(s) / 1000000 + PROVISIONAL_MS;
}

bool split_brain_is_provisional(const struct shared *s)
{
    if (seeds_is_restored_alone(s))
        return !s->self.is_imported || is_young(s);
    if (s->self.joined != 1) /* another member has created the cluster */
        return false;
    if (s->membership.latest.count != 1 && s->self.bootstrap_size == 0)
        return false;
    /* A member that has moved did not begin at the address that is being called. */
    if (s->membership.latest_index != 1 || s->address.moved)
        return false;
    return is_young(s);
}

/* A member that has no configuration yet cannot tell. */
bool split_brain_expects_etcd(const struct shared *s, const char *peer)
{
    const struct members *all = &s->membership.latest;

    if (!s->self.is_imported)
        return false;
    for (const struct member *m = all->list; m < all->list + all->count; m++)
        if (strcasecmp(m->peer, peer) == 0)
            return member_is_expected(m);
    return all->count == 0;
}

void split_brain_record_remaining_etcd(struct shared *s, raft_time now, const char *peer)
{
    struct split_brain *b = &s->split_brain;

    if (s->lifecycle.phase == PHASE_JOINING)
        return;
    snprintf(b->remaining_etcd, sizeof b->remaining_etcd, "%s", peer);
    b->remaining_etcd_until = now + b->recent_ms;
}

/* Whether the caller means this very server. */
enum evidence { EVIDENCE_NONE, EVIDENCE_WEAK, EVIDENCE_STRONG };

static enum evidence weigh(const struct shared *s, const struct foreign_call *call)
{
    const struct expectation *e = &call->expected;
    const uint32_t token = s->split_brain.cluster_token;

    /* Only a first start needs the token, so either side may have dropped the flag. */
    if (token != 0 && e->cluster_token != 0 && token != e->cluster_token)
        return EVIDENCE_NONE;
    if (address_texts_match(e->peer, s->self.peer))
        return e->created_ns < created_ns(s) ? EVIDENCE_STRONG : EVIDENCE_WEAK;
    /* After MemberUpdate, the flags of a wiped member may still have its earlier peer address. */
    if (address_texts_match(e->client, s->self.client))
        return EVIDENCE_WEAK;
    if (call->is_vague)
        return EVIDENCE_WEAK;
    return EVIDENCE_NONE;
}

static bool must_yield(const struct shared *s, const struct foreign_call *call)
{
    const enum listening listening = s->split_brain.listening;

    if (!split_brain_is_provisional(s))
        return false;
    const enum evidence evidence = weigh(s, call);
    const bool is_strong = evidence == EVIDENCE_STRONG;

    if (evidence == EVIDENCE_NONE)
        return false;
    if (!s->self.is_restored)
        return is_strong || listening == LISTENING_AFTER_BOOTSTRAP;
    if (!call->expected.is_from_leader)
        return false;
    if (s->self.is_imported) /* etcd had one member, so a calling etcd had been removed */
        return is_strong && !call->is_etcd;
    if (is_strong)
        return true;
    return listening != LISTENING_NO && is_young(s);
}

static bool has_yielded(const struct shared *s)
{
    return s->split_brain.is_fenced || (s->split_brain.restore_has_yielded && seeds_is_restored_alone(s));
}

static bool is_repeated(const struct shared *s, const struct foreign_call *call)
{
    if (!has_yielded(s) || !call->expected.is_from_leader)
        return false;
    return call->is_etcd || weigh(s, call) != EVIDENCE_NONE; /* etcd is not queried again */
}

void split_brain_record_call(struct shared *s, raft_time now, const struct foreign_call *call)
{
    struct split_brain *b = &s->split_brain;
    const bool is_new = b->cause.from[0] == '\0';

    CHECK(call->from[0] != '\0');
    b->last = *call;
    b->called_until = now + b->recent_ms;
    if (!must_yield(s, call) && !is_repeated(s, call))
        return;
    b->cause = *call;
    b->contested_until = b->called_until;
    if (s->self.is_restored)
        b->restore_has_yielded = true;
    else
        b->is_fenced = true;
    if (is_new)
        log_error("another cluster has a member at this address: reason=\"%s\"", split_brain_explain(s).text);
}

enum service_code split_brain_check_keys(const struct shared *s)
{
    if (s->split_brain.is_fenced)
        return SERVICE_FENCED;
    return has_yielded(s) || seeds_refuse_keys(s) ? SERVICE_RESTORED_APART : SERVICE_OK;
}

bool split_brain_is_contested(const struct shared *s, raft_time now)
{
    if (split_brain_check_keys(s) == SERVICE_OK)
        return false;
    return s->split_brain.is_fenced || now < s->split_brain.contested_until || seeds_other_cluster_serves(s);
}

/* ---- explaining ---- */

#define FENCED "this server started without data in place of "
#define MANUAL "see raftd-recovery(7), SPLIT-BRAIN PROTECTION"

static void explain_fenced(const struct shared *s, struct why *out)
{
    const struct foreign_call *c = &s->split_brain.cause;

    if (c->from[0] == '\0')
        why_printf(out, FENCED
                   "a member of an existing cluster, and serves no keys; to rejoin, or to keep its data, " MANUAL);
    else if (c->is_etcd)
        why_printf(out, FENCED "a member of the etcd cluster at %s, and serves no keys; " NO_MIXED_CLUSTER, c->from);
    else if (s->self.etcd.names_etcd_flags)
        why_printf(out,
                   FENCED
                   "a member of the cluster at %s, and serves no keys; to rejoin, stop it, move --data-dir away, run "
                   "etcdctl member remove %llx and member add on that cluster, and start it with the settings "
                   "that member add prints; " MANUAL,
                   c->from, (unsigned long long)c->member);
    else
        why_printf(out,
                   FENCED
                   "a member of an existing cluster, and serves no keys; to rejoin, stop it, move DATADIR away, run "
                   "raftctl -servers %s members replace %llu %s, and start it with -join %s; " MANUAL,
                   c->from, (unsigned long long)c->member, s->self.client, c->from);
}

#define RESTORED "this member was restored as a separate cluster, and rejects key requests because "

static void explain_restore(const struct shared *s, struct why *out)
{
    const struct foreign_seed *seed = seeds_find_foreign(s);
    const struct foreign_call *c = &s->split_brain.cause;
    const bool is_etcd = seed != NULL ? seed->is_etcd : c->is_etcd;
    const char *other = seed != NULL ? seed->address : c->from;

    if (is_etcd)
        why_printf(out, RESTORED "%.80s runs etcd; stop all etcd members, and restart this member: " NO_MIXED_CLUSTER,
                   other);
    else if (seed != NULL)
        why_printf(out,
                   RESTORED "%.80s is in another cluster; keep the DATADIR of one server, and start the others with a "
                            "new DATADIR",
                   other);
    else
        why_printf(out,
                   RESTORED "the cluster at %.80s has a member at this address; to use the restored data, stop that "
                            "cluster and restart this member; to rejoin that cluster, " MANUAL,
                   other);
}

struct why split_brain_explain(const struct shared *s)
{
    struct why why = {};

    CHECK(split_brain_check_keys(s) != SERVICE_OK);
    if (s->split_brain.is_fenced)
        explain_fenced(s, &why);
    else
        explain_restore(s, &why);
    return why;
}

void split_brain_add_conditions(const struct shared *s, raft_time now, struct conditions *out)
{
    const struct split_brain *b = &s->split_brain;

    if (split_brain_check_keys(s) != SERVICE_OK) {
        conditions_raise(out, b->is_fenced ? CONDITION_FENCED : CONDITION_RESTORED_APART, "%s",
                         split_brain_explain(s).text);
        return;
    }
    if (now < b->remaining_etcd_until && split_brain_expects_etcd(s, b->remaining_etcd))
        conditions_raise(out, CONDITION_TAKEOVER_INCOMPLETE,
                         "the member at %s still runs etcd, which has no quorum and serves stale data; restart that "
                         "member as raftd",
                         b->remaining_etcd);
    if (now >= b->called_until || condition_holds(out, CONDITION_OTHER_CLUSTER))
        return;
    if (b->last.is_etcd)
        conditions_raise(out, CONDITION_OTHER_CLUSTER, "the peer %s runs etcd; " NO_MIXED_CLUSTER, b->last.from);
    else
        conditions_raise(out, CONDITION_OTHER_CLUSTER,
                         "%s belongs to another cluster, which has a member at this address, so its clients may see "
                         "different keys; " MANUAL,
                         b->last.from);
}
