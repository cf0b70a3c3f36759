/* children.h -- the member processes of raftd dev, and their logs. These functions number the
 * members from 0: a is 0, b is 1, and so on. File names count from 1, as in
 * scripts/lib/members.sh: member a has node.1, node.1.log and node.1.pid.
 *
 * Any thread may call these functions. A function that fails returns ERR_INVALID, and sets *why to
 * a message that is meant to be printed after the member's name. */
#ifndef DEV_CHILDREN_H
#define DEV_CHILDREN_H

#include <pthread.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"
#include "dev/limits.h"
#include "dev/observer.h"

#define CLEAR_LINE "\r\033[K"

enum child_state { CHILD_ABSENT, CHILD_STOPPED, CHILD_RUNNING, CHILD_PAUSED };

struct child {
    unsigned number;
    enum child_state state;
    pid_t pid;          /* valid while the member is running or paused */
    long printed_bytes; /* bytes of the member's log file that have been printed */
};

struct children {
    const char *dir;
    uint16_t first_port;
    char prompt[80]; /* repeats the URLs, because log lines scroll the help out of view */
    bool terminal;   /* true if the output has colours and a prompt */
    /* The thread that observes the members. NULL if they outlive this process (-detach). */
    struct observer *observer;

    pthread_mutex_t lock; /* guards `list` */
    struct child list[DEV_MEMBERS_MAX];
};

/* Starts a, b and c, and the members that an earlier run has added. Exits if a port is in use. */
void children_start_all(struct children *all);
/* Waits until the members have opened their ports. Exits if a member has exited. */
void children_await_ports(struct children *all);
/* Prints the new lines of each log, and reports the processes that have exited. */
void children_show_logs(struct children *all);
void children_say(const struct children *all, unsigned member, const char *line);

enum child_state children_state(struct children *all, unsigned member);
/* Starts a member's process. The process is killed when the calling thread ends. If the member is
 * not in the cluster yet (CHILD_ABSENT), it joins the cluster. */
enum err children_start(struct children *all, unsigned member, struct why *why);
/* Sends the signal `number` to a member. For SIGKILL and SIGTERM, waits until the process exits. */
enum err children_signal(struct children *all, unsigned member, int number, struct why *why);
/* Kills a member that the cluster has removed, and deletes its data directory. */
enum err children_delete(struct children *all, unsigned member, struct why *why);

#endif
