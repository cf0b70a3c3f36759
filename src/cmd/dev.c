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

#include "cmd/subcommand.h"
#include "net/socket.h"

#define COUNT    3
#define COMMANDS "stop b (orderly), kill b (a crash), start b, pause b, resume b; also for a and c; quit"

static struct child {
    char name[2], port[8], datadir[PATH_MAX];
    long shown; /* bytes of its log */
    pid_t pid;  /* 0: it does not run */
} children[COUNT];
static bool detach, terminal;
static volatile sig_atomic_t quits;

static FILE *open_file(const struct child *c, const char *suffix, const char *mode)
{
    char path[PATH_MAX + 8];
    FILE *file = NULL;

    snprintf(path, sizeof path, "%s.%s", c->datadir, suffix);
    if ((file = fopen(path, mode)) == NULL)
        error(EXIT_FAILURE, errno, "cannot open %s", path);
    return file;
}

/* A server at one of the ports must be this member, or the others would join a foreign cluster. */
static void prepare(struct child *c, const char *dir, uint16_t port)
{
    char pid[16] = "";
    FILE *file = NULL;
    int fd = -1;

    c->name[0] = (char)('a' + (c - children));
    snprintf(c->port, sizeof c->port, "%u", port);
    snprintf(c->datadir, sizeof c->datadir, "%s/node.%td", dir, c - children + 1);
    if (socket_connect(&(struct address){.host = "localhost", .port = port}, socket_wait_for(1000, -1), &fd) != 0)
        return;
    socket_close(fd);
    file = open_file(c, "pid", "a+");
    c->pid = fgets(pid, sizeof pid, file) != NULL ? (pid_t)strtol(pid, NULL, 10) : 0;
    fclose(file);
    if (!detach || c->pid <= 0 || kill(c->pid, 0) != 0)
        error(EXIT_FAILURE, 0, "port %u is taken: stop that server, or choose other ports with -port", port);
}

static void start(struct child *c)
{
    char program[PATH_MAX], cluster[32];
    FILE *file = open_file(c, "pid", "we"), *log = open_file(c, "log", "ae");

    snprintf(cluster, sizeof cluster, ":%s,:%s,:%s", children[0].port, children[1].port, children[2].port);
    c->shown = ftell(log);
    if (realpath("/proc/self/exe", program) == NULL || (c->pid = fork()) < 0)
        error(EXIT_FAILURE, errno, "cannot start this program again");
    if (c->pid == 0) {
        setsid();
        prctl(PR_SET_PDEATHSIG, detach ? 0 : SIGKILL);
        if (access(c->datadir, F_OK) != 0) /* a member with data keeps its name */
            setenv("RAFTD_NAME", c->name, 1);
        if (freopen("/dev/null", "r", stdin) != NULL && dup2(fileno(log), STDOUT_FILENO) >= 0 &&
            dup2(STDOUT_FILENO, STDERR_FILENO) >= 0)
            execl(program, "raftd", "-p", c->port, "-cluster", cluster, c->datadir, (char *)NULL);
        error(EXIT_FAILURE, errno, "cannot run %s", program);
    }
    fprintf(file, "%d\n", c->pid);
    fclose(file);
    fclose(log);
}

static void say(const struct child *c, const char *line)
{
    if (terminal)
        printf("\r\033[K\033[%dm", (const int[]){36, 33, 35}[c - children]);
    printf("%s | %.*s%s", c->name, (int)strcspn(line, "\n"), line, terminal ? "\033[m\n> " : "\n");
}

static void show_log(struct child *c, int wait_options)
{
    char line[2048];
    bool ended = c->pid != 0 && waitpid(c->pid, NULL, wait_options) == c->pid;
    FILE *log = open_file(c, "log", "a+");

    for ((void)fseek(log, c->shown, SEEK_SET); fgets(line, sizeof line, log) != NULL; c->shown = ftell(log))
        say(c, line);
    fclose(log);
    if (ended) {
        c->pid = 0;
        say(c, "the process has ended");
    }
}

static void obey(const char *verb, struct child *c)
{
    static const char *const verbs[NSIG] = {
        "start", [SIGTERM] = "stop", [SIGKILL] = "kill", [SIGSTOP] = "pause", [SIGCONT] = "resume"};
    int number = 0;

    while (number < NSIG && (verbs[number] == NULL || strcmp(verbs[number], verb) != 0))
        number++;
    if (number == NSIG || c == NULL)
        printf("\npage: http://localhost:%s/ui\ncommands: " COMMANDS "\n%s", children[0].port, terminal ? "> " : "");
    else if ((number == 0) != (c->pid == 0))
        say(c, number == 0 ? "runs already" : "does not run");
    else if (number == 0)
        start(c);
    else if (kill(c->pid, number) == 0 && (number == SIGKILL || number == SIGTERM) && kill(c->pid, SIGCONT) == 0)
        show_log(c, 0);
}

static void quit(int number)
{
    quits = number;
}

static void converse(void)
{
    for (const int *number = (const int[]){SIGINT, SIGTERM, SIGHUP, 0}; *number != 0; number++)
        sigaction(*number, &(struct sigaction){.sa_handler = quit}, NULL);
    for (uint64_t turn = 0; !quits; turn++) {
        char line[200], verb[16] = "", name[2], more;

        for (int i = 0; i < COUNT; i++)
            show_log(&children[i], WNOHANG);
        if (turn == 30) /* the help, behind the log lines of the start */
            obey("help", NULL);
        if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 50) <= 0)
            continue;
        if (fgets(line, sizeof line, stdin) == NULL || strcmp(line, "quit\n") == 0)
            break;
        obey(verb, sscanf(line, "%15s %1[abc] %c", verb, name, &more) == 2 ? &children[name[0] - 'a'] : NULL);
        fputs(terminal ? "\r> " : "", stdout);
    }
    for (int i = 0; i < COUNT; i++) /* in an orderly stop the last would wait for a successor */
        obey("kill", &children[i]);
    fputs(terminal ? "\r\033[K" : "", stdout);
}

/* A member that ends before it listens has met an error, which its log tells. */
static void await_port(struct child *c)
{
    const struct address at = {.host = "localhost", .port = (uint16_t)strtol(c->port, NULL, 10)};
    int fd = -1;

    for (int tries = 0; tries < 1000 && socket_connect(&at, socket_wait_for(1000, -1), &fd) != 0; tries++) {
        if (waitpid(c->pid, NULL, WNOHANG) == c->pid) {
            show_log(c, WNOHANG);
            error(EXIT_FAILURE, 0, "member %s has ended", c->name);
        }
        poll(NULL, 0, 10);
    }
    socket_close(fd);
}

int dev_main(int argc, char **argv)
{
    const char *dir = "raftd-dev", *first = "4001";
    const struct subcommand command = {
        "dev", "[options]", "Runs the members a, b and c on this machine. Commands:\n" COMMANDS ".",
        .options = {{"dir", "DIRECTORY", "for data and logs, which stay (raftd-dev)", .text_out = &dir},
                    {"port", "PORT", "the first of three client ports (4001)", .text_out = &first},
                    {"detach", NULL, "start the members that do not run, and exit", .flag = &detach}}};
    int status = subcommand_parse(&command, argc, argv, NULL);
    uint64_t port = 0;

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (text_u64(first, 55533, &port) != 0 || port == 0)
        error(SUBCOMMAND_USAGE, 0, "-port takes a number from 1 to 55533");
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        error(EXIT_FAILURE, errno, "cannot create %s", dir);
    if (!detach) /* slow enough to be watched */
        setenv("RAFTD_ELECTION_TIMEOUT", "2000", 0);
    terminal = !detach && isatty(STDOUT_FILENO);
    setvbuf(stdin, NULL, _IONBF, 0); /* poll does not see a buffer */
    setvbuf(stdout, NULL, _IONBF, 0);
    for (int i = 0; i < COUNT; i++)
        prepare(&children[i], dir, (uint16_t)(port++));
    for (int i = 0; i < COUNT; i++)
        obey("start", &children[i]);
    for (int i = 0; i < COUNT && detach; i++)
        await_port(&children[i]);
    if (!detach)
        converse();
    return EXIT_SUCCESS;
}
