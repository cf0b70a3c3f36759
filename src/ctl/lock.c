/* The verb lock, and the start of commands.
 * In tenths of the time to live since the last successful renewal was sent: the next one begins at
 * 2 and is given up at 8, with SIGTERM. SIGKILL follows at 9, before the key can expire. */
#include <errno.h>
#include <poll.h>
#include <spawn.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "ctl/ctl.h"

static char lock_key[1500];
static uint64_t lock_etag, tenth_ms;

pid_t start_command(const char *key, uint64_t etag, short flags)
{
    posix_spawnattr_t how;
    char number[24];
    pid_t job;

    snprintf(number, sizeof number, "%lu", etag);
    setenv("RAFTD_KEY", key, 1);
    setenv("RAFTD_ETAG", number, 1);
    signal(SIGCHLD, SIG_DFL);
    sighandler_t before = signal(SIGPIPE, SIG_DFL); /* libcurl ignores it */
    posix_spawnattr_init(&how);
    posix_spawnattr_setflags(&how, flags | POSIX_SPAWN_SETSIGMASK);
    if ((errno = posix_spawnp(&job, *command, NULL, &how, command, environ)) != 0) {
        warn("%s", *command);
        job = 0;
    }
    signal(SIGPIPE, before);
    return job;
}

/* The value is unique, so the write may be repeated: the read tells whose it is. Both are
 * completed even after -timeout, or the lock would stay taken without a command. */
static void acquire(void)
{
    uint64_t end = clock_now_ms() + timeout_ms;
    struct request get = {.limit_ms = ANSWER_MS};
    struct request put = {
        .method = "PUT", .header = "If-None-Match: *", .once = true, .deadline_ms = end, .limit_ms = ANSWER_MS};
    char host[HOST_NAME_MAX + 1] = "", me[128];
    struct why holder = {""};

    gethostname(host, sizeof host);
    snprintf(me, sizeof me, "%s, process %d, %016lx", host, getpid(), clock_random());
    put.body = view_of_text(me);
    do {
        enum outcome outcome = lock_etag == 0 ? ask(&put, "/db/%s?ttl=%lums", lock_key, 10 * tenth_ms) : DONE;

        snprintf(get.header, sizeof get.header, "If-None-Match: \"%lu\"", lock_etag);
        get.deadline_ms = lock_etag == 0 ? MAX(end, clock_now_ms() + ANSWER_MS) : end;
        turn += outcome == UNKNOWN;
        if (outcome <= UNMET || outcome == UNKNOWN)
            outcome = ask(&get, lock_etag == 0 ? "/db/%s" : "/db/%s?wait=5s", lock_key);
        if (outcome == NOT_APPLIED && lock_etag != 0)
            errx(NOT_APPLIED, "%s is held by %s", lock_key, holder.text);
        require(outcome == UNMET ? DONE : outcome);
        holder = answer.status == 200 ? answer.why : holder;
        lock_etag = answer.etag;
    } while (!view_equal(bytes_view(&body), put.body));
}

static bool ask_as_holder(const char *method, uint64_t deadline_ms)
{
    struct request r = {.method = method, .deadline_ms = deadline_ms, .limit_ms = MIN(2 * tenth_ms, ANSWER_MS)};

    snprintf(r.header, sizeof r.header, "If-Match: \"%lu\"", lock_etag);
    return ask(&r, "/db/%s", lock_key) == DONE;
}

/* The guard kills the job at the last time that it has read, or at the end of the pipe. It is a
 * process of its own, so that it does so even if raftctl hangs, is stopped or is killed. It has
 * another name, so that a signal for every raftctl spares it. */
static void start_guard(pid_t job, int times[2], uint64_t end)
{
    pid_t guard = pipe(times) == 0 ? fork() : -1;

    if (guard > 0)
        return;
    if (guard == 0 && setsid() > 0 && prctl(PR_SET_NAME, "lock-guard") == 0 && close(times[1]) == 0)
        for (uint64_t now; (now = clock_now_ms()) < end;)
            if (poll(&(struct pollfd){times[0], POLLIN, 0}, 1, (int)MIN(end - now, INT_MAX)) > 0 &&
                read(times[0], &end, sizeof end) <= 0)
                break;
    kill(-job, SIGKILL);
    if (guard < 0)
        err(LOCAL_ERROR, "cannot guard the command");
    _exit(0);
}

/* Renews the lock and passes signals on until the job has ended. Returns its status. */
static int supervise(pid_t job, uint64_t end, const sigset_t *signals)
{
    int times[2] = {-1, -1}, status = 0;
    bool held = true;

    start_guard(job, times, end);
    while (waitpid(job, &status, WNOHANG) == 0) {
        uint64_t now = clock_now_ms(), due = end - 7 * tenth_ms, ms = held ? MAX(due, now) - now : tenth_ms;
        int caught = sigtimedwait(signals, NULL, &(struct timespec){(time_t)(ms / 1000), (long)(ms % 1000 * 1000000)});
        uint64_t sent = clock_now_ms();

        if (caught > 0 && caught != SIGCHLD)
            kill(-job, caught);
        if (!held || sent < due)
            continue;
        held = ask_as_holder("PATCH", end - tenth_ms);
        end = held ? sent + 9 * tenth_ms : MIN(end, clock_now_ms() + tenth_ms);
        if (write(times[1], &end, sizeof end) < 0 || !held) {
            kill(-job, SIGTERM);
            warnx("%s is lost: %s", lock_key, answer.why.text);
        }
    }
    kill(-job, SIGKILL); /* its children must not outlast the lock */
    close(times[1]);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

void run_lock(void)
{
    sigset_t signals;

    snprintf(lock_key, sizeof lock_key, "lock/%s", in_url(words[1]));
    tenth_ms = (ttl_ms ? ttl_ms : 30000) / 10;
    acquire();
    sigfillset(&signals);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    uint64_t sent = clock_now_ms();
    if (!ask_as_holder("PATCH", sent + 5 * tenth_ms) || clock_now_ms() > sent + 6 * tenth_ms)
        errx(NOT_APPLIED, "%s was lost before the command began: %s", lock_key, answer.why.text);
    pid_t job = start_command(lock_key, lock_etag, POSIX_SPAWN_SETSID);
    exit_status = job != 0 ? supervise(job, sent + 9 * tenth_ms, &signals) : NO_COMMAND;
    if (!ask_as_holder("DELETE", clock_now_ms() + MIN(timeout_ms, 10 * tenth_ms)) && answer.status / 100 != 4)
        warnx("%s stays until it expires: %s", lock_key, answer.why.text);
}
