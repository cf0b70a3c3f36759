#include "server/state/deliver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/logger.h"

#define ABSURD_LOG_MS 10000 /* between two log lines */

static int refuse(struct shared *s, enum refusal_reason reason, struct refusal *out, const char *text)
{
    memset(out, 0, sizeof *out);
    out->reason = reason;
    out->config_index = raft_status(s->raft).config_committed_index;
    snprintf(out->text, sizeof out->text, "%s", text);
    s->counters.peers_refused++;
    return ERR_REFUSED;
}

static bool config_has(const struct raft_config *c, raft_id id)
{
    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].id == id)
            return true;
    return false;
}

/* A sender that is not in the committed configuration was removed, unless it knows a newer
 * configuration: ids are never reused [thesis 4.2.3 has the harm that removed servers can do]. */
static bool was_removed(const struct shared *s, const struct hello *h)
{
    if (config_has(raft_config_committed(s->raft), h->from))
        return false;
    return h->config_index < raft_status(s->raft).config_committed_index;
}

static int refuse_removed(struct shared *s, const struct hello *h, struct refusal *out)
{
    char text[sizeof out->text];

    snprintf(text, sizeof text, "member %llu is not in the configuration", (unsigned long long)h->from);
    return refuse(s, REFUSAL_NOT_A_MEMBER, out, text);
}

/* A member tells its present addresses. They are used at once: with two members of which one
 * moved, no leader could be elected that would commit the move. A hello may leave them out; a
 * configuration with empty addresses would not decode. */
static void note_addresses(struct shared *s, const struct hello *h)
{
    if (h->client[0] == '\0' || h->peer[0] == '\0')
        return;
    /* Its configuration entry may come later, with an address that it has left (note_sender). */
    if (membership_find(&s->membership, h->from) == NULL)
        peers_add_non_member(s, h->from, h->peer);
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (s->peers[i].id == h->from && !s->peers[i].non_member)
            peer_note_move(s, &s->peers[i], h);
}

/* The voter that the next greeting member is told of. */
static raft_id next_voter(struct shared *s)
{
    const struct members *m = &s->membership.latest;

    for (unsigned i = 0; i < m->count; i++) {
        const struct member *next = &m->list[s->leader.named++ % m->count];

        if (next->role == RAFT_VOTER && next->id != s->self.id)
            return next->id;
    }
    return 0;
}

/* A member that moved may not know the present leader, and only a leader commits its new address.
 * So the welcome names the leader. Without a leader, perhaps for want of the moved member's vote,
 * each greeting names another voter, since any of them may come to lead. */
static void name_leader(struct shared *s, struct welcome *w)
{
    raft_id leader = raft_leader(s->raft), id = leader != 0 ? leader : next_voter(s);
    const struct peer *p = id != 0 ? peer_find(s, id) : NULL;
    const char *address = id == s->self.id ? s->self.peer : p != NULL ? p->address : "";

    if (address[0] == '\0')
        return;
    w->leader = id;
    snprintf(w->leader_peer, sizeof w->leader_peer, "%s", address);
}

/* After the changeover older members could decode neither entries nor snapshots. */
static uint16_t least_version(const struct shared *s)
{
    return s->changeover.done ? PROTOCOL_VERSION_FORMAT : PROTOCOL_VERSION_MIN;
}

int deliver_hello(struct shared *s, const struct hello *h, struct welcome *welcome, struct refusal *refusal)
{
    uint16_t version = h->version_max < PROTOCOL_VERSION_MAX ? h->version_max : PROTOCOL_VERSION_MAX;
    char text[sizeof refusal->text];

    if (version < h->version_min || version < least_version(s)) {
        snprintf(text, sizeof text, "no common protocol version: ours %d to %d, yours %d to %d", least_version(s),
                 PROTOCOL_VERSION_MAX, h->version_min, h->version_max);
        return refuse(s, REFUSAL_VERSION, refusal, text);
    }
    if (s->lifecycle.phase == PHASE_JOINING || s->lifecycle.stopping)
        return refuse(s, REFUSAL_NOT_READY, refusal, s->lifecycle.stopping ? "stopping" : "joining");
    if (h->cluster != s->self.cluster) {
        snprintf(text, sizeof text, "this is cluster %llu, not cluster %llu", (unsigned long long)s->self.cluster,
                 (unsigned long long)h->cluster);
        return refuse(s, REFUSAL_CLUSTER, refusal, text);
    }
    if (h->to != s->self.id || h->from == s->self.id) {
        snprintf(text, sizeof text, "this is member %llu (%s), not member %llu", (unsigned long long)s->self.id,
                 s->self.name, (unsigned long long)h->to);
        if (h->from != s->self.id && !was_removed(s, h))
            /* Members may have swapped addresses: the sender looks for another member here, and has
             * to be found itself. */
            note_addresses(s, h);
        return refuse(s, REFUSAL_WRONG_ID, refusal, text);
    }
    if (was_removed(s, h))
        return refuse_removed(s, h, refusal);
    note_addresses(s, h);
    if (version < PROTOCOL_VERSION_ABOUT)
        peer_note_about(s, h->from, &(struct about){.version = ""});
    *welcome = (struct welcome){.version = version, .id = s->self.id};
    name_leader(s, welcome);
    return 0;
}

/* Moves the entries that the core accepted into the tail, before the lock is released (raft.h). */
static void keep_taken(struct shared *s, struct incoming *in, const struct raft_taken *taken)
{
    bool changed = taken->first <= s->membership.latest_index;

    membership_truncate(&s->membership, taken->first);
    for (unsigned i = 0; i < taken->count; i++) {
        struct entry *e = in->entries[taken->skip + i];
        raft_index index = taken->first + i;

        CHECK(entry_pos(e).index == index);
        if (entry_type(e) == RAFT_CONFIG) {
            struct members *m = xmalloc(sizeof *m);

            CHECK(members_decode(entry_payload(e), m) == 0); /* message_decode has checked it */
            membership_append(&s->membership, m, index);
            changed = true;
            free(m);
        }
        in->entries[taken->skip + i] = NULL;
        tail_put(&s->tail, index, e);
    }
    if (changed)
        peers_assign(s);
}

/* The core may truncate entries and take none in their place, for want of space. A configuration
 * among them is dropped here; their bytes go when the next entry comes (tail_put). */
static void forget_truncated(struct shared *s)
{
    if (s->membership.latest_index <= raft_last_index(s->raft))
        return;
    membership_truncate(&s->membership, raft_last_index(s->raft) + 1);
    peers_assign(s);
}

/* A configuration that arrives (an old one, as new members get them) or is truncated may bring
 * back an address that the sender has left. The sender told its address in its hello, and does so
 * only once a link. A late message on a link from before its move changes nothing: its last hello
 * counts. */
static void note_sender(struct shared *s, raft_time now, const struct hello *h)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        struct peer *p = &s->peers[i];

        if (p->id != h->from)
            continue;
        p->heard_at = now;
        if (strcmp(p->address, h->peer) != 0 && strcmp(p->moved_peer, h->peer) == 0)
            note_addresses(s, h);
    }
}

/* Terms grow by one with each election. A term billions ahead would use them up, so such a message
 * is dropped. */
static bool has_absurd_term(struct shared *s, raft_time now, const struct hello *h, const struct raft_message *m)
{
    struct raft_status status = raft_status(s->raft);

    if (m->term <= status.term || m->term - status.term <= RAFT_TERM_JUMP_MAX)
        return false;
    if (now >= s->leader.absurd_logged_at) {
        log_error(
            "a peer speaks of a term beyond reason, and is not listened to: peer=%llu name=%s term=%llu ours=%llu",
            (unsigned long long)h->from, h->name, (unsigned long long)m->term, (unsigned long long)status.term);
        s->leader.absurd_logged_at = now + ABSURD_LOG_MS;
    }
    return true;
}

/* The commit index of a leader that is new to this member, or that is far ahead, is the index to
 * catch up to. */
static void note_commit(struct shared *s, raft_time now, raft_id leader_before, const struct raft_message *m)
{
    struct raft_status status = raft_status(s->raft);

    if (m->type != RAFT_APPEND || m->from != status.leader || m->term != status.term)
        return;
    s->leader.heard_at = now;
    if (leader_before != m->from || m->append.commit > status.applied + LAG_MAX)
        s->lifecycle.catch_up_to = m->append.commit;
}

bool deliver_caught_up(const struct shared *s)
{
    struct raft_status status = raft_status(s->raft);

    return status.applied >= s->lifecycle.catch_up_to && raft_term_at(s->raft, status.applied) == status.term &&
           status.applied + LAG_MAX >= status.commit;
}

int deliver_message(struct shared *s, raft_time now, const struct hello *h, struct incoming *in,
                    struct refusal *refusal)
{
    struct raft_message *m = &in->message;
    struct raft_taken taken = {0, 0, 0};
    struct raft_status before;

    if (m->from != h->from || m->to != s->self.id)
        return ERR_MALFORMED;
    if (m->type == RAFT_VOTE && was_removed(s, h))
        return refuse_removed(s, h, refusal);
    if (has_absurd_term(s, now, h, m))
        return ERR_MALFORMED;
    /* A leader or candidate that this member does not know, for its log is shorter, needs an
     * answer [thesis 4.1]. */
    if (membership_find(&s->membership, h->from) == NULL)
        peers_add_non_member(s, h->from, h->peer);
    s->counters.messages_received++;
    before = raft_status(s->raft);
    raft_receive(s->raft, now, m, &taken);
    note_commit(s, now, before.leader, m);
    if (taken.count > 0)
        keep_taken(s, in, &taken);
    else if (m->type == RAFT_APPEND)
        forget_truncated(s);
    note_sender(s, now, h);
    return 0;
}

bool deliver_is_removed(const struct shared *s)
{
    return s->lifecycle.removed && !raft_is_leader(s->raft);
}

void deliver_our_hello(const struct shared *s, raft_id to, struct hello *out)
{
    memset(out, 0, sizeof *out);
    out->version_min = least_version(s);
    out->version_max = PROTOCOL_VERSION_MAX;
    out->cluster = s->self.cluster;
    out->from = s->self.id;
    out->to = to;
    out->config_index = shared_config_index(s);
    memcpy(out->name, s->self.name, sizeof out->name);
    memcpy(out->client, s->self.client, sizeof out->client);
    memcpy(out->peer, s->self.peer, sizeof out->peer);
    out->profile = s->self.profile;
}

/* Another server answers at a member's address: most likely the member itself, after it lost its
 * DATADIR. */
static void log_lost_member(const struct shared *s, raft_id id, const struct refusal *r)
{
    const struct member *m = membership_find(&s->membership, id);
    const char *who = r->reason == REFUSAL_CLUSTER ? "a server of another cluster" : "another member";

    if (m == NULL)
        return;
    log_error("%s answers in the place of a member, which perhaps lost its DATADIR: member=%s address=%s reason=\"%s\" "
              "to-do=\"curl -L -X DELETE http%s://%s/cluster/members/%s, then start it with -join and a new DATADIR\"",
              who, m->name, m->peer, r->text, s->self.about.tls ? "s" : "", s->self.client, m->name);
}

/* Two processes that vote as one member could elect two leaders in one term. The second is refused
 * by all members that hear the first, and ends. */
static void end_duplicate(struct shared *s, const struct refusal *r, enum refusal_reason before, raft_time lasts)
{
    char text[330];

    if (before != r->reason)
        log_error("another process runs as this member: told=\"%s\" to-do=\"stop one of the two\"", r->text);
    if (lasts < DUPLICATE_TIMEOUT_MS)
        return;
    snprintf(text, sizeof text,
             "%.140s: this is another process with the same identity; a copy of a DATADIR must never run beside its "
             "original: delete the copy, and start a new member with -join",
             r->text);
    shared_fail(s, ERR_LOCKED, text);
}

void deliver_refusal(struct shared *s, raft_id from, const struct refusal *r, enum refusal_reason before,
                     raft_time lasts)
{
    switch (r->reason) {
    case REFUSAL_NOT_A_MEMBER:
        /* A member that has not applied our joining yet does not know us; one with a newer
         * configuration does. */
        if (r->config_index <= shared_config_index(s) || s->lifecycle.removed)
            return;
        log_warn("removed from the cluster: told by peer=%llu", (unsigned long long)from);
        s->lifecycle.removed = true;
        requests_give_up(s); /* no leader answers its reads any more */
        break;
    case REFUSAL_NOT_READY:
        if (before != r->reason)
            log_info("peer not ready: peer=%llu reason=\"%s\"", (unsigned long long)from, r->text);
        break;
    case REFUSAL_CLUSTER:
    case REFUSAL_WRONG_ID:
        if (before != r->reason)
            log_lost_member(s, from, r);
        break;
    case REFUSAL_DUPLICATE:
        end_duplicate(s, r, before, lasts);
        break;
    case REFUSAL_VERSION:
    case REFUSAL_SECRET:
        if (before != r->reason)
            log_error("peer refused us: peer=%llu reason=\"%s\"", (unsigned long long)from, r->text);
        break;
    }
}
