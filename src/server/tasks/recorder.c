#include "server/tasks/recorder.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/logger.h"
#include "server/state/shared.h"
#include "server/task.h"
#include "store/recording_file.h"
#include "wire/recording.h"

#define FLUSH_MS 250   /* a kill may lose the inputs of so long */
#define RETRY_MS 10000 /* after an error of the file */

struct recorder {
    const struct shared *shared; /* its lock guards this struct */
    struct recording_file *file; /* written by the task, recorder_close and on_abort */
    uint64_t run, inputs;
    struct recording_block blocks[2];
    uint8_t data[2][RECORDING_BLOCK_MAX];
    struct recording_block *current; /* NULL: inputs are left out */
    struct recording_block *full;    /* to be written; owned by the task once that has taken it */
    /* finished while `full` is written: then there is no block to record in */
    struct recording_block *next;
    bool taken;
    atomic_bool written; /* the block that was taken */
    bool wants_state;
    uint64_t left_out;        /* inputs, while `current` is NULL */
    int err;                  /* the file's last error; 0: none */
    raft_time look_at;        /* when `current` is written, or a failed file is tried again */
    raft_index members_index; /* the configuration whose members a block had last */
    struct bytes members;
    uint64_t state[RAFT_STATE_MAX];
};

/* The recorder whose blocks are written when an assertion fails. */
static _Atomic(struct recorder *) active_recorder;

static int write_block(struct recorder *c, struct recording_block *b)
{
    return b != NULL ? recording_file_append(c->file, recording_end(b), b->has_state) : 0;
}

/* ---- under the lock ---- */

static void begin_block(struct recorder *c, const struct raft *r, struct recording_block *b)
{
    const struct membership *d = &c->shared->membership;
    size_t numbers = raft_save(r, c->state, NULL);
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
        members_encode(&d->latest, &c->members);
        head.members = bytes_view(&c->members);
        c->members_index = d->latest_index;
    }
    recording_begin(b, &head, c->state);
    c->wants_state = false;
    c->current = b;
}

/* Hands the current block to the task and begins the other one, unless the task is still writing
 * that. */
static void switch_block(struct recorder *c, const struct raft *r)
{
    struct recording_block *finished = c->current;

    if (c->full != NULL) {
        c->next = finished;
        c->current = NULL;
        return;
    }
    c->full = finished;
    begin_block(c, r, finished == &c->blocks[0] ? &c->blocks[1] : &c->blocks[0]);
}

static void record_input(void *context, const struct raft *r, const struct raft_input *in)
{
    struct recorder *c = context;

    if (c->current != NULL && !recording_has_room(c->current))
        switch_block(c, r);
    if (c->current != NULL)
        recording_input(c->current, raft_digest(r), in);
    else
        c->left_out++;
    c->inputs++;
}

/* ---- the task ---- */

struct recorder_job {
    struct recorder *recorder;
    struct recording_block *block; /* NULL: nothing to write */
    int err;
};

static void *recorder_job_new(const struct task_context *c)
{
    (void)c;
    return xcalloc(1, sizeof(struct recorder_job));
}

static raft_time recorder_due(const struct shared *s, unsigned which)
{
    const struct recorder *c = s->recorder;

    (void)which;
    if (c == NULL)
        return RAFT_NEVER;
    return c->full != NULL ? 0 : c->look_at;
}

static void recorder_take(struct shared *s, raft_time now, void *job)
{
    struct recorder *c = s->recorder;
    struct recorder_job *j = job;

    c->look_at = now + FLUSH_MS;
    if (c->current == NULL && c->full == NULL)
        begin_block(c, s->raft, &c->blocks[0]);
    else if (c->full == NULL && c->current->inputs > 0)
        switch_block(c, s->raft);
    j->recorder = c;
    j->block = c->full;
    atomic_store(&c->written, false);
    c->taken = j->block != NULL;
}

static void recorder_work(void *job)
{
    struct recorder_job *j = job;

    j->err = write_block(j->recorder, j->block);
    atomic_store(&j->recorder->written, true);
}

static uint64_t inputs_of(const struct recording_block *b)
{
    return b != NULL ? b->inputs : 0;
}

/* Blocks that were filled meanwhile are dropped too: their inputs follow the lost ones. */
static void note_error(struct recorder *c, raft_time now, int err)
{
    if (c->err == 0)
        log_warn("recording paused: file=%s error=\"%s\"", recording_file_path(c->file), err_text(err));
    c->err = err;
    c->left_out += inputs_of(c->full) + inputs_of(c->next) + inputs_of(c->current);
    c->full = c->next = c->current = NULL;
    c->look_at = now + RETRY_MS;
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
    c->full = c->next;
    c->next = NULL;
    c->wants_state = c->wants_state || recording_file_is_full(c->file);
    if (c->left_out > 0)
        log_warn("recording resumed: file=%s inputs-left-out=%llu", recording_file_path(c->file),
                 (unsigned long long)c->left_out);
    c->left_out = 0;
    if (c->current == NULL)
        begin_block(c, s->raft, j->block);
}

const struct task_ops recorder_ops = {
    .name = "recorder",
    .job_new = recorder_job_new,
    .job_free = free,
    .due = recorder_due,
    .take = recorder_take,
    .work = recorder_work,
    .done = recorder_done,
};

/* ---- open, close, abort ---- */

/* Usually the thread that fails holds the lock. If not, a block may be inconsistent, and a replay
 * skips it. */
static void on_abort(int number)
{
    struct recorder *c = atomic_exchange(&active_recorder, NULL);

    if (c != NULL) {
        for (unsigned i = 0; i < 1000 && c->taken && !atomic_load(&c->written); i++)
            (void)nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
        if (!c->taken)
            (void)write_block(c, c->full);
        (void)write_block(c, c->next);
        (void)write_block(c, c->current);
    }
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

int recorder_open(struct shared *s, const char *path, uint64_t max_bytes, struct why *why)
{
    struct recorder *c = NULL;
    struct recording_file *file = NULL;
    int err = recording_file_open(path, max_bytes, &file, why);

    if (err != 0)
        return err;
    c = xcalloc(1, sizeof *c);
    c->shared = s;
    c->file = file;
    c->run = clock_random();
    bytes_init(&c->members, MEMBERS_SIZE_MAX);
    for (unsigned i = 0; i < 2; i++)
        c->blocks[i].data = c->data[i];
    begin_block(c, s->raft, &c->blocks[0]);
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
    (void)write_block(c, c->full);
    (void)write_block(c, c->next);
    c->full = NULL;
    if (c->current != NULL) {
        switch_block(c, s->raft); /* the empty block behind it has the hash of the final state */
        (void)write_block(c, c->full);
        (void)write_block(c, c->current);
    }
    recording_file_close(c->file);
    bytes_clear(&c->members);
    free(c);
    s->recorder = NULL;
}
