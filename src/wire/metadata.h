/* metadata.h -- the state that a store keeps besides its records: its revision, the extent of its
 * history, the elapsed-time counter for TTLs, the cluster's secret key for hashes, and the
 * authentication setting. A field is 0 if the store's format does not have it. The fields change
 * when log entries are applied, so all of them except `dropped` are equal on all members at each
 * index.
 *
 * An empty revision is an entry that becomes the store's revision without changing any key. An
 * envelope holds the fields that the leader adds to a command, such as the time (command.h). */
#ifndef WIRE_METADATA_H
#define WIRE_METADATA_H

#include <stdint.h>

#include "base/codec.h"
#include "raft/raft.h"

/* The store formats, named after the features that they introduced. An empty store starts in the
 * oldest format, because the log that it replays may begin with commands of that format. Clients
 * are served only in FORMAT_QUEUED and later formats. wire/old implements the differences of the
 * earlier formats. */
#define FORMAT_OLDEST     3u
#define FORMAT_ATTRIBUTES 4u /* adds key versions, TTLs, leases and transactions */
#define FORMAT_HISTORY    5u /* adds the history, long keys and command envelopes */
#define FORMAT_USERS      6u /* adds revision bumps, the hash key and users */
#define FORMAT_PACKED     7u /* adds the packed log, the update queue, and old/old_fields.h */
#define FORMAT_QUEUED     8u /* adds creations and deletions to that queue */
#define FORMAT_COMPRESSED 9u /* adds compressed and large values, erasure and increments */

/* Returns the log index after which a restored cluster continues. `last` is the last index in the
 * data that was restored from the old cluster. The result is far above `last`, because the old
 * cluster may have issued later revisions. Clients use revisions as fencing tokens, so revisions
 * must never decrease. */
raft_index metadata_index_above(raft_index last, uint64_t wall_ms);
/* The maximum value of the argument `last` of metadata_index_above. It is half of the range of
 * integers that every JSON parser represents exactly. */
#define METADATA_INDEX_ABOVE_MAX (UINT64_C(1) << 52)

/* The cluster's secret key for computing the HMAC of a hash (content.h). A key of all zeros means
 * that no key is set. */
struct hash_key {
    uint64_t low, high;
};
#define HASH_KEY_SIZE 16u
bool hash_key_is_set(struct hash_key key);

/* Encodes or decodes a hash key. A key that is not set is a codec error. */
static inline void hash_key_walk(struct codec *c, struct hash_key *key)
{
    codec_u64(c, &key->low);
    codec_u64(c, &key->high);

    codec_require(c, hash_key_is_set(*key));
}

/* The total size and hash of a set of history rows (history.h). */
struct history_totals {
    uint64_t bytes; /* the sum of history_row_bytes */
    uint64_t sum;   /* the sum of content_row_hash, modulo 2^64 */
};

/* The total size and hash of the records of users, roles and rate limits (auth.h). */
struct auth_totals {
    uint64_t bytes; /* the sum of auth_record_bytes */
    uint64_t sum;   /* the sum of content_record_hash, modulo 2^64 */
};
#define AUTH_FIRST_REVISION 1u
/* The store's authentication state. `is_on` is true if authentication is enabled. `revision` counts
 * the changes to users and roles, like etcd's auth revision. `disabled_revision` is its value when
 * authentication was last disabled, or 0. */
struct auth_metadata {
    bool is_on;
    uint64_t revision, disabled_revision;
    /* Users whose passwords date from this auth revision are inactive; 0: none are. Enabling
     * authentication clears it. It gets its value when metadata in FORMAT_USERS is decoded, such as
     * that of an import from etcd (old/old_fields.h). */
    uint64_t inactive_revision;
    struct auth_totals totals;
};
#define AUTH_METADATA_SIZE_MAX 41u
/* Encodes or decodes the fields that the store format `format` has, and derives the others. */
void auth_metadata_walk(struct codec *c, unsigned format, struct auth_metadata *auth);
/* Enables authentication, which activates all users. */
void auth_metadata_enable(struct auth_metadata *auth);
/* Returns whether authentication is enabled, or the store has any user, role or rate limit. */
bool auth_metadata_is_used(const struct auth_metadata *auth);

struct metadata {
    unsigned format;
    /* The revision of the last change to any key, or a later empty revision. */
    raft_index store_revision;
    /* The elapsed-time counter, by which TTLs are measured independently of wall clocks. Leaders
     * advance it, and put it in each envelope. This is the highest value that any applied envelope
     * has carried. */
    uint64_t elapsed_ms;
    /* The value of `elapsed_ms` at the last restore. Earlier time does not count against any TTL,
     * because the restored keys may have been renewed after the backup was taken. */
    uint64_t times_from_ms;

    raft_index compact_revision; /* the oldest revision that can be read */
    /* The oldest revision whose changes are in the history. It normally equals the compact
     * revision. It is one higher if the changes of the compact revision itself were never recorded.
     * Changes are not recorded for a restore, for an entry that would exceed the history's size
     * limit, or before the upgrade to FORMAT_HISTORY. It is also one higher after an erasure. */
    raft_index first;
    /* The revision that the last successful COMMAND_COMPACT specified, or 0 if there was none. */
    raft_index compacted;
    /* The highest revision that a COMMAND_ERASE has specified, or 0. No member may keep a value
     * that was replaced up to that revision (server/state/erasure.h). */
    raft_index erased;
    /* The time at which the store reached the state of the compact revision, or 0 if that is its
     * initial state. This time and the next two are Unix times from the leaders' wall clocks. */
    uint64_t compact_time_ms;
    uint64_t latest_ms;         /* the time in the last applied envelope */
    uint64_t changed_ms;        /* the time of the last change to any key */
    struct history_totals kept; /* the history's size and hash, from the revision `first` on */

    /* These two fields exist in FORMAT_USERS and later formats. */
    struct hash_key hash_key;
    struct auth_metadata auth;

    /* The totals of the history rows before the revision `first`, counted since this member last
     * loaded a snapshot. Unlike the other fields, this one differs between members, and no dump
     * includes it. */
    struct history_totals dropped;
};

/* Returns whether the store's format has a history. */
bool metadata_has_history(const struct metadata *m);
/* Returns whether keys can be read as of `revision`, that is, whether it has not been compacted.
 * `revision` must not be above the store's revision. */
bool metadata_can_read(const struct metadata *m, raft_index revision);
/* Returns whether keys can be read as of `revision`, which may have any value. The result is false
 * for 0, for a compacted revision, and for a revision above the store's revision. */
bool metadata_can_show(const struct metadata *m, raft_index revision);
/* Returns whether the history has all changes after `index`, so that a watch can resume there. */
bool metadata_can_follow(const struct metadata *m, raft_index index);

/* Marks the history as empty, and makes `revision` both the compact revision and the store's
 * revision, with the time `time_ms`. The changes of `revision` itself are not in the history. */
void metadata_restart(struct metadata *m, raft_index revision, uint64_t time_ms);
/* Gives a store that has just been restarted at a higher revision the history of `earlier`. */
void metadata_continue_history(struct metadata *m, const struct metadata *earlier);
/* Records that a restore has replaced all keys at `index`. The store may have any format. */
void metadata_record_restore(struct metadata *m, raft_index index);
/* Sets m->auth, and the oldest format that can hold it, so that earlier releases can read the
 * backup. The caller raises the format if a user needs that (auth_record_format). */
void metadata_set_auth_of_backup(struct metadata *m, struct auth_metadata auth);
/* Records that the entry `index` upgrades the store to the higher format `format`. The entry
 * becomes an empty revision. `key` must be set for FORMAT_USERS and later, and all zeros for
 * earlier formats. It becomes the cluster's hash key unless the store already has one. */
void metadata_upgrade_format(struct metadata *m, unsigned format, raft_index index, uint64_t time_ms,
                             struct hash_key key);
/* Maximum amount by which an entry's time may precede metadata.latest_ms and still count as normal,
 * in milliseconds. Times can be out of order because an entry gets its time before its log index,
 * and because the clocks of leaders differ slightly. An entry within the limit counts as made at
 * latest_ms, so that times ascend with revisions.
 *
 * A larger difference means that a clock was wrong, and latest_ms moves back to the entry's time.
 * This keeps a clock that was once far ahead from determining the time of all later entries.
 * Formats before FORMAT_USERS use a larger limit (metadata.c). */
#define METADATA_DISORDER_MS 1000u
/* Updates m->latest_ms and m->elapsed_ms from the wall-clock time and the elapsed-time counter in
 * an entry's envelope. Either value is 0 if the envelope does not have it. */
void metadata_record_time(struct metadata *m, uint64_t time_ms, uint64_t elapsed_ms);

/* metadata_walk_history encodes or decodes the fields that FORMAT_HISTORY added, except `dropped`,
 * and `erased` if m->format has it. They occupy at most METADATA_HISTORY_SIZE bytes. */
#define METADATA_HISTORY_SIZE 88u
void metadata_walk_history(struct codec *c, struct metadata *m);

#endif
