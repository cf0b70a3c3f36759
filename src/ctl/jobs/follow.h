/* follow.h -- repeats an update whenever keys under some prefixes may have changed, for run
 * -restart and export -follow.
 *
 * An update runs in a child process, so it may block, and may exit on an error like any subcommand.
 * If the first update fails, raftctl exits with its status. Later failures are reported once and
 * retried. An update also runs when nothing has changed, so the caller has to compare. */
#ifndef CTL_JOBS_FOLLOW_H
#define CTL_JOBS_FOLLOW_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"
#include "ctl/ctl.h"

struct follow {
    /* The caller sets these fields, and zeroes the others. */
    struct ctl *ctl;
    const char *const *prefixes; /* as typed */
    int prefix_count;
    void (*update)(struct follow *f);
    sigset_t signals; /* to be returned as events; they remain blocked after follow_close */

    bool has_succeeded;  /* at least once */
    struct bytes output; /* from follow_output in the last update, even if that failed */

    pid_t *watchers; /* one per prefix; 0: not running */
    pid_t updater;   /* 0: not running */
    int output_fd, messages_fd;
    struct bytes messages; /* standard error of the last update */
    int last_status;
    uint64_t due_ms; /* start of the next update; UINT64_MAX: none is needed */
    uint64_t retry_ms;
};

struct follow_event {
    enum { FOLLOW_UPDATED, FOLLOW_FAILED, FOLLOW_SIGNAL, FOLLOW_CHILD_EXITED } kind;
    siginfo_t signal; /* FOLLOW_SIGNAL */
    pid_t child;      /* FOLLOW_CHILD_EXITED: a job, or an orphan if raftctl is process 1 */
    int exit_status;  /* of that child */
};

void follow_open(struct follow *f);
/* Waits for an event. After FOLLOW_UPDATED or FOLLOW_FAILED, no update runs until the next call. */
struct follow_event follow_next(struct follow *f);
/* For the update: sends data to `output` in the parent process. */
void follow_output(const struct follow *f, struct view data);
void follow_close(struct follow *f);

#endif
