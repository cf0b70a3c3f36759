/* metadata.h -- the numbers that a store has besides its records: its revision, the extent of its
 * history, the leaders' counter of time, the cluster's key for hashes, and the authentication
 * setting. Those that its format does not have are 0. Entries move them, so they are equal on all
 * members at each index. */
#ifndef WIRE_METADATA_H
#define WIRE_METADATA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/codec.h"
#include "raft/raft.h"

/* Formats of the store, by what they brought. An empty store has the oldest, since a log may begin
 * there. Clients are served from FORMAT_HISTORY on; wire/old has what differs before. */
#define FORMAT_OLDEST     3u
#define FORMAT_ATTRIBUTES 4u /* versions, times to live, leases, transactions */
#define FORMAT_HISTORY    5u /* the history, long keys, the envelope of commands */
#define FORMAT_USERS      6u /* revision bumps, the key for hashes, users */

/* The index after which a cluster goes on that takes the place of another, whose data end at
 * `last`: that one may have given out later revisions, which clients use as fencing tokens. */
raft_index metadata_index_above(raft_index last, uint64_t wall_ms);
/* The largest `last`: half of the range that every JSON parser represents exactly. */
#define METADATA_INDEX_ABOVE_MAX (UINT64_C(1) << 52)

/* A secret of the cluster, for the HMAC of a hash (content.h). All zero: none. */
struct hash_key {
    uint64_t low, high;
};
#define HASH_KEY_SIZE 16u
bool hash_key_is_set(struct hash_key key);

/* The key must be set. */
static inline void hash_key_walk(struct codec *c, struct hash_key *key)
{
    codec_u64(c, &key->low);
    codec_u64(c, &key->high);

    codec_require(c, hash_key_is_set(*key));
}

/* Of some rows of the history (history.h). */
struct history_totals {
    uint64_t bytes; /* history_row_bytes */
    uint64_t sum;   /* content_row_hash, modulo 2^64 */
};

/* Of the records of users, roles and rate limits (auth.h). */
struct auth_totals {
    uint64_t bytes; /* auth_record_bytes */
    uint64_t sum;   /* content_record_hash, modulo 2^64 */
};
#define AUTH_FIRST_REVISION 1u
/* The first three are as in struct auth_status (auth_update.h). */
struct auth_metadata {
    bool is_on;
    uint64_t revision, disabled_revision;
    struct auth_totals totals;
};
#define AUTH_METADATA_SIZE 33u
void auth_metadata_walk(struct codec *c, struct auth_metadata *auth);
/* Whether there is any user, role or rate limit, or authentication is enabled. */
bool auth_metadata_is_used(const struct auth_metadata *auth);

struct metadata {
    unsigned format;
    raft_index store_revision; /* of the last change of any key, or a later empty revision */
    uint64_t elapsed_ms;       /* the greatest that an envelope had (command.h) */
    /* Its value at the last restore. No time to live counts from before it, since the restored keys
     * may have had later renewals. */
    uint64_t times_from_ms;

    raft_index compact_revision; /* the least revision that can be read */
    /* The least revision whose changes are kept: the compact revision, or the one after it if the
     * compact revision is a restore, an entry without history, or the last change before the format
     * upgrade. */
    raft_index first;
    raft_index compacted; /* the revision of the last COMMAND_COMPACT; 0: there was none */
    /* By the leaders' wall clocks, since 1970. */
    /* The store was as of the compact revision from then on; 0: always. */
    uint64_t compact_time_ms;
    uint64_t latest_ms;         /* of the last envelope */
    uint64_t changed_ms;        /* of the last change of any key */
    struct history_totals kept; /* of the rows from `first` on */

    /* From FORMAT_USERS on. */
    struct hash_key hash_key;
    struct auth_metadata auth;

    /* Of the rows before `first`. It counts from the last snapshot that this member has loaded, so
     * unlike the others it differs between members, and is in no dump. */
    struct history_totals dropped;
};

bool metadata_has_history(const struct metadata *m);
/* Whether the keys can be read as of that revision, which is not above the store's. */
bool metadata_can_read(const struct metadata *m, raft_index revision);
/* The same for any revision. */
bool metadata_can_show(const struct metadata *m, raft_index revision);
/* Whether the history has all changes after that index, so that a watch can go on from there. */
bool metadata_can_follow(const struct metadata *m, raft_index index);

/* Empties the history, and makes `revision` the compact revision and the store's revision. Its own
 * changes are not known. */
void metadata_restart(struct metadata *m, raft_index revision, uint64_t time_ms);
/* All keys have been replaced at this index, in a store of any format. */
void metadata_note_restore(struct metadata *m, raft_index index);
/* The upgrade to a higher format is the entry `index`, which becomes an empty revision.
 * `key` is set from FORMAT_USERS on. */
void metadata_upgrade_format(struct metadata *m, unsigned format, raft_index index, uint64_t time_ms,
                             struct hash_key key);
/* Entries get their time before their place in the log, and the clocks of leaders differ a little.
 * Within this limit an earlier time counts as the latest one, so that times ascend with revisions.
 * Beyond it the clock was wrong, and must not mislabel what follows. */
#define METADATA_DISORDER_MS 1000u
/* Notes what the envelope of an entry says about the time; 0: it does not say. */
void metadata_note_time(struct metadata *m, uint64_t time_ms, uint64_t elapsed_ms);

/* Encodes or decodes the numbers that format 5 has added, but `dropped`. */
#define METADATA_HISTORY_SIZE 80u
void metadata_walk_history(struct codec *c, struct metadata *m);

#endif
