/* service_invited.c -- a leader asks this server to join its cluster. The server agrees only if it
 * loses nothing by that; its main thread then wipes DATADIR and joins (node_news). */
#include "base/clock.h"
#include "base/logger.h"
#include "server/service/limits.h"
#include "server/service/service_private.h"
#include "server/state/reconfig.h"
#include "store/kv/kv_store.h"

/* Whether this server is the only member of a cluster that it bootstrapped itself. */
static bool is_sole_member(const struct shared *s, uint64_t cluster)
{
    return s->lifecycle.phase == PHASE_SERVING && s->self.cluster != cluster && s->self.joined == 1 &&
           s->membership.latest.count == 1;
}

/* Whether no request is in progress, and the store has published the whole log. */
static bool is_settled(const struct shared *s)
{
    return s->requests.waiting == 0 && s->store.published == raft_last_index(s->raft);
}

/* Stops all writes if this server is the only member of its cluster. So none can be lost, and a
 * read transaction of the store then shows all earlier ones. */
static bool stop_writes_if_sole(struct node *n, struct shared *s, uint64_t cluster)
{
    raft_time until = clock_now_ms() + SERVICE_SETTLE_MS;

    while (is_sole_member(s, cluster) && !is_settled(s) && clock_now_ms() < until) {
        shared_end_deferral(s);
        node_pause(n, s, clock_now_ms() + SERVICE_SETTLE_POLL_MS);
    }
    if (!is_sole_member(s, cluster) || !is_settled(s))
        return false;
    s->lifecycle.phase = PHASE_INVITED;
    return true;
}

uint64_t service_invited(struct node *n, const struct service_invitation *i, struct service_result *r)
{
    struct shared *s = node_lock(n);
    const raft_id id = s->self.id;
    const bool names_leader = i->leader[0] != '\0' && member_address_valid(i->leader);
    struct why why = {};
    const bool lacks_auth = auth_mode_check(i->required_auth, &n->options, &why) != 0;
    bool stopped = false, pristine = false;

    if (names_leader && !lacks_auth)
        stopped = stop_writes_if_sole(n, s, i->cluster);
    *r = (struct service_result){.code = SERVICE_OK};
    node_unlock(n, &s);
    pristine = stopped && !kv_store_has_client_data(n->kv);
    s = node_lock(n);
    if (pristine && s->lifecycle.phase == PHASE_INVITED) { /* it may be stopping by now */
        n->invitation = *i;
        log_info("invited to join: cluster=%llu leader=%s", (unsigned long long)i->cluster, i->leader);
    } else if (lacks_auth) {
        r->code = reconfig_refuse(r, SERVICE_CONFLICT, "%s", why.text);
    } else {
        r->code = reconfig_refuse(r, SERVICE_CONFLICT,
                                  "this server holds data or has other members, so it cannot join another cluster: "
                                  "start a server with a new DATADIR and -join");
    }
    if (stopped && !pristine && s->lifecycle.phase == PHASE_INVITED)
        s->lifecycle.phase = PHASE_SERVING;
    service_fill_stamp(s, &r->stamp);
    node_unlock(n, &s);
    return id;
}
