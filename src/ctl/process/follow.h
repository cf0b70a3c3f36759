/* follow.h -- runs the caller's `update` callback whenever keys under some prefixes may have
 * changed. raftctl run -restart and raftctl export -follow use it.
 *
 * An "update" is one call of that callback. It runs in a child process, so it may block, and may
 * exit on an error like any subcommand. If the first update fails, raftctl exits with its status.
 * Later failures are reported once and retried. An update may also run although no key has changed,
 * so the caller must detect changes by comparing the results. */
#ifndef CTL_PROCESS_FOLLOW_H
#define CTL_PROCESS_FOLLOW_H

#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "ctl/ctl.h"
#include "ctl/process/mirror.h"

struct follow {
    /* The caller sets these fields, and zeroes the others. */
    struct ctl *ctl;
    const char *const *prefixes; /* as the user entered them */
    int prefix_count;
    void (*update)(struct follow *f);
    /* If it is set, the watcher of the only prefix keeps it current, for updates to read. */
    struct mirror *mirror;
    /* Signals that follow_next must report to the caller. They remain blocked after
     * follow_close. */
    sigset_t signals;

    bool has_succeeded; /* true once an update has succeeded */
    /* The data that the last update passed to follow_output, even if that update failed. */
    struct bytes output;

    pid_t *watchers; /* for each prefix, the process that watches it, or 0 */
    pid_t updater;   /* the process that runs the update; 0 if none is running */
    int output_fd, messages_fd;
    struct bytes messages; /* standard error of the last update */
    int last_status;
    uint64_t due_ms; /* when the next update starts; JOB_NO_DEADLINE if none is needed */
    uint64_t retry_ms;
    /* The random delay of the next update (-splay). It is drawn once for each update: with a draw
     * for each change, the shortest would win, and a burst of changes would defeat the splay. */
    uint64_t splay_ms;
};

struct follow_event {
    enum { FOLLOW_UPDATED, FOLLOW_FAILED, FOLLOW_SIGNAL, FOLLOW_CHILD_EXITED } kind;
    siginfo_t signal; /* set for FOLLOW_SIGNAL */
    /* For FOLLOW_CHILD_EXITED, the process that has exited. It is the user's command, or an orphan
     * that raftctl has adopted as process 1 of a container. */
    pid_t child;
    int exit_status; /* the exit status of `child` */
};

void follow_open(struct follow *f);
/* Waits for an event. After FOLLOW_UPDATED or FOLLOW_FAILED, no update runs until the next call.
 * Pending signals are reported before the exit of a child, to which they may still apply. */
struct follow_event follow_next(struct follow *f);
/* Requests an update no later than `due_ms`. The next update cancels the request. */
void follow_update_at(struct follow *f, uint64_t due_ms);
/* Sends data from an update's child process to the parent, which finds it in f->output. Call it
 * from the `update` callback. */
void follow_output(const struct follow *f, struct view data);
void follow_close(struct follow *f);

#endif
