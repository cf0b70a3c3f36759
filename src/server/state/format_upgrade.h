/* format_upgrade.h -- when a cluster moves to a newer store format.
 *
 * An entry raises the format (COMMAND_FORMAT), so all stores are equal at each index, whenever
 * their members were upgraded.
 *
 * The upgrade window has two formats: that of this release, and that of its predecessor. On the
 * earlier one members of both serve together, and each can go back. The leader proposes the
 * format upgrade when all members, learners too, have taken the new format for a minute, and
 * answer.
 *
 * On a format before the window a member links to none of an earlier release. So it has a leader
 * only when a majority runs this one, and that leader proposes the format upgrade before any other
 * command. Until then the member neither votes nor appends, so its release can have it back. */
#ifndef SERVER_STATE_FORMAT_UPGRADE_H
#define SERVER_STATE_FORMAT_UPGRADE_H

#include "raft/raft.h"
#include "server/service/service.h"

struct hello;
struct shared;

struct format_upgrade {
    /* Of the cluster, as far as this member has applied. Unlike the store's metadata it does not go
     * back when a commit fails for want of space. */
    unsigned format;
    struct hash_key hash_key; /* random: the cluster's, if this member proposes FORMAT_USERS */
    raft_time wait_ms;        /* FORMAT_UPGRADE_WAIT_MS; in tests less */
    raft_time look_at;        /* when the timer looks at the members next */
    /* Of its last look. */
    raft_term term;
    unsigned common_format; /* the highest that all members take */
    raft_time ready_at;     /* the end of the minute */
    /* The last entry that this member has proposed. */
    struct {
        raft_term term; /* 0: none */
        unsigned format;
    } proposed;
};

/* Whether the format is one on which this release proposes commands. */
bool format_upgrade_is_within_window(const struct shared *s);
/* Whether the store has an earlier one, and is not just empty. */
bool format_upgrade_has_old_store(const struct shared *s);
/* Whether the sender runs an earlier release on a format before the window, as far as this member
 * can tell. If so, a condition says what to do. */
bool format_upgrade_refuses_as_too_old(struct shared *s, const struct hello *h);

/* When the timer calls format_upgrade_look, which returns the format to propose; 0: none. */
raft_time format_upgrade_due(const struct shared *s);
unsigned format_upgrade_look(struct shared *s, raft_time now);
void format_upgrade_proposed(struct shared *s, unsigned format);
/* The store has this format: at the start, by an entry, or from a snapshot. */
void format_upgrade_note_format(struct shared *s, unsigned format);

/* Whether the format upgrade waits for the member, as it is older or does not answer. A follower
 * knows that only of its leader. */
bool format_upgrade_waits_for(const struct shared *s, raft_time now, raft_id id);
/* For a leader. OK: the store has that format, or a newer one. NO_LEADER: the entry may be on
 * its way, so ask again in a moment. Else OLD_FORMAT. */
enum service_code format_upgrade_state(const struct shared *s, unsigned format);

/* The first version of the protocol whose members take that format, and the reverse, which
 * is 0 for a version before the window. */
uint16_t format_upgrade_least_protocol(unsigned format);
unsigned format_upgrade_format_of_protocol(uint64_t version);

#endif
