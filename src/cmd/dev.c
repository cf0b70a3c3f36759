/* dev.c -- raftd dev: three members as child processes, their logs, and a prompt that signals them.
 * Member N has node.N, node.N.log and node.N.pid in one directory, as in scripts/members.sh. */
#include <errno.h>
#include <error.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/address.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/options.h"
#include "cmd/subcommand.h"
#include "net/socket.h"

#define COUNT    3
#define COMMANDS "stop b (graceful), kill b (crash), start b, pause b, resume b; also for a and c; quit"
/* The peer port of the last member must be a port, too. */
#define FIRST_PORT_MAX (UINT16_MAX - PEER_PORT_OFFSET - (COUNT - 1))

/* Escape sequences of the terminal. */
#define CLEAR_LINE "\r\033[K"
#define COLOUR     "\033[%dm"
#define NO_COLOUR  "\033[m"
enum colour { YELLOW = 33, MAGENTA = 35, CYAN = 36 };

struct child {
    char name[2];
    uint16_t port;
    char datadir[PATH_MAX];
    enum colour colour;
    long shown; /* bytes of its log */
    pid_t pid;  /* 0: it does not run */
};

struct dev {
    struct child children[COUNT];
    bool detach;   /* the members outlive this process, and there is no prompt */
    bool terminal; /* the output has colours and a prompt */
};

static volatile sig_atomic_t quits;

/* ---- the members ---- */

static FILE *open_file(const struct child *c, const char *suffix, const char *mode)
{
    char path[PATH_MAX + 8];
    FILE *file;

    snprintf(path, sizeof path, "%s.%s", c->datadir, suffix);
    file = fopen(path, mode);
    if (file == NULL)
        error(EXIT_FAILURE, errno, "cannot open %s", path);
    return file;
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
static pid_t read_pid(const struct child *c)
{
    FILE *file = open_file(c, "pid", "a+");
    char text[16] = "";
    pid_t pid = 0;

    if (fgets(text, sizeof text, file) != NULL)
        pid = (pid_t)strtol(text, NULL, 10);
    fclose(file);
    return pid;
}

/* A server at one of the ports must be this member, or the others would join a foreign cluster. */
static void prepare(struct dev *d, unsigned number, const char *dir, uint16_t port)
{
    static const enum colour colours[COUNT] = {CYAN, YELLOW, MAGENTA};
    struct child *c = &d->children[number];

    c->name[0] = (char)('a' + number);
    c->port = port;
    c->colour = colours[number];
    snprintf(c->datadir, sizeof c->datadir, "%s/node.%u", dir, number + 1);
    if (!port_is_open(port))
        return;
    c->pid = read_pid(c);
    if (!d->detach || c->pid <= 0 || kill(c->pid, 0) != 0)
        error(EXIT_FAILURE, 0, "port %u is in use: stop that server, or choose other ports with -port", port);
}

static bool redirect_streams(FILE *log)
{
    if (freopen("/dev/null", "r", stdin) == NULL)
        return false;
    if (dup2(fileno(log), STDOUT_FILENO) < 0)
        return false;
    return dup2(STDOUT_FILENO, STDERR_FILENO) >= 0;
}

/* Runs in the child process, and does not return. */
static void become_member(const struct dev *d, const struct child *c, const char *program, FILE *log)
{
    char port[8], cluster[32];

    snprintf(port, sizeof port, "%u", c->port);
    snprintf(cluster, sizeof cluster, ":%u,:%u,:%u", d->children[0].port, d->children[1].port, d->children[2].port);
    setsid();
    prctl(PR_SET_PDEATHSIG, d->detach ? 0 : SIGKILL);
    if (access(c->datadir, F_OK) != 0) /* a member with data keeps its name */
        setenv("RAFTD_NAME", c->name, 1);
    if (redirect_streams(log))
        execl(program, "raftd", "-p", port, "-cluster", cluster, c->datadir, (char *)NULL);
    error(EXIT_FAILURE, errno, "cannot run %s", program);
}

static void say(const struct dev *d, const struct child *c, const char *line)
{
    if (d->terminal)
        printf(CLEAR_LINE COLOUR, (int)c->colour);
    printf("%s | %.*s%s", c->name, (int)strcspn(line, "\n"), line, d->terminal ? NO_COLOUR "\n> " : "\n");
}

static void start(const struct dev *d, struct child *c)
{
    char program[PATH_MAX];
    FILE *pid_file, *log;

    if (c->pid != 0) {
        say(d, c, "is already running");
        return;
    }
    pid_file = open_file(c, "pid", "we");
    log = open_file(c, "log", "ae");
    c->shown = ftell(log);
    c->pid = realpath("/proc/self/exe", program) != NULL ? fork() : -1;
    if (c->pid < 0)
        error(EXIT_FAILURE, errno, "cannot start another raftd process");
    if (c->pid == 0)
        become_member(d, c, program, log);
    fprintf(pid_file, "%d\n", c->pid);
    fclose(pid_file);
    fclose(log);
}

/* Prints the new lines of the member's log, and whether its process has ended. `wait_options` are
 * those of waitpid. */
static void show_log(const struct dev *d, struct child *c, int wait_options)
{
    const bool ended = c->pid != 0 && waitpid(c->pid, NULL, wait_options) == c->pid;
    FILE *log = open_file(c, "log", "a+");
    char line[2048];

    (void)fseek(log, c->shown, SEEK_SET);
    while (fgets(line, sizeof line, log) != NULL) {
        say(d, c, line);
        c->shown = ftell(log);
    }
    fclose(log);
    if (ended) {
        c->pid = 0;
        say(d, c, "the process has exited");
    }
}

static void send_signal(const struct dev *d, struct child *c, int number)
{
    if (c->pid == 0) {
        say(d, c, "is not running");
        return;
    }
    if (kill(c->pid, number) != 0)
        return;
    if (number != SIGKILL && number != SIGTERM)
        return;
    /* A member that is paused has to run in order to stop. */
    if (kill(c->pid, SIGCONT) == 0)
        show_log(d, c, 0);
}

/* A member that ends before it listens has met an error, which its log tells. */
static void await_port(const struct dev *d, struct child *c)
{
    for (int looks = 0; looks < DEV_LISTEN_LOOKS_MAX; looks++) {
        if (port_is_open(c->port))
            return;
        if (waitpid(c->pid, NULL, WNOHANG) == c->pid) {
            show_log(d, c, WNOHANG);
            error(EXIT_FAILURE, 0, "member %s has exited", c->name);
        }
        poll(NULL, 0, DEV_LISTEN_LOOK_MS);
    }
}

/* ---- the prompt ---- */

static void print_help(const struct dev *d)
{
    printf("\npage: http://localhost:%u/ui\ncommands: " COMMANDS "\n%s", d->children[0].port, d->terminal ? "> " : "");
}

/* 0: the verb sends no signal. */
static int signal_of(const char *verb)
{
    if (strcmp(verb, "stop") == 0)
        return SIGTERM;
    if (strcmp(verb, "kill") == 0)
        return SIGKILL;
    if (strcmp(verb, "pause") == 0)
        return SIGSTOP;
    if (strcmp(verb, "resume") == 0)
        return SIGCONT;
    return 0;
}

/* A command is a verb and the name of a member; any other line gets the help. */
static void obey(struct dev *d, const char *line)
{
    char verb[16], name[2], more;
    struct child *c;

    if (sscanf(line, "%15s %1[abc] %c", verb, name, &more) != 2) {
        print_help(d);
        return;
    }
    c = &d->children[name[0] - 'a'];
    if (strcmp(verb, "start") == 0)
        start(d, c);
    else if (signal_of(verb) != 0)
        send_signal(d, c, signal_of(verb));
    else
        print_help(d);
}

static void quit(int number)
{
    quits = number;
}

static void converse(struct dev *d)
{
    const struct sigaction action = {.sa_handler = quit};

    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    for (uint64_t turn = 0; !quits; turn++) {
        char line[200];

        for (unsigned i = 0; i < COUNT; i++)
            show_log(d, &d->children[i], WNOHANG);
        if (turn == DEV_HELP_TURN)
            print_help(d);
        if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, DEV_TURN_MS) <= 0)
            continue;
        if (fgets(line, sizeof line, stdin) == NULL || strcmp(line, "quit\n") == 0)
            break;
        obey(d, line);
        if (d->terminal)
            fputs("\r> ", stdout);
    }
    /* In an orderly stop the last member would wait for a successor. */
    for (unsigned i = 0; i < COUNT; i++)
        send_signal(d, &d->children[i], SIGKILL);
    if (d->terminal)
        fputs(CLEAR_LINE, stdout);
}

int dev_main(int argc, char **argv)
{
    struct dev d = {.detach = false};
    const char *dir = "raftd-dev", *first = "4001";
    const struct subcommand command = {
        .name = "dev",
        .usage = "[options]",
        .about = "Runs the members a, b and c on this machine. Commands:\n" COMMANDS ".",
        .options = {{"dir", "DIRECTORY", "directory for data and logs, kept after exit (raftd-dev)", .text_out = &dir},
                    {"port", "PORT", "the first of three client ports (4001)", .text_out = &first},
                    {"detach", NULL, "start the members that are not running, and exit", .flag = &d.detach}},
    };
    int status = subcommand_parse(&command, argc, argv, NULL);
    uint64_t port = 0;

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (text_u64(first, FIRST_PORT_MAX, &port) != 0 || port == 0)
        error(SUBCOMMAND_USAGE, 0, "-port takes a number from 1 to %d", FIRST_PORT_MAX);
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        error(EXIT_FAILURE, errno, "cannot create %s", dir);
    if (!d.detach) /* slow enough to be watched */
        setenv("RAFTD_ELECTION_TIMEOUT", "2000", 0);
    d.terminal = !d.detach && isatty(STDOUT_FILENO);
    setvbuf(stdin, NULL, _IONBF, 0); /* poll does not see a buffer */
    setvbuf(stdout, NULL, _IONBF, 0);
    for (unsigned i = 0; i < COUNT; i++)
        prepare(&d, i, dir, (uint16_t)(port + i));
    for (unsigned i = 0; i < COUNT; i++)
        start(&d, &d.children[i]);
    if (d.detach) {
        for (unsigned i = 0; i < COUNT; i++)
            await_port(&d, &d.children[i]);
    } else {
        converse(&d);
    }
    return EXIT_SUCCESS;
}
