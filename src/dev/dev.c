/* dev.c -- raftd dev: its options and its prompt. */
#include <errno.h>
#include <error.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/options/options.h"
#include "cmd/subcommand.h"
#include "dev/children.h"
#include "dev/command.h"
#include "dev/lesson_server.h"
#include "dev/limits.h"
#include "dev/observer.h"

/* The peer port of member c must be a port, too. */
#define FIRST_PORT_MAX (UINT16_MAX - PEER_PORT_OFFSET - (DEV_MEMBERS_INITIAL - 1))

static atomic_int quits;

static void quit(int number)
{
    atomic_store(&quits, number);
}

static void print_help(const struct children *all, const struct lesson_server *lesson)
{
    printf("\nlesson: http://localhost:%d/ (watch Raft on these members)\n"
           "page: http://localhost:%u/ui\ncommands: " DEV_COMMANDS "\n%s",
           lesson->port, all->first_port, all->terminal ? all->prompt : "");
}

/* civetweb ignores SIGPIPE, so a closed output only causes an error. */
static void converse(struct children *all, const struct lesson_server *lesson)
{
    for (uint64_t polls = 0; !atomic_load(&quits) && !ferror(stdout); polls++) {
        char line[DEV_LINE_MAX];
        struct dev_result result;

        children_show_logs(all);
        if (polls == DEV_HELP_AFTER_POLLS)
            print_help(all, lesson);
        if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, DEV_LOG_POLL_MS) <= 0)
            continue;
        if (fgets(line, sizeof line, stdin) == NULL || strcmp(line, "quit\n") == 0)
            break;
        if (dev_command_run(all, line, &result) == ERR_MALFORMED)
            print_help(all, lesson);
        else if (result.why.text[0] != '\0')
            children_say(all, result.member, result.why.text);
        if (all->terminal)
            printf("\r%s", all->prompt);
    }
}

/* Elections and heartbeats are slow enough to be watched. */
static void set_member_defaults(void)
{
    if (getenv("RAFTD_ELECTION_TIMEOUT") == NULL) {
        setenv("RAFTD_ELECTION_TIMEOUT", "2000", 0);
        setenv("RAFTD_HEARTBEAT", "650", 0);
    }
    setenv("RAFTD_RECORD_SIZE", "16MiB", 0);
}

static void run_in_foreground(struct children *all)
{
    const struct sigaction action = {.sa_handler = quit};
    struct lesson_server lesson;

    set_member_defaults();
    json_set_alloc_funcs(xmalloc, free);
    all->terminal = isatty(STDOUT_FILENO);
    all->observer = observer_open(all->first_port);
    children_start_all(all);
    lesson_server_open(&lesson, all);
    snprintf(all->prompt, sizeof all->prompt, "http://localhost:%u/ui, lesson http://localhost:%d/ > ", all->first_port,
             lesson.port);
    sigaction(SIGINT, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    sigaction(SIGHUP, &action, NULL);
    converse(all, &lesson);
    /* In an orderly stop the last member would wait for a successor. */
    for (unsigned i = 0; i < DEV_MEMBERS_MAX; i++)
        (void)children_signal(all, i, SIGKILL, NULL);
    lesson_server_close(&lesson);
    observer_close(all->observer);
    if (all->terminal)
        fputs(CLEAR_LINE, stdout);
}

int dev_main(int argc, char **argv)
{
    bool detach = false;
    const char *dir = "raftd-dev", *first = "4001";
    const struct subcommand command = {
        .name = "dev",
        .usage = "[options]",
        .about = "Runs the members a, b and c on this machine, and serves an animated lesson on "
                 "Raft.\nCommands: " DEV_COMMANDS ".",
        .options = {{"dir", "DIRECTORY", "directory for data and logs, kept after exit (raftd-dev)", .text_out = &dir},
                    {"port", "PORT", "the first of three client ports (4001)", .text_out = &first},
                    {"detach", NULL, "start the members that are not running, and exit", .flag = &detach}},
    };
    int status = subcommand_parse(&command, argc, argv, NULL);
    uint64_t port = 0;

    if (status != SUBCOMMAND_RUNS)
        return status;
    if (text_u64(first, FIRST_PORT_MAX, &port) != 0 || port == 0)
        error(SUBCOMMAND_USAGE, 0, "-port takes a number from 1 to %u", FIRST_PORT_MAX);
    if (mkdir(dir, 0700) != 0 && errno != EEXIST)
        error(EXIT_FAILURE, errno, "cannot create %s", dir);
    setvbuf(stdin, NULL, _IONBF, 0); /* poll does not see a buffer */
    setvbuf(stdout, NULL, _IONBF, 0);
    struct children all = {.dir = dir, .first_port = (uint16_t)port, .lock = PTHREAD_MUTEX_INITIALIZER};

    if (detach) {
        children_start_all(&all);
        children_await_ports(&all);
    } else {
        run_in_foreground(&all);
    }
    return EXIT_SUCCESS;
}
