/* test_random.c -- a few cores, a network that loses, duplicates and reorders messages, disks that
 * lose unsynced data, and after every step the safety properties of Raft [paper figure 3]. It tests
 * src/raft alone; the simulator of tests/sim does the same with the real tasks.
 *
 *     test_random                  one bounded run over many seeds (make check)
 *     test_random SEED [COUNT]     COUNT seeds from SEED on; a failing seed is printed before it
 *     stops */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "raft/raft.h"

#define NODES       5
#define LOG_MAX     4096
#define MAIL_MAX    512
#define TERMS       4096
#define BATCH_MAX   16
#define READS_MAX   64
#define ELECTION_MS 100

#ifdef RAFT_MUTANT
int raft_mutant;
#endif

struct entry {
    raft_term term;
    enum raft_entry_type type;
    uint64_t value; /* unique */
    struct raft_config config;
};

struct config_at {
    raft_index index;
    struct raft_config config;
};

struct store {
    struct raft_pos at;
    struct config_at config;
};

struct read {
    uint64_t ticket; /* 0: none */
    raft_index at_least;
};

struct node {
    raft_id id;
    struct raft *raft; /* NULL: down */
    raft_time up_at;
    raft_time paused_until;
    struct entry log[LOG_MAX]; /* as the caller of the core holds it */
    struct {
        struct raft_hard_state hard;
        struct raft_pos base;
        raft_index last;
        struct entry log[LOG_MAX];
    } disk;
    struct store store, store_before; /* the store on disk, and its state after a power cut */
    /* In flight until write_at; its entries as they were when it was taken. */
    struct raft_write write;
    raft_time write_at;
    bool writing;
    struct entry *written;
    raft_index commit_seen;
    struct read reads[READS_MAX];
};

struct mail {
    struct raft_message m;
    raft_time at;
    struct raft_head heads[BATCH_MAX];
    struct entry entries[BATCH_MAX];
    struct store store; /* of a snapshot */
};

static struct world {
    uint64_t seed, random;
    raft_time now;
    struct node nodes[NODES];
    struct mail mail[MAIL_MAX];
    unsigned mail_count;
    raft_id leader_of[TERMS];
    struct {
        struct entry entry;
    } committed[LOG_MAX];
    raft_index commit; /* the highest commit index of any member */
    uint64_t next_value;
    unsigned pace;               /* percent of steps in which a leader is given an entry */
    unsigned lazy;               /* a new leader proposes its no-op in one of so many steps */
    unsigned churn;              /* members are changed in one of so many steps */
    unsigned crash;              /* a member crashes in one of so many steps */
    unsigned loss, twice, delay; /* percent, percent, ms */
    bool calm;                   /* no more faults: progress must follow */
    bool cut[NODES][NODES];
    uint64_t commits, elections, reads, installs, changes;
} w;

#define MUST(holds)                                                                                                    \
    do {                                                                                                               \
        if (!(holds)) {                                                                                                \
            fprintf(stderr, "seed %" PRIu64 " at %" PRIu64 " ms: %s (line %d)\n", w.seed, w.now, #holds, __LINE__);    \
            abort();                                                                                                   \
        }                                                                                                              \
    } while (0)

static uint64_t random_below(uint64_t below)
{
    w.random += UINT64_C(0x9e3779b97f4a7c15); /* splitmix64 */
    uint64_t z = w.random;
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return (z ^ (z >> 31)) % below;
}

static struct raft_status status_of(const struct node *n)
{
    struct raft_status s = raft_status(n->raft);

    return s;
}

/* ---- the safety properties ---- */

static void check_leader(struct node *n, const struct raft_status *s)
{
    MUST(s->term < TERMS);
    MUST(w.leader_of[s->term] == 0 || w.leader_of[s->term] == n->id); /* election safety */
    if (w.leader_of[s->term] != 0)
        return;
    w.leader_of[s->term] = n->id;
    w.elections++;
    MUST(s->last >= w.commit); /* leader completeness */
    for (raft_index i = s->first; i <= w.commit; i++)
        MUST(n->log[i].value == w.committed[i].entry.value);
}

static void check_node(struct node *n)
{
    struct raft_status s = status_of(n);

    raft_check(n->raft);
    MUST(s.commit >= n->commit_seen);
    for (raft_index i = n->commit_seen + 1; i <= s.commit; i++) {
        if (i > w.commit) {
            MUST(i == w.commit + 1 || i < s.first);
            if (i < s.first)
                continue;
            w.committed[i].entry = n->log[i];
            w.commit = i;
            w.commits++;
        }
        if (i >= s.first)
            MUST(n->log[i].value == w.committed[i].entry.value); /* state machine safety */
    }
    n->commit_seen = s.commit;
    for (raft_index i = s.last; i >= s.first && i + 8 > s.last; i--)
        MUST(raft_term_at(n->raft, i) == n->log[i].term);
    if (s.role == RAFT_LEADER)
        check_leader(n, &s);
}

/* Messages that a crash of their sender must not make false. */
static void check_spoken(const struct node *n, const struct raft_message *m)
{
    bool pre = (m->type == RAFT_REQUEST_VOTE && m->vote.pre) ||
               (m->type == RAFT_REQUEST_VOTE_RESPONSE && m->vote_response.pre);

    if (!pre)
        MUST(m->term <= n->disk.hard.term);
    if (m->type == RAFT_REQUEST_VOTE_RESPONSE && !pre && m->vote_response.granted)
        MUST(n->disk.hard.term == m->term && n->disk.hard.vote == m->to);
    if (m->type != RAFT_APPEND_ENTRIES_RESPONSE || !m->append_response.ok)
        return;
    MUST(m->append_response.index <= n->disk.last || m->append_response.index <= n->store.at.index);
    if (m->append_response.index > n->disk.base.index && m->append_response.index > n->store.at.index)
        MUST(n->disk.log[m->append_response.index].value == n->log[m->append_response.index].value);
}

/* ---- start and crash ---- */

static void node_start(struct node *n)
{
    raft_index last = n->disk.last;

    if (n->store.at.index > n->disk.last || n->store.at.index < n->disk.base.index ||
        (n->store.at.index > n->disk.base.index && n->disk.log[n->store.at.index].term != n->store.at.term)) {
        /* A snapshot was installed, and a crash came before the log was reset. */
        n->disk.base = n->store.at;
        n->disk.last = last = n->store.at.index;
    }
    n->raft = raft_new(n->id, random_below(UINT64_MAX), ELECTION_MS, 20);
    raft_recover(n->raft, n->disk.hard, n->disk.base, &n->store.config.config, n->store.config.index);
    memcpy(n->log, n->disk.log, sizeof n->log);
    for (raft_index i = n->disk.base.index + 1; i <= last; i++)
        if (i == n->disk.base.index + 1 || n->log[i].term != n->log[i - 1].term)
            raft_recover_run(n->raft, (struct raft_pos){.index = i, .term = n->log[i].term});
    for (raft_index i = n->disk.base.index + 1; i <= last; i++)
        if (n->log[i].type == RAFT_CONFIG)
            raft_recover_config(n->raft, i, &n->log[i].config);
    raft_start(n->raft, w.now, last, n->store.at.index);
    n->commit_seen = n->store.at.index;
}

static void write_lands(struct node *n)
{
    const struct raft_write *wr = &n->write;

    n->disk.hard = wr->hard;
    if (wr->reset) {
        n->disk.base = wr->base;
        n->disk.last = wr->base.index;
    }
    MUST(wr->first <= n->disk.last + 1); /* no gap */
    MUST(wr->first > n->disk.base.index);
    for (raft_index i = wr->first; i <= wr->last; i++)
        n->disk.log[i] = n->written[i - wr->first];
    n->disk.last = wr->last;
    if (wr->keep_from - 1 > n->disk.base.index) {
        raft_index base = wr->keep_from - 1;

        n->disk.base.index = base;
        n->disk.base.term = n->written[wr->last + 1 - wr->first].term;
    }
}

static void node_crash(struct node *n)
{
    if (n->writing && random_below(2) == 0)
        write_lands(n);
    if (random_below(2) == 0 && n->store_before.at.index >= n->disk.base.index)
        n->store = n->store_before;
    free(n->written);
    n->written = NULL;
    n->writing = false;
    raft_free(n->raft);
    n->raft = NULL;
    memset(n->reads, 0, sizeof n->reads);
    n->up_at = w.now + random_below(400);
}

/* ---- the network ---- */

static void post(struct node *n, const struct raft_message *m, const struct store *store)
{
    unsigned copies = 1 + (random_below(100) < w.twice);

    check_spoken(n, m);
    if (w.cut[n->id - 1][m->to - 1])
        return;
    for (unsigned c = 0; c < copies; c++) {
        struct mail *mail = &w.mail[w.mail_count];

        if (w.mail_count == MAIL_MAX || random_below(100) < w.loss)
            continue;
        mail->m = *m;
        mail->at = w.now + random_below(w.delay + 1);
        if (store != NULL)
            mail->store = *store;
        for (unsigned i = 0; m->type == RAFT_APPEND_ENTRIES && i < m->append.count; i++) {
            mail->entries[i] = n->log[m->append.prev.index + 1 + i];
            mail->heads[i] = (struct raft_head){.term = mail->entries[i].term, .type = mail->entries[i].type};
        }
        w.mail_count++;
    }
}

static void node_sends(struct node *n, raft_id to)
{
    struct raft_message m;
    struct raft_progress progress;

    for (unsigned i = 0; i < 8 && raft_send_due(n->raft, to) <= w.now; i++) {
        raft_next_message(n->raft, w.now, to, &m);
        MUST(m.type != 0);
        if (m.type == RAFT_APPEND_ENTRIES && m.append.count > BATCH_MAX)
            m.append.count = 1 + (unsigned)random_below(BATCH_MAX);
        if (random_below(50) == 0 && !w.calm) {
            raft_unreachable(n->raft, w.now, to);
            continue;
        }
        if (!raft_sending(n->raft, w.now, &m, 100 * (m.type == RAFT_APPEND_ENTRIES ? m.append.count : 0)))
            continue; /* a removed member was sent enough */
        post(n, &m, NULL);
        raft_check(n->raft);
    }
    if (raft_progress(n->raft, w.now, to, &progress) && progress.state == RAFT_NEEDS_SNAPSHOT &&
        random_below(20) == 0) {
        m = (struct raft_message){.type = RAFT_SNAPSHOT, .from = n->id, .to = to, .term = status_of(n).term};
        m.snapshot.pos = n->store.at;
        if (raft_sending(n->raft, w.now, &m, 0))
            post(n, &m, &n->store);
    }
}

static void node_gets(struct node *n, struct mail *mail)
{
    struct raft_taken taken;

    if (mail->m.type == RAFT_SNAPSHOT) {
        if (!raft_offered(n->raft, w.now, mail->m.from, mail->m.term, mail->m.snapshot.pos) ||
            mail->store.at.index <= n->store.at.index)
            return;
        n->store = mail->store;
        n->store_before = mail->store;
        raft_installed(n->raft, w.now, n->store.at, &n->store.config.config, n->store.config.index);
        w.installs++;
        return;
    }
    if (mail->m.type == RAFT_APPEND_ENTRIES) {
        mail->m.append.heads = mail->heads;
        for (unsigned i = 0; i < mail->m.append.count; i++)
            mail->heads[i].config = mail->heads[i].type == RAFT_CONFIG ? &mail->entries[i].config : NULL;
    }
    raft_receive(n->raft, w.now, &mail->m, &taken);
    for (unsigned i = 0; i < taken.count; i++)
        n->log[taken.first + i] = mail->entries[taken.skip + i];
}

static void deliver(void)
{
    static struct mail mail;

    for (unsigned i = 0; i < w.mail_count;) {
        struct node *n;

        if (w.mail[i].at > w.now) {
            i++;
            continue;
        }
        mail = w.mail[i];
        w.mail[i] = w.mail[--w.mail_count];
        n = &w.nodes[mail.m.to - 1];
        if (n->raft == NULL || w.now < n->paused_until || w.cut[mail.m.from - 1][mail.m.to - 1])
            continue;
        node_gets(n, &mail);
        check_node(n);
    }
}

/* ---- the tasks ---- */

static void node_writes(struct node *n)
{
    if (n->writing && n->write_at <= w.now) {
        n->writing = false;
        if (!w.calm && random_below(30) == 0) {
            raft_write_failed(n->raft, w.now);
        } else {
            write_lands(n);
            raft_wrote(n->raft, w.now, &n->write);
        }
        free(n->written);
        n->written = NULL;
    }
    if (!n->writing && raft_write_due(n->raft) <= w.now) {
        raft_index count;

        raft_next_write(n->raft, w.now, &n->write);
        MUST(n->write.last < LOG_MAX);
        count = n->write.last + 1 - n->write.first;
        n->written = malloc((count + 1) * sizeof *n->written);
        memcpy(n->written, &n->log[n->write.first], count * sizeof *n->written);
        /* Of the new base. */
        n->written[count].term = raft_term_at(n->raft, n->write.keep_from - 1);
        n->writing = true;
        n->write_at = w.now + (w.calm || random_below(50) > 0 ? random_below(10) : random_below(500));
    }
}

static void node_applies(struct node *n)
{
    raft_index first, last;

    if (raft_apply_due(n->raft) > w.now)
        return;
    raft_next_apply(n->raft, &first, &last);
    MUST(first == n->store.at.index + 1);
    MUST(last <= n->disk.last); /* the store is never ahead of the log on disk */
    n->store_before = n->store;
    for (raft_index i = first; i <= last; i++) {
        MUST(n->log[i].value == w.committed[i].entry.value);
        n->store.at = (struct raft_pos){.index = i, .term = n->log[i].term};
        if (n->log[i].type == RAFT_CONFIG)
            n->store.config = (struct config_at){.index = i, .config = n->log[i].config};
    }
    raft_applied(n->raft, w.now, last);
    if (random_below(10) == 0) {
        raft_compact(n->raft, n->store_before.at.index, 1u << 20);
        n->store_before = n->store_before.at.index < n->store.at.index ? n->store_before : n->store;
    }
}

static void remember_entry(struct node *n, raft_index index, enum raft_entry_type type, const struct raft_config *c)
{
    if (index == 0)
        return;
    MUST(index < LOG_MAX);
    n->log[index] = (struct entry){.term = status_of(n).term, .type = type, .value = w.next_value++};
    if (c != NULL)
        n->log[index].config = *c;
}

static void node_changes_members(struct node *n)
{
    struct raft_config c = *raft_config_latest(n->raft);
    raft_id id = 1 + random_below(NODES);
    unsigned at = 0;

    while (at < c.count && c.members[at].id != id)
        at++;
    if (at == c.count) {
        c.members[c.count++] = (struct raft_member){.id = id, .role = random_below(2) == 0 ? RAFT_VOTER : RAFT_LEARNER};
    } else if (random_below(2) == 0) {
        c.members[at].role = c.members[at].role == RAFT_VOTER ? RAFT_LEARNER : RAFT_VOTER;
    } else if (c.count > 2) {
        c.members[at] = c.members[--c.count];
    }
    if (raft_may_reconfigure(n->raft, &c) != RAFT_RECONFIG_OK)
        return;
    remember_entry(n, raft_propose(n->raft, w.now, RAFT_CONFIG, &c), RAFT_CONFIG, &c);
    w.changes++;
}

static void node_is_used(struct node *n)
{
    struct read *read = &n->reads[random_below(READS_MAX)];

    if (raft_wants_noop(n->raft) && (w.calm || random_below(w.lazy) == 0))
        remember_entry(n, raft_propose(n->raft, w.now, RAFT_NOOP, NULL), RAFT_NOOP, NULL);
    if (random_below(100) < w.pace && status_of(n).last + 64 < LOG_MAX && (w.lazy == 1 || !raft_wants_noop(n->raft)))
        remember_entry(n, raft_propose(n->raft, w.now, RAFT_COMMAND, NULL), RAFT_COMMAND, NULL);
    for (uint64_t i = random_below(300) == 0 ? random_below(200) : 0; i > 0 && status_of(n).last + 512 < LOG_MAX; i--)
        remember_entry(n, raft_propose(n->raft, w.now, RAFT_COMMAND, NULL), RAFT_COMMAND, NULL);
    if (!w.calm && random_below(w.churn) == 0)
        node_changes_members(n);
    if (!w.calm && random_below(500) == 0)
        raft_transfer(n->raft, w.now, random_below(2) == 0 ? 0 : 1 + random_below(NODES));
    if (read->ticket == 0 && random_below(10) == 0) {
        read->ticket = raft_read(n->raft, w.now);
        read->at_least = w.commit;
    }
}

static void node_polls(struct node *n)
{
    for (unsigned i = 0; i < READS_MAX; i++) {
        struct read *read = &n->reads[i];
        raft_index index = 0;

        if (read->ticket == 0)
            continue;
        switch (raft_read_poll(n->raft, read->ticket, &index)) {
        case RAFT_READ_WAIT:
            break;
        case RAFT_READ_READY:
            MUST(index >= read->at_least); /* linearizable */
            w.reads++;
            read->ticket = 0;
            break;
        case RAFT_READ_LOST:
            read->ticket = 0;
            break;
        }
    }
}

static void node_lives(struct node *n)
{
    if (n->raft == NULL) {
        if (w.now >= n->up_at)
            node_start(n);
        return;
    }
    if (!w.calm && random_below(w.crash) == 0) {
        node_crash(n);
        return;
    }
    if (w.now < n->paused_until)
        return;
    if (!w.calm && random_below(20) == 0)
        return; /* its threads are delayed */
    if (!w.calm && random_below(1000) == 0)
        n->paused_until = w.now + random_below(6 * ELECTION_MS);
    if (random_below(2) == 0) { /* threads wake in random order */
        node_is_used(n);
        node_polls(n);
    }
    if (raft_tick_due(n->raft) <= w.now)
        raft_tick(n->raft, w.now);
    check_node(n);
    node_writes(n);
    check_node(n);
    node_is_used(n);
    node_applies(n);
    for (raft_id to = 1; to <= NODES; to++)
        if (to != n->id)
            node_sends(n, to);
    check_node(n);
    node_polls(n);
}

static void cut_and_heal(void)
{
    if (random_below(400) != 0)
        return;
    memset(w.cut, 0, sizeof w.cut);
    if (random_below(2) == 0)
        return;
    for (unsigned i = 0; i < 1 + random_below(6); i++)
        w.cut[random_below(NODES)][random_below(NODES)] = true;
}

static void begin(uint64_t seed)
{
    memset(&w, 0, sizeof w);
    w.seed = seed;
    w.random = seed;
    w.loss = (unsigned)(random_below(2) * random_below(30));
    w.twice = (unsigned)(random_below(2) * random_below(50));
    w.delay = (unsigned)(1 + random_below(2) * random_below(60));
    w.next_value = 1;
    w.pace = 1 + (unsigned)random_below(30);
    w.lazy = random_below(2) == 0 ? 1 : 50;
    w.churn = random_below(2) == 0 ? 300 : 20;
    w.crash = random_below(2) == 0 ? 3000 : 300;
    w.now = 1;
    unsigned members = 1 + (unsigned)random_below(NODES);
    for (unsigned i = 0; i < NODES; i++) {
        struct node *n = &w.nodes[i];

        n->id = i + 1;
        if (i < members) {
            n->store.config.config.count = members;
            for (unsigned k = 0; k < members; k++)
                n->store.config.config.members[k] = (struct raft_member){.id = k + 1, .role = RAFT_VOTER};
        }
        n->store_before = n->store;
        node_start(n);
    }
}

static void end(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        raft_free(w.nodes[i].raft);
        free(w.nodes[i].written);
    }
}

static void step(void)
{
    w.now += random_below(3);
    deliver();
    for (unsigned i = 0; i < NODES; i++)
        node_lives(&w.nodes[i]);
}

/* After all faults have ended, something new is committed, and every voter of the last
 * configuration applies it. */
static bool has_progressed(raft_index goal)
{
    const struct raft_config *c = NULL;

    for (unsigned i = 0; i < NODES; i++)
        if (w.nodes[i].raft != NULL && status_of(&w.nodes[i]).role == RAFT_LEADER &&
            status_of(&w.nodes[i]).config_index <= status_of(&w.nodes[i]).commit)
            c = raft_config_latest(w.nodes[i].raft);
    if (c == NULL || w.commit <= goal)
        return false;
    for (unsigned i = 0; i < c->count; i++)
        if (w.nodes[c->members[i].id - 1].store.at.index <= goal)
            return false;
    return true;
}

static void show(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        const struct node *n = &w.nodes[i];
        const struct raft_config *c;
        struct raft_status s;

        if (n->raft == NULL)
            continue;
        s = status_of(n);
        c = raft_config_latest(n->raft);
        fprintf(stderr,
                "  %" PRIu64 ": role %d term %" PRIu64 " leader %" PRIu64 " log %" PRIu64 "..%" PRIu64
                " durable %" PRIu64 " commit %" PRIu64 " applied %" PRIu64 " config %" PRIu64 ":",
                n->id, (int)s.role, s.term, s.leader, s.first, s.last, s.durable, s.commit, s.applied, s.config_index);
        for (unsigned k = 0; k < c->count; k++)
            fprintf(stderr, " %" PRIu64 "%s", c->members[k].id, c->members[k].role == RAFT_VOTER ? "" : "(learner)");
        fprintf(stderr, "\n");
    }
}

static void run(uint64_t seed, unsigned steps)
{
    raft_index goal;
    raft_time healed;

    begin(seed);
    for (unsigned i = 0; i < steps && w.commit + 256 < LOG_MAX; i++) {
        cut_and_heal();
        step();
    }
    w.calm = true;
    w.loss = 0;
    w.delay = 2;
    memset(w.cut, 0, sizeof w.cut);
    goal = w.commit;
    healed = w.now;
    while (!has_progressed(goal)) {
        step();
        if (w.now >= healed + 30 * ELECTION_MS)
            show();
        MUST(w.now < healed + 30 * ELECTION_MS);
    }
    end();
}

START_TEST(safety_properties_hold_under_all_faults)
{
    uint64_t commits = 0, elections = 0, reads = 0, installs = 0, changes = 0;

    for (uint64_t seed = 1; seed <= 150; seed++) {
        run(seed, 3000);
        commits += w.commits;
        elections += w.elections;
        reads += w.reads;
        installs += w.installs;
        changes += w.changes;
    }
    ck_assert_uint_gt(commits, 1000); /* a test without events proves nothing */
    ck_assert_uint_gt(elections, 40);
    ck_assert_uint_gt(reads, 1000);
    ck_assert_uint_gt(installs, 5);
    ck_assert_uint_gt(changes, 20);
}
END_TEST

static int hunt(uint64_t seed, uint64_t count)
{
    for (uint64_t i = 0; i < count; i++) {
        run(seed + i, 3000);
        if (count < 10)
            printf("seed %" PRIu64 ": %" PRIu64 " commits, %" PRIu64 " elections, %" PRIu64 " reads, %" PRIu64
                   " installs, %" PRIu64 " changes\n",
                   seed + i, w.commits, w.elections, w.reads, w.installs, w.changes);
    }
    return 0;
}

int main(int argc, char **argv)
{
#ifdef RAFT_MUTANT
    raft_mutant = getenv("RAFT_MUTANT_NUMBER") != NULL ? atoi(getenv("RAFT_MUTANT_NUMBER")) : 0;
#endif
    if (argc > 1)
        return hunt(strtoull(argv[1], NULL, 10), argc > 2 ? strtoull(argv[2], NULL, 10) : 1);

    return run_suite("random", &safety_properties_hold_under_all_faults, 1);
}
