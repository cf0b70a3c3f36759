/* main.c -- raftd: its commands, its options, and the setup of its process. */
#include <fcntl.h>
#include <jansson.h>
#include <malloc.h>
#include <pthread.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/logger.h"
#include "cmd/as_etcd/as_etcd.h"
#include "cmd/limits.h"
#include "cmd/options/env_file.h"
#include "cmd/options/options.h"
#include "cmd/run.h"
#include "cmd/subcommand.h"
#include "net/dev_channel.h"
#include "net/own_addresses.h"
#include "server/node.h"
#include "store/lmdb/guard.h"
#include "store/lmdb/library.h"

/* The stores are memory-mapped: if their disk cannot be read, or their file was truncated, a read
 * raises a signal. guard.h then reports the file, and the process ends. */
static void prepare_process(void)
{
    struct rlimit files;
    static const int ours[] = {SIGTERM, SIGINT, SIGHUP, NODE_SIGNAL, SIGPIPE};
    sigset_t set;

    sigemptyset(&set);
    for (size_t i = 0; i < countof(ours); i++)
        sigaddset(&set, ours[i]);
    /* This thread alone takes them. A write to a broken pipe returns an error. */
    pthread_sigmask(SIG_BLOCK, &set, NULL);
    guard_install();
    dev_channel_attach();
    signal(SIGCHLD, SIG_DFL); /* if it were left ignored, -backup-command would have no status */
    /* Without memory jansson leaves out a field and returns no error. */
    json_set_alloc_funcs(xmalloc, free);
    /* Each arena keeps the most that it ever held. The applier and the decider allocate the same
     * things in turn, so even a second one costs several megabytes. */
    mallopt(M_ARENA_MAX, 1);
    mallopt(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur < files.rlim_max) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
}

/* The log lines of goraft/raftd for its options. */
static void announce(const struct options *o)
{
    if (o->unknown_variables[0] != '\0')
        log_warn("ignored environment variables, which are no options: %s", o->unknown_variables);
    if (o->verbose)
        log_info("Verbose logging enabled.");
    if (o->trace)
        log_info("Raft trace debugging enabled.");
    else if (o->debug)
        log_info("Raft debugging enabled.");
}

/* If one of the descriptors 0 to 2 is closed, the next file opened would get its number, and output
 * would be written into that file. With O_PATH, reads and writes fail as on a closed descriptor. */
static void occupy_standard_descriptors(void)
{
    int fd = -1;

    do
        fd = open("/", O_PATH | O_CLOEXEC);
    while (fd >= 0 && fd <= STDERR_FILENO);
    if (fd >= 0)
        close(fd);
}

/* With -env-file the first pass only finds that file, and may fail for lack of its variables. */
static enum err parse_with_env_file(int argc, char **argv, struct options *options, struct why *why)
{
    enum err err = options_parse(argc, argv, options, why);

    if (options->env_file == NULL || options->help || options->version)
        return err;
    if (env_file_load(options->env_file, why) != 0)
        return ERR_INVALID;
    why->text[0] = '\0';
    return options_parse(argc, argv, options, why);
}

static enum err parse(int argc, char **argv, struct options *options, struct why *why)
{
    enum err err = parse_with_env_file(argc, argv, options, why);
    const char *word = argc > 1 && argv[1][0] != '-' ? argv[1] : options->datadir;

    if (options->profile != PROFILE_RAFTD || word == NULL)
        return err;
    /* Also checked after an error: in "raftd verfy FILE DATADIR" the misspelt command is the
     * cause. */
    if (subcommand_check_datadir(word, why) != 0)
        return ERR_INVALID;
    return err;
}

static int end_with(int status, const char *why)
{
    fprintf(stderr, "%sraftd: %s\n", logger_priority(LOG_LEVEL_ERROR), why);
    return status;
}

/* A trusted network is one network, so the machine's others stay closed. */
static enum err narrow_listening(struct options *o, struct why *why)
{
    if (!o->trusts_network || o->bind != NULL || address_is_loopback(o->host))
        return 0;
    const enum err err = own_addresses_find(o->host, &o->own_addresses, why);

    if (err == 0)
        o->listen = o->own_addresses.each[0];
    return err;
}

/* `etcd` is NULL unless the program is started as etcd. Returns the exit status. */
static int run(struct options *o, struct as_etcd *etcd)
{
    static struct start_survey own;
    struct start_survey *survey = etcd != NULL ? &etcd->survey : &own;
    struct why why = {};
    enum err err = 0;

    if (start_check_outside_datadir(o, etcd != NULL ? etcd->etcd_dir : o->datadir, &why) != 0)
        return end_with(SUBCOMMAND_USAGE, why.text);
    if (narrow_listening(o, &why) != 0)
        return end_with(EXIT_FAILURE, why.text);
    prepare_process();
    if (o->log_outputs != NULL && !o->check)
        logger_set_outputs(o->log_outputs);
    logger_configure(o->log_level, o->log_format, o->name);
    if (!o->check && logger_start() != 0)
        return end_with(EXIT_FAILURE, "no thread can be started: see ulimit -u");
    announce(o);
    if (etcd != NULL)
        err = as_etcd_prepare(etcd, o, &why);
    else if (o->check) /* a start reads the identity under the lock */
        start_survey_read(survey, o);
    if (o->check && err != 0)
        return end_with(EXIT_FAILURE, why.text);
    if (o->check)
        return start_check(survey, o);
    start_check_backups(o);
    bool succeeded = err == ERR_STOPPED; /* a signal has ended the wait for a takeover */

    if (err == 0)
        succeeded = run_server(survey, o, &why);
    if (!succeeded && why.text[0] != '\0' && o->log_outputs != NULL)
        log_error("stopped: error=\"%s\"", why.text);
    logger_stop();
    if (!succeeded && why.text[0] != '\0')
        return end_with(EXIT_FAILURE, why.text);
    return succeeded ? EXIT_SUCCESS : EXIT_FAILURE;
}

static int run_as_etcd(char *const *words, struct options *o)
{
    struct as_etcd *etcd = as_etcd_new();
    struct why why = {};
    int status = EXIT_SUCCESS;

    if (as_etcd_parse(etcd, words, o, &why) != 0)
        status = end_with(SUBCOMMAND_USAGE, why.text);
    else if (o->help)
        as_etcd_print_help();
    else if (o->version)
        as_etcd_print_version();
    else
        status = run(o, etcd);
    as_etcd_free(etcd);
    return status;
}

int main(int argc, char **argv)
{
    struct options options;
    struct why why = {};

    occupy_standard_descriptors();
    /* A write beyond the limit then returns an error, which the stores treat as a full disk. */
    signal(SIGXFSZ, SIG_IGN);
    if (library_check(&why) != 0)
        return end_with(EXIT_FAILURE, why.text);
    char *const *etcd_words = as_etcd_arguments(argc, argv);
    if (etcd_words != NULL)
        return run_as_etcd(etcd_words, &options);
    if (argc > 1 && strcmp(argv[1], "dev") == 0) {
        if (access("dev/raftd", F_OK) == 0) /* clients must not get a toy cluster in its place */
            return end_with(SUBCOMMAND_USAGE, "dev is a command: to serve the DATADIR of that name, write ./dev; "
                                              "otherwise run raftd dev in another directory");
        return dev_main(argc - 1, argv + 1);
    }
    if (argc > 1 && strcmp(argv[1], "convert") == 0)
        return convert_main(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "preflight") == 0)
        return preflight_main(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "recover") == 0)
        return recover_main(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "replay") == 0)
        return replay_main(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "restore") == 0)
        return restore_main(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "verify") == 0)
        return verify_main(argc - 1, argv + 1);
    if (parse(argc, argv, &options, &why) != 0)
        return end_with(SUBCOMMAND_USAGE, why.text);
    if (options.help) {
        options_help(&options);
        return EXIT_SUCCESS;
    }
    if (options.version) {
        printf("raftd %s\nMIT licence\n", PACKAGE_VERSION);
        return EXIT_SUCCESS;
    }
    return run(&options, NULL);
}
