/* The subcommand lock. A lock is a key with a time to live. raftctl creates it, renews it while the
 * job runs, and deletes it. The job must be dead before the key can expire. */
#include <err.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/visible.h"
#include "ctl/jobs/lock_guard.h"
#include "ctl/jobs/lock_ticket.h"
#include "ctl/limits.h"
#include "ctl/process/job.h"
#include "ctl/process/process_tree.h"
#include "wire/lock_key.h"

#define VALUE_MAX 128

/* Moments, in tenths of the time to live after a renewal was sent. The leader starts its countdown
 * when the renewal arrives, which is later, so the key cannot expire before EXPIRES_AT. */
enum moment {
    RENEW_AT = 2,         /* the next renewal begins */
    FIRST_GIVE_UP_AT = 5, /* the renewal before the job's start is not tried again */
    LATEST_START_AT = 6,  /* after this, too little time is left to start the job */
    GIVE_UP_AT = 8,       /* the lock counts as lost, and the job gets SIGTERM */
    KILL_AT = 9,          /* the job gets SIGKILL */
    EXPIRES_AT = 10
};
#define ATTEMPT_TENTHS 2                      /* for one server, so that others can be asked too */
#define GRACE_TENTHS   (KILL_AT - GIVE_UP_AT) /* between SIGTERM and SIGKILL */

struct lock {
    struct client *client;
    /* The key is percent-encoded. The value names this process, and is unique. */
    char key[sizeof LOCK_KEY_PREFIX + OPERAND_ENCODED_MAX];
    char value[VALUE_MAX];
    uint64_t tenth_ms;   /* of the time to live */
    uint64_t etag;       /* of the key when it was last read; 0: there was no key */
    uint64_t renewed_ms; /* when the last renewal that succeeded was sent */
    bool is_lost;
    bool is_fair;
    struct lock_ticket ticket; /* used only if `is_fair` */
};

static uint64_t tenths_ms(const struct lock *lock, unsigned tenths)
{
    return tenths * lock->tenth_ms;
}

static uint64_t time_of(const struct lock *lock, enum moment moment)
{
    return lock->renewed_ms + tenths_ms(lock, moment);
}

static void lock_init(struct lock *lock, struct ctl *ctl)
{
    struct operand name = operand_parse(ctl->args.operands[0]);
    uint64_t ttl_ms = ctl->args.ttl_ms.is_given ? ctl->args.ttl_ms.value : LOCK_DEFAULT_TTL_MS;
    char host[HOST_NAME_MAX + 1] = "";

    *lock = (struct lock){.client = &ctl->client, .tenth_ms = ttl_ms / EXPIRES_AT, .is_fair = ctl->args.fair};
    snprintf(lock->key, sizeof lock->key, LOCK_KEY_PREFIX "%s", name.encoded);
    operand_clear(&name);
    gethostname(host, sizeof host);
    snprintf(lock->value, sizeof lock->value, "%s, process %d, %016" PRIx64, host, getpid(), clock_random());
    lock->ticket = (struct lock_ticket){
        .client = lock->client,
        .lock_key = lock->key,
        .value = lock->value,
        .id = clock_random(),
        .ttl_ms = ttl_ms,
    };
}

/* Sends the request, and clears it. */
static enum outcome ask(struct lock *lock, struct request *r)
{
    const enum outcome outcome = client_request(lock->client, r);

    http_request_clear(&r->http);
    return outcome;
}

/* ---- taking the lock ---- */

/* This read goes on after the deadline. Otherwise raftctl might end without knowing that it has the
 * lock, which would stay taken until it expires. */
static enum outcome read_after_create(struct lock *lock, uint64_t deadline_ms)
{
    uint64_t least_deadline_ms = clock_now_ms() + CLIENT_RESPONSE_MS;
    struct request get = {.http.limit_ms = CLIENT_RESPONSE_MS, .deadline_ms = MAX(deadline_ms, least_deadline_ms)};

    http_set_path(&get.http, "/db/%s", lock->key);
    return ask(lock, &get);
}

/* Creates the key unless it exists, and reads it. Even an unknown outcome is no failure here: the
 * value is unique, so the read tells who has the lock. */
static enum outcome create_and_read(struct lock *lock, uint64_t deadline_ms)
{
    struct request put = {
        .http = {.method = "PUT", .body = view_of_text(lock->value), .limit_ms = CLIENT_RESPONSE_MS},
        .at_most_once = true,
        .deadline_ms = deadline_ms,
    };

    http_set_path(&put.http, "/db/%s?ttl=%" PRIu64 "ms", lock->key, tenths_ms(lock, EXPIRES_AT));
    http_set_if_absent(&put.http);
    enum outcome outcome = ask(lock, &put);
    if (outcome == OUTCOME_REFUSED || outcome == OUTCOME_NOT_APPLIED)
        return outcome;
    if (outcome == OUTCOME_UNKNOWN)
        client_next_server(lock->client);
    return read_after_create(lock, deadline_ms);
}

/* The member answers when the key has changed, or with 304 after a time that is shorter than
 * CLIENT_RESPONSE_MS. */
static enum outcome read_after_change(struct lock *lock, uint64_t deadline_ms)
{
    struct request get = {.http.limit_ms = CLIENT_RESPONSE_MS, .deadline_ms = deadline_ms};
    const uint64_t wait_ms = lock->is_fair ? lock_ticket_wait_ms(&lock->ticket) : LOCK_POLL_MS;

    http_set_path(&get.http, "/db/%s?wait=%" PRIu64 "ms", lock->key, wait_ms);
    http_set_if_none_match(&get.http, lock->etag);
    return ask(lock, &get);
}

static void note_holder(struct why *holder, const struct bytes *value)
{
    struct view rest = value->size > 0 ? bytes_view(value) : view_of_text("");

    *holder = visible_message(text_cut(&rest, '\n'));
}

/* Returns OUTCOME_DONE when the key has our value, and OUTCOME_UNMET if the time has ended behind
 * other waiters. *holder names the last other holder. */
static enum outcome contend(struct lock *lock, uint64_t deadline_ms, struct why *holder)
{
    const struct client *client = lock->client;

    for (;;) {
        enum outcome outcome = OUTCOME_DONE;

        if (lock->is_fair)
            outcome = lock_ticket_await_turn(&lock->ticket, deadline_ms);
        if (outcome != OUTCOME_DONE)
            return outcome;
        if (lock->etag != 0)
            outcome = read_after_change(lock, deadline_ms);
        else
            outcome = create_and_read(lock, deadline_ms);
        if (outcome != OUTCOME_DONE && outcome != OUTCOME_UNMET)
            return outcome;
        lock->etag = client->response.etag;
        if (client->response.status != HTTP_OK) /* the key is gone, or has not changed */
            continue;
        if (view_equal(bytes_view(&client->body), view_of_text(lock->value)))
            return OUTCOME_DONE;
        note_holder(holder, &client->body);
    }
}

/* Returns when the key has our value, and ends the process if that is not so within -timeout. */
static void acquire(struct lock *lock)
{
    struct why holder = {};

    if (lock->is_fair)
        lock_ticket_open(&lock->ticket);
    const enum outcome outcome = contend(lock, clock_now_ms() + lock->client->options.timeout_ms, &holder);
    if (lock->is_fair)
        lock_ticket_close(&lock->ticket);
    if (outcome == OUTCOME_DONE)
        return;
    if (outcome == OUTCOME_UNMET)
        errx(EXIT_NOT_APPLIED, "%s has earlier waiters: increase -timeout to wait longer", lock->key);
    if (outcome == OUTCOME_NOT_APPLIED && lock->etag != 0)
        errx(EXIT_NOT_APPLIED, "%s is held by %s", lock->key, holder.text);
    client_exit(lock->client, outcome);
}

/* ---- holding it ---- */

/* The condition keeps the request from touching the key of a later holder. */
static enum outcome ask_as_holder(struct lock *lock, const char *method, uint64_t deadline_ms)
{
    uint64_t attempt_ms = tenths_ms(lock, ATTEMPT_TENTHS);
    struct request r = {
        .http = {.method = method, .limit_ms = MIN(attempt_ms, CLIENT_RESPONSE_MS)},
        .deadline_ms = deadline_ms,
    };

    http_set_path(&r.http, "/db/%s", lock->key);
    http_set_if_match(&r.http, lock->etag);
    return ask(lock, &r);
}

static enum outcome renew(struct lock *lock, uint64_t deadline_ms)
{
    const uint64_t sent_ms = clock_now_ms();
    const enum outcome outcome = ask_as_holder(lock, "PATCH", deadline_ms);

    if (outcome == OUTCOME_DONE)
        lock->renewed_ms = sent_ms;
    return outcome;
}

/* Taking the lock may have used up any part of its time, so the job begins with a renewal. */
static bool renew_before_start(struct lock *lock)
{
    if (renew(lock, clock_now_ms() + tenths_ms(lock, FIRST_GIVE_UP_AT)) != OUTCOME_DONE)
        return false;
    return clock_now_ms() <= time_of(lock, LATEST_START_AT);
}

static void note_loss(struct lock *lock, const char *why)
{
    if (!lock->is_lost)
        warnx("%s is lost: %s", lock->key, why);
    lock->is_lost = true;
}

/* From that moment on, the guard may have killed the job. */
static void check_in_time(struct lock *lock, uint64_t kill_at_ms)
{
    if (clock_now_ms() >= kill_at_ms)
        note_loss(lock, "raftctl was paused for too long to renew it; use a longer -ttl");
}

/* The job's status remains for waitpid. */
static bool has_exited(pid_t job)
{
    siginfo_t info = {};

    return waitid(P_PID, (id_t)job, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid == job;
}

/* Renews the lock, and tells the guard when to kill the job. Stops the job if the lock is lost. */
static void keep(struct lock *lock, struct process_tree *family, const struct lock_guard *guard)
{
    const uint64_t kill_at_ms = time_of(lock, KILL_AT);
    const enum outcome outcome = renew(lock, time_of(lock, GIVE_UP_AT));

    if (outcome == OUTCOME_DONE && !lock_guard_set(guard, time_of(lock, KILL_AT)))
        note_loss(lock, "its guard cannot be told of the renewal");
    check_in_time(lock, kill_at_ms);
    if (outcome != OUTCOME_UNMET && has_exited(family->job)) /* it has not needed this renewal */
        return;
    if (outcome != OUTCOME_DONE)
        note_loss(lock, lock->client->response.why.text);
    if (!lock->is_lost)
        return;
    const uint64_t end_of_grace_ms = clock_now_ms() + tenths_ms(lock, GRACE_TENTHS);
    lock_guard_set(guard, MIN(end_of_grace_ms, kill_at_ms));
    process_tree_signal(family, SIGTERM);
}

/* Waits until `until_ms` or for one signal. SIGCHLD ends the wait; any other is for the job. */
static void pass_on_signal(struct process_tree *family, uint64_t until_ms)
{
    uint64_t now_ms = clock_now_ms();
    uint64_t wait_ms = until_ms > now_ms ? until_ms - now_ms : 0;
    const struct timespec limit = clock_timespec(wait_ms * 1000);
    sigset_t all;

    sigfillset(&all);
    int caught = sigtimedwait(&all, NULL, &limit);
    if (caught > 0 && caught != SIGCHLD)
        process_tree_signal(family, caught);
}

/* Keeps the lock and passes signals on until the job has ended. Returns the job's exit status. */
static int supervise(struct lock *lock, struct process_tree *family, const struct lock_guard *guard)
{
    int status = 0;

    while (waitpid(family->job, &status, WNOHANG) == 0) {
        if (lock->is_lost) {
            pass_on_signal(family, clock_now_ms() + tenths_ms(lock, GRACE_TENTHS));
            continue;
        }
        pass_on_signal(family, time_of(lock, RENEW_AT));
        if (clock_now_ms() >= time_of(lock, RENEW_AT))
            keep(lock, family, guard);
    }
    check_in_time(lock, time_of(lock, KILL_AT));
    return job_exit_status(status);
}

/* The deletion cannot show a loss: if its response is lost, the retry finds the key gone too. So a
 * renewal comes first, which unlike a read is exempt from rate limits. If the cluster answers
 * neither, the lock counts as held, because the job has ended before the key could expire, and a
 * failure would make a script repeat the job. */
static void release(struct lock *lock)
{
    const struct client *client = lock->client;
    const uint64_t deadline_ms = clock_now_ms() + MIN(client->options.timeout_ms, tenths_ms(lock, EXPIRES_AT));
    const enum outcome renewal = ask_as_holder(lock, "PATCH", deadline_ms);
    const enum outcome outcome = renewal != OUTCOME_UNMET ? ask_as_holder(lock, "DELETE", deadline_ms) : renewal;

    if (renewal != OUTCOME_DONE && outcome == OUTCOME_UNMET)
        note_loss(lock, "its key was deleted or overwritten");
    if (outcome != OUTCOME_DONE && outcome != OUTCOME_UNMET)
        warnx("%s remains locked until it expires: %s", lock->key, client->response.why.text);
}

/* A signal must not end raftctl while it has the lock: pass_on_signal takes it for the job. */
static void block_signals(void)
{
    sigset_t all;

    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
}

int run_lock(struct ctl *ctl)
{
    struct lock lock;
    struct process_tree family;
    struct lock_guard guard;

    lock_init(&lock, ctl);
    acquire(&lock);
    block_signals();
    if (!renew_before_start(&lock))
        errx(EXIT_NOT_APPLIED, "%s was lost before the command began: %s", lock.key, ctl->client.response.why.text);
    job_set_key(lock.key, lock.etag);
    pid_t job = job_start(ctl->args.command, environ, JOB_IN_OWN_SESSION);
    if (job == JOB_NOT_STARTED) {
        release(&lock);
        return EXIT_NO_COMMAND;
    }
    lock_guard_open(&guard, job, time_of(&lock, KILL_AT));
    process_tree_init(&family, job);
    int status = supervise(&lock, &family, &guard);
    bool has_ended = process_tree_kill(&family); /* the job's children must not outlast the lock */
    process_tree_clear(&family);
    lock_guard_close(&guard);
    if (has_ended)
        release(&lock);
    else
        note_loss(&lock, "it will expire although a process of the command has not exited");
    if (!lock.is_lost)
        return status;
    warnx("%s ended with status %d, but may have been interrupted or have run without the lock: check its work",
          ctl->args.command[0], status);
    return EXIT_LOCK_LOST;
}
