/* input.h -- the inputs of the core as values, and its state as an array of numbers: for recordings
 * (wire/recording.h) and their replay (server/replay.h).
 *
 * Each function of raft.h that changes a member is a verb below. A tap sees every call before it
 * takes effect. The core is deterministic, with its random numbers part of the state: the same
 * inputs lead from the same state to the same state, bit by bit. */
#ifndef RAFT_INPUT_H
#define RAFT_INPUT_H

#include <stddef.h>

#include "raft/raft.h"

/* X(name, text, members of struct raft_input that it uses). Recording, replay and texts are
 * generated from this list. */
#define RAFT_VERBS(X)                                                                                                  \
    X(TICK, "tick", HAS_NOW)                                                                                           \
    X(RECEIVE, "receive", HAS_NOW | HAS_MESSAGE | HAS_HEADS)                                                           \
    X(PROPOSE, "propose", HAS_NOW | HAS_AMOUNT | HAS_CONFIG)                                                           \
    X(READ, "read", HAS_NOW)                                                                                           \
    X(TRANSFER, "transfer", HAS_NOW | HAS_PEER)                                                                        \
    X(SET_FULL, "set-full", HAS_AMOUNT)                                                                                \
    X(LINK_LOST, "link-lost", HAS_NOW | HAS_PEER)                                                                      \
    X(OFFERED, "offered", HAS_NOW | HAS_PEER | HAS_POS | HAS_AMOUNT)                                                   \
    X(NEXT_WRITE, "next-write", HAS_NOW)                                                                               \
    X(NEXT_APPLY, "next-apply", 0)                                                                                     \
    X(SENDING, "sending", HAS_NOW | HAS_MESSAGE | HAS_AMOUNT)                                                          \
    X(UNREACHABLE, "unreachable", HAS_NOW | HAS_PEER)                                                                  \
    X(WROTE, "wrote", HAS_NOW | HAS_WRITE)                                                                             \
    X(WRITE_FAILED, "write-failed", HAS_NOW)                                                                           \
    X(APPLIED, "applied", HAS_NOW | HAS_INDEX)                                                                         \
    X(INSTALLED, "installed", HAS_NOW | HAS_POS | HAS_CONFIG | HAS_INDEX)                                              \
    X(COMPACT, "compact", HAS_INDEX | HAS_AMOUNT)                                                                      \
    X(BUMPED, "leaped", HAS_NOW | HAS_INDEX)                                                                           \
    X(LONG_WRITE, "long-write", HAS_AMOUNT)                                                                            \
    X(CONTACT, "contact", HAS_NOW | HAS_PEER)

enum raft_has {
    HAS_NOW = 1,
    HAS_PEER = 2,
    HAS_POS = 4,
    HAS_INDEX = 8,
    HAS_AMOUNT = 16,
    HAS_CONFIG = 32,
    HAS_MESSAGE = 64,
    HAS_HEADS = 128, /* of the message, if it is an append with entries */
    HAS_WRITE = 256
};

#define RAFT_VERB_NAME(name, text, has) RAFT_DO_##name,
enum raft_verb { RAFT_DO_NOTHING, RAFT_VERBS(RAFT_VERB_NAME) RAFT_VERB_END };
#undef RAFT_VERB_NAME

struct raft_input {
    enum raft_verb verb;
    raft_time now;
    raft_id peer;
    struct raft_pos pos;
    raft_index index;
    /* A verb has at most one further number, which a recording stores as `amount` (HAS_AMOUNT). */
    union {
        uint64_t amount;
        uint64_t entry_type; /* PROPOSE */
        uint64_t full;       /* SET_FULL: 0 or 1 */
        raft_term term;      /* OFFERED: the leader's */
        uint64_t bytes;      /* SENDING */
        uint64_t keep_max;   /* COMPACT */
        raft_time more_ms;   /* LONG_WRITE */
    };
    const struct raft_config *config; /* NULL: none; all pointers are valid during the call only */
    const struct raft_message *message;
    const struct raft_write *write;
};

/* Calls `tap` with each input just before it takes effect; `tap` may read r, but not change it.
 * NULL: no tap. */
typedef void raft_tap(void *context, const struct raft *r, const struct raft_input *in);
void raft_listen(struct raft *r, raft_tap *tap, void *context);

/* Calls the function of `in` with its arguments. False: raft_sending has dropped the message. */
bool raft_repeat(struct raft *r, const struct raft_input *in);

/* The election state, for displaying a replay. */
struct raft_election {
    raft_time timeout_ms; /* the shortest election timeout */
    raft_time due;        /* when the timer expires; 0: this member leads, or may not lead */
    raft_id vote;         /* in the current term; 0: none */
    unsigned votes;       /* that a candidate or precandidate has collected, including its own */
};
struct raft_election raft_election(const struct raft *r);

/* The state as numbers: all that decides the future behaviour, so neither the tap nor the
 * events.
 * Fills out[RAFT_STATE_MAX] and returns how many there are. names[i] (`names` may be NULL) is the
 * field of out[i]. Returns 0 while the log has more than RAFT_TERM_RUNS_MAX terms. */
size_t raft_save(const struct raft *r, uint64_t *out, const char **names);
/* Sets the state of r, which is new from raft_new. False: the numbers are invalid; r can then only
 * be freed. */
bool raft_load(struct raft *r, const uint64_t *in, size_t count);
/* A hash of 32 bits of term, vote, role, log, disk, reads, random numbers and the progress of
 * peers: cheap enough to compute for each input. */
uint32_t raft_digest(const struct raft *r);

#endif
