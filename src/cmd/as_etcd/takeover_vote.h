/* takeover_vote.h -- stores a member's vote in a takeover (takeover_rules.h), and thereby keeps
 * etcd from starting on the member's directory.
 *
 * The vote is a file inside the guard directory (member_dir.h). A vote therefore cannot exist
 * without the guard, and an operator who removes the guard also withdraws the vote. `top` is etcd's
 * --data-dir. */
#ifndef CMD_AS_ETCD_TAKEOVER_VOTE_H
#define CMD_AS_ETCD_TAKEOVER_VOTE_H

#include "base/err.h"
#include "etcd_files/etcd_dir.h"
#include "server/join/takeover_report.h"

struct takeover_vote {
    struct takeover_log log; /* the candidate's; its `member` is 0 if there is no vote */
    /* The checksum of etcd's files at the time of the vote. If an operator has replaced those
     * files, the vote belongs to an earlier takeover. */
    uint64_t checksum;
    /* A second file has these fields, because release 0.6.0 accepts none in the first. They are
     * zero if it is missing. A defragmentation changes `checksum`, but not `data_checksum`. */
    uint64_t data_checksum;
    bool is_used;
};

/* Reads the vote, or zeroes *out if there is none. */
enum err takeover_vote_load(const char *top, struct takeover_vote *out, struct why *why);
/* Creates the guard, and replaces the vote atomically and durably. */
enum err takeover_vote_save(const char *top, const struct takeover_vote *vote, struct why *why);
/* Marks the vote as used, if there is one. */
enum err takeover_vote_mark_used(const char *top, const struct etcd_dir *etcd, struct why *why);

#endif
