/* The Raft core of one member: arbitrary messages in any order, while its disk, store and clients
 * do what raft.h allows. After each step all invariants hold, and no message has been sent that a
 * crash could make untrue.
 *
 * The peers may send false messages, with one exception: a snapshot holds committed entries. */
#include <stdcountof.h>
#include <stdlib.h>

#include "base/check.h"
#include "choices.h"
#include "fuzz.h"
#include "others.h"
#include "raft/raft.h"

#define LOG_MAX   1024 /* entries whose terms and types are remembered */
#define BATCH_MAX 12

struct head {
    raft_term term;
    enum raft_entry_type type;
    uint16_t config; /* of a configuration: its number (config_of) */
};

struct store {
    struct raft_pos at;
    raft_index config_index;
    uint16_t config;
};

static struct world {
    struct choices in;
    raft_time now;
    struct raft *raft;
    struct head log[LOG_MAX]; /* by index, as the caller of the core stores it */
    struct {
        struct raft_hard_state hard;
        struct raft_pos base;
        raft_index last;
        struct head log[LOG_MAX];
    } disk;
    struct store store, synced; /* a crash leaves one of them */
    struct raft_write write;
    raft_term write_base_term;
    struct head written[LOG_MAX];
    bool writing, applying;
    raft_index apply_first, apply_last;
    uint64_t ticket;
} w;

static struct head *head_at(struct head *log, raft_index index)
{
    return &log[index % LOG_MAX];
}

static struct raft_status status(void)
{
    struct raft_status s = raft_status(w.raft);

    return s;
}

/* ---- configurations ---- */

/* Each number is a configuration: a digit of base 3 for each of the members 1 to 6 says whether it
 * is absent, a learner or a voter. Some are invalid. */
static struct raft_config config_of(uint16_t number)
{
    struct raft_config c = {};
    unsigned digits = number % 729;

    for (raft_id id = 1; id <= 6; id++, digits /= 3)
        if (digits % 3 != 0)
            c.members[c.count++] = (struct raft_member){.id = id, .role = digits % 3 == 1 ? RAFT_VOTER : RAFT_LEARNER};
    if (number % 64 == 63 && c.count > 0)
        c.members[c.count - 1].id = number % 2;
    return c;
}

/* The configurations that a snapshot may have. */
static bool config_can_be(uint16_t number)
{
    struct raft_config c = config_of(number);

    for (unsigned i = 0; i < c.count; i++)
        if (c.members[i].role == RAFT_VOTER)
            return number % 64 != 63;
    return false;
}

static uint16_t choose_config(void)
{
    /* 13: the voters 1, 2 and 3. */
    static const uint16_t usual[] = {13, 1, 4, 40, 121, 364, 14, 22, 12, 67};
    uint8_t which = choose_byte(&w.in);

    return which < 0xc0 ? usual[which % countof(usual)] : (uint16_t)(which << 8 | choose_byte(&w.in));
}

/* ---- start and crash ---- */

static void start(void)
{
    struct raft_config c = config_of(w.store.config);
    raft_index last = w.disk.last;
    raft_term term;

    if (w.store.at.index > last || w.store.at.index < w.disk.base.index ||
        (w.store.at.index > w.disk.base.index && head_at(w.disk.log, w.store.at.index)->term != w.store.at.term)) {
        /* a snapshot was installed, and the crash came before the log was reset */
        w.disk.base = w.store.at;
        w.disk.last = last = w.store.at.index;
    }
    memcpy(w.log, w.disk.log, sizeof w.log);
    w.raft = raft_new(SELF, choose_byte(&w.in), ELECTION_MS, HEARTBEAT_MS);
    raft_recover(w.raft, w.disk.hard, w.disk.base, &c, w.store.config_index);
    term = 0;
    for (raft_index i = w.disk.base.index + 1; i <= last; i++) {
        if (head_at(w.log, i)->term != term)
            raft_recover_run(w.raft, (struct raft_pos){i, head_at(w.log, i)->term});
        term = head_at(w.log, i)->term;
    }
    for (raft_index i = w.disk.base.index + 1; i <= last; i++)
        if (head_at(w.log, i)->type == RAFT_CONFIG) {
            c = config_of(head_at(w.log, i)->config);
            raft_recover_config(w.raft, i, &c);
        }
    raft_start(w.raft, w.now, last, w.store.at.index);
}

static void write_lands(void)
{
    const struct raft_write *d = &w.write;

    w.disk.hard = d->hard;
    if (d->reset) {
        w.disk.base = d->base;
        w.disk.last = d->base.index;
    }
    CHECK(d->first <= d->last + 1);
    CHECK(d->first <= w.disk.last + 1); /* no gaps */
    CHECK(d->first > w.disk.base.index);
    for (raft_index i = d->first; i <= d->last; i++)
        *head_at(w.disk.log, i) = *head_at(w.written, i);
    w.disk.last = d->last;
    if (d->keep_from - 1 > w.disk.base.index) {
        CHECK(d->keep_from - 1 <= w.disk.last);
        w.disk.base = (struct raft_pos){d->keep_from - 1, w.write_base_term};
    }
}

static void crash(void)
{
    if (w.writing && choose(&w.in, 2) == 0)
        write_lands();
    if (choose(&w.in, 2) == 0 && w.synced.at.index >= w.disk.base.index)
        w.store = w.synced;
    w.synced = w.store;
    w.writing = false;
    w.applying = false;
    w.ticket = 0;
    raft_free(w.raft);
    start();
}

/* ---- what others say ---- */

/* True if there is space to remember so many more entries. */
static bool has_room(const struct raft_status *s, raft_index last)
{
    raft_index base = s->base.index < w.disk.base.index ? s->base.index : w.disk.base.index;

    return last < base + LOG_MAX - 1;
}

static void fill_append(struct raft_message *m, struct raft_head *heads, struct raft_config *configs, uint16_t *numbers)
{
    struct raft_status s = status();
    raft_term term;

    choose_append(&w.in, w.raft, BATCH_MAX, m);
    if (m->append.prev.term > m->term)
        m->append.prev.term = m->term;
    if (!has_room(&s, (m->append.prev.index < s.last ? s.last : m->append.prev.index) + m->append.count) &&
        m->append.prev.index <= s.last)
        m->append.count = 0;
    term = m->append.prev.term;
    for (unsigned i = 0; i < m->append.count; i++) {
        uint8_t kind = choose_byte(&w.in);

        /* Often the entry that we have at that index already. */
        if (kind % 4 == 0 && raft_term_at(w.raft, m->append.prev.index + 1 + i) > term)
            term = raft_term_at(w.raft, m->append.prev.index + 1 + i);
        else if (kind % 4 == 1)
            term += kind / 4 % 4;
        if (term == 0)
            term = 1;
        if (term > m->term)
            term = m->term;
        heads[i] = (struct raft_head){.term = term, .type = kind < 0xc0 ? RAFT_COMMAND : RAFT_CONFIG};
        if (heads[i].type == RAFT_CONFIG) {
            numbers[i] = choose_config();
            configs[i] = config_of(numbers[i]);
            heads[i].config = &configs[i];
        }
    }
    m->append.heads = heads;
}

static void fill_message(struct raft_message *m)
{
    raft_index last = status().last;
    bool ok = choose(&w.in, 4) != 0;

    if (m->type == RAFT_REQUEST_VOTE) {
        m->vote.last.index = choose_near(&w.in, last, POSITION_LIMIT);
        m->vote.last.term = choose_near(&w.in, raft_term_at(w.raft, last), POSITION_LIMIT);
        m->vote.pre = choose(&w.in, 2) == 0;
        m->vote.transfer = choose(&w.in, 4) == 0;
    } else if (m->type == RAFT_REQUEST_VOTE_RESPONSE) {
        m->vote_response.pre = choose(&w.in, 2) == 0;
        m->vote_response.granted = ok;
        m->term += m->vote_response.pre && ok;
    } else {
        choose_rest(&w.in, w.raft, ok, w.ticket, m);
    }
}

static void deliver(void)
{
    static const enum raft_message_type types[] = {RAFT_APPEND_ENTRIES,
                                                   RAFT_APPEND_ENTRIES_RESPONSE,
                                                   RAFT_REQUEST_VOTE_RESPONSE,
                                                   RAFT_REQUEST_VOTE,
                                                   RAFT_APPEND_ENTRIES,
                                                   RAFT_APPEND_ENTRIES_RESPONSE,
                                                   RAFT_READ_INDEX,
                                                   RAFT_READ_INDEX_RESPONSE,
                                                   RAFT_SNAPSHOT,
                                                   RAFT_REQUEST_VOTE_RESPONSE,
                                                   RAFT_TIMEOUT_NOW};
    struct raft_message m = {.type = types[choose(&w.in, countof(types))], .to = SELF};
    struct raft_head heads[BATCH_MAX] = {};
    struct raft_config configs[BATCH_MAX];
    uint16_t numbers[BATCH_MAX] = {};
    struct raft_taken taken = {0, 0, 0};

    m.from = choose_member(&w.in);
    m.term = choose_near(&w.in, status().term, POSITION_LIMIT - 1);
    if (m.type == RAFT_APPEND_ENTRIES)
        fill_append(&m, heads, configs, numbers);
    else
        fill_message(&m);
    raft_receive(w.raft, w.now, &m, &taken);
    CHECK(taken.count == 0 || taken.skip + taken.count <= m.append.count);
    for (unsigned i = 0; i < taken.count; i++)
        *head_at(w.log, taken.first + i) =
            (struct head){heads[taken.skip + i].term, heads[taken.skip + i].type, numbers[taken.skip + i]};
}

/* A leader's snapshot up to a committed index, so it does not contradict our committed entries. */
static void install_snapshot(void)
{
    struct raft_status s = status();
    struct store store = {.config = choose_config()};
    struct raft_config c = config_of(store.config);
    raft_id from = choose_member(&w.in);
    raft_term term = choose_near(&w.in, s.term, POSITION_LIMIT);

    store.at.index = choose_near(&w.in, s.last, POSITION_LIMIT);
    store.at.term = raft_term_at(w.raft, store.at.index);
    if (store.at.term == 0 || (store.at.index > s.commit && choose(&w.in, 2) == 0))
        store.at.term = choose_near(&w.in, s.term, term + 1);
    store.config_index = choose_near(&w.in, s.config_index, store.at.index + 1);
    if (!config_can_be(store.config) || store.at.term == 0 || w.applying || store.at.index <= s.applied)
        return;
    if (!raft_offered(w.raft, w.now, from, term, store.at))
        return;
    w.store = w.synced = store;
    raft_installed(w.raft, w.now, store.at, &c, store.config_index);
}

/* ---- what we say ---- */

/* Only messages that a crash cannot make untrue. */
static void check_spoken(const struct raft_message *m)
{
    bool pre = (m->type == RAFT_REQUEST_VOTE && m->vote.pre) ||
               (m->type == RAFT_REQUEST_VOTE_RESPONSE && m->vote_response.pre);

    if (!pre)
        CHECK(m->term <= w.disk.hard.term);
    if (m->type == RAFT_REQUEST_VOTE_RESPONSE && !pre && m->vote_response.granted)
        CHECK(w.disk.hard.term == m->term && w.disk.hard.vote == m->to);
    if (m->type != RAFT_APPEND_ENTRIES_RESPONSE || !m->append_response.ok)
        return;
    CHECK(m->append_response.index <= w.disk.last || m->append_response.index <= w.store.at.index);
    if (m->append_response.index > w.disk.base.index && m->append_response.index > w.store.at.index)
        CHECK(head_at(w.disk.log, m->append_response.index)->term == head_at(w.log, m->append_response.index)->term);
}

static void speak(void)
{
    raft_id to = choose_member(&w.in);
    struct raft_message m;

    if (raft_send_due(w.raft, to) > w.now)
        return;
    raft_next_message(w.raft, w.now, to, &m);
    CHECK(m.type != 0);
    if (m.type == RAFT_APPEND_ENTRIES && m.append.count > 0)
        m.append.count = 1 + choose_byte(&w.in) % m.append.count;
    if (choose(&w.in, 8) == 7)
        raft_unreachable(w.raft, w.now, to);
    else if (raft_sending(w.raft, w.now, &m, m.type == RAFT_APPEND_ENTRIES ? 100 * m.append.count : 0))
        check_spoken(&m);
}

static void send_snapshot(void)
{
    struct raft_message m = {.type = RAFT_SNAPSHOT, .from = SELF, .to = choose_member(&w.in), .term = status().term};

    m.snapshot.pos = w.store.at;
    raft_sending(w.raft, w.now, &m, 0);
}

/* ---- disk and store ---- */

static void use_disk(void)
{
    if (w.writing) {
        w.writing = false;
        if (choose(&w.in, 8) == 7) {
            raft_write_failed(w.raft, w.now);
            return;
        }
        write_lands();
        raft_wrote(w.raft, w.now, &w.write);
    } else if (raft_write_due(w.raft) <= w.now) {
        raft_next_write(w.raft, w.now, &w.write);
        memcpy(w.written, w.log, sizeof w.log);
        w.write_base_term = raft_term_at(w.raft, w.write.keep_from - 1);
        w.writing = true;
    }
}

static void use_store(void)
{
    if (w.applying) {
        raft_index last = w.apply_first - 1 + choose_byte(&w.in) % (w.apply_last - w.apply_first + 2);

        w.applying = false;
        for (raft_index i = w.apply_first; i <= last; i++) {
            w.store.at = (struct raft_pos){i, head_at(w.log, i)->term};
            if (head_at(w.log, i)->type == RAFT_CONFIG && i > w.store.config_index) {
                w.store.config = head_at(w.log, i)->config;
                w.store.config_index = i;
            }
        }
        raft_applied(w.raft, w.now, last);
    } else if (raft_apply_due(w.raft) <= w.now) {
        raft_next_apply(w.raft, &w.apply_first, &w.apply_last);
        CHECK(w.apply_first == w.store.at.index + 1);
        CHECK(w.apply_last <= w.disk.last); /* the store is never ahead of the log on disk */
        w.applying = w.apply_first <= w.apply_last;
    }
}

static void settle(void)
{
    w.synced = w.store;
    raft_compact(w.raft, w.store.at.index, choose_byte(&w.in));
}

/* ---- clients and the operator ---- */

static void propose(void)
{
    struct raft_status s = status();
    struct head h = {.term = s.term, .type = RAFT_COMMAND};
    struct raft_config c;
    raft_index index;

    if (!has_room(&s, s.last + 1))
        return;
    if (raft_wants_noop(w.raft) && choose(&w.in, 8) != 7)
        h.type = RAFT_NOOP;
    else if (choose(&w.in, 4) == 3)
        h.type = RAFT_CONFIG;
    if (h.type == RAFT_CONFIG) {
        h.config = choose_config();
        c = config_of(h.config);
        if (raft_may_reconfigure(w.raft, &c) != RAFT_RECONFIG_OK)
            return;
    }
    index = raft_propose(w.raft, w.now, h.type, h.type == RAFT_CONFIG ? &c : NULL);
    CHECK(index == 0 || index == s.last + 1);
    if (index != 0)
        *head_at(w.log, index) = h;
}

static void read(void)
{
    raft_index index = 0;

    if (w.ticket == 0) {
        w.ticket = raft_read(w.raft, w.now);
        return;
    }
    if (raft_read_poll(w.raft, w.ticket, &index) != RAFT_READ_WAIT)
        w.ticket = 0;
}

static void ask(void)
{
    struct raft_progress progress;
    raft_id id = choose_member(&w.in);
    struct raft_event e;

    while (raft_next_event(w.raft, &e))
        CHECK(e.type != 0);
    if (raft_progress(w.raft, w.now, id, &progress))
        CHECK(progress.match < progress.next);
    (void)raft_caught_up(w.raft, id);
    (void)raft_quorum_has_space(w.raft);
    id = raft_target_with_space(w.raft);
    if (id != 0)
        raft_transfer(w.raft, w.now, id);
}

static void pass_time(void)
{
    uint8_t by = choose_byte(&w.in);

    w.now += by < 0x80 ? by / 16 : by;
    if (raft_tick_due(w.raft) <= w.now || by % 16 == 0)
        raft_tick(w.raft, w.now);
}

static void step(void)
{
    switch (choose(&w.in, 32)) {
    case 0:
        crash();
        break;
    case 1:
        install_snapshot();
        break;
    case 2:
        settle();
        break;
    case 3:
        raft_transfer(w.raft, w.now, choose(&w.in, 2) == 0 ? 0 : choose_member(&w.in));
        break;
    case 4:
        raft_set_full(w.raft, choose(&w.in, 2) == 0);
        break;
    case 5:
        raft_link_lost(w.raft, w.now, choose_member(&w.in));
        break;
    case 6:
        read();
        break;
    case 7:
        ask();
        break;
    case 8:
        send_snapshot();
        break;
    case 9:
    case 10:
    case 11:
        propose();
        break;
    case 12:
    case 13:
    case 14:
        pass_time();
        break;
    case 15:
    case 16:
    case 17:
    case 18:
        use_disk();
        break;
    case 19:
    case 20:
    case 21:
        use_store();
        break;
    case 22:
    case 23:
    case 24:
        speak();
        break;
    default:
        deliver();
        break;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    memset(&w, 0, sizeof w);
    w.in = (struct choices){data, size};
    w.now = 1000;
    w.store.config = choose_config();
    if (!config_can_be(w.store.config))
        w.store.config = 0; /* not a member yet */
    start();
    while (w.in.left > 0) {
        step();
        raft_check(w.raft);
    }
    raft_free(w.raft);
    return 0;
}
