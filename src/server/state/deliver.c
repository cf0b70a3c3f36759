#include "server/state/deliver.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/err.h"
#include "base/logger.h"
#include "server/state/limits.h"
#include "server/state/space.h"

[[gnu::format(printf, 4, 5)]]
static enum err refuse(struct shared *s, enum refusal_reason reason, struct refusal *out, const char *format, ...)
{
    va_list args;

    *out = (struct refusal){.reason = reason, .config_index = raft_status(s->raft).config_committed_index};
    va_start(args, format);
    vsnprintf(out->text, sizeof out->text, format, args);
    va_end(args);
    s->counters.peers_refused++;
    return ERR_REFUSED;
}

/* A sender that is not in the committed configuration was removed, unless it knows a newer
 * configuration: ids are never reused [thesis 4.2.3 has the harm that removed servers can do]. */
static bool was_removed(const struct shared *s, const struct hello *h)
{
    const struct raft_config *c = raft_config_committed(s->raft);

    for (unsigned i = 0; i < c->count; i++)
        if (c->members[i].id == h->from)
            return false;
    return h->config_index < raft_status(s->raft).config_committed_index;
}

static enum err refuse_removed(struct shared *s, const struct hello *h, struct refusal *out)
{
    return refuse(s, REFUSAL_NOT_A_MEMBER, out, "member %llu is not in the configuration", (unsigned long long)h->from);
}

static enum err refuse_old_copy(struct shared *s, const struct hello *h, struct refusal *out)
{
    return refuse(s, REFUSAL_OLD_COPY, out,
                  "member %s runs on an older copy of its DATADIR, which lacks acknowledged writes", h->name);
}

/* Each call gives another one, in turn; 0: there is none. */
static raft_id next_other_voter(struct shared *s)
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
    const raft_id id = raft_leader(s->raft) != 0 ? raft_leader(s->raft) : next_other_voter(s);
    const struct peer *p = id != 0 ? peer_find(s, id) : NULL;
    const char *address = "";

    if (id == s->self.id)
        address = s->self.peer;
    else if (p != NULL)
        address = p->address;
    snprintf(w->leader_peer, ADDRESS_MAX, "%s", address);
    w->leader = address[0] != '\0' ? id : 0;
}

/* After a format upgrade older members could decode neither entries nor snapshots. */
static uint16_t least_version(const struct shared *s)
{
    return format_upgrade_min_protocol(s->format_upgrade.format);
}

enum err deliver_hello(struct shared *s, const struct hello *h, struct welcome *welcome, struct refusal *refusal)
{
    uint16_t version = MIN(h->version_max, PROTOCOL_VERSION_MAX);

    if (format_upgrade_refuses_as_too_old(s, h))
        return refuse(s, REFUSAL_VERSION, refusal,
                      "member %s runs raftd " PACKAGE_VERSION ", for which this cluster is too old: see its log",
                      s->self.name);
    if (version < h->version_min || version < least_version(s))
        return refuse(s, REFUSAL_VERSION, refusal,
                      "no common protocol version: ours %d to %d, yours %d to %d; upgrade the older member",
                      least_version(s), PROTOCOL_VERSION_MAX, h->version_min, h->version_max);
    if (s->lifecycle.phase == PHASE_JOINING || s->lifecycle.stopping)
        return refuse(s, REFUSAL_NOT_READY, refusal, s->lifecycle.stopping ? "stopping" : "joining");
    if (h->cluster != s->self.cluster)
        return refuse(s, REFUSAL_CLUSTER, refusal, "this is cluster %llu, not cluster %llu",
                      (unsigned long long)s->self.cluster, (unsigned long long)h->cluster);
    /* Before the id is compared: all members that the sender knows may have been replaced. */
    if (h->from != s->self.id && was_removed(s, h))
        return refuse_removed(s, h, refusal);
    if (peer_is_old_copy(s, h->from))
        return refuse_old_copy(s, h, refusal);
    /* Even if the sender looks for another member here: members may have swapped addresses. */
    if (h->from != s->self.id)
        peers_record_hello(s, h);
    if (h->to != s->self.id || h->from == s->self.id)
        return refuse(s, REFUSAL_WRONG_ID, refusal, "this is member %llu (%s), not member %llu",
                      (unsigned long long)s->self.id, s->self.name, (unsigned long long)h->to);
    peers_announce_name(s, h->from); /* the sender may have restarted */
    *welcome = (struct welcome){.version = version, .id = s->self.id};
    name_leader(s, welcome);
    return 0;
}

/* Moves the entries that the core accepted into the tail, before the lock is released (raft.h).
 * The core may truncate entries and take none in their place, for want of space. A configuration
 * among them is dropped here; their bytes go when the next entry comes (tail_put). */
static void keep_taken(struct shared *s, struct incoming *in, const struct raft_taken *taken)
{
    raft_index first = taken->count > 0 ? taken->first : raft_last_index(s->raft) + 1;
    bool reconfigured = first <= s->membership.latest_index;

    membership_truncate(&s->membership, first);
    for (unsigned i = 0; i < taken->count; i++) {
        struct entry *e = in->entries[taken->skip + i];
        raft_index index = first + i;

        CHECK(entry_pos(e).index == index);
        if (entry_type(e) == RAFT_CONFIG) {
            struct members *m = xmalloc(sizeof *m);

            CHECK(members_decode(entry_payload(e), m) == 0); /* message_decode has checked it */
            membership_append(&s->membership, m, index);
            reconfigured = true;
            free(m);
        }
        in->entries[taken->skip + i] = NULL;
        space_promise(s, index, e->cost);
        revision_bump_record_entry(s, e);
        tail_put(&s->tail, index, e);
    }
    if (reconfigured)
        peers_assign(s);
}

/* Records that the sender is alive, and restores its address if necessary. A new member receives
 * old configurations, and a truncation of the log reinstates one. Either can bring back a previous
 * address of the sender, which announces its address only in the hello of each link. Only its
 * latest hello counts, so a late message on a link from before its move changes nothing. */
static void note_sender(struct shared *s, raft_time now, const struct hello *h)
{
    struct peer *p = peer_slot(s, h->from);

    if (p == NULL)
        return;
    p->heard_at = now;
    if (strcmp(p->address, h->peer) != 0 && strcmp(p->last_hello.peer, h->peer) == 0)
        peers_record_hello(s, h);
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
        s->leader.absurd_logged_at = now + ABSURD_TERM_LOG_MS;
    }
    return true;
}

static bool is_of_this_term(const struct shared *s, raft_index index)
{
    return raft_term_at(s->raft, index) == raft_current_term(s->raft);
}

bool deliver_caught_up(const struct shared *s)
{
    struct raft_status status = raft_status(s->raft);

    if (s->store.published < s->lifecycle.catch_up_to)
        return false;
    if (!is_of_this_term(s, s->store.published))
        return false;
    return status.applied + READY_LAG_MAX >= status.commit;
}

bool deliver_awaits_commit(const struct shared *s)
{
    const raft_index goal = s->lifecycle.catch_up_to;

    if (goal > s->store.published)
        return goal <= s->store.applied;
    return !is_of_this_term(s, s->store.published) && is_of_this_term(s, s->store.applied);
}

/* No configuration can be committed without the only voter. If the sender has joined in a newer
 * one, it has joined another copy of this member. */
static bool has_joined_other_copy(const struct shared *s, const struct hello *h)
{
    if (h->config_index <= s->membership.latest_index)
        return false;
    return shared_is_only_voter(s) && membership_find(&s->membership, h->from) == NULL;
}

/* A leader or candidate has a recent configuration, so its cluster expects the other copy at this
 * address. This copy has then lost entries, and would lead a second cluster with the same ID. Any
 * other sender may have taken the address from an old configuration, for example while it joins a
 * copy that was moved to a staging machine. */
static bool expects_this_address(const struct raft_message *m)
{
    return m->type == RAFT_REQUEST_VOTE || m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_SNAPSHOT;
}

enum err deliver_message(struct shared *s, raft_time now, const struct hello *h, struct incoming *in,
                         struct refusal *refusal)
{
    struct raft_message *m = &in->message;
    const struct raft_message for_core = revision_bump_translate(s, m);
    struct raft_taken taken = {0, 0, 0};
    const raft_id leader_before = raft_leader(s->raft);

    if (m->from != h->from || m->to != s->self.id)
        return ERR_MALFORMED;
    if (m->type == RAFT_REQUEST_VOTE && was_removed(s, h))
        return refuse_removed(s, h, refusal);
    if (has_absurd_term(s, now, h, m))
        return ERR_MALFORMED;
    if (has_joined_other_copy(s, h) && !expects_this_address(m))
        return refuse(s, REFUSAL_NOT_READY, refusal, "this is another copy of the member");
    /* An established cluster does not stop on the word of an unauthenticated server. */
    if (has_joined_other_copy(s, h) && (shared_authenticates_peers(s) || split_brain_is_provisional(s))) {
        s->lifecycle.is_old_copy = true;
        shared_fail(s, ERR_CORRUPT, "DATADIR is a copy from before other members joined");
        return refuse(s, REFUSAL_NOT_READY, refusal, "stopping: its DATADIR is an older copy");
    }
    /* A leader or candidate that this member does not know, for its log is shorter, needs a
     * response [thesis 4.1]. */
    peers_add_non_member(s, h->from, h->peer);
    s->counters.messages_received++;
    if (m->type == RAFT_TIMEOUT_NOW && stall_is_noticed(s))
        return 0; /* the leader's transfer fails, and it tries another member */
    if (m->type == RAFT_READ_INDEX && s->self.is_taking_over && !bootstrap_is_complete(s))
        return 0; /* the follower's read times out, as it would at this leader */
    if (m->type == RAFT_READ_INDEX)
        integrity_note_read(s, h->from);
    raft_receive(s->raft, now, &for_core, &taken);
    if (peer_is_old_copy(s, h->from))
        return refuse_old_copy(s, h, refusal);
    if (m->type == RAFT_APPEND_ENTRIES && m->from == raft_leader(s->raft) && m->term == raft_current_term(s->raft)) {
        s->leader.heard_at = now;
        /* This member has to catch up with a leader that is new to it, or far ahead. */
        if (leader_before != m->from || m->append.commit > raft_applied_index(s->raft) + READY_LAG_MAX)
            s->lifecycle.catch_up_to = m->append.commit;
    }
    if (m->type == RAFT_APPEND_ENTRIES)
        keep_taken(s, in, &taken);
    note_sender(s, now, h);
    return 0;
}

void deliver_contact(struct shared *s, raft_time now, raft_id from)
{
    struct peer *p = peer_slot(s, from);

    raft_contact(s->raft, now, from);
    if (from == raft_leader(s->raft))
        s->leader.heard_at = now;
    if (p != NULL)
        p->heard_at = now;
}

bool deliver_is_bulk(enum frame_type type, size_t size)
{
    return type == FRAME_ENTRY_PIECE || type == FRAME_CHUNK || type == FRAME_FORWARD_PART ||
           (type == FRAME_FORWARD && size >= DELIVER_BULK_MIN_BYTES);
}

bool deliver_is_removed(const struct shared *s)
{
    return s->lifecycle.removed && !raft_is_leader(s->raft);
}

/* The index of the newest configuration known to have this server as a member: that of its
 * joining, or the committed one. */
static raft_index config_index(const struct shared *s)
{
    return MAX(raft_status(s->raft).config_committed_index, s->self.joined);
}

void deliver_our_hello(const struct shared *s, raft_id to, struct hello *out)
{
    *out = (struct hello){.cluster = s->self.cluster, .from = s->self.id, .to = to, .profile = s->self.profile};
    out->version_min = least_version(s);
    out->version_max = PROTOCOL_VERSION_MAX;
    out->config_index = config_index(s);
    memcpy(out->name, s->self.name, sizeof out->name);
    memcpy(out->client, s->self.client, sizeof out->client);
    memcpy(out->peer, s->self.peer, sizeof out->peer);
}

static void log_refusal(const struct shared *s, raft_id from, const struct refusal *r)
{
    const struct member *m = membership_find(&s->membership, from);

    /* A new member receives old configurations first, with members that have been replaced. */
    if (r->reason == REFUSAL_WRONG_ID && s->membership.latest_index < s->self.joined)
        return;
    if (r->reason == REFUSAL_NOT_READY)
        log_info("peer not ready: peer=%llu reason=\"%s\"", (unsigned long long)from, r->text);
    else if (r->reason == REFUSAL_DUPLICATE)
        log_error("another process runs as this member: told=\"%s\" to-do=\"stop one of the two\"", r->text);
    else if (r->reason == REFUSAL_SECRET && s->self.has_peer_tls) /* either end may have refused */
        log_error("peer authentication failed: peer=%llu name=%s reason=\"%s\"", (unsigned long long)from,
                  m != NULL ? m->name : "-", r->text);
    else if (r->reason != REFUSAL_CLUSTER && r->reason != REFUSAL_WRONG_ID)
        log_error("peer refused us: peer=%llu reason=\"%s\"", (unsigned long long)from, r->text);
    else if (m != NULL && member_is_expected(m))
        log_error(
            advice(
                "another server responds at the address of an added member: address=%s reason=\"%s\" to-do=\"correct "
                "the address, or start the server there with a new data directory and -join\""),
            m->peer, r->text);
    else if (m != NULL)
        log_error("%s answers in the place of a member, which perhaps lost its DATADIR: member=%s address=%s "
                  "reason=\"%s\" to-do=\"raftctl members replace %s %s\"",
                  r->reason == REFUSAL_CLUSTER ? "a server of another cluster" : "another member", m->name, m->peer,
                  r->text, m->name, m->client);
}

void deliver_refusal(struct shared *s, raft_id from, const struct refusal *r, enum refusal_reason before,
                     raft_time lasts)
{
    char text[330];

    if (r->reason != before && r->reason != REFUSAL_NOT_A_MEMBER)
        log_refusal(s, from, r);
    /* An old configuration may lead to another copy of the cluster, until the leader calls. */
    const bool is_replaying = s->membership.latest.count > 0 && s->membership.latest_index < s->self.joined;

    if (r->reason == REFUSAL_NOT_A_MEMBER && is_replaying && lasts < DUPLICATE_TIMEOUT_MS)
        return;
    /* A member that has not applied our joining yet does not know us; one with a newer
     * configuration does. */
    if (r->reason == REFUSAL_NOT_A_MEMBER && r->config_index > config_index(s) && !s->lifecycle.removed) {
        log_warn("removed from the cluster: told by peer=%llu", (unsigned long long)from);
        s->lifecycle.removed = true;
        requests_give_up(s); /* no leader answers its reads any more */
    }
    /* It has forgotten votes, too, so it must send nothing more. */
    if (r->reason == REFUSAL_OLD_COPY) {
        s->lifecycle.is_old_copy = true;
        shared_fail(s, ERR_CORRUPT, r->text);
    }
    /* Two processes that vote as one member could elect two leaders in one term. The second is
     * refused by all members that hear the first, and ends. */
    if (r->reason == REFUSAL_DUPLICATE && lasts >= DUPLICATE_TIMEOUT_MS) {
        snprintf(
            text, sizeof text,
            advice("%.140s: this is another process with the same identity; a copy of a DATADIR must never run beside "
                   "its original: stop the copy, and see raftd-recovery(7), Copying a cluster"),
            r->text);
        shared_fail(s, ERR_LOCKED, text);
    }
}
