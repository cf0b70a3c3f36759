#include "dev/children.h"

#include <errno.h>
#include <error.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/address.h"
#include "net/dev_channel.h"
#include "net/socket.h"
#include "store/disk/file.h"

/* Escape sequences of the terminal. */
#define COLOUR    "\033[%dm"
#define NO_COLOUR "\033[m"
enum colour { GREEN = 32, YELLOW, BLUE, MAGENTA, CYAN };

/* ---- files and ports ---- */

static struct path path_of(const struct children *all, const struct child *c, const char *suffix)
{
    char name[32];

    snprintf(name, sizeof name, "/node.%u%s", c->number + 1, suffix);
    return path_add(all->dir, name);
}

static bool has_file(const struct children *all, const struct child *c, const char *suffix)
{
    return access(path_of(all, c, suffix).text, F_OK) == 0;
}

static FILE *open_file(const struct children *all, const struct child *c, const char *suffix, const char *mode)
{
    const struct path path = path_of(all, c, suffix);
    FILE *file = fopen(path.text, mode);

    if (file == NULL)
        error(EXIT_FAILURE, errno, "cannot open %s", path.text);
    return file;
}

static uint16_t port_of(const struct children *all, const struct child *c)
{
    return (uint16_t)(all->first_port + c->number);
}

static bool port_is_open(uint16_t port)
{
    const struct address at = {.host = "localhost", .port = port};
    int fd = -1;

    if (socket_connect(&at, socket_wait_for(DEV_CONNECT_MS, -1), &fd) != 0)
        return false;
    socket_close(fd);
    return true;
}

/* The process that an earlier raftd dev started for this member; 0: none is known. */
static pid_t read_pid(const struct children *all, const struct child *c)
{
    FILE *file = open_file(all, c, ".pid", "a+e");
    char text[16] = "";
    pid_t pid = 0;

    if (fgets(text, sizeof text, file) != NULL)
        pid = (pid_t)strtol(text, NULL, 10);
    fclose(file);
    return pid;
}

/* ---- states and logs ---- */

static bool has_process(const struct child *c)
{
    return c->state == CHILD_RUNNING || c->state == CHILD_PAUSED;
}

static void change_state(const struct children *all, struct child *c, enum child_state state, enum action_type cause)
{
    if (all->observer != NULL && c->state != state)
        observer_announce(all->observer, (struct action){.type = cause, .member = c->number});
    c->state = state;
}

enum child_state children_state(struct children *all, unsigned member)
{
    pthread_mutex_lock(&all->lock);
    const enum child_state state = all->list[member].state;

    pthread_mutex_unlock(&all->lock);
    return state;
}

void children_say(const struct children *all, unsigned member, const char *line)
{
    static const enum colour colours[DEV_MEMBERS_MAX] = {CYAN, YELLOW, MAGENTA, GREEN, BLUE};
    const int length = (int)strcspn(line, "\n");

    if (all->terminal)
        printf(CLEAR_LINE COLOUR "%c | %.*s" NO_COLOUR "\n%s", (int)colours[member], 'a' + member, length, line,
               all->prompt);
    else
        printf("%c | %.*s\n", 'a' + member, length, line);
}

/* `wait_options` are those of waitpid. */
static void show_log(const struct children *all, struct child *c, int wait_options)
{
    const bool ended = waitpid(c->pid, NULL, wait_options) == c->pid;
    FILE *log = open_file(all, c, ".log", "a+e");
    char line[2048];

    (void)fseek(log, c->printed_bytes, SEEK_SET);
    while (fgets(line, sizeof line, log) != NULL) {
        children_say(all, c->number, line);
        c->printed_bytes = ftell(log);
    }
    fclose(log);
    if (ended) {
        change_state(all, c, CHILD_STOPPED, ACTION_EXIT);
        children_say(all, c->number, "the process has exited");
    }
}

void children_show_logs(struct children *all)
{
    pthread_mutex_lock(&all->lock);
    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++)
        if (has_process(&all->list[i]))
            show_log(all, &all->list[i], WNOHANG);
    pthread_mutex_unlock(&all->lock);
}

/* ---- starting ---- */

static bool redirect_streams(FILE *log)
{
    if (freopen("/dev/null", "r", stdin) == NULL)
        return false;
    if (file_redirect(STDOUT_FILENO, fileno(log)) != 0)
        return false;
    return file_redirect(STDERR_FILENO, STDOUT_FILENO) == 0;
}

static bool attach_to_parent(const struct children *all, const struct child *c)
{
    if (all->observer == NULL)
        return true;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    setenv("RAFTD_RECORD", path_of(all, c, ".record").text, 1);
    return dev_channel_pass_on(observer_channel(all->observer), c->number);
}

/* Runs in the child process, and does not return. */
static void become_member(const struct children *all, const struct child *c, const char *program, FILE *log)
{
    const char name[] = {(char)('a' + c->number), '\0'};
    const char *option = c->number < DEV_MEMBERS_INITIAL ? "-cluster" : "-join";
    const unsigned first = all->first_port;
    char port[8], cluster[32];

    snprintf(port, sizeof port, "%u", port_of(all, c));
    snprintf(cluster, sizeof cluster, ":%u,:%u,:%u", first, first + 1, first + 2);
    setsid();
    if (!has_file(all, c, "")) /* a member with data keeps its name */
        setenv("RAFTD_NAME", name, 1);
    if (attach_to_parent(all, c) && redirect_streams(log))
        execl(program, "raftd", "-p", port, option, cluster, path_of(all, c, "").text, (char *)NULL);
    error(EXIT_FAILURE, errno, "cannot run %s", program);
}

static enum err start(const struct children *all, struct child *c, struct why *why)
{
    char program[PATH_MAX];

    if (has_process(c))
        return why_set(why, ERR_INVALID, "is already running");
    if (port_of(all, c) > UINT16_MAX - PEER_PORT_OFFSET)
        return why_set(why, ERR_INVALID, "has no peer port: choose a lower -port");
    if (port_is_open(port_of(all, c)))
        return why_set(why, ERR_INVALID, "cannot start: port %u is in use", port_of(all, c));
    if (c->state == CHILD_ABSENT && has_file(all, c, ""))
        return why_set(why, ERR_INVALID, "cannot be added: %s already exists", path_of(all, c, "").text);
    if (realpath("/proc/self/exe", program) == NULL)
        return why_set(why, ERR_INVALID, "cannot start: the program file has been replaced; restart raftd dev");
    FILE *pid_file = open_file(all, c, ".pid", "we"), *log = open_file(all, c, ".log", "ae");

    c->printed_bytes = ftell(log);
    change_state(all, c, CHILD_RUNNING, ACTION_START);
    c->pid = fork();
    if (c->pid < 0)
        error(EXIT_FAILURE, errno, "cannot start another raftd process");
    if (c->pid == 0)
        become_member(all, c, program, log);
    fprintf(pid_file, "%d\n", c->pid);
    fclose(pid_file);
    fclose(log);
    return 0;
}

enum err children_start(struct children *all, unsigned member, struct why *why)
{
    pthread_mutex_lock(&all->lock);
    const enum err err = start(all, &all->list[member], why);

    pthread_mutex_unlock(&all->lock);
    return err;
}

/* A data directory without these files belongs to a member that the user has started by hand. */
static bool was_added(const struct children *all, const struct child *c)
{
    return has_file(all, c, "") && has_file(all, c, ".pid") && has_file(all, c, ".record");
}

/* A server at one of the ports must be this member, or the others would join a foreign cluster. */
static void find_state(const struct children *all, struct child *c)
{
    if (c->number >= DEV_MEMBERS_INITIAL && !was_added(all, c))
        return;
    c->state = CHILD_STOPPED;
    if (!port_is_open(port_of(all, c)))
        return;
    c->state = CHILD_RUNNING;
    c->pid = read_pid(all, c);
    if (all->observer != NULL || c->pid <= 0 || kill(c->pid, 0) != 0)
        error(EXIT_FAILURE, 0, "port %u is in use: stop that server, or choose other ports with -port",
              port_of(all, c));
}

void children_start_all(struct children *all)
{
    struct why why = {};

    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++) {
        all->list[i].number = i;
        find_state(all, &all->list[i]);
    }
    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++)
        if (all->list[i].state != CHILD_ABSENT && children_start(all, i, &why) != 0)
            children_say(all, i, why.text);
}

/* A member that ends before it listens has met an error, which its log tells. */
static void await_port(const struct children *all, struct child *c)
{
    for (int looks = 0; looks < DEV_LISTEN_POLLS_MAX; looks++) {
        if (port_is_open(port_of(all, c)))
            return;
        if (!has_process(c) || waitpid(c->pid, NULL, WNOHANG) == c->pid) {
            show_log(all, c, WNOHANG);
            error(EXIT_FAILURE, 0, "member %c has exited", 'a' + c->number);
        }
        poll(NULL, 0, DEV_LISTEN_POLL_MS);
    }
}

void children_await_ports(struct children *all)
{
    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++)
        if (all->list[i].state != CHILD_ABSENT)
            await_port(all, &all->list[i]);
}

/* ---- stopping ---- */

/* A member's inputs must not appear between its pause and its resumption. */
static void send_signal(const struct children *all, struct child *c, int number)
{
    siginfo_t info;

    if (number == SIGCONT || number == SIGTERM) { /* a paused member has to run in order to stop */
        change_state(all, c, CHILD_RUNNING, ACTION_RESUME);
        (void)kill(c->pid, SIGCONT);
    }
    if (kill(c->pid, number) != 0)
        return;
    if (number == SIGSTOP && waitid(P_PID, (id_t)c->pid, &info, WSTOPPED | WEXITED | WNOWAIT) == 0)
        change_state(all, c, CHILD_PAUSED, ACTION_PAUSE);
    if (number == SIGKILL || number == SIGTERM)
        show_log(all, c, 0);
}

enum err children_signal(struct children *all, unsigned member, int number, struct why *why)
{
    enum err err = 0;

    pthread_mutex_lock(&all->lock);
    if (has_process(&all->list[member]))
        send_signal(all, &all->list[member], number);
    else
        err = why_set(why, ERR_INVALID, "is not running");
    pthread_mutex_unlock(&all->lock);
    return err;
}

enum err children_delete(struct children *all, unsigned member, struct why *why)
{
    struct child *c = &all->list[member];
    struct why cause = {};
    enum err err = 0;

    pthread_mutex_lock(&all->lock);
    if (has_process(c))
        send_signal(all, c, SIGKILL);
    if (file_remove_tree(path_of(all, c, "").text, &cause) != 0)
        err = why_set(why, ERR_INVALID, "was removed, but its data remains: %s", cause.text);
    (void)unlink(path_of(all, c, ".pid").text);
    change_state(all, c, CHILD_ABSENT, ACTION_REMOVE);
    pthread_mutex_unlock(&all->lock);
    return err;
}
