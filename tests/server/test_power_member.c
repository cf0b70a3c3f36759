/* A power cut at any moment while a follower runs: it receives entries, checkpoints and compacts
 * its log, receives chunks of snapshots and installs them, and some transfers are replaced by newer
 * ones. Each state of its directory that the power cut could leave must start, by the same calls as
 * the server's start, with all that the member had acknowledged [CATALOGUE A5, A6, A8, D6].
 *
 * The leader's log follows from the index alone: entry i sets or deletes one of KEYS keys.
 * RAFTD_CRASH_STATES=N checks N states, RAFTD_FLIPS=N flips N bits, SEED=N chooses others. */
#include <fcntl.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../records.h"
#include "../store/crash_disk.h"
#include "../store/store_test.h"
#include "../suite.h"
#include "server/incoming.h"
#include "server/start.h"
#include "server_test.h"
#include "store/datadir.h"
#include "store/lmdb/guard.h"

/* A sanitizer would report the faults that guard.h handles. */
#if defined __SANITIZE_ADDRESS__ || defined __SANITIZE_THREAD__
#define TESTS 1
#else
#define TESTS 2
#endif
#define KEYS      40u
#define TERM      2
#define BATCH_MAX 20u
#define CHUNK     3000u
#define MAP_MAX   (64u << 20)

static struct test_member m;
static unsigned states, wanted, every;
static struct {
    raft_index durable, applied; /* acknowledged to the leader, and to clients */
    struct raft_hard_state hard;
    raft_index sent; /* of the leader's log */
} acked;

/* ---- the leader ---- */

static bool is_delete(raft_index index)
{
    return index % 11 == 0;
}

static size_t value_of(raft_index index, char out[2100])
{
    size_t size = index % 37 == 0 ? 2000 : 20 + index % 200;

    memset(out, 'a' + (int)(index % 26), size);
    snprintf(out, 21, "%019llu", (unsigned long long)index);
    return size;
}

static struct entry *entry_of(raft_index index)
{
    char key[16], value[2100];
    size_t size = value_of(index, value);
    struct command gone = {.op = COMMAND_DELETE};

    snprintf(key, sizeof key, "%02u", (unsigned)(index % KEYS));
    if (!is_delete(index))
        return set_at(index, TERM, key, value, size);
    gone.key = view_of_text(key);
    return command_at(index, TERM, &gone);
}

static void lead(raft_index count)
{
    struct entry *e[BATCH_MAX] = {NULL};

    for (raft_index i = 0; i < count; i++)
        e[i] = entry_of(acked.sent + 1 + i);
    deliver_append(&m, 2, TERM, (struct raft_pos){acked.sent, acked.sent == 1 ? 1 : TERM}, acked.sent, e,
                   (unsigned)count);
    acked.sent += count;
    unref_all(e, (unsigned)count);
}

/* ---- looking at a state ---- */

/* The last entry at or before `at` that changes key k; 0: none. */
static raft_index last_about(unsigned k, raft_index at)
{
    raft_index index = at - (at + KEYS - k) % KEYS;

    return at < 2 || index < 2 || index > at ? 0 : index;
}

/* The result of a start. REFUSED: it reports corruption. */
enum start_result { GOOD, REFUSED, WRONG };

static enum start_result refused(struct why *why, const char *what, enum err err)
{
    why_printf(why, "%s: %s", what, err_text(err));
    return REFUSED;
}

static enum start_result check_key(struct kv_read_txn *v, unsigned k, raft_index at, struct why *why)
{
    raft_index about = last_about(k, at), revision = 0;
    bool there = about != 0 && !is_delete(about);
    char key[16], value[2100];
    struct view found = {};
    enum err err;

    snprintf(key, sizeof key, "%02u", k);
    err = view_get(v, view_of_text(key), &found, &revision);
    if (err != 0 && err != ERR_NOT_FOUND)
        return refused(why, key, err);
    if (there == (err == 0) &&
        (!there || (revision == about && view_equal(found, view_of(value, value_of(about, value))))))
        return GOOD;
    why_printf(why, "key %s as of %llu: %s", key, (unsigned long long)at, err != 0 ? "not there" : "another value");
    return WRONG;
}

static enum start_result check_store(struct kv_store *kv, raft_index at, struct why *why)
{
    struct kv_read_txn *v = NULL;
    enum start_result result = GOOD;
    enum err err = kv_read_txn_open(kv, &v);

    if (err != 0)
        return refused(why, "the store", err);
    if (kv_read_txn_applied(v) != at) {
        why_printf(why, "the store has another index than it reported");
        result = WRONG;
    }
    for (unsigned k = 0; k < KEYS && result == GOOD; k++)
        result = check_key(v, k, at, why);
    kv_read_txn_close(v);
    return result;
}

static enum start_result check_log(struct log_store *log, const struct raft_status *status, struct why *why)
{
    enum start_result result = GOOD;
    raft_index at = status->first > 2 ? status->first : 2;

    while (at <= status->last && result == GOOD) {
        struct entry *found[64] = {NULL};
        unsigned count = 0;
        enum err err = log_store_read(log, at, status->last, 1u << 20, 64, found, &count);

        if (err != 0)
            return refused(why, "an entry of the log", err);
        for (unsigned i = 0; i < count; i++) {
            struct entry *want = entry_of(at + i);

            if (found[i]->size != want->size || memcmp(found[i]->bytes, want->bytes, want->size) != 0) {
                why_printf(why, "entry %llu of the log is another one", (unsigned long long)(at + i));
                result = WRONG;
            }
            entry_unref(want);
        }
        unref_all(found, count);
        at += count;
    }
    return result;
}

static enum start_result check_hard_state(const struct raft_status *status, const struct log_state *state,
                                          raft_index applied, struct why *why)
{
    if (status->last < acked.durable)
        why_printf(why, "%llu of %llu acknowledged entries", (unsigned long long)status->last,
                   (unsigned long long)acked.durable);
    else if (state->hard.term < acked.hard.term)
        why_printf(why, "term %llu after %llu", (unsigned long long)state->hard.term,
                   (unsigned long long)acked.hard.term);
    else if (state->hard.term == acked.hard.term && acked.hard.vote != 0 && state->hard.vote != acked.hard.vote)
        why_printf(why, "another vote");
    /* the log repeats the entries that the store lacks */
    else if (applied < status->base.index || applied > status->last)
        why_printf(why, "a store at %llu, and a log from %llu to %llu", (unsigned long long)applied,
                   (unsigned long long)status->first, (unsigned long long)status->last);
    else
        return GOOD;
    return WRONG;
}

static enum start_result check_member(struct log_store *log, struct kv_store *kv, struct why *why)
{
    struct identity self = {.id = 1, .name = "n", .cluster = CLUSTER, .joined = 1};
    struct options options = {.client = "127.0.0.1:1001",
                              .peer = "127.0.0.1:1",
                              .election_ms = ELECTION_MS,
                              .heartbeat_ms = HEARTBEAT_MS,
                              .log_max_entries = UINT64_MAX,
                              .log_max_size = UINT64_MAX};
    struct shared *s = calloc(1, sizeof *s);
    enum start_result result = REFUSED;
    struct kv_position position;
    struct raft_status status;
    struct log_state state;
    enum err err = shared_recover(s, &options, &self, 0, log, kv, 1000, why);

    if (err == 0)
        err = kv_store_position(kv, &position);
    if (err == 0)
        err = log_store_state(log, &state);
    if (err == 0) {
        status = raft_status(s->raft);
        result = check_hard_state(&status, &state, position.applied.index, why);
    }
    if (result == GOOD)
        result = check_log(log, &status, why);
    if (result == GOOD && integrity_is_quarantined(s)) /* it serves no reads */
        result = refused(why, s->integrity.reason, ERR_CORRUPT);
    if (result == GOOD)
        result = check_store(kv, position.applied.index, why);
    shared_close(s);
    free(s);
    return result;
}

/* As node_open does it. */
static enum start_result check_directory(const char *path, struct why *why)
{
    struct datadir *d = NULL;
    struct log_store *log = NULL;
    struct kv_store *kv = NULL;
    enum start_result result = REFUSED;

    if (datadir_open(path, "nobody", &d, why) == 0 && datadir_check_log(d, why) == 0 &&
        log_store_open(datadir_path(d, DATADIR_LOG), MAP_MAX, &log, why) == 0 &&
        kv_store_open(datadir_path(d, DATADIR_KV), MAP_MAX, 8, &kv, why) == 0)
        result = check_member(log, kv, why);
    if (result == GOOD && datadir_identity(d)->cluster != CLUSTER) {
        why_printf(why, "another cluster");
        result = WRONG;
    }
    kv_store_close(kv);
    log_store_close(log);
    datadir_close(d);
    return result;
}

static void look(void)
{
    struct why why = {};
    char path[600];

    if (random_below(every) != 0)
        return;
    snprintf(path, sizeof path, "%s.cut", m.root);
    crash_disk_make(path);
    ck_assert_msg(check_directory(path, &why) == GOOD, "%s", why.text);
    temp_remove(path);
    states++;
}

/* ---- the follower's work ---- */

static void acknowledge(void)
{
    struct raft_status status = status_of(&m);

    acked.durable = status.durable > acked.durable ? status.durable : acked.durable;
    acked.applied = status.applied;
    acked.hard.term = status.term;
}

static void follow(void)
{
    /* Sometimes more than the tail that compaction always keeps: the test must not depend on that
     * tail. */
    for (unsigned batches = random_below(4) == 0 ? 5 : 1; batches > 0; batches--)
        lead(1 + random_below(BATCH_MAX));
    if (run_task(&m, &writer_ops, 0, m.writer))
        acknowledge();
    run_task(&m, &checkpointer_ops, 0, m.checkpointer);
    run_task(&m, &applier_ops, 0, m.applier);
    m.now += random_below(4) == 0 ? 300 : 2;
    run_task(&m, &applier_ops, 0, m.applier);
    run_task(&m, &snapshotter_ops, 0, m.snapshotter);
    if (run_task(&m, &writer_ops, 0, m.writer)) /* the prefix that may be deleted */
        acknowledge();
}

/* A snapshot of the leader, some entries ahead of the follower, as a file. */
static void make_leader_snapshot(struct kv_store *source, raft_index until, struct dump_id *id, char path[600])
{
    struct kv_position position;
    atomic_bool cancel = false;
    char fresh[600];

    ck_assert_int_eq(kv_store_position(source, &position), 0);
    for (raft_index i = position.applied.index + 1; i <= until; i++) {
        struct entry *e = i == 1 ? members_entry_at(1, 1, &m.s.membership.latest) : entry_of(i);
        struct command_result result;

        ck_assert_int_eq(kv_store_apply(source, &e, 1, &result, NULL, NULL), 0);
        entry_unref(e);
    }
    ck_assert_int_eq(kv_store_commit(source), 0);
    snprintf(path, 600, "%s.leader/dump", m.root);
    snprintf(fresh, sizeof fresh, "%s.leader/dump.new", m.root);
    ck_assert_int_eq(kv_store_dump(source, CLUSTER, fresh, path, &cancel, id), 0);
}

/* Its chunks up to `end`. */
static void send_snapshot(const char *path, const struct dump_id *id, uint64_t end)
{
    struct hello h = hello_from(2, 1);
    static uint8_t bytes[CHUNK];
    int fd = open(path, O_RDONLY);

    ck_assert_int_ge(fd, 0);
    for (uint64_t at = 0; at < end; at += CHUNK) {
        ssize_t n = pread(fd, bytes, CHUNK, (off_t)at);
        struct chunk c = {.from = 2, .to = 1, .term = TERM, .dump = *id, .offset = at};

        ck_assert_int_gt((int)n, 0);
        c.bytes = view_of(bytes, (size_t)n);
        if (snapshot_receive_chunk(&m.s, m.now, &h, &c) == SNAPSHOT_WRITE)
            snapshot_wrote(&m.s, &c, incoming_write(m.incoming, &c, incoming_pace(&m.s)));
        if (random_below(8) == 0) /* entries that were in flight arrive in between */
            follow();
    }
    close(fd);
}

static void install(struct kv_store *source)
{
    struct dump_id id;
    char path[600];

    make_leader_snapshot(source, acked.sent + 100 + random_below(100), &id, path);
    if (random_below(3) == 0) {
        send_snapshot(path, &id, id.size / 2);
        make_leader_snapshot(source, acked.sent + 250, &id, path);
    }
    /* Chunks that came while an older snapshot was being loaded are sent again. */
    for (unsigned rounds = 0; status_of(&m).applied < id.pos.index; rounds++) {
        ck_assert_uint_lt(rounds, 10);
        send_snapshot(path, &id, id.size);
        m.now += 300;
        while (run_task(&m, &applier_ops, 0, m.applier))
            ;
    }
    if (acked.sent < id.pos.index)
        acked.sent = id.pos.index;
    acknowledge();
    while (run_task(&m, &writer_ops, 0, m.writer))
        acknowledge();
}

/* In a temporary directory, which is then moved to its place. */
static void make_identity(void)
{
    struct identity identity = {.cluster = CLUSTER, .id = 1, .joined = 1, .name = "n"};
    struct datadir *d = NULL;
    struct why why = {};

    ck_assert_msg(datadir_open(temp_path("identity"), "nobody", &d, &why) == 0, "%s", why.text);
    ck_assert_int_eq(datadir_save(d, &identity, NULL), 0);
    datadir_close(d);
    ck_assert_int_eq(rename(temp_path("identity/raftd"), temp_path("raftd")), 0);
    temp_remove(temp_path("identity"));
}

static void start_member(struct kv_store **source, char leader[600])
{
    struct why why = {};

    member_open(&m, 1, 3, CLOSED_PORT);
    make_identity();
    m.s.log.max_entries = 10;
    memset(&acked, 0, sizeof acked);
    acked.sent = 1;
    snprintf(leader, 600, "%s.leader", m.root);
    ck_assert_int_eq(mkdir(leader, 0700), 0);
    ck_assert_int_eq(kv_store_open(strcat(leader, "/kv"), MAP_MAX, 8, source, &why), 0);
    follow();
}

static void stop_member(struct kv_store *source, char leader[600])
{
    kv_store_close(source);
    leader[strlen(leader) - strlen("/kv")] = '\0';
    temp_remove(leader);
    member_destroy(&m);
}

START_TEST(a_power_cut_at_any_moment_loses_nothing_that_was_acknowledged)
{
    struct kv_store *source = NULL;
    unsigned installs = 0;
    char leader[600];

    wanted = crash_disk_states();
    every = 6;
    start_member(&source, leader);
    crash_disk_record(m.root, look);
    while (states < wanted || installs < 3) {
        for (unsigned i = 0; i < 30; i++)
            follow();
        install(source);
        installs++;
    }
    crash_disk_stop();
    ck_assert_uint_gt(status_of(&m).base.index, 100);
    stop_member(source, leader);
    printf("%u states, %u installs\n", states, installs);
}
END_TEST

/* ---- a disk that gives back other bits than were written ---- */

/* Inverts a bit of the file, unless it is empty. */
static void flip_a_bit(const char *path)
{
    static const uint8_t zeros[512];
    uint8_t sector[512];
    int fd = open(path, O_RDWR);
    off_t size = lseek(fd, 0, SEEK_END), at;
    ssize_t n = 0;

    ck_assert_int_gt((int)size, 0);
    do {
        at = (off_t)random_below((uint32_t)((size + 511) / 512)) * 512;
        n = pread(fd, sector, sizeof sector, at);
        ck_assert_int_gt((int)n, 0);
    } while (memcmp(sector, zeros, (size_t)n) == 0);
    at += random_below((uint32_t)n);
    ck_assert_int_eq(pread(fd, sector, 1, at), 1);
    sector[0] ^= (uint8_t)(1u << random_below(8));
    ck_assert_int_eq(pwrite(fd, sector, 1, at), 1);
    close(fd);
}

static unsigned silent; /* ended by a signal: no wrong data was served */

/* In a process of its own, because LMDB may read invalid addresses, and guard.h then ends it. */
static enum start_result check_in_child(const char *path)
{
    int status = 0;
    pid_t pid = fork();

    ck_assert_int_ge(pid, 0);
    if (pid == 0) {
        struct why why = {};
        enum start_result result;

        alarm(60);
        guard_install();
        result = check_directory(path, &why);
        if (result == WRONG)
            fprintf(stderr, "%s\n", why.text);
        _exit(result == GOOD ? 0 : result == REFUSED ? 1 : 2);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    if (WIFSIGNALED(status))
        fprintf(stderr, "ended by signal %d\n", WTERMSIG(status));
    if (WIFSIGNALED(status) && (WTERMSIG(status) == SIGSEGV || WTERMSIG(status) == SIGBUS)) {
        silent++;
        return REFUSED;
    }
    return !WIFEXITED(status) || WEXITSTATUS(status) > 1 ? WRONG : WEXITSTATUS(status) == 1 ? REFUSED : GOOD;
}

static void look_at_nothing(void)
{
}

/* The member must have all that it had acknowledged, with correct content, or report corruption
 * [CATALOGUE A12]. */
START_TEST(flipped_bits_are_reported_or_harmless)
{
    static const char *const files[] = {"log/journal", "log/journal", "log/data.mdb", "kv/data.mdb", "raftd"};
    const char *hand = getenv("RAFTD_FLIPS");
    unsigned flips = hand != NULL ? (unsigned)strtoul(hand, NULL, 10) : 600, reported = 0, bad = 0;
    struct kv_store *source = NULL;
    char leader[600], path[600], file[640];

    start_member(&source, leader);
    snprintf(path, sizeof path, "%s.cut", m.root);
    crash_disk_record(m.root, look_at_nothing);
    for (unsigned i = 0; i < flips; i++) {
        const char *name = files[random_below(countof(files))];
        enum start_result result;

        if (i % 20 == 0)
            follow();
        if (i % 500 == 0)
            install(source);
        crash_disk_make(path);
        snprintf(file, sizeof file, "%s/%s", path, name);
        for (unsigned bits = random_below(4) == 0 ? 5 : 1; bits > 0; bits--)
            flip_a_bit(file);
        result = check_in_child(path);
        reported += result == REFUSED;
        if (result == WRONG)
            fprintf(stderr, "flip %u, in %s\n", i, name);
        bad += result == WRONG;
    }
    crash_disk_stop();
    temp_remove(path);
    stop_member(source, leader);
    printf("%u flips, %u reported, %u of them by a signal alone\n", flips, reported, silent);
    ck_assert_uint_eq(bad, 0);
    ck_assert_uint_le(silent, 1 + flips / 1000);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {a_power_cut_at_any_moment_loses_nothing_that_was_acknowledged,
                                  flipped_bits_are_reported_or_harmless};
    const char *seed = getenv("SEED");

    crash_disk_in_memory();
    random_seed(seed != NULL ? (uint32_t)strtoul(seed, NULL, 10) : 1);
    setenv("CK_DEFAULT_TIMEOUT", "3600", 1); /* of as many states as are wanted */
    return run_suite("power_member", tests, TESTS);
}
