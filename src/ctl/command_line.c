/* The command line of raftctl: its options, their variables, and the choice of the subcommand. */
#include "ctl/command_line.h"

#include <err.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "base/check.h"
#include "base/text.h"
#include "ctl/exit_status.h"
#include "ctl/tls_files.h"
#include "ctl/token.h"

#define DEFAULT_SERVERS "localhost"
#define DEFAULT_PORT    4001
#define DEFAULT_TIMEOUT "10s"
#define TIME_MAX_S      UINT64_C(9000000000) /* the longest time to live that a server takes */

/* An option string of "-" makes getopt return each operand in its place, so that options may follow
 * operands. These are its results. */
#define GETOPT_IN_ORDER "-"
enum { GOT_END = -1, GOT_OPTION = 0, GOT_OPERAND = 1 };

enum option_id {
    OPTION_SERVERS,
    OPTION_TOKEN_FILE,
    OPTION_CA,
    OPTION_CERT,
    OPTION_KEY,
    OPTION_TIMEOUT,
    OPTION_JSON,
    OPTION_TTL,
    OPTION_IF_ETAG,
    OPTION_IF_ABSENT,
    OPTION_STALE,
    OPTION_YES,
    OPTION_FORCE,
    OPTION_OUT,
    OPTION_AT,
    OPTION_PREFIX,
    OPTION_ALL,
    OPTION_TO,
    OPTION_DIFF,
    OPTION_LIMIT,
    OPTION_BEFORE,
    OPTION_REVISION,
    OPTION_HELP,
    OPTION_COUNT
};

static const struct {
    const char *name;
    int has_arg;
    unsigned own;         /* its enum own_option; 0: every subcommand takes it */
    const char *variable; /* of the environment, which stands for it; NULL: there is none */
} options[OPTION_COUNT] = {
    [OPTION_SERVERS] = {"servers", required_argument, 0, "RAFTCTL_SERVERS"},
    [OPTION_TOKEN_FILE] = {"token-file", required_argument, 0, "RAFTCTL_TOKEN_FILE"},
    [OPTION_CA] = {"ca", required_argument, 0, "RAFTCTL_CA"},
    [OPTION_CERT] = {"cert", required_argument, 0, "RAFTCTL_CERT"},
    [OPTION_KEY] = {"key", required_argument, 0, "RAFTCTL_KEY"},
    [OPTION_TIMEOUT] = {"timeout", required_argument, 0, "RAFTCTL_TIMEOUT"},
    [OPTION_JSON] = {"json", no_argument, 0, "RAFTCTL_JSON"},
    [OPTION_TTL] = {"ttl", required_argument, TAKES_TTL, NULL},
    [OPTION_IF_ETAG] = {"if-etag", required_argument, TAKES_IF_ETAG, NULL},
    [OPTION_IF_ABSENT] = {"if-absent", no_argument, TAKES_IF_ABSENT, NULL},
    [OPTION_STALE] = {"stale", no_argument, TAKES_STALE, NULL},
    [OPTION_YES] = {"yes", no_argument, TAKES_YES, NULL},
    [OPTION_FORCE] = {"force", no_argument, TAKES_FORCE, NULL},
    [OPTION_OUT] = {"out", required_argument, TAKES_OUT, NULL},
    [OPTION_AT] = {"at", required_argument, TAKES_AT, NULL},
    [OPTION_PREFIX] = {"prefix", required_argument, TAKES_PREFIX, NULL},
    [OPTION_ALL] = {"all", no_argument, TAKES_ALL, NULL},
    [OPTION_TO] = {"to", required_argument, TAKES_TO, NULL},
    [OPTION_DIFF] = {"diff", no_argument, TAKES_DIFF, NULL},
    [OPTION_LIMIT] = {"limit", required_argument, TAKES_LIMIT, NULL},
    [OPTION_BEFORE] = {"before", required_argument, TAKES_BEFORE, NULL},
    [OPTION_REVISION] = {"revision", required_argument, TAKES_REVISION, NULL},
    [OPTION_HELP] = {"help", no_argument, 0, NULL},
};

/* The user's words, before any of them is checked. */
struct typed {
    const char *name; /* of the subcommand; NULL: there is none */
    /* NULL: the option is not given. One that takes no value has "". */
    const char *values[OPTION_COUNT];
    bool has_wrong_option; /* getopt has printed what is wrong */
    char **after_dashes;   /* the words after "--", which NULL ends */
    /* A wrong or abbreviated option after the last operand, which may be meant as another one. */
    const char *doubtful;
};

/* ---- reading ---- */

/* The first letter decides: 1, true, yes. */
static bool means_yes(const char *value)
{
    return value[0] == '1' || value[0] == 't' || value[0] == 'y';
}

static void read_environment(struct typed *typed)
{
    for (int i = 0; i < OPTION_COUNT; i++) {
        const char *value = options[i].variable != NULL ? getenv(options[i].variable) : NULL;

        if (value == NULL || value[0] == '\0')
            continue;
        if (options[i].has_arg == required_argument)
            typed->values[i] = value;
        else if (means_yes(value))
            typed->values[i] = "";
    }
}

static void add_operand(struct arguments *args, char *word)
{
    args->operands[args->operand_count++] = word;
}

/* `word` is -NAME or --NAME, perhaps with =VALUE. */
static bool is_abbreviated(const char *word, enum option_id id)
{
    const char *name = word + strspn(word, "-");

    return strcspn(name, "=") < strlen(options[id].name);
}

/* Reads up to "--", the end, or a wrong option. */
static void read_words(int argc, char **argv, struct typed *typed, struct arguments *args)
{
    struct option known[OPTION_COUNT + 1] = {{0}};

    for (int i = 0; i < OPTION_COUNT; i++)
        known[i] = (struct option){.name = options[i].name, .has_arg = options[i].has_arg, .val = GOT_OPTION};
    while (!typed->has_wrong_option) {
        const char *word = argv[optind];
        int id = 0;
        int got = getopt_long_only(argc, argv, GETOPT_IN_ORDER, known, &id);

        if (got == GOT_END)
            break;
        if (got == GOT_OPERAND)
            typed->doubtful = NULL;
        else if (got != GOT_OPTION || is_abbreviated(word, (enum option_id)id))
            typed->doubtful = word;
        if (got == GOT_OPTION)
            typed->values[id] = optarg != NULL ? optarg : "";
        else if (got == GOT_OPERAND && typed->name == NULL)
            typed->name = optarg;
        else if (got == GOT_OPERAND)
            add_operand(args, optarg);
        else
            typed->has_wrong_option = true;
    }
    typed->after_dashes = argv + optind;
}

static bool is_given(const struct typed *typed, enum option_id id)
{
    return typed->values[id] != NULL;
}

/* ---- the subcommand ---- */

static void print_usage(FILE *out, const struct subcommand *table)
{
    for (const struct subcommand *s = table; s->name != NULL; s++) {
        fprintf(out, "%s raftctl %s", s == table ? "usage:" : "      ", s->name);
        if (s->usage[0] != '\0')
            fprintf(out, " %s", s->usage);
        fputc('\n', out);
    }
    fputs("each with [-servers HOST:PORT,...] [-token-file FILE] [-ca FILE] [-cert FILE [-key FILE]]\n", out);
    fputs("          [-timeout TIME] [-json]\n", out);
    fputs("WHEN is a revision (4711), a time ago (10m) or a time (14:30, \"2026-12-26 14:30:05\")\n", out);
}

static bool runs_command(const struct subcommand *table, const char *name)
{
    for (const struct subcommand *s = table; s->name != NULL; s++)
        if (strcmp(s->name, name) == 0)
            return (s->traits & (ALLOWS_COMMAND | NEEDS_COMMAND)) != 0;
    return false;
}

/* In `put key "$value"` a value such as -h or -j would pass for -help or -json, and the key would
 * keep its old value or get an empty one. */
static void refuse_doubtful_value(const struct subcommand *table, const struct typed *typed,
                                  const struct arguments *args)
{
    if (typed->name == NULL || typed->doubtful == NULL)
        return;
    if (!typed->has_wrong_option && typed->after_dashes[0] != NULL) /* that is the value */
        return;
    for (const struct subcommand *s = table; s->name != NULL; s++) {
        bool lacks_value = (s->traits & READS_INPUT) != 0 && args->operand_count == s->least_operands;

        if (lacks_value && strcmp(s->name, typed->name) == 0)
            errx(EXIT_USAGE, "write -- before a value that begins with a dash, or write the option in full: %s",
                 typed->doubtful);
    }
}

static void take_words_after_dashes(const struct subcommand *table, const struct typed *typed, struct arguments *args)
{
    if (typed->after_dashes[0] == NULL)
        return;
    if (runs_command(table, typed->name)) {
        args->command = typed->after_dashes;
        return;
    }
    for (char **word = typed->after_dashes; *word != NULL; word++)
        add_operand(args, *word);
}

static bool fits(const struct subcommand *s, const struct typed *typed, const struct arguments *args)
{
    bool begins_empty = args->operand_count > 0 && args->operands[0][0] == '\0';

    if (strcmp(s->name, typed->name) != 0)
        return false;
    if (args->operand_count < s->least_operands || args->operand_count > s->most_operands)
        return false;
    if (begins_empty && (s->traits & ALLOWS_EMPTY_OPERAND) == 0)
        return false;
    if (args->command == NULL && (s->traits & NEEDS_COMMAND) != 0)
        return false;
    return !(is_given(typed, OPTION_IF_ETAG) && is_given(typed, OPTION_IF_ABSENT));
}

static const struct subcommand *choose(const struct subcommand *table, const struct typed *typed,
                                       const struct arguments *args)
{
    for (const struct subcommand *s = table; s->name != NULL; s++)
        if (fits(s, typed, args))
            return s;
    warnx("\"%s\" with these arguments is none of the following", typed->name);
    print_usage(stderr, table);
    exit(EXIT_USAGE);
}

static void check_options(const struct subcommand *table, const struct subcommand *s, const struct typed *typed)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        bool is_taken = options[id].own == 0 || (s->own_options & options[id].own) != 0;

        if (is_given(typed, id) && !is_taken) {
            warnx("%s does not take -%s with these arguments", s->name, options[id].name);
            print_usage(stderr, table);
            exit(EXIT_USAGE);
        }
    }
}

/* ---- the values of options ---- */

static uint64_t parse_time_ms(const struct typed *typed, enum option_id id)
{
    const char *text = typed->values[id];
    uint64_t ms = 0;

    if (text_seconds_to_ms(text, TIME_MAX_S * 1000, &ms) != 0 || ms == 0)
        errx(EXIT_USAGE, "-%s takes a time such as 30s, 1.5s, 1h30m or 7d, not \"%s\"", options[id].name, text);
    return ms;
}

/* 0: the option is not given. */
static uint64_t parse_number(const struct typed *typed, enum option_id id)
{
    const char *text = typed->values[id];
    uint64_t number = 0;

    if (!is_given(typed, id))
        return 0;
    if (text_u64(text, INT64_MAX, &number) != 0 || number == 0)
        errx(EXIT_USAGE, "-%s takes a number above 0, not \"%s\"", options[id].name, text);
    return number;
}

static struct when parse_when(const struct typed *typed, enum option_id id)
{
    struct when when = {""};
    struct why why;

    if (is_given(typed, id) && when_parse(typed->values[id], &when, &why) != 0)
        errx(EXIT_USAGE, "-%s %s, not \"%s\"", options[id].name, why.text, typed->values[id]);
    return when;
}

/* The member checks the rest. */
static const char *parse_before(const struct typed *typed)
{
    const char *text = typed->values[OPTION_BEFORE];

    if (text == NULL)
        return NULL;
    if (!text_consists_of(text, "0123456789.") || strlen(text) >= ARGUMENT_BEFORE_SIZE)
        errx(EXIT_USAGE, "-before takes a revision, or what history has printed for it, not \"%s\"", text);
    return text;
}

/* False: `item` is no address, or there are too many. */
static bool add_server(struct client_options *client, struct view item)
{
    char text[ADDRESS_MAX];
    struct address address;

    if (client->server_count == CLIENT_SERVERS_MAX)
        return false;
    if (text_copy(text, sizeof text, item) != 0)
        return false;
    if (address_parse_url(text + strspn(text, " "), DEFAULT_PORT, &address) != 0)
        return false;
    address_format(&address, client->servers[client->server_count], ADDRESS_MAX);
    client->server_count++;
    if (address.tls)
        client->only_tls = true;
    return true;
}

static void parse_servers(const char *list, struct client_options *client)
{
    struct view rest = view_of_text(list);

    do {
        if (!add_server(client, text_cut(&rest, ',')))
            errx(EXIT_USAGE, "-servers takes up to %d HOST:PORT with commas between them, not \"%s\"",
                 CLIENT_SERVERS_MAX, list);
    } while (rest.size > 0);
}

static void parse_values(const struct subcommand *s, const struct typed *typed, struct arguments *args,
                         struct client_options *client)
{
    *client = (struct client_options){
        .ca_file = typed->values[OPTION_CA],
        .cert_file = typed->values[OPTION_CERT],
        .key_file = typed->values[OPTION_KEY],
        .only_tls = is_given(typed, OPTION_CA) || is_given(typed, OPTION_CERT),
        .timeout_ms = parse_time_ms(typed, OPTION_TIMEOUT),
        .suggests_stale = (s->own_options & TAKES_STALE) != 0,
    };
    if (is_given(typed, OPTION_TTL))
        args->ttl_ms = parse_time_ms(typed, OPTION_TTL);
    parse_servers(typed->values[OPTION_SERVERS], client);
    if (is_given(typed, OPTION_TOKEN_FILE) && (s->traits & ASKS_NO_SERVER) == 0)
        token_read(typed->values[OPTION_TOKEN_FILE], client->token);
    if ((s->traits & ASKS_NO_SERVER) == 0)
        tls_files_check(client);
    args->if_etag = parse_number(typed, OPTION_IF_ETAG);
    args->limit = parse_number(typed, OPTION_LIMIT);
    args->revision = parse_number(typed, OPTION_REVISION);
    args->at = parse_when(typed, OPTION_AT);
    args->to = parse_when(typed, OPTION_TO);
    args->before = parse_before(typed);
    args->prefix = typed->values[OPTION_PREFIX];
    args->out = typed->values[OPTION_OUT];
    args->json = is_given(typed, OPTION_JSON);
    args->stale = is_given(typed, OPTION_STALE);
    args->if_absent = is_given(typed, OPTION_IF_ABSENT);
    args->yes = is_given(typed, OPTION_YES);
    args->force = is_given(typed, OPTION_FORCE);
    args->all = is_given(typed, OPTION_ALL);
    args->diff = is_given(typed, OPTION_DIFF);
}

const struct subcommand *command_line_parse(int argc, char **argv, const struct subcommand *table,
                                            struct arguments *args, struct client_options *client)
{
    struct typed typed = {.values = {[OPTION_SERVERS] = DEFAULT_SERVERS, [OPTION_TIMEOUT] = DEFAULT_TIMEOUT}};

    *args = (struct arguments){.operands = xcalloc((size_t)argc + 1, sizeof *args->operands)};
    read_environment(&typed);
    read_words(argc, argv, &typed, args);
    refuse_doubtful_value(table, &typed, args);
    if (is_given(&typed, OPTION_HELP)) {
        print_usage(stdout, table);
        exit(EXIT_DONE);
    }
    if (typed.has_wrong_option || typed.name == NULL) {
        print_usage(stderr, table);
        exit(EXIT_USAGE);
    }
    take_words_after_dashes(table, &typed, args);
    const struct subcommand *subcommand = choose(table, &typed, args);
    check_options(table, subcommand, &typed);
    parse_values(subcommand, &typed, args, client);
    return subcommand;
}

void arguments_clear(struct arguments *args)
{
    free(args->operands);
    args->operands = NULL;
}
