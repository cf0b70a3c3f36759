/* explore_member.c -- the result of each state and event, computed once by the core and stored. */
#include "explore_member.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "raft/core.h"

#define NOW       1000000
#define ELECTION  1000
#define HEARTBEAT 100

/* The part of a state that affects the future, in bytes: two members are in the same state if these
 * are equal. */
struct packed_peer {
    uint8_t granted, grants; /* of a candidate */
    uint8_t match;           /* of a leader */
};

struct packed {
    uint8_t role, term, vote;
    uint8_t commit, applied, matched, durable;
    bool write_in_flight;
    uint8_t writing; /* what that may make durable */
    struct short_log log;
    struct member_disk disk;
    struct packed_peer peers[2];
};

struct packed_message {
    uint8_t type, term;
    uint8_t index, index_term; /* VOTE: last; APPEND: previous; APPENDED: index and hint */
    uint8_t pre, granted;      /* granted: also for an accepted append */
    uint8_t commit;
    struct short_log entries;
};

/* ---- tables ---- */

/* A set of items of one size; their numbers begin with 1. */
struct set {
    size_t size;
    unsigned char *things;
    uint32_t count, room;
    uint32_t *table;
    uint32_t mask;
};

static uint64_t hash_bytes(const unsigned char *p, size_t size)
{
    uint64_t h = UINT64_C(0xcbf29ce484222325);

    for (size_t i = 0; i < size; i++)
        h = (h ^ p[i]) * UINT64_C(0x100000001b3);
    return h ^ h >> 29;
}

static void *more_memory(void *old, size_t size)
{
    void *new = realloc(old, size);

    if (new == NULL)
        explore_no_room("memory");
    return new;
}

static void set_place(struct set *s, uint32_t number)
{
    uint64_t h = hash_bytes(s->things + number * s->size, s->size);

    while (s->table[h & s->mask] != 0)
        h++;
    s->table[h & s->mask] = number;
}

static void set_grow(struct set *s)
{
    s->room = s->room == 0 ? 1024 : 2 * s->room;
    s->things = more_memory(s->things, s->room * s->size);
    s->mask = 2 * s->room - 1;
    free(s->table);
    s->table = calloc(2 * (size_t)s->room, sizeof *s->table);
    if (s->table == NULL)
        explore_no_room("memory");
    for (uint32_t i = 1; i <= s->count; i++)
        set_place(s, i);
}

/* The number of an item; `*is_new`: it was added. */
static uint32_t set_number(struct set *s, const void *thing, bool *is_new)
{
    uint64_t h = hash_bytes(thing, s->size);

    *is_new = false;
    for (; s->room > 0 && s->table[h & s->mask] != 0; h++)
        if (memcmp(s->things + s->table[h & s->mask] * s->size, thing, s->size) == 0)
            return s->table[h & s->mask];
    *is_new = true;
    if (s->count + 2 >= s->room)
        set_grow(s);
    s->count++;
    memcpy(s->things + s->count * s->size, thing, s->size);
    set_place(s, s->count);
    return s->count;
}

/* The results of a member's steps: 0 is not known yet, IMPOSSIBLE an impossible step. */
#define IMPOSSIBLE UINT32_MAX
struct known {
    uint32_t steps[STEPS];
    uint32_t mirrored;
    uint8_t said_count[2]; /* + 1 */
    uint16_t said[2][SAYINGS_MAX];
};

static struct set members = {.size = sizeof(struct packed)};
static struct set messages = {.size = sizeof(struct packed_message)};
static struct known *known;
static uint32_t known_room;
struct member_view *member_views;
static uint64_t steps_taken;

/* The result of a message: (member, message, side) -> member. */
static uint64_t *heard;
static uint64_t heard_mask, heard_count;

static unsigned terms_limit, entries_limit;

/* ---- packing ---- */

static struct raft *blank;      /* a member in its initial state */
static struct raft *work;       /* the member that executes the steps */
static struct member_disk disk; /* its disk */

static void pack_log(const struct raft *r, struct short_log *log)
{
    log->last = (uint8_t)r->terms.last;
    for (unsigned i = 0; i < log->last; i++)
        log->terms[i] = (uint8_t)terms_at(&r->terms, i + 1);
}

static void pack_peer(const struct raft *r, const struct progress *p, struct packed_peer *to)
{
    if (r->role == RAFT_CANDIDATE) {
        to->granted = p->granted;
        to->grants = MUTANT(COUNT_VOTE_TWICE) ? (uint8_t)min(p->grants, 3) : 0;
    }
    if (r->role == RAFT_LEADER)
        to->match = (uint8_t)p->match;
}

static void unpack_peer(const struct packed_peer *from, bool leads, struct progress *p)
{
    p->granted = from->granted;
    p->grants = from->grants;
    if (!leads)
        return;
    p->since = NOW;
    p->heard = NOW;
    p->match = from->match;
    p->next = p->match + 1U;
}

/* Copies only the used part of the large arrays: this runs for every step. */
static void restart_work(void)
{
    size_t runs = offsetof(struct raft, terms.runs) + (ENTRIES_LIMIT + 1) * sizeof blank->terms.runs[0];
    size_t after_terms = offsetof(struct raft, terms) + sizeof blank->terms;
    size_t peers = offsetof(struct raft, peers) + 2 * sizeof blank->peers[0];
    size_t after_peers = offsetof(struct raft, peers) + sizeof blank->peers;

    memcpy(work, blank, runs);
    memcpy((char *)work + after_terms, (char *)blank + after_terms, peers - after_terms);
    memcpy((char *)work + after_peers, (char *)blank + after_peers, sizeof *blank - after_peers);
    work->seen = &work->seen_before;
    work->seen_before = (struct seen){};
}

static struct raft *unpack(uint32_t member)
{
    struct packed p;

    memcpy(&p, members.things + member * members.size, sizeof p);
    restart_work();
    work->role = (enum raft_role)p.role;
    work->term = p.term;
    work->vote = p.vote;
    work->leader = p.role == RAFT_LEADER ? work->self : 0;
    work->commit = p.commit;
    work->applied = p.applied;
    work->applying = p.applied;
    work->matched = p.matched;
    work->saved = (struct raft_hard_state){.term = p.disk.now.term, .vote = p.disk.now.vote};
    work->durable = p.durable;
    work->writing = p.writing;
    work->write_in_flight = p.write_in_flight;
    work->write_since = NOW;
    for (unsigned i = 0; i < p.log.last; i++)
        terms_append(&work->terms, p.log.terms[i]);
    for (unsigned i = 0; i < 2; i++)
        unpack_peer(&p.peers[i], p.role == RAFT_LEADER, &work->peers[i]);
    disk = p.disk;
    raft_check(work); /* and keep raft_check's own memory */
    steps_taken++;
    return work;
}

static void make_view(const struct packed *p, struct member_view *v)
{
    *v = (struct member_view){
        .term = p->term,
        .commit = p->commit,
        .disk_term = p->disk.now.term,
        .is_candidate = p->role == RAFT_CANDIDATE,
        .leads = p->role == RAFT_LEADER,
        .log = p->log,
        .disk = p->disk.now.log,
    };
}

static uint32_t member_number(const struct packed *p)
{
    bool is_new;
    uint32_t number = set_number(&members, p, &is_new);

    if (!is_new)
        return number;
    if (known_room < members.room) {
        known = more_memory(known, members.room * sizeof *known);
        member_views = more_memory(member_views, members.room * sizeof *member_views);
        known_room = members.room;
    }
    memset(&known[number], 0, sizeof known[number]);
    make_view(p, &member_views[number]);
    return number;
}

/* `id` relative to `self`: 1 itself, 2 the next one, 3 the one before; 0 stays 0. */
static uint8_t relative(raft_id self, raft_id id)
{
    return id == 0 ? 0 : (uint8_t)((id + 3 - self) % 3 + 1);
}

static uint32_t pack(const struct raft *r)
{
    struct packed p;

    memset(&p, 0, sizeof p);
    p.role = (uint8_t)(r->role == RAFT_PRECANDIDATE ? RAFT_FOLLOWER : r->role);
    p.term = (uint8_t)r->term;
    p.vote = relative(r->self, r->vote);
    p.commit = (uint8_t)r->commit;
    p.applied = (uint8_t)r->applied;
    p.matched = r->role == RAFT_LEADER ? 0 : (uint8_t)r->matched;
    p.durable = (uint8_t)r->durable;
    p.write_in_flight = r->write_in_flight;
    p.disk.now = disk.now;
    p.disk.now.vote = relative(r->self, disk.now.vote);
    if (r->write_in_flight) {
        p.writing = (uint8_t)r->writing;
        p.disk.until = disk.until;
        p.disk.after = disk.after;
        p.disk.after.vote = relative(r->self, disk.after.vote);
    }
    pack_log(r, &p.log);
    for (unsigned i = 0; i < 2; i++)
        pack_peer(r, progress_find_const(r, (r->self + i) % 3 + 1), &p.peers[i]);
    return member_number(&p);
}

/* ---- what follows each event at once ---- */

/* Entries first .. last of the log replace all entries from `first` on (struct raft_write). */
static void begin_write(struct raft *r)
{
    struct raft_write w;

    raft_next_write(r, NOW, &w);
    disk.after = disk.now;
    disk.after.term = (uint8_t)w.hard.term;
    disk.after.vote = (uint8_t)w.hard.vote;
    disk.until = (uint8_t)w.last;
    if (w.first > w.last)
        return;
    if (w.first > disk.now.log.last + 1U)
        explore_failed("a write leaves a gap in the log on disk");
    disk.after.log = (struct short_log){.last = (uint8_t)w.last};
    for (unsigned i = 0; i < w.last; i++)
        disk.after.log.terms[i] = i + 1 < w.first ? disk.now.log.terms[i] : (uint8_t)terms_at(&r->terms, i + 1);
}

static void apply(struct raft *r)
{
    raft_index first, last;

    while (raft_apply_due(r) <= NOW) {
        raft_next_apply(r, &first, &last);
        for (raft_index i = first; i <= last; i++)
            if (i > disk.now.log.last || disk.now.log.terms[i - 1] != terms_at(&r->terms, i))
                explore_failed("an entry is applied that is not on disk");
        raft_applied(r, NOW, last);
    }
}

static uint32_t write_all(struct raft *r)
{
    if (r->term > terms_limit)
        return 0;
    if (raft_wants_noop(r) && r->terms.last < entries_limit)
        raft_propose(r, NOW, RAFT_NOOP, NULL);
    if (raft_write_due(r) <= NOW)
        begin_write(r);
    if (r->role == RAFT_LEADER && r->commit > r->seen->commit && terms_at(&r->terms, r->commit) != r->term)
        explore_failed("a leader commits an entry of an earlier term by counting");
    apply(r);
    raft_check(r);
    return pack(r);
}

/* ---- steps ---- */

static void wrote(struct raft *r)
{
    struct raft_write w = {
        .hard = {.term = disk.after.term, .vote = disk.after.vote},
        .first = 1,
        .last = disk.until,
        .keep_from = 1,
    };

    disk.now = disk.after;
    raft_wrote(r, NOW, &w);
}

/* The member crashes, and starts with the state of its disk. */
static uint32_t crash(struct raft *r, enum step how)
{
    bool written = how == STEP_CRASH_WROTE || how == STEP_CRASH_WROTE_LOST_STORE;
    bool store_lost = how == STEP_CRASH_LOST_STORE || how == STEP_CRASH_WROTE_LOST_STORE;
    struct raft_config c = blank->latest.config;
    raft_index applied = r->applied;

    if ((written && !r->write_in_flight) || (store_lost && applied == 0))
        return 0; /* the same as without */
    if (written)
        disk.now = disk.after;
    restart_work();
    r->peer_count = 0;
    memset(r->peers, 0, 2 * sizeof r->peers[0]);
    raft_recover(r, (struct raft_hard_state){.term = disk.now.term, .vote = disk.now.vote}, (struct raft_pos){}, &c, 0);
    for (unsigned i = 0; i < disk.now.log.last; i++)
        if (i == 0 || disk.now.log.terms[i] != disk.now.log.terms[i - 1])
            raft_recover_run(r, (struct raft_pos){.index = i + 1, .term = disk.now.log.terms[i]});
    raft_start(r, NOW, disk.now.log.last, store_lost ? 0 : applied);
    return write_all(r);
}

/* A leader or candidate steps down first. A precandidate gets its pre-votes. */
static uint32_t timeout(struct raft *r)
{
    struct raft_message m = {.type = RAFT_REQUEST_VOTE_RESPONSE, .from = 2, .to = 1, .term = r->term + 1};
    bool follows = r->role == RAFT_FOLLOWER;
    struct raft_taken taken;

    raft_tick(r, r->role == RAFT_LEADER ? NOW + ELECTION : r->election_at);
    if (follows && r->role != RAFT_PRECANDIDATE)
        return 0; /* its term is not on disk */
    m.vote_response.pre = true;
    m.vote_response.granted = true;
    if (follows)
        raft_receive(r, NOW, &m, &taken);
    return write_all(r);
}

static uint32_t take_step(struct raft *r, enum step step)
{
    switch (step) {
    case STEP_TIMEOUT:
        return timeout(r);
    case STEP_WROTE:
        if (!r->write_in_flight)
            return 0;
        wrote(r);
        return write_all(r);
    case STEP_PROPOSE:
        if (r->role != RAFT_LEADER || r->terms.last >= entries_limit)
            return 0;
        raft_propose(r, NOW, RAFT_COMMAND, NULL);
        return write_all(r);
    case STEP_CRASH:
    case STEP_CRASH_WROTE:
    case STEP_CRASH_LOST_STORE:
    case STEP_CRASH_WROTE_LOST_STORE:
        return crash(r, step);
    case STEPS:
        break;
    }
    return 0;
}

uint32_t member_step(uint32_t member, enum step step)
{
    uint32_t next = known[member].steps[step];

    if (next == 0) {
        next = take_step(unpack(member), step);
        known[member].steps[step] = next == 0 ? IMPOSSIBLE : next;
    }
    return next == IMPOSSIBLE ? 0 : next;
}

/* ---- messages ---- */

/* No message is sent that a crash could make false. */
static void check_speech(const struct raft *r, const struct raft_message *m)
{
    bool pre = (m->type == RAFT_REQUEST_VOTE && m->vote.pre) ||
               (m->type == RAFT_REQUEST_VOTE_RESPONSE && m->vote_response.pre);

    if (!pre && m->term > disk.now.term)
        explore_failed("a message leaves in a term that is not on disk");
    if (m->type == RAFT_REQUEST_VOTE_RESPONSE && m->vote_response.granted && !pre &&
        (disk.now.term != m->term || disk.now.vote != m->to))
        explore_failed("a vote leaves that is not on disk");
    if (m->type != RAFT_APPEND_ENTRIES_RESPONSE || !m->append_response.ok)
        return;
    for (raft_index i = 1; i <= m->append_response.index; i++)
        if (i > disk.now.log.last || disk.now.log.terms[i - 1] != terms_at(&r->terms, i))
            explore_failed("an acknowledgement leaves for an entry that is not on disk");
}

static uint32_t message_number(const struct raft *r, const struct raft_message *m)
{
    struct packed_message p;
    bool is_new;

    memset(&p, 0, sizeof p);
    p.type = (uint8_t)m->type;
    p.term = (uint8_t)m->term;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        p.pre = m->vote.pre;
        p.index = (uint8_t)m->vote.last.index;
        p.index_term = (uint8_t)m->vote.last.term;
        break;
    case RAFT_REQUEST_VOTE_RESPONSE:
        p.pre = m->vote_response.pre;
        p.granted = m->vote_response.granted;
        break;
    case RAFT_APPEND_ENTRIES:
        p.index = (uint8_t)m->append.prev.index;
        p.index_term = (uint8_t)m->append.prev.term;
        p.commit = (uint8_t)m->append.commit;
        p.entries.last = (uint8_t)m->append.count;
        for (unsigned i = 0; i < m->append.count; i++)
            p.entries.terms[i] = (uint8_t)terms_at(&r->terms, m->append.prev.index + 1 + i);
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        p.granted = m->append_response.ok;
        p.index = (uint8_t)m->append_response.index;
        p.index_term = (uint8_t)m->append_response.hint;
        break;
    case RAFT_SNAPSHOT:
    case RAFT_READ_INDEX:
    case RAFT_READ_INDEX_RESPONSE:
    case RAFT_TIMEOUT_NOW:
        explore_failed("a message of a type that the search does not know");
    }
    return set_number(&messages, &p, &is_new);
}

static uint16_t sayings[SAYINGS_MAX];
static unsigned said_count;

static void said_add(uint32_t message)
{
    for (unsigned i = 0; i < said_count; i++)
        if (sayings[i] == message)
            return;
    if (said_count == SAYINGS_MAX)
        explore_no_room("all that a member has to say");
    sayings[said_count++] = (uint16_t)message;
}

static const struct packed_message *message_look(uint32_t message)
{
    return (const struct packed_message *)(const void *)(messages.things + message * messages.size);
}

static void message_make(uint32_t message, enum side from, struct raft_message *m, struct raft_head *heads)
{
    const struct packed_message *p = message_look(message);

    *m = (struct raft_message){.type = (enum raft_message_type)p->type, .from = 2 + from, .to = 1, .term = p->term};
    if (m->type == RAFT_REQUEST_VOTE) {
        m->vote.pre = p->pre;
        m->vote.last = (struct raft_pos){.index = p->index, .term = p->index_term};
    } else if (m->type == RAFT_REQUEST_VOTE_RESPONSE) {
        m->vote_response.pre = p->pre;
        m->vote_response.granted = p->granted;
    } else if (m->type == RAFT_APPEND_ENTRIES_RESPONSE) {
        m->append_response.ok = p->granted;
        m->append_response.index = p->index;
        m->append_response.hint = p->index_term;
    } else {
        m->append.prev = (struct raft_pos){.index = p->index, .term = p->index_term};
        m->append.commit = p->commit;
        m->append.count = p->entries.last;
        m->append.heads = heads;
        for (unsigned i = 0; i < p->entries.last; i++)
            heads[i] = (struct raft_head){.term = p->entries.terms[i], .type = RAFT_COMMAND};
    }
}

/* The message that the core sends to a neighbour in this state; call it with one message pending or
 * due. */
static void say(struct raft *r, enum side to, unsigned count_max)
{
    struct raft_message m;

    if (raft_send_due(r, 2 + to) > NOW)
        return;
    raft_next_message(r, NOW, 2 + to, &m);
    if (m.type == RAFT_APPEND_ENTRIES)
        m.append.count = (unsigned)min(m.append.count, count_max);
    check_speech(r, &m);
    said_add(message_number(r, &m));
    if (!raft_sending(r, NOW, &m, 0))
        explore_failed("a message is out of date as soon as it is made");
}

static void say_responses(uint32_t member, enum side to)
{
    struct raft *r = unpack(member);
    struct progress *p = &r->peers[to];

    if (r->vote == p->id) {
        p->voted.pending = true;
        p->voted.granted = true;
        p->voted.term = r->term;
        say(r, to, 0);
    }
    if (r->role == RAFT_FOLLOWER) {
        p->ack.pending = true;
        p->ack.ok = true;
        say(r, to, 0);
    }
    p->ack.pending = true;
    p->ack.ok = false;
    say(r, to, 0);
}

static void say_entries(uint32_t member, enum side to)
{
    unsigned last = member_views[member].log.last;
    struct raft *r = unpack(member);

    for (unsigned next = (unsigned)r->peers[to].match + 1; next <= last + 1; next++)
        for (unsigned count = 0; count <= last + 1 - next; count++) {
            r = unpack(member);
            r->peers[to].next = next;
            say(r, to, count);
        }
}

unsigned member_say(uint32_t member, enum side to, uint16_t said[SAYINGS_MAX])
{
    struct known *k = &known[member];

    if (k->said_count[to] == 0) {
        said_count = 0;
        say_responses(member, to);
        if (member_views[member].leads)
            say_entries(member, to);
        if (member_views[member].is_candidate) {
            unpack(member)->peers[to].granted = false; /* it may have asked more than once */
            say(work, to, 0);
        }
        memcpy(k->said[to], sayings, sizeof sayings);
        k->said_count[to] = (uint8_t)(said_count + 1);
    }
    memcpy(said, k->said[to], sizeof sayings);
    return k->said_count[to] - 1U;
}

/* One entry of `heard`: the key in the upper bits, the result below. */
#define MEMBER_BITS  21
#define MESSAGE_BITS 13

static void heard_put(uint64_t entry)
{
    uint64_t h = (entry >> MEMBER_BITS) * UINT64_C(0x9e3779b97f4a7c15) >> 20;

    while (heard[h & heard_mask] != 0)
        h++;
    heard[h & heard_mask] = entry;
}

static void heard_grow(void)
{
    uint64_t *old = heard, room = heard == NULL ? 0 : heard_mask + 1;

    heard_mask = room == 0 ? (1 << 16) - 1 : 2 * room - 1;
    heard = calloc(heard_mask + 1, sizeof *heard);
    if (heard == NULL)
        explore_no_room("memory");
    for (uint64_t i = 0; i < room; i++)
        if (old[i] != 0)
            heard_put(old[i]);
    free(old);
}

static uint32_t hear(struct raft *r, enum side from, uint32_t message)
{
    struct raft_head heads[ENTRIES_LIMIT];
    struct raft_message m;
    struct raft_taken taken;

    message_make(message, from, &m, heads);
    raft_receive(r, NOW, &m, &taken);
    if (r->peers[from].voted.pending && r->peers[from].voted.granted && (r->vote != m.from || r->term != m.term))
        explore_failed("a vote is granted that is not remembered");
    return write_all(r);
}

uint32_t member_hear(uint32_t member, enum side from, uint32_t message)
{
    uint64_t question = ((uint64_t)member << MESSAGE_BITS | message) << 1 | from;
    uint64_t h = question * UINT64_C(0x9e3779b97f4a7c15) >> 20;
    uint32_t next;

    for (; heard != NULL && heard[h & heard_mask] != 0; h++)
        if (heard[h & heard_mask] >> MEMBER_BITS == question)
            return (uint32_t)(heard[h & heard_mask] & ((1U << MEMBER_BITS) - 1));
    next = hear(unpack(member), from, message);
    if (next >> MEMBER_BITS != 0 || message >> MESSAGE_BITS != 0)
        explore_no_room("so many states of a member, or messages");
    if (2 * ++heard_count > heard_mask)
        heard_grow();
    heard_put(question << MEMBER_BITS | next);
    return next;
}

bool message_is_void(uint32_t message, uint32_t member)
{
    const struct packed_message *m = message_look(message);
    const struct member_view *v = &member_views[member];

    /* Its term never decreases below that; and a refusal needs no request. */
    if (m->term < v->disk_term)
        return true;
    if (m->type == RAFT_REQUEST_VOTE_RESPONSE) /* no member is a candidate twice in a term */
        return !v->is_candidate || v->term != m->term;
    if (m->type == RAFT_APPEND_ENTRIES_RESPONSE && m->granted) /* nor leads twice */
        return !v->leads || v->term != m->term;
    return m->type == RAFT_APPEND_ENTRIES_RESPONSE && m->term == v->disk_term;
}

/* ---- names ---- */

static uint8_t other_side(uint8_t id)
{
    return id < 2 ? id : (uint8_t)(5 - id);
}

uint32_t member_mirrored(uint32_t member)
{
    struct packed p;
    struct packed_peer next;
    uint32_t mirrored;

    if (known[member].mirrored != 0)
        return known[member].mirrored;
    memcpy(&p, members.things + member * members.size, sizeof p);
    p.vote = other_side(p.vote);
    p.disk.now.vote = other_side(p.disk.now.vote);
    p.disk.after.vote = other_side(p.disk.after.vote);
    next = p.peers[NEXT];
    p.peers[NEXT] = p.peers[BEFORE];
    p.peers[BEFORE] = next;
    mirrored = member_number(&p);
    known[member].mirrored = mirrored;
    known[mirrored].mirrored = member;
    return mirrored;
}

/* ---- start ---- */

void members_begin(unsigned terms, unsigned entries)
{
    struct raft_config c = {.count = 3, .members = {{1, RAFT_VOTER}, {2, RAFT_VOTER}, {3, RAFT_VOTER}}};

    terms_limit = terms;
    entries_limit = entries;
    blank = raft_new(1, 1, ELECTION, HEARTBEAT);
    work = raft_new(1, 1, ELECTION, HEARTBEAT);
    raft_recover(blank, (struct raft_hard_state){}, (struct raft_pos){}, &c, 0);
    raft_start(blank, NOW, 0, 0);
    blank->ticket = 1; /* no reads */
    reads_lose(blank);
    blank->election_at = NOW + 2 * ELECTION;
    blank->heard = NOW;
}

uint32_t member_new(void)
{
    restart_work();
    disk = (struct member_disk){};
    return write_all(work);
}

void members_count(uint32_t *member_count, uint32_t *message_count, uint64_t *steps)
{
    *member_count = members.count;
    *message_count = messages.count;
    *steps = steps_taken;
}

/* ---- real members ---- */

uint32_t member_of(struct raft *r, struct member_disk *d)
{
    uint32_t member;

    disk = *d;
    member = write_all(r);
    *d = disk;
    return member;
}

unsigned member_entries_limit(void)
{
    return entries_limit;
}

/* ---- texts ---- */

static void log_tell(const struct short_log *log, FILE *out)
{
    fputc('[', out);
    for (unsigned i = 0; i < log->last; i++)
        fputc('0' + log->terms[i], out);
    fputc(']', out);
}

void member_tell(uint32_t member, FILE *out)
{
    static const char *const roles[] = {"follower", "precandidate", "candidate", "leader"};
    struct packed p;

    memcpy(&p, members.things + member * members.size, sizeof p);
    fprintf(out, "%s of term %u, log ", roles[p.role], p.term);
    log_tell(&p.log, out);
    fprintf(out, ", committed %u; disk: term %u, %s, log ", p.commit, p.disk.now.term,
            p.disk.now.vote == 0 ? "no vote" : "voted");
    log_tell(&p.disk.now.log, out);
    if (p.write_in_flight)
        fputs(", writing", out);
}

void message_tell(uint32_t message, FILE *out)
{
    const struct packed_message *p = message_look(message);

    switch ((enum raft_message_type)p->type) {
    case RAFT_REQUEST_VOTE:
        fprintf(out, "asks for a %s in term %u", p->pre ? "pre-vote" : "vote", p->term);
        break;
    case RAFT_REQUEST_VOTE_RESPONSE:
        fprintf(out, "%s a %s in term %u", p->granted ? "grants" : "denies", p->pre ? "pre-vote" : "vote", p->term);
        break;
    case RAFT_APPEND_ENTRIES:
        fprintf(out, "appends in term %u after %u entries ", p->term, p->index);
        log_tell(&p->entries, out);
        fprintf(out, ", committed %u", p->commit);
        break;
    case RAFT_APPEND_ENTRIES_RESPONSE:
        fprintf(out, "%s up to %u in term %u", p->granted ? "acknowledges" : "refuses, may match", p->index, p->term);
        break;
    case RAFT_SNAPSHOT:
    case RAFT_READ_INDEX:
    case RAFT_READ_INDEX_RESPONSE:
    case RAFT_TIMEOUT_NOW:
        break;
    }
}
