/* verify.h -- verifies all checksums and orderings in a closed log and key-value store, and changes
 * nothing.
 *
 * LMDB's pages have no checksums: reading a corrupt one may end the process by a signal, so the
 * caller runs these functions in a separate process. */
#ifndef STORE_VERIFY_H
#define STORE_VERIFY_H

#include "raft/raft.h"
#include "wire/auth/auth.h"

/* Collects the errors that are found. `on_error` receives each as one line, without a newline or a
 * full stop. */
struct verify {
    void (*on_error)(void *context, const char *error);
    /* It may be NULL. `step` is a string constant, and `total` is 0 if it is unknown. */
    void (*on_progress)(void *context, const char *step, uint64_t done, uint64_t total);
    void *context;
    unsigned errors; /* the number of errors found so far */
};
[[gnu::format(printf, 2, 3)]]
void verify_error(struct verify *v, const char *format, ...);

/* The result of verify_store: a summary of the store. */
struct verify_store {
    bool is_valid; /* true if the fields below are set */
    struct raft_pos applied;
    uint64_t keys, hash;
    /* True if the store was loaded from a snapshot, and has applied nothing since. */
    bool installed;
    struct auth_metadata auth;
    struct auth_census census;
};
void verify_store(const char *path, struct verify *v, struct verify_store *out);

struct verify_log {
    bool is_valid;
    struct raft_hard_state hard;
    struct raft_pos base;
    raft_index last;
    raft_index applied; /* as for log_store_applied */
};
/* Verifies the log. `store` is the result of verify_store. If that result is valid, the log must be
 * consistent with the store. */
void verify_log(const char *path, const struct verify_store *store, struct verify *v, struct verify_log *out);

#endif
