/* The flight recorder: it writes the inputs of a core to a file, faults of the file do not affect
 * the member, and a replay gives the same states. This program replaces write of libc. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../store/store_test.h"
#include "../suite.h"
#include "server/replay.h"
#include "server/tasks/recorder.h"
#include "server_test.h"
#include "wire/recording.h"

#define LARGE ((uint64_t)1 << 30)

static struct test_member m;
static void *job;
static char path[600];
static size_t room = SIZE_MAX; /* bytes that the disk still takes */

ssize_t pwrite(int fd, const void *buf, size_t n, off_t offset)
{
    static ssize_t (*real)(int, const void *, size_t, off_t);
    void *symbol = dlsym(RTLD_NEXT, "pwrite");

    memcpy(&real, &symbol, sizeof symbol);    /* ISO C knows no conversion for it */
    if ((fcntl(fd, F_GETFL) & O_APPEND) == 0) /* the log or the store, not the recording */
        return real(fd, buf, n, offset);
    if (room == 0) {
        errno = ENOSPC;
        return -1;
    }
    n = n < room ? n : room;
    room -= room == SIZE_MAX ? 0 : n;
    return real(fd, buf, n, offset);
}

/* ---- a member that is recorded ---- */

static void record(uint64_t max_bytes)
{
    struct why why = {};

    ck_assert_msg(recorder_open(&m.s, path, max_bytes, &why) == 0, "%s", why.text);
    job = task_job_new(&recorder_ops, &(struct task_context){});
}

static void begin(uint64_t max_bytes)
{
    member_open(&m, 1, 3, CLOSED_PORT);
    snprintf(path, sizeof path, "%s", temp_path("recording"));
    record(max_bytes);
}

static void end_recording(void)
{
    task_job_free(&recorder_ops, job);
    recorder_close(&m.s);
}

/* Proposes `count` entries, and has each written, acknowledged and applied. */
static void work(unsigned count)
{
    if (status_of(&m).role != RAFT_LEADER) /* flush took its time */
        make_leader(&m);
    for (unsigned i = 0; i < count; i++) {
        m.now++;
        propose_set(&m, "key", "value");
        run_all(&m);
        deliver_ack(&m, 2, status_of(&m).last);
        run_all(&m);
    }
}

/* Inputs that need no disk of the member. */
static void chat(unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        m.now += i % 10 == 0;
        deliver_ack(&m, 2, status_of(&m).last);
    }
}

/* Waits until all timeouts have passed. The leader has stepped down, because no member answered. */
static void wait_long(void)
{
    m.now += 10000;
    run_all(&m);
}

static void flush(void)
{
    wait_long();
    run_task(&m, &recorder_ops, 0, job);
}

static uint64_t hash_of(const struct raft *r)
{
    static uint64_t state[RAFT_STATE_MAX];

    return recording_hash(state, raft_save(r, state, NULL));
}

/* ---- its recording ---- */

static struct replay replayed;

static void replay_file(const char *name)
{
    struct why why = {};

    ck_assert_msg(replay_run_file(&replayed, name, &why) == 0, "%s", why.text);
    fflush(stdout);
    ck_assert_uint_eq(replayed.errors, 0);
}

static void replay_begin(void)
{
    replayed = (struct replay){.to = "0"}; /* prints no events */
}

/* Ends the recording and replays it: the states must be the same. */
static void repeat(void)
{
    end_recording();
    replay_begin();
    replay_file(path);
    ck_assert_uint_eq(replay_hash(&replayed), hash_of(m.s.raft));
}

static void end_repeated(void)
{
    replay_clear(&replayed);
    member_destroy(&m);
}

static uint64_t size_of(const char *name)
{
    struct stat st;

    ck_assert_int_eq(stat(name, &st), 0);
    return (uint64_t)st.st_size;
}

START_TEST(a_run_is_replayed)
{
    begin(LARGE);
    work(10);
    chat(1000);
    flush();
    work(10);

    repeat();

    ck_assert_uint_gt(replayed.inputs, 1000);
    ck_assert_uint_ge(replayed.compared, 2);
    ck_assert_uint_eq(replayed.missing, 0);
    ck_assert_uint_eq(replayed.members.count, 3);
    end_repeated();
}
END_TEST

START_TEST(a_second_run_follows_the_first)
{
    begin(LARGE);
    work(10);
    end_recording();
    member_reopen(&m);
    record(LARGE);
    work(10);

    repeat();

    ck_assert_uint_eq(replayed.runs, 2);
    end_repeated();
}
END_TEST

/* The two files together have the given size, plus one block at most. Each can be replayed
 * alone. */
START_TEST(a_full_file_is_rotated)
{
    const uint64_t most = 60000;
    char older[700];

    begin(most);
    for (unsigned i = 0; i < 20; i++) {
        work(1);
        chat(1000);
        flush();
    }

    repeat();

    snprintf(older, sizeof older, "%s.1", path);
    ck_assert_uint_ge(size_of(older), most / 2);
    ck_assert_uint_lt(size_of(older) + size_of(path), 2 * most);
    replay_clear(&replayed);
    replay_begin();
    replay_file(older);
    ck_assert_uint_gt(replayed.inputs, 1000);
    replay_file(path);
    ck_assert_uint_eq(replayed.missing, 0);
    ck_assert_uint_eq(replay_hash(&replayed), hash_of(m.s.raft));
    end_repeated();
}
END_TEST

/* A full disk loses inputs of the recording, and does not affect the member. */
START_TEST(a_full_disk_leaves_a_gap)
{
    uint64_t before = 0;

    begin(LARGE);
    work(5);
    flush();
    before = size_of(path);
    room = 1000;
    chat(1000);
    flush();
    chat(1000);
    work(2);
    flush();
    ck_assert_uint_eq(size_of(path), before);
    ck_assert_uint_eq(status_of(&m).applied, status_of(&m).last); /* the member is not affected */
    room = SIZE_MAX;
    flush();
    work(5);
    flush();

    repeat();

    ck_assert_uint_gt(replayed.missing, 1000);
    ck_assert_uint_eq(replayed.runs, 1);
    end_repeated();
}
END_TEST

/* The task hangs in a write, and takes no blocks. */
START_TEST(a_slow_disk_leaves_a_gap)
{
    begin(LARGE);
    work(5);
    wait_long();
    recorder_ops.take(&m.s, m.now, job);
    chat(50000);
    work(2);
    ck_assert_uint_eq(status_of(&m).applied, status_of(&m).last);
    recorder_ops.work(job);
    recorder_ops.done(&m.s, m.now, job);
    work(5);

    repeat();

    ck_assert_uint_gt(replayed.inputs, 5000); /* as much as the buffers hold */
    ck_assert_uint_gt(replayed.missing, 1000);
    end_repeated();
}
END_TEST

/* A crash may truncate the file anywhere. The next run is written after that. */
START_TEST(a_torn_block_loses_only_itself)
{
    uint64_t size = 0;

    begin(LARGE);
    work(5);
    flush();
    size = size_of(path);
    work(5);
    flush();
    end_recording();
    for (uint64_t cut = size_of(path) - 1; cut > size; cut -= cut - size > 100 ? 100 : 1) {
        ck_assert_int_eq(truncate(path, (off_t)cut), 0);
        replay_begin();
        replay_file(path);
        ck_assert_uint_gt(replayed.inputs, 50);
        replay_clear(&replayed);
    }
    record(LARGE);
    work(5);

    repeat();

    ck_assert_uint_eq(replayed.runs, 2);
    end_repeated();
}
END_TEST

static enum raft_verb last_verb_of(struct view recording)
{
    static struct recording_input input;
    static uint64_t state[RAFT_STATE_MAX];
    enum raft_verb last = RAFT_DO_NOTHING;
    struct recording_reader r;
    struct recording_head head;
    struct view block;
    size_t skipped = 0;

    while (recording_find(recording, &skipped, &block) == 0) {
        ck_assert_int_eq(recording_open(&r, block, &head, state), 0);
        while (recording_next(&r, &input) == 0)
            last = input.input.verb;
        recording = view_of(block.data + block.size, recording.size - skipped - block.size);
    }
    return last;
}

/* The input that breaks an invariant is the most important one. */
START_TEST(a_failed_assertion_flushes_the_recording)
{
    const struct raft_write nothing = {.first = 1};
    static uint8_t data[RECORDING_BLOCK_MAX];
    FILE *file = NULL;
    int status = 0;
    pid_t pid = 0;

    begin(LARGE);
    work(5);
    fflush(NULL);
    pid = fork();
    if (pid == 0) {
        ck_assert_ptr_nonnull(freopen("/dev/null", "w", stderr));
        raft_wrote(m.s.raft, m.now, &nothing); /* no write is in flight */
        _exit(0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert(!WIFEXITED(status) || WEXITSTATUS(status) != 0);

    file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(last_verb_of(view_of(data, fread(data, 1, sizeof data, file))), RAFT_DO_WROTE);
    fclose(file);
    end_recording();
    member_destroy(&m);
}
END_TEST

/* A core that behaves differently from the recorded one is detected at the next input, or at the
 * next block. */
START_TEST(a_different_state_is_found)
{
    static uint8_t buffer[RECORDING_BLOCK_MAX];
    static uint64_t state[RAFT_STATE_MAX];
    const struct raft_input tick = {.verb = RAFT_DO_TICK, .now = 5000};
    struct recording_block block = {.data = buffer};
    struct recording_head head = {.run = 1};

    begin(LARGE);
    head.numbers = (uint32_t)raft_save(m.s.raft, state, NULL);
    head.hash = recording_hash(state, head.numbers);
    for (unsigned wrong = 0; wrong < 2; wrong++) {
        recording_begin(&block, &head, state);
        recording_input(&block, raft_digest(m.s.raft) + wrong, &tick);
        replay_begin();
        replay_run(&replayed, recording_end(&block));
        ck_assert_uint_eq(replayed.errors, wrong);
        ck_assert_uint_eq(replayed.inputs, 1 - wrong);
        replay_clear(&replayed);
    }
    end_recording();
    member_destroy(&m);
}
END_TEST

START_TEST(files_of_others_are_left_alone)
{
    struct why why = {};
    FILE *f = NULL;

    begin(LARGE);
    ck_assert_int_eq(recorder_open(&m.s, path, LARGE, &why), ERR_LOCKED);
    end_recording();
    f = fopen(path, "w");
    ck_assert_int_gt(fprintf(f, "dear diary"), 0);
    ck_assert_int_eq(fclose(f), 0);
    ck_assert_int_eq(recorder_open(&m.s, path, LARGE, &why), ERR_EXISTS);
    ck_assert_uint_eq(size_of(path), 10);
    ck_assert_int_eq(recorder_open(&m.s, temp_path("."), LARGE, &why), ERR_IO);
    member_destroy(&m);
}
END_TEST

TEST_MAIN("recorder", a_run_is_replayed, a_second_run_follows_the_first, a_full_file_is_rotated,
          a_full_disk_leaves_a_gap, a_slow_disk_leaves_a_gap, a_torn_block_loses_only_itself,
          a_different_state_is_found, a_failed_assertion_flushes_the_recording, files_of_others_are_left_alone)
