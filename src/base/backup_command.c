#include "base/backup_command.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"

/* When one end of a pipe is closed, the kernel signals the owner of the other (O_ASYNC). raftd
 * holds both, so its exit kills the group, whichever is closed first. PR_SET_PDEATHSIG would kill a
 * script, but not the upload that it runs. Group 0 disarms the pipe. */
static void set_lifeline(const int ends[2], pid_t group)
{
    for (int i = 0; i < 2; i++) {
        (void)fcntl(ends[i], F_SETOWN, -group);
        (void)fcntl(ends[i], F_SETSIG, SIGKILL);
        (void)fcntl(ends[i], F_SETFL, O_ASYNC);
    }
}

/* Returns an errno. The threads of raftd block all signals, and it ignores one: a program would
 * inherit both. */
static int spawn(const struct backup_command *c, const char *argument, int output, pid_t *pid)
{
    char *words[] = {xstrdup(c->program), xstrdup(argument), NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    int error = 0;

    sigemptyset(&none);
    sigfillset(&all);
    CHECK(posix_spawnattr_init(&attributes) == 0);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &all);
    CHECK(posix_spawn_file_actions_init(&files) == 0);
    CHECK(posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO) == 0);
    CHECK(posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO) == 0);
    CHECK(posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0) == 0);
    CHECK(posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1) == 0);
    error = posix_spawnp(pid, words[0], &files, &attributes, words, environ);
    posix_spawn_file_actions_destroy(&files);
    posix_spawnattr_destroy(&attributes);
    free(words[0]);
    free(words[1]);
    return error;
}

static enum err explain_start(const struct backup_command *c, int error, struct why *why)
{
    const char *hint = "";

    if (error == ENOENT && strchr(c->program, ' ') != NULL)
        hint = " (it takes no arguments: put them into a script)";
    else if (error == ENOEXEC)
        hint = " (a script must begin with #!/bin/sh)";
    else if (error == ENOENT && strchr(c->program, '/') != NULL && access(c->program, F_OK) == 0)
        hint = " (this refers to the interpreter in its first line, which may have a Windows line ending)";
    return why_set(why, err_from_errno(error), "%.100s cannot be started: %s%s", c->program, strerror(error), hint);
}

static void forget(struct backup_command *c)
{
    set_lifeline(c->lifeline, 0);
    close(c->lifeline[0]);
    close(c->lifeline[1]);
    close(c->output);
    c->pid = 0;
}

enum err backup_command_start(struct backup_command *c, const char *file, struct why *why)
{
    char path[PATH_MAX]; /* absolute, so that it cannot pass for an option */

    if (realpath(file, path) == NULL)
        return why_set(why, err_from_errno(errno), "%s cannot be found: %s", file, strerror(errno));
    return backup_command_start_with(c, path, why);
}

enum err backup_command_start_with(struct backup_command *c, const char *argument, struct why *why)
{
    int ends[2] = {-1, -1};
    int error = 0;

    CHECK(c->pid == 0);
    if (pipe2(ends, O_CLOEXEC) != 0)
        return explain_start(c, errno, why);
    *c = (struct backup_command){.program = c->program,
                                 .limit_ms = c->limit_ms,
                                 .started_ms = clock_now_ms(),
                                 .lifeline = {-1, -1},
                                 .output = ends[0]};
    (void)fcntl(c->output, F_SETFL, O_NONBLOCK);
    error = pipe2(c->lifeline, O_CLOEXEC) == 0 ? spawn(c, argument, ends[1], &c->pid) : errno;
    close(ends[1]);
    if (error != 0) {
        forget(c);
        return explain_start(c, error, why);
    }
    set_lifeline(c->lifeline, c->pid);
    return 0;
}

static void note_character(struct backup_command *c, char character)
{
    const bool ends_line = character == '\n' || character == '\r';

    if (!ends_line && c->has_line_ended)
        memset(c->line, 0, sizeof c->line);
    c->has_line_ended = ends_line;
    if (ends_line)
        return;
    if (strlen(c->line) == sizeof c->line - 1)
        memmove(c->line, c->line + 1, sizeof c->line - 1);
    c->line[strlen(c->line)] = character;
}

static void read_output(struct backup_command *c)
{
    char piece[BACKUP_COMMAND_PIECE_BYTES];

    for (unsigned pieces = 0; pieces < BACKUP_COMMAND_PIECES_MAX; pieces++) {
        const ssize_t size = read(c->output, piece, sizeof piece);

        if (size <= 0)
            return;
        for (ssize_t i = 0; i < size; i++)
            note_character(c, piece[i]);
    }
}

static enum err explain_end(const struct backup_command *c, int status, struct why *why)
{
    char how[64];

    if (WIFEXITED(status) && WEXITSTATUS(status) == 0)
        return 0;
    if (WIFEXITED(status))
        snprintf(how, sizeof how, "exited with status %d", WEXITSTATUS(status));
    else if (c->is_killed)
        snprintf(how, sizeof how, "was killed after %" PRIu64 " s", c->limit_ms / 1000);
    else
        snprintf(how, sizeof how, "was terminated by signal %d", WTERMSIG(status));
    return why_set(why, ERR_REFUSED, "%.80s %s%s%s", c->program, how, c->line[0] != '\0' ? ": " : "", c->line);
}

enum err backup_command_poll(struct backup_command *c, struct why *why)
{
    int status = 0;
    const pid_t ended = waitpid(c->pid, &status, WNOHANG);
    const int error = errno;

    read_output(c);
    if (ended == 0 && clock_now_ms() > c->started_ms + c->limit_ms) {
        kill(-c->pid, SIGKILL);
        c->is_killed = true;
    }
    if (ended == 0)
        return ERR_AGAIN;
    forget(c);
    if (ended < 0)
        return why_set(why, ERR_INTERNAL, "the result of %.100s is not known: %s", c->program, strerror(error));
    return explain_end(c, status, why);
}

void backup_command_stop(struct backup_command *c)
{
    const uint64_t until_ms = clock_now_ms() + BACKUP_COMMAND_STOP_MS;

    if (c->pid == 0)
        return;
    kill(-c->pid, SIGKILL);
    while (waitpid(c->pid, NULL, WNOHANG) == 0 && clock_now_ms() < until_ms)
        usleep(1000);
    forget(c);
}
