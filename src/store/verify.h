/* verify.h -- checks everything that has a checksum or an order in a closed log and key-value
 * store, and changes nothing.
 *
 * LMDB's pages have no checksums: reading a corrupt one may end the process by a signal, so the
 * caller runs these functions in a separate process. */
#ifndef STORE_VERIFY_H
#define STORE_VERIFY_H

#include "raft/raft.h"
#include "wire/auth/auth.h"

/* Receives each fault as one line, without newline or full stop. */
struct verify {
    void (*on_fault)(void *context, const char *fault);
    void *context;
    unsigned faults; /* found so far */
};
void verify_fault(struct verify *v, const char *format, ...) __attribute__((format(printf, 2, 3)));

struct verify_store {
    bool whole; /* the fields below are valid */
    struct raft_pos applied;
    uint64_t keys, hash;
    bool installed;
    struct auth_metadata auth;
    struct auth_census census;
};
void verify_store(const char *path, struct verify *v, struct verify_store *out);

struct verify_log {
    bool whole;
    struct raft_hard_state hard;
    struct raft_pos base;
    raft_index last;
};
/* `store`: the result of verify_store. If it is valid, the two must fit together. */
void verify_log(const char *path, const struct verify_store *store, struct verify *v, struct verify_log *out);

#endif
