/* integrity.h -- the frames that compare the stores of members by hash (content.h).
 *
 * Each member reports the hash of its store at two log positions to its leader. The leader sends a
 * mismatch to a member whose hash differs from the majority's.
 *
 * A report from the leader tells a follower whether the comparison is undecided, in the field
 * `quarantined`. Releases up to 0.9.0 ignore such a report. */
#ifndef WIRE_INTEGRITY_H
#define WIRE_INTEGRITY_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft/raft.h"

/* The version of the hash function. Hashes of different versions are not compared. */
#define INTEGRITY_VERSION 1

struct hash_at {
    raft_index index; /* 0: none */
    uint64_t hash;
};

struct hash_report {
    raft_id from, to;
    raft_term term; /* the sender's term */
    uint16_t version;
    bool quarantined; /* true if the sender has already taken its store out of use */
    /* The hashes after the last applied entry, and at the last checkpoint, which is an index at
     * which all members record their hash (server/state/integrity.h). */
    struct hash_at applied, checkpoint;
};
void hash_report_encode(const struct hash_report *in, struct bytes *out);
/* Decodes a report. Returns 0 or ERR_MALFORMED. */
enum err hash_report_decode(struct view in, struct hash_report *out);

struct hash_mismatch {
    raft_id from, to;
    raft_term term;       /* the leader's term */
    struct hash_at yours; /* the index and hash that the member `to` has reported */
    uint64_t ours;        /* the majority's hash at the same index */
};
void hash_mismatch_encode(const struct hash_mismatch *in, struct bytes *out);
/* Decodes a mismatch. Returns 0 or ERR_MALFORMED. */
enum err hash_mismatch_decode(struct view in, struct hash_mismatch *out);

#endif
