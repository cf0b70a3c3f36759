#include "server/tasks/recorder.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/codec.h"
#include "base/err.h"
#include "base/logger.h"
#include "net/dev_channel.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "server/tasks/limits.h"
#include "store/disk/file.h"
#include "wire/recording.h"

struct recording_file {
    int fd; /* -1: not open */
    struct path path;
    uint64_t size, max;   /* limit for each of the two files */
    uint64_t written_out; /* sent to the disk up to here */
};

struct recorder {
    const struct shared *shared; /* its lock guards this struct */
    struct recording_file file;  /* written by the task, recorder_close and on_abort */
    uint64_t run, inputs;
    struct recording_block blocks[RECORDER_BLOCKS];
    uint8_t data[RECORDER_BLOCKS][RECORDING_BLOCK_MAX];
    unsigned oldest, finished;       /* the queue of blocks that are to be written */
    struct recording_block *current; /* the one after them; NULL: inputs are left out */
    bool taken;                      /* the task owns the oldest block */
    atomic_bool written;             /* the block that was taken */
    bool wants_state;
    uint64_t left_out;        /* inputs, while `current` is NULL */
    enum err err;             /* the file's last error; 0: none */
    raft_time poll_at;        /* when `current` is written, or a failed file is tried again */
    raft_index members_index; /* the configuration whose members a block had last */
    struct bytes members;
    uint64_t state[RAFT_STATE_MAX];
    struct recording_block report; /* for raftd dev; its data is NULL in any other member */
};

/* The recorder whose blocks are written when an assertion fails. */
static _Atomic(struct recorder *) active_recorder;

static struct recording_block *block_at(struct recorder *c, unsigned place)
{
    return &c->blocks[(c->oldest + place) % RECORDER_BLOCKS];
}

/* ---- the file ---- */

/* Whether the file is empty or begins with a block. A recording whose first block was cut short by
 * a crash also begins like one. */
static bool is_recording(int fd)
{
    uint8_t begin[sizeof(uint32_t)];
    ssize_t n = pread(fd, begin, sizeof begin, 0);

    return n == 0 || (n == (ssize_t)sizeof begin && codec_get_u32(begin) == RECORDING_MAGIC);
}

/* Opens f->path.text and locks it. */
static enum err open_own(struct recording_file *f, struct why *why)
{
    struct stat st = {};
    int fd = open(f->path.text, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    enum err err = 0;

    if (fd < 0 || fstat(fd, &st) != 0)
        err = why_set(why, err_from_errno(errno), "%s cannot be written: %s", f->path.text, strerror(errno));
    else if (flock(fd, LOCK_EX | LOCK_NB) != 0)
        err = why_set(why, ERR_LOCKED, "%s is written by another process: give each member a file of its own",
                      f->path.text);
    else if (!S_ISREG(st.st_mode) || !is_recording(fd))
        err =
            why_set(why, ERR_EXISTS, "%s exists and is not a recording: choose another file for -record", f->path.text);
    if (err != 0 && fd >= 0)
        close(fd);
    if (err != 0)
        return err;
    f->fd = fd;
    f->size = (uint64_t)st.st_size;
    f->written_out = f->size;
    return 0;
}

/* A new file begins only with a state. After an error the file is unchanged. */
static enum err write_block(struct recording_file *f, struct recording_block *b)
{
    const struct view block = recording_end(b);
    enum err err = f->fd < 0 ? open_own(f, NULL) : 0;

    if (err == 0 && b->has_state && f->size >= f->max) {
        if (rename(f->path.text, path_add(f->path.text, RECORDING_OLDER).text) != 0)
            return err_from_errno(errno);
        close(f->fd);
        f->fd = -1;
        err = open_own(f, NULL);
    }
    if (err != 0)
        return err;
    err = file_write(f->fd, f->size, block.data, block.size);
    /* An incomplete block is useless and takes space. If it cannot be removed, readers skip it. */
    if (err != 0)
        return ftruncate(f->fd, (off_t)f->size) == 0 ? err : ERR_IO;
    f->size += block.size;
    /* Writes out bit by bit, so that a sync of the log does not have to wait for much of it. */
    if (f->size - f->written_out >= RECORDER_WRITE_OUT_BYTES) {
        (void)file_write_out(f->fd, f->written_out, f->size - f->written_out);
        f->written_out = f->size;
    }
    return 0;
}

/* ---- under the lock ---- */

static void begin_block(struct recorder *c)
{
    const struct membership *d = &c->shared->membership;
    size_t numbers = raft_save(c->shared->raft, c->state, NULL);
    /* A block that continues no other one begins with the state. */
    const bool with_state = c->wants_state || c->current == NULL;
    struct recording_head head = {.run = c->run,
                                  .first = c->inputs,
                                  .wall_ns = c->shared->lifecycle.wall_ns,
                                  .hash = recording_hash(c->state, numbers),
                                  .version = PACKAGE_VERSION,
                                  .numbers = with_state ? (uint32_t)numbers : 0};

    if (with_state || d->latest_index != c->members_index) {
        bytes_reset(&c->members);
        members_encode(&d->latest, FORMAT_OLDEST, &c->members); /* as in all recordings */
        head.members = bytes_view(&c->members);
        c->members_index = d->latest_index;
    }
    c->current = block_at(c, c->finished);
    recording_begin(c->current, &head, c->state);
    c->wants_state = with_state && numbers == 0;
}

/* Hands the current block to the task and begins the other one, unless the task is still writing
 * that. */
static void switch_block(struct recorder *c)
{
    c->finished++;
    if (c->finished < RECORDER_BLOCKS)
        begin_block(c);
    else
        c->current = NULL;
}

/* Sends raftd dev a block with one input, or with the state if `in` is NULL. This is the only I/O
 * under the lock. An input must be reported before it takes effect: otherwise another member could
 * report that effect first, or kill -9 could lose its cause. */
static void report(struct recorder *c, const struct raft *r, const struct raft_input *in)
{
    struct recording_head head = {.run = c->run, .first = c->inputs};

    if (in == NULL)
        head.numbers = (uint32_t)raft_save(r, c->state, NULL);
    recording_begin(&c->report, &head, c->state);
    if (in != NULL)
        recording_input(&c->report, raft_digest(r), in);
    dev_channel_report(recording_end(&c->report));
}

static void record_input(void *context, const struct raft *r, const struct raft_input *in)
{
    struct recorder *c = context;

    if (c->report.data != NULL)
        report(c, r, in);
    if (c->current != NULL && !recording_has_space(c->current))
        switch_block(c);
    if (c->current != NULL)
        recording_input(c->current, raft_digest(r), in);
    else
        c->left_out++;
    c->inputs++;
}

/* ---- the task ---- */

struct recorder_job {
    struct task_context c;
    struct recorder *recorder;
    struct recording_block *block; /* NULL: nothing to write */
    enum err err;
};

static raft_time recorder_due(const struct shared *s, unsigned)
{
    const struct recorder *c = s->recorder;

    if (c == NULL)
        return RAFT_NEVER;
    return c->finished > 0 ? 0 : c->poll_at;
}

static void recorder_take(struct shared *s, raft_time now, void *job)
{
    struct recorder *c = s->recorder;
    struct recorder_job *j = job;

    c->poll_at = now + RECORDER_FLUSH_MS;
    if (c->finished == 0 && c->current == NULL)
        begin_block(c);
    else if (c->finished == 0 && c->current->inputs > 0)
        switch_block(c);
    j->recorder = c;
    j->block = c->finished > 0 ? block_at(c, 0) : NULL;
    atomic_store(&c->written, false);
    c->taken = j->block != NULL;
}

static void recorder_work(void *job)
{
    struct recorder_job *j = job;

    j->err = j->block != NULL ? write_block(&j->recorder->file, j->block) : 0;
    atomic_store(&j->recorder->written, true);
}

/* The other block, filled meanwhile, is dropped too: its inputs follow the lost ones. */
static void note_error(struct recorder *c, raft_time now, enum err err)
{
    if (c->err == 0)
        log_warn("recording paused: file=%s error=\"%s\"", c->file.path.text, err_text(err));
    c->err = err;
    c->left_out += c->blocks[0].inputs + c->blocks[1].inputs;
    c->finished = 0;
    c->current = NULL;
    c->poll_at = now + RECORDER_RETRY_MS;
}

static void recorder_done(struct shared *s, raft_time now, void *job)
{
    const struct recorder_job *j = job;
    struct recorder *c = s->recorder;

    if (j->block == NULL)
        return;
    c->taken = false;
    if (j->err != 0) {
        note_error(c, now, j->err);
        return;
    }
    c->err = 0;
    c->oldest++;
    c->finished--;
    c->wants_state = c->wants_state || c->file.size >= c->file.max;
    if (c->left_out > 0)
        log_warn("recording resumed: file=%s inputs-left-out=%llu", c->file.path.text, (unsigned long long)c->left_out);
    c->left_out = 0;
    if (c->current == NULL)
        begin_block(c);
}

const struct task_ops recorder_ops = {
    .name = "recorder",
    .job_size = sizeof(struct recorder_job),
    .due = recorder_due,
    .take = recorder_take,
    .work = recorder_work,
    .done = recorder_done,
};

/* ---- open, close, abort ---- */

static void write_blocks_from(struct recorder *c, unsigned place)
{
    for (; place < c->finished + (c->current != NULL); place++)
        (void)write_block(&c->file, block_at(c, place));
}

/* Usually the thread that fails holds the lock. If not, a block may be inconsistent, and a replay
 * skips it. */
static void on_abort(int number)
{
    struct recorder *c = atomic_exchange(&active_recorder, NULL);

    if (c != NULL) {
        for (unsigned i = 0; i < RECORDER_ABORT_WAIT_MS && c->taken && !atomic_load(&c->written); i++)
            (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
        write_blocks_from(c, c->taken ? 1 : 0);
    }
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

enum err recorder_open(struct shared *s, const char *path, uint64_t max_bytes, struct why *why)
{
    struct recorder *c = xcalloc(1, sizeof *c);
    enum err err = 0;

    c->file.fd = -1;
    c->file.max = max_bytes / 2;
    c->file.path = path_add(path, "");
    err = open_own(&c->file, why);
    if (err != 0 && err != ERR_NO_SPACE) { /* there may be space later */
        free(c);
        return err;
    }
    c->shared = s;
    c->run = clock_random();
    bytes_init(&c->members, MEMBERS_SIZE_MAX);
    for (unsigned i = 0; i < RECORDER_BLOCKS; i++)
        c->blocks[i].data = c->data[i];
    begin_block(c);
    if (dev_channel_is_attached()) {
        c->report.data = xmalloc(RECORDING_BLOCK_MAX);
        report(c, s->raft, NULL);
    }
    s->recorder = c;
    raft_listen(s->raft, record_input, c);
    atomic_store(&active_recorder, c);
    (void)signal(SIGABRT, on_abort);
    log_info("recording: file=%s", path);
    return 0;
}

void recorder_close(struct shared *s)
{
    struct recorder *c = s->recorder;

    if (c == NULL)
        return;
    (void)signal(SIGABRT, SIG_DFL);
    atomic_store(&active_recorder, NULL);
    raft_listen(s->raft, NULL, NULL);
    write_blocks_from(c, 0);
    if (c->current != NULL) {
        begin_block(c); /* an empty block, which has the hash of the final state */
        (void)write_block(&c->file, c->current);
    }
    if (c->file.fd >= 0)
        close(c->file.fd);
    bytes_clear(&c->members);
    free(c->report.data);
    free(c);
    s->recorder = NULL;
}
