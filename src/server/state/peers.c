#include "server/state/peers.h"

#include <string.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/logger.h"
#include "base/text.h"
#include "server/state/shared.h"

const struct peer *peer_find(const struct shared *s, raft_id id)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (s->peers[i].id == id)
            return &s->peers[i];
    return NULL;
}

struct peer *peer_slot(struct shared *s, raft_id id)
{
    const struct peer *p = peer_find(s, id);

    return p == NULL ? NULL : &s->peers[p - s->peers];
}

bool peer_is_old_copy(const struct shared *s, raft_id id)
{
    struct raft_progress progress;

    return raft_progress(s->raft, 0, id, &progress) && progress.forgot;
}

static void set_address(struct peer *p, const char *address)
{
    if (strcmp(p->address, address) == 0)
        return;
    CHECK(text_copy(p->address, sizeof p->address, view_of_text(address)) == 0);
    p->stale_link = true;
}

static bool has_same_users(const struct about *a, const struct about *b)
{
    return memcmp(a->users, b->users, sizeof a->users) == 0;
}

static bool repeats_users(const struct peer *p, const struct about *about)
{
    if (p == NULL || p->about.version[0] == '\0')
        return false;
    return has_same_users(&p->about, about);
}

void peer_record_about(struct shared *s, raft_id id, const struct about *about)
{
    struct peer *p = peer_slot(s, id);
    const bool is_repeated = repeats_users(p, about);

    priority_record_about(s, id, about);
    if (p != NULL) {
        p->about = *about;
        voter_links_record_about(s, p);
    }
    if (p != NULL && p->moved && !about->keeps_peer)
        set_address(p, p->last_hello.peer);
    if (!is_repeated && !has_same_users(about, &s->self.about))
        log_warn(
            advice("a member has other users: peer=%llu to-do=\"give all members the same -users, and send SIGHUP; set "
                   "-tls-client-ca on all members or on none\""),
            (unsigned long long)id);
}

/* A member's hello arrives before its description. Until then the member is assumed to have this
 * member's setting, so that the hello does not undo an update of its address. */
bool peer_keeps_address(const struct shared *s, raft_id id)
{
    const struct peer *p = peer_find(s, id);
    const struct about *about = p != NULL ? &p->about : &s->self.about;

    /* A configuration from before this member joined may have an address that is no longer used. */
    if (s->membership.latest_index < s->self.joined)
        return false;
    if (about->version[0] == '\0') /* the member has not described itself yet */
        return s->self.etcd.follows_member_update;
    return about->keeps_peer;
}

void peer_record_received(struct shared *s, raft_id id, size_t bytes)
{
    struct peer *p = peer_slot(s, id);

    s->counters.bytes_received += bytes;
    if (p != NULL)
        p->counters.bytes_received += bytes;
}

/* The server's slot; if it has none, it gets a free one or that of a non-member. NULL: sixteen
 * other members have all slots, which happens only while this server is no member. */
static struct peer *occupy(struct shared *s, raft_id id)
{
    struct peer *p = peer_slot(s, id);

    if (p != NULL)
        return p;
    p = peer_slot(s, 0); /* a free slot has the id 0 */
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX && p == NULL; i++)
        if (s->peers[i].non_member)
            p = &s->peers[i];
    if (p != NULL) /* the link is that of the slot's last peer */
        *p = (struct peer){.id = id, .non_member = true, .stale_link = true};
    return p;
}

static bool lives_elsewhere(const struct member *m, const struct hello *h)
{
    return strcmp(m->peer, h->peer) != 0 || strcmp(m->client, h->client) != 0 || m->profile != h->profile;
}

static bool is_at_own_address(const struct shared *s, const struct member *m)
{
    return m != NULL && strcmp(m->peer, s->self.peer) == 0;
}

static bool must_search_for_leader(const struct shared *s)
{
    const struct member *self = membership_find(&s->membership, s->self.id);

    if (raft_leader(s->raft) != 0 || self == NULL)
        return false;
    /* A voter asks for votes, and so learns whether it was removed. A learner would send
     * nothing. */
    if (self->role == RAFT_LEARNER)
        return true;
    /* If the leader was also updated to an unused address, neither can connect to the other. A
     * third member's response to the greeting tells where the leader listens. */
    return s->self.about.keeps_peer && !is_at_own_address(s, self);
}

void peers_announce_start(struct shared *s)
{
    for (struct peer *p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++)
        p->announcement_owed = p->id != 0;
}

void peers_announce_name(struct shared *s, raft_id id)
{
    struct peer *p = peer_slot(s, id);

    if (p != NULL && !p->non_member && s->self.about.full_name[0] != '\0')
        p->announcement_owed = true;
}

bool peers_must_greet(const struct shared *s)
{
    if (must_search_for_leader(s))
        return true;
    /* The configuration in force may still be truncated, and the next leader may know only the one
     * before it. */
    return s->address.moved ||
           (s->address.moved_lately && raft_status(s->raft).config_committed_index < s->membership.latest_index);
}

/* The previous configuration is committed, whereas the latest may still be truncated. */
static void follow_member_update(struct shared *s, const struct member *self, const struct member *before)
{
    if (is_at_own_address(s, before) && s->membership.previous_index >= s->address.start_index)
        s->address.is_settled = true;
    s->self.about.keeps_peer = s->address.is_settled || is_at_own_address(s, self);
    /* A server that joins knows only the hello at first, and no member needs the old address. */
    if (s->address.is_settled && self != NULL && s->membership.latest.count == 1)
        memcpy(s->self.peer, self->peer, sizeof s->self.peer);
}

/* MemberUpdate is not a move. A greeting would reopen the link, and a follower takes a closed link
 * for the leader's exit. */
static bool has_moved_from(const struct shared *s, const struct member *m)
{
    const bool accepts_any_peer = s->self.etcd.follows_member_update && s->address.is_settled;

    if (!accepts_any_peer && !is_at_own_address(s, m))
        return true;
    return strcmp(m->client, s->self.client) != 0 || m->profile != s->self.profile;
}

static void note_own_move(struct shared *s)
{
    const struct member *self = member_find(&s->membership.latest, s->self.id);
    const struct member *before = member_find(&s->membership.previous, s->self.id);

    if (s->self.etcd.follows_member_update)
        follow_member_update(s, self, before);
    s->address.moved_lately = before != NULL && has_moved_from(s, before);
    /* If the entry that made this server a member is still to come, it may have restarted at
     * another address since. */
    s->address.moved = self != NULL ? has_moved_from(s, self) : s->self.joined != 0;
}

void peers_assign(struct shared *s)
{
    const struct members *latest = &s->membership.latest;
    struct peer *p;

    note_own_move(s);
    for (p = s->peers; p < s->peers + RAFT_MEMBERS_MAX; p++) {
        p->non_member = p->non_member || (p->id != 0 && member_find(latest, p->id) == NULL);
        p->moved = p->moved && !p->non_member;
        p->leads = false;
    }
    for (const struct member *m = latest->list; m < latest->list + latest->count; m++) {
        if (m->id == s->self.id)
            continue;
        p = occupy(s, m->id);
        CHECK(p != NULL);
        p->non_member = false;
        peers_announce_name(s, m->id);
        p->moved = p->moved && lives_elsewhere(m, &p->last_hello);
        if (!peer_keeps_address(s, m->id))
            set_address(p, p->moved ? p->last_hello.peer : m->peer);
        else if (!p->connected || p->stale_link)
            set_address(p, m->peer);
    }
}

void peers_record_hello(struct shared *s, const struct hello *h)
{
    const struct member *m = membership_find(&s->membership, h->from);
    struct peer *p = peer_slot(s, h->from);

    if (h->client[0] == '\0' || h->peer[0] == '\0')
        return; /* a hello may leave them out; a configuration without them would not decode */
    /* Its configuration entry may come later, with an address that it has left (deliver.c). */
    peers_add_non_member(s, h->from, h->peer);
    if (m == NULL || p == NULL)
        return;
    priority_record_hello(p);
    p->last_hello = *h;
    p->moved = lives_elsewhere(m, h);
    if (!peer_keeps_address(s, m->id))
        set_address(p, h->peer);
}

void peers_add_non_member(struct shared *s, raft_id id, const char *address)
{
    struct peer *p = NULL;

    if (address[0] == '\0' || membership_find(&s->membership, id) != NULL)
        return;
    p = occupy(s, id);
    if (p == NULL)
        return;
    set_address(p, address);
    memcpy(p->last_hello.peer, p->address, sizeof p->last_hello.peer);
}

void peers_record_leader(struct shared *s, raft_id leader, const char *address)
{
    struct peer *p = NULL;

    if (leader == 0 || leader == s->self.id || !peers_must_greet(s))
        return;
    peers_add_non_member(s, leader, address);
    p = peer_slot(s, leader);
    if (p == NULL)
        return;
    p->leads = p->non_member;
    if (!p->connected)
        set_address(p, address);
}

void peers_record_found(struct shared *s, raft_id id, const char *address)
{
    struct peer *p = NULL;

    peers_record_leader(s, id, address); /* it may know members that this one does not */
    p = peer_slot(s, id);
    if (p == NULL || p->non_member || p->connected)
        return;
    set_address(p, address);
    p->found = true;
}

void peer_record_miss(struct shared *s, struct peer *p)
{
    const struct member *m = membership_find(&s->membership, p->id);
    /* The sender alternates between the configured address and the one in the last hello. */
    const bool tries_hello = p->last_hello.peer[0] != '\0' && strcmp(p->address, p->last_hello.peer) != 0;

    if (p->stale_link) /* the address has changed during the attempt, and is yet to be tried */
        return;
    if (m != NULL && peer_keeps_address(s, m->id))
        set_address(p, tries_hello ? p->last_hello.peer : m->peer);
    else if (m != NULL && p->found)
        set_address(p, p->moved ? p->last_hello.peer : m->peer);
    p->found = false;
}
