/* takeover_rules.h -- decides how the members of an etcd cluster, restarted as raftd, elect the one
 * whose etcd log becomes raftd's data. This module does no I/O.
 *
 * Each member polls the others for their reports (server/join/takeover_report.h), and then acts:
 *  1. It waits, and changes none of etcd's files, until a majority of etcd's voters run raftd. A
 *     member counts only if it has passed its rehearsal, and peer links work both ways.
 *  2. If its log is the most up to date among them [paper 5.4.1], it imports the log into a draft.
 *     It then votes for itself, which makes it a candidate. The other members vote for it.
 *  3. With the votes of a majority, the candidate founds a raftd cluster from its draft. All other
 *     members of etcd's cluster are listed there as unstarted.
 *  4. Every other member joins that cluster, at once or when it is restarted, and receives the data
 *     as a Raft snapshot.
 *
 * The rehearsal protects a working etcd, and its estimates err on the high side. After
 * "etcdutl snapshot restore", there is no such etcd. A member that fails only an estimate then
 * still counts, but leaves the import to one that has passed, if there is any.
 *
 * A "majority" is a majority of the voters in the candidate's own log. If the last membership
 * change in that log is not known to be committed, it must be a majority both before and after that
 * change. The protocol keeps these invariants:
 *
 * V1  A member creates the guard before it votes or joins: etcd no longer starts on its directory
 *     (takeover_vote.h). Its etcd log is therefore final.
 * V2  A vote counts only if the voter's log is no more up to date than the candidate's.
 * V3  A vote is durable. A candidate changes its vote only to a more up-to-date candidate, and
 *     never after it has founded a cluster. Any other member changes its vote only to follow its
 *     candidate. Member IDs break ties, so a vote never returns to an earlier candidate.
 * V4  The new cluster accepts no write, renewal or linearizable read until a majority of etcd's
 *     voters have received the data (server/state/bootstrap.h).
 * V5  A member does not join if it knows of a committed entry that the founder's log lacks. That
 *     can happen only if an operator has removed the guards of some members, but not of all.
 * V6  A vote is marked as used before its member first serves in the raftd cluster. If the member
 *     then loses raftd's data, it abstains, unless it has seen that all of etcd's voters have lost
 *     theirs. An operator has then reset every member in order to import etcd's files again.
 *     Abandoning a takeover removes the mark, so it must include all members. Release 0.6.0 writes
 *     no mark; data that was set aside then serves as one.
 *
 * No acknowledged write is lost. etcd commits an entry on a majority of the current or the previous
 * configuration, and either majority includes a member that voted for the founder. That member has
 * the entry in its final log (V1), and so does the founder (V2), as in any Raft election. The same
 * holds for an entry that changes the membership, so etcd cannot have moved on to a configuration
 * that the founder does not know. The founder may also import entries that etcd never committed.
 * Their clients got no response, and must expect either outcome.
 *
 * etcd never regains a quorum, because each of its majorities includes a member with a guard (V1).
 *
 * No lease expires early. etcd's leader renews leases without a quorum until it steps down, which
 * takes at most two election timeouts. TTLs begin no sooner (server/state/countdowns.h, T9).
 *
 * There is at most one founder. Each founder's log has the last configuration that etcd committed,
 * and each has the votes of a majority of that configuration. Two founders would share a voter,
 * which can leave a candidate only after that candidate has given up (V3). That founder may found
 * again after a reset, but only one of its clusters can serve. A cluster that serves has a majority
 * of etcd's voters (V4), whose votes are used (V6), so the others are too few for an election.
 *
 * A crash is harmless. A draft counts for nothing, and is made again. The vote and the founding of
 * the cluster are each one rename. */
#ifndef CMD_AS_ETCD_TAKEOVER_RULES_H
#define CMD_AS_ETCD_TAKEOVER_RULES_H

#include "server/join/takeover_report.h"

struct takeover_voters {
    unsigned count;
    raft_id ids[RAFT_MEMBERS_MAX];
};

/* All that a member knows when it decides. */
struct takeover_view {
    struct takeover_report self;
    struct raft_pos committed; /* the last entry that this member knows to be committed */
    /* The voters after all membership changes in this member's log, and after the committed
     * ones. */
    struct takeover_voters voters, committed_voters;
    bool has_draft;
    bool cannot_import;         /* true if it has failed a check that is not an estimate */
    bool have_voters_responded; /* true if each other voter's address has sent a report */
    bool abstains;              /* true if it is disqualified, or by V6; it can still join */
    /* True if this member has waited long enough for a member that should import in its place. That
     * member may be unable to reach a majority. */
    bool is_impatient;
    /* The reports of the latest poll. Some may come from other clusters. */
    const struct takeover_report *reports;
    unsigned report_count;
};

enum takeover_action {
    TAKEOVER_ABSTAIN,         /* wait for a cluster to join */
    TAKEOVER_AWAIT_MAJORITY,  /* too few voters run raftd */
    TAKEOVER_AWAIT_BETTER,    /* `other` should import, but has not begun */
    TAKEOVER_AWAIT_IMPORT,    /* `other` is importing */
    TAKEOVER_AWAIT_CANDIDATE, /* this member has voted for `other`, which has founded no cluster */
    TAKEOVER_AWAIT_VOTES,     /* this member is a candidate */
    TAKEOVER_IMPORT,          /* import into a draft */
    TAKEOVER_VOTE,            /* vote for `other`, which may be this member */
    TAKEOVER_FOUND,           /* found the cluster from the draft */
    TAKEOVER_JOIN             /* vote for the founder `other`, and join its cluster */
};

struct takeover_decision {
    enum takeover_action action;
    struct takeover_log other;
    unsigned report; /* for TAKEOVER_JOIN, the index of a report from a member of that cluster */
};

struct takeover_decision takeover_rules_decide(const struct takeover_view *v);
/* Returns the value for the field `is_supported` of this member's report. */
bool takeover_rules_is_supported(const struct takeover_view *v);
/* Returns whether a failed check keeps this member out of the election. */
bool takeover_rules_is_disqualified(const struct takeover_view *v);
/* Returns whether a used vote counts again (V6). */
bool takeover_rules_may_begin_again(const struct takeover_view *v);
/* Returns whether `report` is from a raftd cluster that expects this member, but that this member
 * must not join (V5). */
bool takeover_rules_is_outdated(const struct takeover_view *v, const struct takeover_report *report);

#endif
