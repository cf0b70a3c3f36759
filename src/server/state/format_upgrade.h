/* format_upgrade.h -- decides when a cluster moves to a newer store format.
 *
 * An entry raises the format (COMMAND_FORMAT), so all stores are equal at each index, regardless of
 * when their members were upgraded.
 *
 * The upgrade window has the newest format, and at most one more that the previous release has. On
 * the older format, members of both releases serve together, and each member can be downgraded. The
 * leader proposes the format upgrade when all members, including learners, have supported the new
 * format for a minute and are responding.
 *
 * If the format is older than the window, a member connects only to members that support the newest
 * format. A leader can therefore be elected only when a majority supports it. That leader proposes
 * the format upgrade before any other command. Until then, the member neither votes nor appends
 * entries, so it can still be downgraded to its earlier release. */
#ifndef SERVER_STATE_FORMAT_UPGRADE_H
#define SERVER_STATE_FORMAT_UPGRADE_H

#include "raft/raft.h"
#include "wire/metadata.h"

#define FORMAT_WINDOW_MIN FORMAT_QUEUED /* the newest format of the previous release */

struct hello;
struct shared;

struct format_upgrade {
    /* The cluster's format, as far as this member has applied the log. Unlike the store's metadata,
     * it does not revert when a commit fails for lack of space. */
    unsigned format;
    /* A random secret key for computing HMACs of the store's hashes. If this member proposes a
     * format upgrade, the key is part of that entry. A cluster that has no key yet adopts it. */
    struct hash_key hash_key;
    /* How long all members must support a format before it is proposed: FORMAT_UPGRADE_WAIT_MS, or
     * less in tests. */
    raft_time wait_ms;
    raft_time poll_at; /* when the timer next checks the members' formats */
    /* The fields of this group describe the timer task's last check of the members' formats. */
    raft_term term;
    unsigned common_format; /* the highest format that all members support */
    raft_time ready_at;     /* the end of the waiting period (`wait_ms`) */
    /* The last format upgrade that this member has proposed. */
    struct {
        raft_term term; /* 0 if there is none */
        unsigned format;
    } proposed;
};

/* Returns whether the cluster's format is in the upgrade window, so that this release can propose
 * commands. */
bool format_upgrade_is_within_window(const struct shared *s);
/* Returns whether the store is not empty and has a format older than the window. */
bool format_upgrade_has_old_store(const struct shared *s);
/* Returns whether a peer must be rejected as too old. `h` is the peer's hello, the first frame of
 * its handshake. A peer is too old if this member's store is older than the upgrade window, unless
 * the protocol versions in `h` show that the peer supports the newest format, or that its store is
 * within the window. If it is too old, the function raises a condition that states the remedy. */
bool format_upgrade_refuses_as_too_old(struct shared *s, const struct hello *h);

/* format_upgrade_due returns the time at which the timer task must call format_upgrade_poll. That
 * function checks the members' formats, and returns the format to propose, or 0 for none. */
raft_time format_upgrade_due(const struct shared *s);
unsigned format_upgrade_poll(struct shared *s, raft_time now);
void format_upgrade_proposed(struct shared *s, unsigned format);
/* Records the store's format: at startup, after a format upgrade, or after installing a
 * snapshot. */
void format_upgrade_record_format(struct shared *s, unsigned format);

/* Returns whether the format upgrade is waiting for the member `id`, because it runs an older
 * release or does not respond. A follower knows this only about its leader. */
bool format_upgrade_waits_for(const struct shared *s, raft_time now, raft_id id);
bool format_upgrade_may_be_in_log(const struct shared *s); /* but not applied; for the leader */

/* format_upgrade_min_protocol returns the first supported version of the peer protocol that has
 * `format`. format_upgrade_format_of_protocol returns the newest format of a version, or 0 if that
 * version is too old. */
uint16_t format_upgrade_min_protocol(unsigned format);
unsigned format_upgrade_format_of_protocol(uint64_t version);

#endif
