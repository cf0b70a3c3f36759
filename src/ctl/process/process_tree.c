/* The search for a job's processes in /proc, and their end. */
#include "ctl/process/process_tree.h"

#include <dirent.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "ctl/limits.h"

#define STAT_MAX_BYTES 1024 /* holds the fields of /proc/PID/stat up to the time of the start */

struct process {
    pid_t id, parent, group, session;
    unsigned long long started; /* in ticks; it tells this process from a later one with its id */
    bool is_zombie;
};

/* ---- lists of processes, as arrays in a struct bytes ---- */

static size_t count_of(const struct bytes *list)
{
    return list->size / sizeof(struct process);
}

static const struct process *process_at(const struct bytes *list, size_t i)
{
    return (const struct process *)list->data + i;
}

static const struct process *find(const struct bytes *list, pid_t id)
{
    for (size_t i = 0; i < count_of(list); i++)
        if (process_at(list, i)->id == id)
            return process_at(list, i);
    return NULL;
}

/* ---- /proc ---- */

/* The line is that of proc(5). The name in its parentheses may have any characters. */
static bool parse_stat(const char *line, struct process *p)
{
    const char *after_name = strrchr(line, ')');
    char state = '\0';

    if (after_name == NULL)
        return false;
    if (sscanf(after_name, ") %c %d %d %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %llu", &state,
               &p->parent, &p->group, &p->session, &p->started) != 5)
        return false;
    p->is_zombie = state == 'Z';
    return true;
}

/* False: `name` is no process, or that has ended. */
static bool read_process(const char *name, struct process *p)
{
    char path[sizeof "/proc/2147483647/stat"];
    char line[STAT_MAX_BYTES] = "";
    uint64_t id = 0;

    if (text_u64(name, INT_MAX, &id) != 0)
        return false;
    p->id = (pid_t)id;
    snprintf(path, sizeof path, "/proc/%d/stat", p->id);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    size_t size = fread(line, 1, sizeof line - 1, file);
    fclose(file);
    line[size] = '\0';
    return parse_stat(line, p);
}

/* The /proc of another namespace has other ids, with which a signal would reach unrelated
 * processes. */
static bool proc_has_our_ids(void)
{
    char self[sizeof "2147483647"] = "";
    uint64_t id = 0;

    if (readlink("/proc/self", self, sizeof self - 1) < 0)
        return false;
    return text_u64(self, INT_MAX, &id) == 0 && (pid_t)id == getpid();
}

static void list_all(struct bytes *all)
{
    DIR *proc = proc_has_our_ids() ? opendir("/proc") : NULL;

    if (proc == NULL)
        return;
    for (const struct dirent *entry = readdir(proc); entry != NULL; entry = readdir(proc)) {
        struct process p = {};

        if (read_process(entry->d_name, &p))
            bytes_append(all, &p, sizeof p);
    }
    closedir(proc);
}

/* A child of this process can be found without /proc. */
static void list_child(struct bytes *all, pid_t child)
{
    siginfo_t info = {};

    if (waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) != 0)
        return;
    const struct process p = {.id = child, .group = getpgid(child), .is_zombie = info.si_pid != 0};
    bytes_append(all, &p, sizeof p);
}

/* ---- the family ---- */

void process_tree_init(struct process_tree *f, pid_t job)
{
    f->job = job;
    bytes_init(&f->processes, BYTES_NO_LIMIT);
}

void process_tree_clear(struct process_tree *f)
{
    bytes_clear(&f->processes);
}

static bool belongs(const struct process_tree *f, const struct bytes *found, const struct process *p)
{
    const struct process *known = find(&f->processes, p->id);

    if (p->id == f->job || p->session == f->job)
        return true;
    if (known != NULL && known->started == p->started)
        return true;
    return find(found, p->parent) != NULL;
}

/* Ids wrap around, so a child may come before its parent, and is then found by a further pass. */
static void look(struct process_tree *f)
{
    struct bytes found = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t all = {.limit = BYTES_NO_LIMIT};
    size_t count_before = 0;

    list_all(&all);
    if (find(&all, f->job) == NULL)
        list_child(&all, f->job);
    do {
        count_before = count_of(&found);
        for (size_t i = 0; i < count_of(&all); i++) {
            const struct process *p = process_at(&all, i);

            if (find(&found, p->id) == NULL && belongs(f, &found, p))
                bytes_append(&found, p, sizeof *p);
        }
    } while (count_of(&found) > count_before);
    bytes_clear(&f->processes);
    f->processes = found;
}

static void signal_outside_group(const struct process_tree *f, pid_t group, int signal)
{
    for (size_t i = 0; i < count_of(&f->processes); i++) {
        const struct process *p = process_at(&f->processes, i);

        if (p->group != group)
            kill(p->id, signal);
    }
}

/* If the job leads a group, that gets the signal as a whole, which no fork escapes and which needs
 * no /proc. The look comes first, because a parent that has ended names no children. */
void process_tree_signal(struct process_tree *f, int signal)
{
    look(f);
    kill(-f->job, signal);
    signal_outside_group(f, f->job, signal);
}

void process_tree_signal_other_groups(struct process_tree *f, int signal)
{
    look(f);
    signal_outside_group(f, getpgrp(), signal);
}

static bool had_ended_at_last_poll(const struct process_tree *f)
{
    for (size_t i = 0; i < count_of(&f->processes); i++) {
        const struct process *p = process_at(&f->processes, i);
        bool is_in_reach = kill(p->id, 0) == 0;

        if (is_in_reach && !p->is_zombie)
            return false;
    }
    return true;
}

/* The signal 0 is none. */
static bool signal_until_end(struct process_tree *f, int signal, uint64_t limit_ms)
{
    uint64_t until_ms = clock_now_ms() + limit_ms;

    for (;;) {
        process_tree_signal(f, signal);
        if (had_ended_at_last_poll(f))
            return true;
        if (clock_now_ms() >= until_ms)
            return false;
        usleep(PROCESS_TREE_POLL_US);
    }
}

bool process_tree_await_end(struct process_tree *f, uint64_t limit_ms)
{
    return signal_until_end(f, 0, limit_ms);
}

bool process_tree_kill(struct process_tree *f)
{
    return signal_until_end(f, SIGKILL, PROCESS_TREE_KILL_LIMIT_MS);
}

/* ---- the children of a subreaper ---- */

/* Replaces *children with the current children, and signals those that were not in the list. A
 * child that has just exited is still listed, because the scan may have missed its orphans. */
static void signal_new_children(struct bytes *children, int signal)
{
    struct bytes current = {.limit = BYTES_NO_LIMIT};
    bytes_auto_t all = {.limit = BYTES_NO_LIMIT};

    list_all(&all);
    for (size_t i = 0; i < count_of(&all); i++) {
        const struct process *p = process_at(&all, i);

        if (p->parent != getpid())
            continue;
        if (find(children, p->id) != NULL || kill(p->id, signal) == 0)
            bytes_append(&current, p, sizeof *p);
        waitpid(p->id, NULL, WNOHANG);
    }
    bytes_clear(children);
    *children = current;
}

bool process_tree_reap_children(int signal, uint64_t limit_ms)
{
    const uint64_t until_ms = clock_now_ms() + limit_ms;
    bytes_auto_t children = {.limit = BYTES_NO_LIMIT};

    signal_new_children(&children, signal);
    while (children.size > 0 && clock_now_ms() < until_ms) {
        usleep(PROCESS_TREE_POLL_US);
        signal_new_children(&children, signal);
    }
    return children.size == 0;
}
