/* core.h -- the definition of struct raft, private to this directory and its tests.
 *
 * The table in src/raft/README says which file has which part of it. */
#ifndef RAFT_CORE_H
#define RAFT_CORE_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "raft/input.h"
#include "raft/limits.h"
#include "raft/raft.h"

#ifdef NDEBUG
#error "build without NDEBUG: the assertions stop a process whose state is wrong"
#endif

/* Marks a rule that a test build can break (tests/raft_mutants.h). */
#ifndef RAFT_MUTANT
#define MUTANT(name) false
#endif

/* ---- terms.c: the log as the core knows it ---- */

/* Entries base.index + 1 .. last. A run is a sequence of entries of one term, stored as the
 * position of its first entry; the first run may begin at or before the base. */
struct terms {
    struct raft_pos base;
    raft_index last;
    unsigned count, heap_capacity;
    struct raft_pos *heap; /* replaces `runs` once that has overflowed; usually NULL */
    struct raft_pos runs[RAFT_TERM_RUNS_MAX];
};

#define TERMS_RUNS(t) ((t)->heap != NULL ? (t)->heap : (t)->runs) /* oldest first */

void terms_reset(struct terms *t, struct raft_pos base);
raft_term terms_at(const struct terms *t, raft_index index); /* 0 where not known */
struct raft_pos terms_last(const struct terms *t);
bool terms_match(const struct terms *t, struct raft_pos pos);
/* Deletes the oldest runs that end at or before `applied`, as far as necessary to stay within
 * RAFT_TERM_RUNS_MAX after an entry of `term`. Returns whether it has deleted any. */
bool terms_trim(struct terms *t, raft_index applied, raft_term term);
bool terms_reserve(struct terms *t, raft_term term); /* for one entry; false: out of memory */
/* Appends an entry at last + 1, for which there must be space. */
void terms_append(struct terms *t, raft_term term);
void terms_truncate(struct terms *t, raft_index first); /* deletes the entries from `first` on */
void terms_forget(struct terms *t, raft_index index);   /* deletes the entries up to `index` */

/* The last index at or below `limit` whose term is at most `term`; base.index - 1 if even the
 * base's is higher. */
raft_index terms_find(const struct terms *t, raft_index limit, raft_term term);

/* ---- progress of a peer ---- */

struct in_flight {
    raft_index last; /* of the entries of one append */
    uint32_t bytes;
};

struct window {
    unsigned head, count;
    uint64_t bytes;
    struct in_flight ring[RAFT_WINDOW_MESSAGES_MAX];
};

/* The state of another server as this member knows it, and the messages that it must get. Each kind
 * of pending response has one slot: the newest one includes all that an older one said. */
struct progress {
    raft_id id;
    bool member;          /* in the latest configuration; else a non-member or being removed */
    raft_time used;       /* when it last sent a message: the oldest non-member loses its slot */
    raft_time not_before; /* a send failed: no message before that */

    struct {
        bool pending, pre, granted;
        raft_term term; /* of a grant: the term asked for */
    } voted;
    struct {
        bool pending, ok;
        raft_index index; /* of a refusal: where to try next */
        raft_term hint;
        uint64_t round;   /* the newest read round of its appends */
        raft_index acked; /* the highest index acknowledged in this term */
        raft_time at;     /* when we last responded */
    } ack;
    bool timeout_now; /* TimeoutNow is due although we do not lead any more */

    /* For a candidate (election.c). */
    bool granted, refused;
    unsigned grants;   /* how often it granted; only for a mutant */
    raft_time vote_at; /* when to ask (again) */

    /* For a leader (progress.c). match < next; entries match + 1 .. next - 1 are in flight. */
    enum raft_progress_state state;
    raft_index match, next;
    uint64_t question;    /* the read round that checks a refusal below `match`; 0: none */
    bool forgot;          /* it has lost entries that it had acknowledged, and is not counted */
    raft_time since;      /* when replication to it began */
    raft_time heard;      /* its last response or contact; 0: no response in this term */
    bool full;            /* its disk has no space, by its last response */
    raft_time append_at;  /* when the next append is due: heartbeat, or retry of a probe */
    raft_time commit_at;  /* a commit index without entries waits until then */
    bool thrifty;         /* a quorum does not need it (thrifty.c) */
    raft_time thrifty_at; /* the earliest time of its next append, if thrifty */
    raft_time timeout_now_at;
    bool probed; /* a probe with entries was sent: retries have none */
    struct window window;
    raft_index commit_sent;
    uint64_t round, round_sent; /* newest read round that it confirmed, and that was sent to it */
    uint64_t read_ticket;       /* of its ReadIndex request; 0: none */
    raft_index read_index;      /* the response; 0: own_ticket has it later */
    uint64_t own_ticket;        /* of the read that the leader makes for that request */
    struct raft_pos snapshot;   /* position of the snapshot that is sent to it */
    bool recovering;            /* it got a snapshot, and has not caught up since */
    raft_index removed_at;      /* index of the entry that removed it, until it knows; else 0 */
    raft_time removed_until;
    raft_index goal; /* a round of catching up ends when match reaches this index */
    raft_time goal_since;
    bool caught_up; /* the last round took less than an election timeout */
};

/* ---- the member ---- */

struct placed_config {
    struct raft_config config;
    raft_index index; /* of its entry; 0: the initial one, or none is known (count 0) */
};

/* Reads with tickets after + 1 .. until may be served once `index` is applied. */
struct ready {
    uint64_t after, until;
    raft_index index;
};

/* The state at the last raft_check, for invariants about changes; zeros before the first. */
struct seen {
    raft_term term;
    raft_id vote;
    raft_index commit, applied, base;
    uint64_t ticket;
};

struct raft {
    raft_id self;
    raft_time election_ms, heartbeat_ms;
    raft_time now; /* the latest time of any call */
    uint64_t rng_state, rng_stream;

    /* Role and term. */
    enum raft_role role;
    raft_term term;
    raft_id vote;
    raft_id leader;        /* 0: none known */
    raft_time election_at; /* when the election timeout ends */
    raft_time heard;       /* the leader's last message or contact */
    bool transfer;         /* a candidate because of TimeoutNow */

    /* The log. */
    struct terms terms;
    raft_index commit, applied;
    raft_index matched; /* follower: the log matches the leader's of this term up to here */
    /* The term of a refused append with none accepted since: noted once. */
    raft_term refused;
    raft_index store_durable; /* the store is durable up to here */

    /* The disk. */
    struct raft_hard_state saved;
    raft_index durable; /* the log on disk matches `terms` up to here */
    raft_index writing; /* up to where the write in flight may make it durable (D4) */
    bool write_in_flight;
    bool write_failed;          /* the last write found no disk space */
    bool full;                  /* the disk has no space for clients' data (raft_set_full) */
    raft_time write_since;      /* later by the time of raft_long_write */
    struct raft_pos keep;       /* entries up to here may be deleted on disk */
    raft_index kept;            /* keep.index as of the last durable write */
    bool reset;                 /* a snapshot was installed: the log on disk must be reset, */
    struct raft_pos reset_base; /* and begin after this entry */

    /* The store. */
    bool apply_in_flight;
    raft_index applying; /* the last entry of the batch in flight */

    /* Configurations [thesis 4.1]. At most one is uncommitted, so a truncation restores
     * `committed`. */
    struct placed_config committed, latest;

    /* Leadership transfer [thesis 3.10]. */
    raft_id transfer_to;   /* 0: none is under way */
    raft_time transfer_by; /* when it is given up */

    /* Reads [thesis 6.4], see reads.c. */
    uint64_t ticket;    /* the newest one that was issued */
    uint64_t round;     /* leader: the ticket of the last round that it began */
    uint64_t confirmed; /* leader: the newest ticket that a quorum has returned */
    uint64_t lost;      /* tickets up to here are lost, unless they are ready */
    unsigned ready_count;
    struct ready ready[RAFT_READY_MAX]; /* oldest first */
    uint64_t expire_ticket;             /* tickets up to here are lost if they wait at expire_at */
    raft_time expire_at;
    uint64_t asked; /* follower: the ticket of the ReadIndex request in flight */
    raft_time ask_at;

    unsigned peer_count;
    struct progress peers[RAFT_PEERS_MAX];

    unsigned event_head, event_count;
    struct raft_event events[RAFT_EVENTS_MAX];
    unsigned tries; /* elections since there was a leader: limits events only */

    raft_tap *tap; /* NULL: none */
    void *tap_context;

    struct seen *seen; /* points to seen_before, so that a const struct raft can be checked */
    struct seen seen_before;
};

static inline uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t most(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* The first statement of each function that is a verb of input.h: passes the input to the tap, if
 * there is one, and advances the time. */
static inline void input_begin(struct raft *r, const struct raft_input *in)
{
    if (r->tap != NULL)
        r->tap(r->tap_context, r, in);
    r->now = most(r->now, in->now);
}
#define INPUT(r, ...) input_begin(r, &(struct raft_input){__VA_ARGS__})

/* core.c */
void raft_note(struct raft *r, enum raft_event_type type, raft_id peer, raft_index index);
void raft_note_votes(struct raft *r, enum raft_event_type type, raft_id peer, unsigned votes);
bool term_jumps_too_far(const struct raft *r, raft_term term); /* see RAFT_TERM_JUMP_MAX */
void term_raise(struct raft *r, raft_term term);
/* Also takes over a higher term, or steps down. */
void become_follower(struct raft *r, raft_term term, raft_id leader);
bool committed_in_this_term(const struct raft *r); /* whether any entry of the current term is */
void commit_to(struct raft *r, raft_index index);  /* raises the commit index */
void log_truncate(struct raft *r, raft_index first, raft_id leader);
bool log_room_for_term(struct raft *r, raft_term term); /* false: out of memory */
/* The leader's process has ended: the voters start elections one after another, the first at
 * `first`. `loser`, if not 0, had its turn. */
void timer_in_turn(struct raft *r, raft_time first, raft_id loser);
void timer_reset(struct raft *r); /* a new election timeout from now on */

/* disk.c */
bool hard_state_saved(const struct raft *r); /* whether term and vote are on disk */
bool disk_hangs(const struct raft *r);
/* An installed snapshot is the new beginning of the log on disk. */
void disk_reset_log(struct raft *r, struct raft_pos pos);

/* config.c */
const struct raft_member *config_find(const struct raft_config *c, raft_id id);
bool config_has_voter(const struct raft_config *c, raft_id id);
bool config_valid(const struct raft_config *c);
unsigned config_voters(const struct raft_config *c);
unsigned config_quorum(const struct raft_config *c); /* how many voters are a majority */
const struct raft_config *config_in_force(const struct raft *r);
bool config_is_committed(const struct raft *r); /* the latest one */
void config_adopt(struct raft *r, raft_index index, const struct raft_config *c);
/* Call it when the commit index has changed. */
void config_committed(struct raft *r);
/* Entries from `first` on were truncated. */
void config_truncated(struct raft *r, raft_index first);
void config_installed(struct raft *r, const struct raft_config *c, raft_index index);
/* The highest value that a majority has; sorts `values`. */
uint64_t quorum_value(unsigned count, uint64_t *values);
/* The same for the voters in force: this member has the value `own`, each other one value(p). */
uint64_t quorum_of(const struct raft *r, uint64_t own, uint64_t (*value)(const struct progress *p));
bool is_voter(const struct raft *r); /* in the configuration in force */
bool peer_is_voter(const struct raft *r, const struct progress *p);
bool may_lead(const struct raft *r);
bool has_other_voters(const struct raft *r);
/* NULL: the peer has no slot. */
struct progress *progress_find(struct raft *r, raft_id id);
const struct progress *progress_look(const struct raft *r, raft_id id);
/* Never NULL: a non-member gets a slot, too. */
struct progress *progress_slot(struct raft *r, raft_id id);
void peers_sync(struct raft *r); /* makes the slots agree with the configuration in force */

/* election.c */
void election_timeout(struct raft *r);
void election_start(struct raft *r); /* without a pre-vote */
void election_asked(struct raft *r, const struct raft_message *m);
void election_answered(struct raft *r, const struct raft_message *m);
void election_count(struct raft *r); /* handles a quorum of votes */
raft_time election_due(const struct raft *r, const struct progress *p);
void election_request(const struct raft *r, struct raft_message *m);

/* leader.c */
void leader_begin(struct raft *r);
void leader_end(struct raft *r);
void leader_tick(struct raft *r);
raft_time leader_due(const struct raft *r);
void leader_answered(struct raft *r, const struct raft_message *m);
void leader_contact(struct raft *r, raft_id from);
/* Raises the commit index; resigns if the leader was removed. */
void leader_advance(struct raft *r);
bool leader_takes_entries(const struct raft *r); /* this member leads, and is not handing over */
/* Whether this member leads and sends appends to p: a member, or one that was just removed. */
bool leader_serves(const struct raft *r, const struct progress *p);
bool leader_heard(const struct raft *r, const struct progress *p); /* within an election timeout */
raft_time leader_timeout_now_due(const struct raft *r, const struct progress *p);

/* follower.c */
void follower_append(struct raft *r, const struct raft_message *m, struct raft_taken *taken);
void follower_timeout_now(struct raft *r, const struct raft_message *m);
/* Tells a leader of an old term the current one. */
void follower_refuse_term(struct raft *r, raft_id from);
void follower_contact(struct raft *r, raft_id from);
void follower_wrote(struct raft *r);
/* Does the work of raft_offered. */
bool follower_offered(struct raft *r, raft_id from, raft_term term, struct raft_pos pos);
void follower_answer(const struct raft *r, const struct progress *p, struct raft_message *m);

/* progress.c */
void progress_begin(struct raft *r, struct progress *p);
void progress_acked(struct raft *r, struct progress *p, raft_index index);
void progress_refused(struct raft *r, struct progress *p, raft_index index, raft_term hint);
/* A refusal below p->match, in response to read round `round`. */
void progress_contradicted(struct raft *r, struct progress *p, uint64_t round);
void progress_compacted(struct raft *r); /* the log was compacted */
void progress_bumped(struct raft *r);
void progress_message(const struct raft *r, const struct progress *p, struct raft_message *m);
bool progress_sending(struct raft *r, struct progress *p, const struct raft_message *m, uint32_t bytes);
raft_time progress_due(const struct raft *r, const struct progress *p);

/* thrifty.c */
/* An append is sent to p. */
void thrifty_sending(const struct raft *r, struct progress *p);
/* Chooses the thrifty peers after a response of p. */
void thrifty_answered(struct raft *r, struct progress *p);
/* A peer fails: no peer is thrifty. */
void thrifty_suspend(struct raft *r);
/* When the next append may be sent to p. */
raft_time thrifty_due(const struct progress *p);

/* reads.c */
void reads_lose(struct raft *r);    /* the leader has changed */
void reads_confirm(struct raft *r); /* leader: after a response, or a new commit index */
/* A ticket that no message has had yet; 0: no leader is known. */
uint64_t reads_new_ticket(struct raft *r);
void reads_tick(struct raft *r);
raft_time reads_tick_due(const struct raft *r);
void reads_asked(struct raft *r, struct progress *p, uint64_t ticket);
void reads_answered(struct raft *r, const struct raft_message *m);
/* Follower: when RAFT_READ_INDEX is due. */
raft_time reads_ask_due(const struct raft *r, const struct progress *p);
/* Leader: when RAFT_READ_INDEX_RESPONSE is due. */
raft_time reads_answer_due(const struct raft *r, const struct progress *p);
/* The state of the request of p, and the index of its response. */
enum raft_read_state reads_answer(const struct raft *r, const struct progress *p, raft_index *index);

#endif
