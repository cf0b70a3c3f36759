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

/* XXH3 of the value, seeded with that of the key, seeded with the index of the key's last
 * change, or with the XXH3 of the record's extension, which that index seeds. */
uint64_t content_record_hash(const struct record *r);
/* XXH3 of the configuration, seeded with its index; 0 without a configuration (index 0). */
uint64_t content_config_hash(raft_index index, const struct members *members);
/* Of a row of the history with its old record (all zero: none). metadata.kept has their sum. */
uint64_t content_row_hash(const struct history_row *row, const struct record *old);
/* Covers the compact revision and the history from there on, however far a member has deleted older
 * rows, and users, roles, rate limits and the authentication setting. 0 before FORMAT_HISTORY. */
uint64_t content_metadata_hash(const struct metadata *m);

/* These hashes are sums, so two of them tell the hash of one record, and with it a value that can
 * be guessed. The HMAC-SHA256 under the cluster's key tells only whether members agree. It covers
 * the kind of the hash and its index or revision: else a client could write a record that cancels
 * its guess, and see an earlier hash come back. */
enum content_hash_kind { CONTENT_OF_STORE = 1, CONTENT_OF_RECORDS = 2, CONTENT_OF_KEYS = 3 };
struct content_hash {
    enum content_hash_kind kind;
    raft_index at;
    uint64_t value;
};
uint64_t content_hmac(struct hash_key key, struct content_hash hash);
/* Derives the key that signs the tokens of logins. */
#define CONTENT_LOGIN_KEY_SIZE 32u
void content_login_key(struct hash_key key, uint8_t out[CONTENT_LOGIN_KEY_SIZE]);

#endif
