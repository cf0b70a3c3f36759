/* input.h -- represents the core's inputs as values and its state as an array of numbers, for
 * recordings (wire/recording.h) and their replay (server/replay.h).
 *
 * An "input" is a call of a function of raft.h that changes a running member, other than
 * raft_next_event. Its "verb" identifies the function (RAFT_VERBS). A "tap" is a callback that
 * observes each input before the input takes effect. The core is deterministic, because its random
 * number generator is part of the state: the same inputs applied to the same state give exactly the
 * same result. */
#ifndef RAFT_INPUT_H
#define RAFT_INPUT_H

#include <stddef.h>

#include "raft/raft.h"

/* Each line is X(name, display name, fields of struct raft_input that the verb uses). The code that
 * records, replays and prints inputs is generated from this list. */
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
    HAS_HEADS = 128, /* the message's entry headers, if it is an append with entries */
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
    /* One further numeric argument, if the verb has one (HAS_AMOUNT). The members of the union name
     * its meaning for each verb. A recording stores it as `amount`. */
    union {
        uint64_t amount;
        uint64_t entry_type; /* for PROPOSE, the type of the entry */
        uint64_t full;       /* for SET_FULL, 1 if the disk is full, else 0 */
        raft_term term;      /* for OFFERED, the leader's term */
        uint64_t bytes;      /* for SENDING, the size of the message's entries */
        uint64_t keep_max;   /* for COMPACT, the maximum number of entries to retain */
        raft_time more_ms;   /* for LONG_WRITE, the additional time for the write */
    };
    /* These pointers are NULL if the input has no such argument, and are valid only during the
     * call. */
    const struct raft_config *config;
    const struct raft_message *message;
    const struct raft_write *write;
};

/* raft_listen installs `tap`, which the core calls with each input just before the input takes
 * effect. The tap may read `r` but must not change it. Pass NULL to remove the tap. */
typedef void raft_tap(void *context, const struct raft *r, const struct raft_input *in);
void raft_listen(struct raft *r, raft_tap *tap, void *context);

/* Replays an input by calling the function of raft.h that it represents. Returns true, unless that
 * function is raft_sending and has rejected the message as out of date. */
bool raft_repeat(struct raft *r, const struct raft_input *in);

/* The election state, for displaying a replay. */
struct raft_election {
    raft_time timeout_ms; /* the shortest election timeout */
    /* When the election timer expires, or 0 if this member is the leader or may not become one. */
    raft_time due;
    raft_id vote; /* the vote cast in the current term, or 0 */
    /* The votes that a candidate or precandidate has collected, including its own. */
    unsigned votes;
};
struct raft_election raft_election(const struct raft *r);

/* Encodes the state as an array of numbers. The array covers everything that determines future
 * behaviour, which excludes the tap and the queued events. Writes at most RAFT_STATE_MAX numbers to
 * `out` and returns their count. Unless `names` is NULL, names[i] is set to the name of the field
 * in out[i]. Returns 0 while the log has more than RAFT_TERM_RUNS_MAX terms. */
size_t raft_save(const struct raft *r, uint64_t *out, const char **names);
/* Restores a state from raft_save into `r`, which must come directly from raft_new. Returns false
 * if the numbers are invalid, and `r` can then only be freed. */
bool raft_load(struct raft *r, const uint64_t *in, size_t count);
/* Returns a 32-bit hash of the term, vote, role, log, disk state, reads, random number generator
 * and progress of the peers. The hash is cheap enough to compute for each input. */
uint32_t raft_digest(const struct raft *r);

#endif
