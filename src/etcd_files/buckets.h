/* buckets.h -- the records in the buckets of an etcd snapshot, which import.c reads and export.c
 * writes. Integers outside protobuf messages are big-endian.
 *
 * etcd's own buckets (import_auth.h describes auth, authRoles and authUsers):
 *
 *     key     u64 revision, "_", u64 number of the change in that revision
 *             -> struct bucket_key_value
 *             For a deletion, "t" follows the number, and the struct has only its `key` set.
 *             If an etcd restore has bumped the revision, the new revision has an empty value.
 *     lease   u64 id -> struct bucket_lease
 *     meta    scheduledCompactRev, finishedCompactRev -> a revision as in `key`
 *
 * The extra bucket, named "raftd", holds what etcd cannot express. etcd ignores it, but copies it
 * into every later snapshot.
 *
 *     "a", the key of an auth record -> that record's value (wire/auth/auth.h)
 *     "h"                            -> struct extra_header
 *     "l", u64 lease id              -> struct extra_lease
 *
 * The extra bucket is stale once etcd has changed a key, a user, a role or the authentication
 * setting. Importing a stale bucket could, for example, revive a deleted user. The bucket's header
 * therefore has a fingerprint (a hash) of etcd's buckets as they were exported, and an import
 * ignores the bucket unless the fingerprint matches. A compaction, a defragmentation and etcd's own
 * restore leave the fingerprint unchanged. */
#ifndef ETCD_FILES_BUCKETS_H
#define ETCD_FILES_BUCKETS_H

#include "wire/protobuf.h"

#define BUCKET_REVISION_SIZE 17u /* bytes of a key of the bucket "key", without the "t" */
#define BUCKET_CHANGE_AT     9u  /* the offset of the change's number in such a key */

struct bucket_key_value {
    struct view key;
    int64_t created, revision, version;
    struct view value;
    int64_t lease;
};
extern const struct pb_field bucket_key_value_fields[];

struct bucket_lease {
    int64_t id, ttl_s;
};
extern const struct pb_field bucket_lease_fields[];
/* Returns a TTL in etcd's unit, seconds, rounded up so that nothing expires early. */
int64_t bucket_ttl_s(uint64_t ttl_ms);

#define EXTRA_BUCKET "raftd"
#define EXTRA_FORMAT 1 /* an import ignores an extra bucket of any other format */
#define EXTRA_AUTH   "a"
#define EXTRA_HEADER "h"
#define EXTRA_LEASE  "l"

struct extra_header {
    int64_t format;
    int64_t revision; /* the store's revision at the export */
    int64_t fingerprint;
    int64_t cluster;
    int64_t auth_mode;                                    /* an enum auth_mode */
    int64_t is_auth_on, auth_revision, disabled_revision; /* see wire/metadata.h */
    /* The index and term of the last log entry that the backup includes. */
    int64_t index, term;
};
extern const struct pb_field extra_header_fields[];

struct extra_lease {
    int64_t ttl_ms;
    struct view owner;    /* the user who granted the lease; may be empty */
    int64_t is_generated; /* true if the export created the lease to represent a key's own TTL */
};
extern const struct pb_field extra_lease_fields[];

/* Returns the hash of one key-value pair. The fingerprint is the sum of these hashes over two sets
 * of pairs. One is every pair of the three auth buckets. The other is every change in the bucket
 * "key", except for the deletions up to the exported revision. A change is hashed as if its value
 * were empty. */
uint64_t extra_fingerprint(const char *bucket, struct view key, struct view value);

#endif
