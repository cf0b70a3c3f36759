#include "server/state/peers.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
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

void peer_note_about(struct shared *s, raft_id id, const struct about *about)
{
    struct peer *p = peer_slot(s, id);

    if (p != NULL)
        p->about = *about;
}

static void occupy(struct peer *p, raft_id id, bool non_member)
{
    memset(p, 0, sizeof *p);
    p->id = id;
    p->non_member = non_member;
    p->stale_link = true; /* the link of the slot's last peer */
}

/* A free slot, or that of a non-member. NULL: sixteen other members have all slots, which happens
 * only while this server is no member. */
static struct peer *vacant_slot(struct shared *s)
{
    struct peer *p = peer_slot(s, 0);

    for (unsigned i = 0; i < RAFT_MEMBERS_MAX && p == NULL; i++)
        if (s->peers[i].non_member)
            p = &s->peers[i];
    return p;
}

static void set_address(struct peer *p, const char *address)
{
    if (strcmp(p->address, address) == 0)
        return;
    snprintf(p->address, sizeof p->address, "%s", address);
    p->stale_link = true;
}

static void mark_removed_as_non_members(struct shared *s)
{
    for (unsigned i = 0; i < RAFT_MEMBERS_MAX; i++) {
        struct peer *p = &s->peers[i];

        if (p->id != 0 && membership_find(&s->membership, p->id) == NULL) {
            p->non_member = true;
            p->moved = false;
            p->leads = false;
        }
    }
}

static bool lives_elsewhere(const struct shared *s, const struct member *m)
{
    return strcmp(m->peer, s->self.peer) != 0 || strcmp(m->client, s->self.client) != 0 ||
           m->profile != s->self.profile;
}

bool peers_must_greet(const struct shared *s)
{
    if (s->address.moved || !s->address.moved_lately)
        return s->address.moved;
    /* The configuration in force may still be truncated, and the next leader may know only the one
     * before it. */
    return raft_status(s->raft).config_committed_index < s->membership.latest_index;
}

void peers_assign(struct shared *s)
{
    const struct member *before = members_by_id(&s->membership.previous, s->self.id);

    s->address.moved_lately = before != NULL && lives_elsewhere(s, before);
    /* The entry that made this server a member is still to come; it may have restarted at another
     * address since. */
    s->address.moved = s->membership.latest.count > 0 && membership_find(&s->membership, s->self.id) == NULL;
    mark_removed_as_non_members(s);
    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const struct member *m = &s->membership.latest.list[i];
        struct peer *p = peer_slot(s, m->id);

        if (m->id == s->self.id) {
            s->address.moved = lives_elsewhere(s, m);
            continue;
        }
        if (p == NULL) {
            p = vacant_slot(s);
            CHECK(p != NULL);
            occupy(p, m->id, false);
        }
        p->non_member = false;
        p->leads = false;
        if (p->moved && strcmp(p->moved_peer, m->peer) == 0 && strcmp(p->moved_client, m->client) == 0 &&
            p->moved_profile == m->profile)
            p->moved = false;
        set_address(p, p->moved ? p->moved_peer : m->peer);
    }
}

void peer_note_move(struct shared *s, struct peer *p, const struct hello *h)
{
    const struct member *m = membership_find(&s->membership, p->id);

    if (m == NULL)
        return;
    p->moved = strcmp(m->client, h->client) != 0 || strcmp(m->peer, h->peer) != 0 || m->profile != h->profile;
    memcpy(p->moved_client, h->client, sizeof p->moved_client);
    memcpy(p->moved_peer, h->peer, sizeof p->moved_peer);
    p->moved_profile = h->profile;
    set_address(p, h->peer);
}

void peers_add_non_member(struct shared *s, raft_id id, const char *address)
{
    struct peer *p = peer_slot(s, id);

    if (address[0] == '\0')
        return;
    if (p == NULL) {
        p = vacant_slot(s);
        if (p == NULL)
            return;
        occupy(p, id, true);
    }
    if (!p->non_member)
        return;
    set_address(p, address);
    memcpy(p->moved_peer, p->address, sizeof p->moved_peer);
}

void peers_note_leader(struct shared *s, raft_id leader, const char *address)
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

void peers_note_found(struct shared *s, raft_id id, const char *address)
{
    struct peer *p = NULL;

    if (id == s->self.id)
        return;
    peers_note_leader(s, id, address); /* it may know members that this one does not */
    p = peer_slot(s, id);
    if (p == NULL || p->non_member || p->connected)
        return;
    set_address(p, address);
    p->found = true;
}

void peer_note_miss(struct shared *s, struct peer *p)
{
    const struct member *m = membership_find(&s->membership, p->id);

    if (p->found && m != NULL)
        set_address(p, p->moved ? p->moved_peer : m->peer);
    p->found = false;
}
