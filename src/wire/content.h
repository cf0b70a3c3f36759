/* content.h -- the hash of the store's content: the sum, modulo 2^64, of one hash for each record
 * and one for the configuration. It does not depend on the order of the records. Stores, dumps and
 * the comparison of members use the same hash. */
#ifndef WIRE_CONTENT_H
#define WIRE_CONTENT_H

#include "raft/raft.h"
#include "wire/history.h"
#include "wire/members.h"
#include "wire/metadata.h"
#include "wire/record.h"

/* Returns the hash of a record. It is a chain of XXH3 hashes, in which each result is the seed of
 * the next. The first seed is the record's revision. The chain covers the record's encoded
 * attributes if it has any (the extension, see record.h), then its key, and then its value
 * as it is stored. The plain size of a compressed value is added to the last seed. */
uint64_t content_record_hash(const struct record *r);
/* Returns the XXH3 of the configuration, seeded with its index, or 0 if there is none (index 0). */
uint64_t content_config_hash(raft_index index, const struct members *members);
/* Returns the hash of a history row (one change of a key) and of `old`, the record that the change
 * has replaced. `old` is all zeros if the key was new. metadata.kept holds the sum of these
 * hashes. */
uint64_t content_row_hash(const struct history_row *row, const struct record *old);
/* Returns a hash of the compact revision, the history since that revision, the users, roles and
 * rate limits, and the authentication setting. The hash ignores compacted history rows, which
 * members delete at different times. It is 0 before FORMAT_HISTORY. */
uint64_t content_metadata_hash(const struct metadata *m);

/* Clients must not see the store's hashes directly. They are sums, so subtracting the hash before a
 * write from the hash after it yields the hash of one record. A client could test guesses of that
 * record's value against it.
 *
 * content_hmac therefore returns an HMAC-SHA256 of a hash under the cluster's secret key, which
 * reveals only whether members agree. The HMAC also covers the kind of hash and its index or
 * revision (`at`). Without these two inputs, equal sums would give equal HMACs. A client could then
 * write a guessed value, and would know that the guess was right if an earlier HMAC reappeared. */
enum content_hash_kind { CONTENT_OF_STORE = 1, CONTENT_OF_RECORDS = 2, CONTENT_OF_KEYS = 3 };
struct content_hash {
    enum content_hash_kind kind;
    raft_index at;
    uint64_t value;
};
uint64_t content_hmac(struct hash_key key, struct content_hash hash);
/* content_login_key derives the key that signs login tokens. */
#define CONTENT_LOGIN_KEY_SIZE 32u
void content_login_key(struct hash_key key, uint8_t out[CONTENT_LOGIN_KEY_SIZE]);

#endif
