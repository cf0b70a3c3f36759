#include "cmd/as_etcd/takeover_election.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/sd_notify.h"
#include "base/text.h"
#include "base/thread.h"
#include "cmd/as_etcd/member_dir.h"
#include "cmd/as_etcd/peer_file.h"
#include "cmd/as_etcd/takeover_draft.h"
#include "cmd/as_etcd/takeover_rules.h"
#include "cmd/as_etcd/takeover_vote.h"
#include "cmd/limits.h"
#include "cmd/rehearsal/rehearsal.h"
#include "cmd/run.h"
#include "server/node.h"

#define MANUAL "see raftd-migration(7), MIGRATING FROM ETCD"

struct peer_list {
    unsigned count;
    char addresses[RAFT_MEMBERS_MAX][ADDRESS_MAX];
};

/* The status lists the peers in this order, because a long message is truncated. */
enum peer_rank { PEER_HAS_PROBLEM, PEER_RUNS_ETCD, PEER_TAKES_PART, PEER_RANKS };

struct peer_state {
    enum peer_rank rank;
    struct why description; /* for the operator */
    bool has_reported;      /* true if the peer has sent a report since this member started */
    bool is_linked;         /* true if a peer link was opened since it last failed to report */
    raft_time poll_at;      /* the earliest time of the next poll */
};

struct election {
    struct options *o;
    const struct etcd_dir *etcd;
    struct node *node;
    struct takeover_view view;
    struct peer_list peers;
    struct peer_state states[RAFT_MEMBERS_MAX];
    /* The reports of the latest poll, and the index of the peer that has sent each. */
    struct takeover_report reports[RAFT_MEMBERS_MAX];
    unsigned senders[RAFT_MEMBERS_MAX];
    enum takeover_action action; /* the latest decision */
    raft_time patient_until;
    struct why status; /* the message that was logged last */
    struct rehearsal_refusals rehearsal;
    struct why shortage; /* the lack of disk space at the latest poll, or "" */
    struct why own_link; /* a remark for the status, or "" */
    struct takeover_vote saved_vote;
    bool is_done;
};

/* ---- etcd's members ---- */

static void add_peer(struct peer_list *list, const struct options *o, struct view address)
{
    if (address.size == 0 || text_equals_in_any_case(address, o->peer) || list->count == RAFT_MEMBERS_MAX)
        return;
    for (unsigned i = 0; i < list->count; i++)
        if (text_equals_in_any_case(address, list->addresses[i]))
            return;
    CHECK(text_copy(list->addresses[list->count++], ADDRESS_MAX, address) == 0);
}

/* The log of a lagging member may lack members that --initial-cluster lists. */
static void add_peers(struct peer_list *list, const struct options *o, const struct etcd_dir *etcd)
{
    for (size_t i = 0; i < etcd->members.count; i++)
        add_peer(list, o, view_of_text(etcd->members.list[i].peer));
    for (struct view rest = view_of_text(o->initial_peers); rest.size > 0;)
        add_peer(list, o, text_cut(&rest, ','));
}

void takeover_election_set_join(struct options *o, const struct etcd_dir *etcd, const char *first)
{
    struct peer_list list = {};
    size_t used = 0;

    add_peer(&list, o, view_of_text(first));
    add_peers(&list, o, etcd);
    for (unsigned i = 0; i < list.count; i++)
        used += (size_t)snprintf(o->targets + used, OPTIONS_JOIN_MAX - used, "%s,", list.addresses[i]);
    o->join = used > 0 ? o->targets : NULL;
    o->rejoin = false;
}

static enum err check_own_address(const struct options *o, const struct etcd_listed_member *self, struct why *why)
{
    if (self == NULL || peer_file_reach(o, self->peer) != SOCKET_REACHES_NOT)
        return 0;
    if (peer_file_reach(o, o->flag_peer) == SOCKET_REACHES_NOT) /* it is behind NAT or a proxy */
        return 0;
    return why_set(why, ERR_REFUSED,
                   "etcd's cluster knows this member at %s, but it listens at %s: set --listen-peer-urls to the URL in "
                   "etcdctl member list, or run etcdctl member update",
                   self->peer, o->flag_peer);
}

enum err takeover_election_check(const struct options *o, const struct etcd_dir *etcd, struct why *why)
{
    const struct etcd_membership *all = &etcd->members;
    const struct etcd_listed_member *self = etcd_membership_find(all, etcd->wal.member);
    const char *own = self != NULL ? self->peer : o->peer;

    if (all->count > RAFT_MEMBERS_MAX)
        return why_set(why, ERR_REFUSED, "etcd's cluster has %zu members, but raftd supports at most %u; " MANUAL,
                       all->count, RAFT_MEMBERS_MAX);
    for (const struct etcd_listed_member *m = all->list; m < all->list + all->count; m++)
        if (m->peer[0] == '\0')
            return why_set(why, ERR_REFUSED,
                           "etcd's member %" PRIx64 " has no http or https peer URL: run etcdctl member update", m->id);
    for (const struct etcd_listed_member *m = all->list; m < all->list + all->count; m++) {
        if (m != self && strcmp(m->name, o->name) == 0)
            return why_set(why, ERR_REFUSED, "etcd's member %" PRIx64 " is also named %s: choose another --name", m->id,
                           o->full_name);
        if (member_is_local(m->peer) != member_is_local(own))
            return why_set(why, ERR_REFUSED,
                           "the peer URLs %s and %s mix loopback and other addresses: run etcdctl member update", own,
                           m->peer);
    }
    return check_own_address(o, self, why);
}

/* etcd ignores --initial-advertise-peer-urls once it has data, so that flag may be stale. */
static void adopt_own_address(struct options *o, const struct etcd_dir *etcd)
{
    const struct etcd_listed_member *self = etcd_membership_find(&etcd->members, etcd->wal.member);

    if (self != NULL)
        memcpy(o->peer, self->peer, sizeof o->peer);
    o->is_flag_peer_new = false;
}

static void describe_self(struct election *e)
{
    const struct etcd_dir *etcd = e->etcd;
    const raft_index last = wal_last_index(&etcd->wal), committed = MAX(etcd->wal.commit, etcd->applied);
    struct takeover_view *v = &e->view;

    v->self.etcd_cluster = takeover_draft_cluster_id(etcd);
    v->self.log.member = takeover_draft_member_id(etcd, etcd->wal.member);
    v->self.log.last = (struct raft_pos){.index = last, .term = wal_term_at(&etcd->wal, last)};
    v->committed = (struct raft_pos){.index = committed, .term = wal_term_at(&etcd->wal, committed)};
    for (const struct etcd_listed_member *m = etcd->members.list; m < etcd->members.list + etcd->members.count; m++) {
        const raft_id id = takeover_draft_member_id(etcd, m->id);

        if (m->role == ETCD_ROLE_VOTER)
            v->voters.ids[v->voters.count++] = id;
        if (m->committed_role == ETCD_ROLE_VOTER)
            v->committed_voters.ids[v->committed_voters.count++] = id;
        if (id == v->self.log.member)
            v->self.is_voter = m->role == ETCD_ROLE_VOTER && etcd_dir_check_complete(etcd, NULL) == 0;
    }
    v->reports = e->reports;
}

static const char *name_of(const struct election *e, raft_id id)
{
    const struct etcd_membership *all = &e->etcd->members;

    for (const struct etcd_listed_member *m = all->list; m < all->list + all->count; m++)
        if (takeover_draft_member_id(e->etcd, m->id) == id)
            return m->name[0] != '\0' ? m->name : m->peer;
    return "a newer member";
}

static const char *name_at(const struct election *e, const char *address)
{
    const struct etcd_membership *all = &e->etcd->members;

    for (const struct etcd_listed_member *m = all->list; m < all->list + all->count; m++)
        if (strcasecmp(m->peer, address) == 0 && m->name[0] != '\0')
            return m->name;
    return "name unknown";
}

/* ---- polling ---- */

static bool is_excluded_by(const struct election *e, const struct takeover_report *r)
{
    return r->has_cluster && !r->lacks_link && !takeover_rules_is_outdated(&e->view, r);
}

static const char *describe_report(const struct election *e, const struct takeover_report *r)
{
    if (r->etcd_cluster == e->view.self.etcd_cluster)
        return "runs raftd";
    if (r->etcd_cluster != 0)
        return "belongs to another etcd cluster";
    if (r->log.member != 0)
        return "cannot take part, as its status explains";
    if (takeover_rules_is_outdated(&e->view, r))
        return "has taken over older data, which lacks committed writes";
    return r->has_cluster ? "is in a raftd cluster" : "is waiting to join a raftd cluster";
}

static bool has_linked_back(const struct election *e, const struct takeover_report *r)
{
    for (unsigned i = 0; i < r->linked_count; i++)
        if (r->linked[i] == e->view.self.log.member)
            return true;
    return r->log.member == 0; /* a server that has left the election polls nobody */
}

static void check_link(struct election *e, struct peer_state *state, struct address to, struct takeover_report *r)
{
    struct takeover_report *self = &e->view.self;
    struct why cause = {};

    if (!state->is_linked)
        state->is_linked = takeover_report_try_link(e->node, to, &cause) == 0;
    if (!state->is_linked) {
        r->lacks_link = true;
        why_printf(&state->description, "accepts no peer link (%s)", cause.text);
        return;
    }
    r->lacks_link = !has_linked_back(e, r);
    CHECK(self->linked_count < RAFT_MEMBERS_MAX);
    self->linked[self->linked_count++] = r->log.member;
    if (r->lacks_link && r->etcd_cluster == self->etcd_cluster)
        why_printf(&state->description, "has no peer link to this member at %s", e->o->peer);
    else
        why_printf(&state->description, "%s", describe_report(e, r));
}

static enum peer_rank rank_of(const struct election *e, enum err poll_err, const struct takeover_report *r)
{
    if (poll_err == ERR_NOT_FOUND)
        return PEER_RUNS_ETCD;
    if (poll_err != 0)
        return PEER_HAS_PROBLEM;
    if (r->lacks_link)
        return PEER_HAS_PROBLEM;
    if (r->etcd_cluster != e->view.self.etcd_cluster)
        return PEER_HAS_PROBLEM;
    return PEER_TAKES_PART;
}

static void poll_peer(struct election *e, unsigned i)
{
    struct takeover_report *report = &e->reports[e->view.report_count];
    struct peer_state *state = &e->states[i];
    const raft_time began = clock_now_ms();
    struct why cause = {};
    struct address to;
    enum err err = address_parse(e->peers.addresses[i], &to);

    if (err == 0)
        err = takeover_report_fetch(e->node, to, report, &cause);
    if (err != 0)
        state->is_linked = false;
    if (err == 0) {
        e->senders[e->view.report_count++] = i;
        state->has_reported = true;
        check_link(e, state, to, report);
    } else if (err == ERR_PERMISSION) {
        why_printf(&state->description, "fails peer authentication (%s)", cause.text);
    } else if (err == ERR_UNREACHABLE || err == ERR_TIMEOUT) {
        why_printf(&state->description, "(%s) is down or unreachable", name_at(e, e->peers.addresses[i]));
    } else if (err == ERR_NOT_FOUND) {
        why_printf(&state->description, "runs etcd");
    } else {
        why_printf(&state->description, "does not respond as raftd");
    }
    state->rank = rank_of(e, err, report);
    if (!state->has_reported && clock_now_ms() - began > TAKEOVER_SLOW_MS)
        state->poll_at = clock_now_ms() + TAKEOVER_SLOW_PAUSE_MS;
}

static bool has_responded(const struct election *e, const char *address)
{
    for (unsigned i = 0; i < e->view.report_count; i++)
        if (strcasecmp(e->peers.addresses[e->senders[i]], address) == 0)
            return true;
    return false;
}

/* A member that has joined with an empty directory reports no ID, so addresses are compared. */
static bool have_voters_responded(const struct election *e)
{
    const struct etcd_membership *all = &e->etcd->members;

    for (const struct etcd_listed_member *m = all->list; m < all->list + all->count; m++)
        if (m->role == ETCD_ROLE_VOTER && m->id != e->etcd->wal.member && !has_responded(e, m->peer))
            return false;
    return true;
}

/* etcd may have grown, or the disk may have filled, since this member checked its own database. */
static void check_space(struct election *e)
{
    const uint64_t free_mib = (dir_free(e->o->etcd_dir) >> 20) + TAKEOVER_WAITING_MIB;
    uint64_t needed_mib = e->view.self.needed_mib;

    for (unsigned i = 0; i < e->view.report_count; i++)
        if (e->reports[i].etcd_cluster == e->view.self.etcd_cluster)
            needed_mib = MAX(needed_mib, e->reports[i].needed_mib);
    e->shortage.text[0] = '\0';
    if (e->view.self.vote.member != 0) /* it is too late to abstain */
        return;
    if (e->view.has_draft) /* the data already takes its space */
        return;
    if (free_mib < needed_mib)
        why_printf(&e->shortage, "the data needs %" PRIu64 " MiB of free disk space", needed_mib);
}

/* Returns the check that this member has failed in its rehearsal, or "". */
static const char *obstacle_of(const struct election *e)
{
    if (e->view.cannot_import)
        return e->rehearsal.certain.text;
    return e->rehearsal.estimated.text;
}

static void update_abstention(struct election *e)
{
    e->view.self.has_failed_check = obstacle_of(e)[0] != '\0' || e->shortage.text[0] != '\0';
    e->view.abstains = e->saved_vote.is_used || takeover_rules_is_disqualified(&e->view);
}

/* Once a majority is present, a machine that is down must not delay every poll by a timeout. */
static void poll_peers(struct election *e)
{
    e->view.report_count = 0;
    e->view.self.linked_count = 0;
    for (unsigned i = 0; i < e->peers.count; i++)
        if (e->action == TAKEOVER_AWAIT_MAJORITY || clock_now_ms() >= e->states[i].poll_at)
            poll_peer(e, i);
    check_space(e);
    e->view.have_voters_responded = have_voters_responded(e);
    if (e->saved_vote.is_used && takeover_rules_may_begin_again(&e->view))
        e->saved_vote.is_used = false;
    update_abstention(e);
    e->view.self.is_supported = takeover_rules_is_supported(&e->view);
    e->view.is_impatient = clock_now_ms() >= e->patient_until;
}

/* ---- telling the operator ---- */

static struct why describe_wait(const struct election *e, struct takeover_decision d)
{
    const char *way_back = e->view.self.vote.member == 0 ? "this member can still be changed back to etcd"
                                                         : "etcd is fenced on this member";
    const unsigned voters = e->view.voters.count;
    struct why wait = {};

    for (unsigned i = 0; i < e->view.report_count; i++) {
        if (is_excluded_by(e, &e->reports[i])) {
            why_printf(&wait,
                       "a raftd cluster has taken over, and does not expect this member; to join it, add this member "
                       "again with a new --data-dir");
            return wait;
        }
    }
    if (e->saved_vote.is_used)
        why_printf(&wait,
                   "this member was reset after a takeover, so etcd's files are outdated; replace it in the raftd "
                   "cluster, or abandon the takeover on all members");
    else if (d.action == TAKEOVER_ABSTAIN && obstacle_of(e)[0] != '\0')
        why_printf(&wait, "this member cannot take over: %.250s; change it back to etcd, and correct that",
                   obstacle_of(e));
    else if (d.action == TAKEOVER_ABSTAIN)
        why_printf(&wait, "this member cannot take over: %s; %s", e->shortage.text, way_back);
    else if (d.action == TAKEOVER_AWAIT_MAJORITY)
        why_printf(&wait, "waiting until %u of etcd's %u voters are ready to take over; %s", voters / 2 + 1, voters,
                   way_back);
    else if (d.action == TAKEOVER_AWAIT_VOTES)
        why_printf(&wait, "waiting until %u of etcd's %u voters have agreed to this member's import; %s",
                   voters / 2 + 1, voters, way_back);
    else
        why_printf(&wait, "waiting for the import at %s; %s", name_of(e, d.other.member), way_back);
    return wait;
}

static void list_peers(const struct election *e, enum peer_rank rank, struct bytes *out)
{
    for (unsigned i = 0; i < e->peers.count; i++)
        if (e->states[i].rank == rank)
            bytes_printf(out, "; %s %s", e->peers.addresses[i], e->states[i].description.text);
}

static void report_wait(struct election *e, struct takeover_decision d)
{
    bytes_auto_t peers = {.limit = BYTES_NO_LIMIT};
    struct why status = {};

    for (enum peer_rank rank = PEER_HAS_PROBLEM; rank < PEER_RANKS; rank++)
        list_peers(e, rank, &peers);
    why_printf(&status, "%s%s%.*s; " MANUAL, describe_wait(e, d).text, e->own_link.text, (int)peers.size,
               (const char *)peers.data);
    if (strcmp(status.text, e->status.text) == 0)
        return;
    e->status = status;
    (void)node_set_condition(e->node, CONDITION_TAKEOVER_WAITING, status.text);
    sd_notify_send("STATUS=%.200s", status.text);
    log_info("takeover of etcd: status=\"%s\"", status.text);
}

/* ---- acting ---- */

static void publish(const struct election *e)
{
    struct takeover_report report = e->view.self;

    if (e->view.abstains)
        report.etcd_cluster = 0;
    takeover_report_publish(e->node, &report);
}

/* is_importing stays set until the next decision, so that no other member begins in between. */
static enum err import(struct election *e, struct why *why)
{
    e->view.self.is_importing = true;
    publish(e);
    (void)node_set_condition(e->node, CONDITION_TAKEOVER_WAITING, "this member is importing etcd's data");
    e->status.text[0] = '\0';
    const enum err err = takeover_draft_import(e->o, e->etcd, why);
    e->view.has_draft = err == 0;
    if (err != 0)
        log_error("the import has failed, and etcd has no quorum: to-do=\"correct the error, or restart the members as "
                  "etcd; see raftd-migration(7), Abandoning a takeover\"");
    return err;
}

static enum err vote(struct election *e, struct takeover_log candidate, struct why *why)
{
    enum err err = etcd_dir_sync(e->etcd, why);

    e->saved_vote.log = candidate;
    if (err == 0)
        err = takeover_vote_save(e->o->etcd_dir, &e->saved_vote, why);
    if (err != 0)
        return err;
    if (candidate.member != e->view.self.vote.member)
        log_info("etcd is fenced on this member, which votes for an etcd log: member=%s term=%" PRIu64
                 " index=%" PRIu64,
                 name_of(e, candidate.member), candidate.last.term, candidate.last.index);
    e->view.self.vote = candidate;
    return 0;
}

static enum err join(struct election *e, struct takeover_decision d, struct why *why)
{
    const enum err err = vote(e, d.other, why);

    takeover_election_set_join(e->o, e->etcd, e->peers.addresses[e->senders[d.report]]);
    e->is_done = true;
    if (err != 0)
        return err;
    return takeover_draft_empty(e->o, why);
}

static enum err act(struct election *e, struct takeover_decision d, struct why *why)
{
    enum err err = 0;

    e->action = d.action;
    e->view.self.is_importing = false;
    if (d.action != TAKEOVER_AWAIT_BETTER)
        e->patient_until = clock_now_ms() + TAKEOVER_PATIENCE_MS;
    switch (d.action) {
    case TAKEOVER_IMPORT:
        return import(e, why);
    case TAKEOVER_JOIN:
        return join(e, d, why);
    case TAKEOVER_FOUND:
        e->is_done = true;
        return 0;
    case TAKEOVER_VOTE:
        err = vote(e, d.other, why);
        publish(e);
        return err;
    case TAKEOVER_ABSTAIN:
    case TAKEOVER_AWAIT_MAJORITY:
    case TAKEOVER_AWAIT_BETTER:
    case TAKEOVER_AWAIT_IMPORT:
    case TAKEOVER_AWAIT_CANDIDATE:
    case TAKEOVER_AWAIT_VOTES:
        break;
    }
    publish(e);
    report_wait(e, d);
    nanosleep(&(struct timespec){.tv_nsec = TAKEOVER_POLL_MS * 1000000L}, NULL);
    return 0;
}

/* This finds a proxy at the first member, while etcd still has a quorum. A member need not be able
 * to reach its own address, so the result is only reported. */
static void check_own_link(struct election *e)
{
    struct takeover_report report;
    struct why cause = {};
    struct address own;

    if (address_parse(e->o->peer, &own) != 0)
        return;
    if (takeover_report_fetch(e->node, own, &report, &cause) != 0)
        return;
    if (takeover_report_try_link(e->node, own, &cause) != 0)
        why_printf(&e->own_link, "; its own address accepts no peer link (%s)", cause.text);
}

static enum err elect(void *election, struct node *node, struct why *why)
{
    struct election *e = election;
    enum err err = 0;

    e->node = node;
    e->patient_until = clock_now_ms() + TAKEOVER_PATIENCE_MS;
    check_own_link(e);
    update_abstention(e);
    if (e->view.self.has_failed_check && !e->view.abstains)
        log_warn("the restored snapshot may not fit, but this member tries to load it: check=\"%s\"", obstacle_of(e));
    publish(e);
    while (err == 0 && !e->is_done) {
        poll_peers(e);
        if (thread_stop_is_requested())
            return ERR_STOPPED;
        err = act(e, takeover_rules_decide(&e->view), why);
    }
    return err;
}

/* A killed process may have left its vote unsynced, so the vote is saved again. */
static enum err recover_vote(struct election *e, struct why *why)
{
    struct takeover_vote found;
    const enum err err = takeover_vote_load(e->o->etcd_dir, &found, why);

    e->saved_vote =
        (struct takeover_vote){.checksum = e->etcd->checksum, .data_checksum = etcd_dir_data_checksum(e->etcd)};
    if (err != 0 || found.log.member == 0)
        return err;
    if (found.data_checksum == e->saved_vote.data_checksum)
        e->saved_vote.is_used = found.is_used;
    else if (found.checksum == e->saved_vote.checksum) /* release 0.6.0 does not record the use */
        e->saved_vote.is_used = member_dir_describe_old(e->o->etcd_dir).text[0] != '\0';
    else
        return 0;
    return vote(e, found.log, why);
}

static enum err run_server_without_data(struct election *e, struct why *why)
{
    const struct path directory = path_add(e->o->datadir, ".waiting");
    enum err err = file_remove_tree(directory.text, why);

    if (err == 0)
        err = run_unjoined(e->o, directory.text, elect, e, why);
    (void)file_remove_tree(directory.text, NULL);
    return err;
}

enum err takeover_election_run(struct options *o, const struct etcd_dir *etcd, struct why *why)
{
    enum err err = takeover_election_check(o, etcd, why);

    if (err != 0)
        return err;
    adopt_own_address(o, etcd);
    struct election *e = xcalloc(1, sizeof *e);
    e->o = o;
    e->etcd = etcd;
    e->action = TAKEOVER_AWAIT_MAJORITY;
    add_peers(&e->peers, o, etcd);
    if (e->peers.count == 0)
        err = why_set(why, ERR_REFUSED,
                      "%.200s belongs to an etcd member that has not finished joining its cluster; " MANUAL,
                      etcd->member_path.text);
    if (err == 0) {
        describe_self(e);
        err = recover_vote(e, why);
    }
    if (err == 0 && e->view.self.vote.member == 0) {
        takeover_draft_remove(o); /* its space counts as free */
        e->rehearsal = rehearsal_run_on_directory(o, etcd, &e->view.self.needed_mib);
        e->view.cannot_import = e->rehearsal.certain.text[0] != '\0';
    }
    if (err == 0)
        err = run_server_without_data(e, why);
    free(e);
    return err;
}
