/* The meaning of the command line: the choice of the subcommand, and the values of options. */
#include "ctl/args/command_line.h"

#include <ctype.h>
#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "base/check.h"
#include "base/text.h"
#include "ctl/args/help.h"
#include "ctl/args/login.h"
#include "ctl/args/options.h"
#include "ctl/args/suggest.h"
#include "ctl/args/tls_files.h"
#include "ctl/client/password.h"
#include "ctl/client/token.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/io/shell.h"
#include "ctl/limits.h"

#define DEFAULT_SERVERS "localhost"
#define DEFAULT_TIMEOUT "10s"

/* ---- the name ---- */

static bool is_named(const struct subcommand *s, const char *name)
{
    return s->name != NULL && strcmp(s->name, name) == 0;
}

/* The first row whose name the words begin with; NULL: there is none. Two words go before one. */
static const struct subcommand *find_name(const struct subcommand *table, char *const *words)
{
    char both[SUBCOMMAND_NAME_SIZE] = "";

    if (words[0] == NULL || strchr(words[0], ' ') != NULL)
        return NULL;
    if (words[1] != NULL)
        snprintf(both, sizeof both, "%s %s", words[0], words[1]);
    for (const struct subcommand *s = table; s->name != NULL; s++)
        if (is_named(s, both))
            return s;
    for (const struct subcommand *s = table; s->name != NULL; s++)
        if (is_named(s, words[0]))
            return s;
    return NULL;
}

static int words_in_name(const struct subcommand *s)
{
    return strchr(s->name, ' ') != NULL ? 2 : 1;
}

/* NULL: no subcommand is known. The usage of all would push the message off the screen. */
static _Noreturn void exit_with_usage(const struct subcommand *table, const char *name)
{
    if (name != NULL)
        help_print_usage(stderr, table, name);
    else
        help_print_outline(stderr);
    exit(EXIT_USAGE);
}

static _Noreturn void refuse_name(const struct subcommand *table, char *const *words)
{
    const char *meant = suggest_subcommand(table, words[0], words[1]);

    if (meant != NULL)
        warnx("unknown subcommand \"%s\": did you mean %s?", words[0], meant);
    else
        warnx("unknown subcommand \"%s\"", words[0]);
    exit_with_usage(table, meant);
}

/* ---- help and version, which need no valid option ---- */

static _Noreturn void exit_after_output(void)
{
    output_flush();
    exit(EXIT_DONE);
}

static bool begins_with(char *const *words, const char *word)
{
    return words[0] != NULL && strcmp(words[0], word) == 0;
}

static _Noreturn void explain(const struct subcommand *table, char *const *words)
{
    const struct subcommand *named = find_name(table, words);

    if (words[0] == NULL || begins_with(words, "help") || begins_with(words, "version"))
        help_print_overview(table);
    else if (named != NULL)
        help_print_subcommand(table, named->name);
    else
        refuse_name(table, words);
    exit_after_output();
}

static void respond_to_question(const struct subcommand *table, const struct user_input *typed)
{
    const struct subcommand *named = find_name(table, typed->words);

    if (begins_with(typed->words, "help"))
        explain(table, typed->words + 1);
    if (option_is_given(typed, OPTION_HELP) && named != NULL)
        explain(table, typed->words);
    if (option_is_given(typed, OPTION_HELP)) {
        help_print_usage(stdout, table, NULL);
        exit_after_output();
    }
    if (begins_with(typed->words, "version") || (option_is_given(typed, OPTION_VERSION) && typed->word_count == 0)) {
        printf("raftctl %s\nMIT licence\n", PACKAGE_VERSION);
        exit_after_output();
    }
}

/* ---- wrong options ---- */

/* In `put key "$value"` a value such as -h or -j would pass for -help or -json, and the key would
 * keep its old value or get an empty one. */
static void refuse_doubtful_value(const struct subcommand *named, const struct user_input *typed)
{
    if (named == NULL || typed->possible_operand == NULL || (named->traits & READS_INPUT) == 0)
        return;
    if (typed->after_dashes[0] != NULL) /* that is the value */
        return;
    if (typed->word_count - words_in_name(named) == named->min_operands)
        errx(EXIT_USAGE, "write -- before a value that begins with a dash, or write the option in full: %s",
             typed->possible_operand);
}

static void describe_unknown_option(const struct subcommand *named, const char *word)
{
    const struct view name = option_name_in(word);
    const int shown = (int)strcspn(word, "="); /* the value may be a password */
    const enum option_id meant = suggest_option(name, named);

    if (meant != OPTION_NONE)
        warnx("unrecognized option %.*s: did you mean -%s?", shown, word, ctl_options[meant].name);
    else
        warnx("unrecognized option %.*s", shown, word);
}

static bool lacks_value_of_prefix(const struct user_input *typed)
{
    return typed->error == OPTION_ERROR_LACKS_VALUE && view_equal(option_name_in(typed->wrong), view_of_text("prefix"));
}

/* etcdctl's watch needs --prefix, wherever that stands. */
static void refuse_needless_prefix(const struct subcommand *table, const struct subcommand *named,
                                   const struct user_input *typed)
{
    if (named == NULL || (named->traits & ALLOWS_EMPTY_OPERAND) == 0)
        return;
    if (!option_is_given(typed, OPTION_PREFIX) && !lacks_value_of_prefix(typed))
        return;
    warnx("the operand of %s is always a prefix: omit -prefix", named->name);
    exit_with_usage(table, named->name);
}

/* For etcdctl --prefix has no value, and makes a prefix of the key. */
static void describe_missing_value(const struct user_input *typed)
{
    if (lacks_value_of_prefix(typed) && typed->word_count == 2)
        warnx("the prefix follows its option: did you mean %s -prefix %s?", typed->words[0], typed->words[1]);
    else
        warnx("%s needs a value after it", typed->wrong);
}

static void refuse_wrong_option(const struct subcommand *table, const struct subcommand *named,
                                const struct user_input *typed)
{
    switch (typed->error) {
    case OPTION_ERROR_NONE:
        return;
    case OPTION_ERROR_UNKNOWN:
        describe_unknown_option(named, typed->wrong);
        break;
    case OPTION_ERROR_LACKS_VALUE:
        describe_missing_value(typed);
        break;
    case OPTION_ERROR_HAS_VALUE:
        warnx("%s: this option takes no value", typed->wrong);
        break;
    }
    exit_with_usage(table, named != NULL ? named->name : NULL);
}

/* ---- the form of the subcommand ---- */

static bool runs_command(const struct subcommand *s, const struct user_input *typed)
{
    if (subcommand_takes(s, OPTION_FOLLOW))
        return option_is_given(typed, OPTION_FOLLOW);
    return (s->traits & (ALLOWS_COMMAND | NEEDS_COMMAND)) != 0;
}

/* The array of typed->words has room for all of argv. */
static void add_words_after_dashes(struct user_input *typed)
{
    for (char **word = typed->after_dashes; *word != NULL; word++)
        typed->words[typed->word_count++] = *word;
}

/* The arguments take over the arrays of `typed`. */
static void take_operands(const struct subcommand *named, struct user_input *typed, struct arguments *args)
{
    const int skipped = words_in_name(named);

    *args = (struct arguments){.operands = typed->words, .operand_count = typed->word_count - skipped};
    typed->words = NULL;
    args->prefixes = typed->prefixes;
    args->prefix_count = typed->prefix_count;
    typed->prefixes = NULL;
    args->is_prefix_optional = typed->is_prefix_optional;
    typed->is_prefix_optional = NULL;
    args->allowed_names = typed->allowed_names;
    typed->allowed_names = NULL;
    args->excludes = typed->excludes;
    typed->excludes = NULL;
    memmove(args->operands, args->operands + skipped, (size_t)args->operand_count * sizeof *args->operands);
    args->operands[args->operand_count] = NULL;
    if (runs_command(named, typed) && typed->after_dashes[0] != NULL)
        args->command = typed->after_dashes;
}

/* In release 0.2.0 -to was short for -token-file, and scripts may use it so. */
static void keep_meaning_of_to(const struct subcommand *s, struct user_input *typed)
{
    const char *value = typed->values[OPTION_TO];

    if (value == NULL || subcommand_takes(s, OPTION_TO) || access(value, F_OK) != 0)
        return;
    typed->values[OPTION_TOKEN_FILE] = value;
    typed->values[OPTION_TO] = NULL;
}

/* The name of a required operand in the usage: its nth word that begins with a capital and does not
 * follow an option. If there is none, the operand is a keyword. */
static struct view operand_name(const struct subcommand *s, int n)
{
    bool follows_option = false;

    for (struct view rest = view_of_text(s->usage); rest.size > 0;) {
        struct view word = text_cut(&rest, ' ');

        (void)text_skip(&word, "{");
        if (word.size > 0 && isupper(word.data[0]) && !follows_option && n-- == 0)
            return text_cut(&word, '.');
        follows_option = view_starts_with(word, view_of_text("-")) && word.data[word.size - 1] != '}';
    }
    return view_of_text("argument");
}

static int check_form(const struct subcommand *s, const struct user_input *typed, const struct arguments *args,
                      struct why *why)
{
    const bool begins_empty = args->operand_count > 0 && args->operands[0][0] == '\0';
    const bool has_prefix = option_is_given(typed, OPTION_PREFIX) || option_is_given(typed, OPTION_ALL);

    if (args->operand_count < s->min_operands) {
        const struct view name = operand_name(s, args->operand_count);

        return why_set(why, ERR_INVALID, "missing %.*s", (int)name.size, (const char *)name.data);
    }
    if (args->command == NULL && (s->traits & NEEDS_COMMAND) != 0)
        return why_set(why, ERR_INVALID, "missing -- COMMAND");
    if (args->operand_count > s->max_operands)
        return why_set(why, ERR_INVALID, "too many arguments");
    if (begins_empty && (s->traits & ALLOWS_EMPTY_OPERAND) == 0)
        return why_set(why, ERR_INVALID, "the first argument is empty");
    if (!has_prefix && (s->traits & NEEDS_PREFIX) != 0)
        return why_set(why, ERR_INVALID, "missing -prefix or -all");
    if (subcommand_takes(s, OPTION_LIST) && !option_is_given(typed, OPTION_LIST))
        return why_set(why, ERR_INVALID, "missing -list");
    if (option_is_given(typed, OPTION_IF_ETAG) && option_is_given(typed, OPTION_IF_ABSENT))
        return why_set(why, ERR_INVALID, "-if-etag and -if-absent cannot be combined");
    return 0;
}

static const struct subcommand *choose_form(const struct subcommand *table, const struct subcommand *named,
                                            const struct user_input *typed, const struct arguments *args)
{
    struct why why, ignored; /* only the error for the first form is reported */

    if (check_form(named, typed, args, &why) == 0)
        return named;
    for (const struct subcommand *s = named + 1; is_named(s, named->name); s++)
        if (check_form(s, typed, args, &ignored) == 0)
            return s;

    /* The first operand may be the second word of a name. */
    const char *meant = suggest_subcommand(table, named->name, args->operands[0]);
    if (words_in_name(named) == 1 && meant != NULL && !is_named(named, meant)) {
        warnx("unknown subcommand \"%s %s\": did you mean %s?", named->name, args->operands[0], meant);
        exit_with_usage(table, meant);
    }
    warnx("%s: %s", named->name, why.text);
    exit_with_usage(table, named->name);
}

static void check_options(const struct subcommand *table, const struct subcommand *s, const struct user_input *typed)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        /* After a subcommand -version may be a value, or be meant as -verbose. */
        const bool is_accepted = subcommand_takes(s, id) && id != OPTION_VERSION;

        if (!option_is_given(typed, id) || is_accepted)
            continue;
        const enum option_id meant = suggest_replacement(id, s);
        if (meant != OPTION_NONE)
            warnx("%s does not take -%s: did you mean -%s?", s->name, ctl_options[id].name, ctl_options[meant].name);
        else if (id == OPTION_PREFIX && strcmp(s->name, "undo") == 0)
            warnx(
                "undo does not take -prefix together with a revision; each of several prefixes needs its own -prefix");
        else
            warnx("%s does not take -%s with these arguments", s->name, ctl_options[id].name);
        exit_with_usage(table, s->name);
    }
}

/* Scripts may rely on it that the last value of an option counts. */
static void check_prefix_count(const struct subcommand *s, const struct arguments *args)
{
    if (args->prefix_count > 1 && (s->traits & REPEATS_PREFIX) == 0)
        warnx("%s takes one -prefix, so only the last is used", s->name);
}

/* ---- the values of options ---- */

static uint64_t parse_time_ms(const struct user_input *typed, enum option_id id)
{
    const char *text = typed->values[id];
    uint64_t ms = 0;

    if (text_seconds_to_ms(text, INPUT_TIME_MAX_S * 1000, &ms) != 0 || (ms == 0 && id != OPTION_SPLAY))
        errx(EXIT_USAGE, "-%s takes a time such as 30s, 1.5s, 1h30m or 7d, not \"%s\"", ctl_options[id].name, text);
    return ms;
}

/* 0: the option is not given. */
static uint64_t parse_number(const struct user_input *typed, enum option_id id)
{
    const char *text = typed->values[id];
    uint64_t number = 0;

    if (!option_is_given(typed, id))
        return 0;
    if (text_u64(text, INT64_MAX, &number) != 0 || number == 0)
        errx(EXIT_USAGE, "-%s takes a number above 0, not \"%s\"", ctl_options[id].name, text);
    return number;
}

static struct amount parse_count(const struct user_input *typed, enum option_id id)
{
    struct amount count = {.is_given = option_is_given(typed, id)};

    if (count.is_given && text_u64(typed->values[id], INT64_MAX, &count.value) != 0)
        errx(EXIT_USAGE, "-%s takes a whole number, or 0 for no limit, not \"%s\"", ctl_options[id].name,
             typed->values[id]);
    return count;
}

static struct amount parse_size(const struct user_input *typed, enum option_id id)
{
    struct amount size = {.is_given = option_is_given(typed, id)};

    if (size.is_given && text_size(typed->values[id], INT64_MAX, &size.value) != 0)
        errx(EXIT_USAGE, "-%s takes a size such as 512K or 1M, or 0 for no limit, not \"%s\"", ctl_options[id].name,
             typed->values[id]);
    return size;
}

static struct when parse_when(const struct user_input *typed, enum option_id id)
{
    struct when when = {""};
    struct why why;

    if (option_is_given(typed, id) && when_parse(typed->values[id], &when, &why) != 0)
        errx(EXIT_USAGE, "-%s %s, not \"%s\"", ctl_options[id].name, why.text, typed->values[id]);
    when_warn_if_future(&when);
    return when;
}

/* The member checks the rest. */
static const char *parse_before(const struct user_input *typed)
{
    const char *text = typed->values[OPTION_BEFORE];

    if (text == NULL)
        return NULL;
    if (!text_consists_of(text, "0123456789.") || strlen(text) >= ARGUMENT_BEFORE_SIZE)
        errx(EXIT_USAGE, "-before takes a revision, or a position that raftctl history printed, not \"%s\"", text);
    return text;
}

static const char *parse_from(const struct user_input *typed)
{
    if (!option_is_given(typed, OPTION_FROM))
        return NULL;
    if (option_is_given(typed, OPTION_AT) || option_is_given(typed, OPTION_STALE))
        errx(EXIT_USAGE, "a backup contains one revision: -from cannot be combined with -at or -stale");
    return typed->values[OPTION_FROM];
}

/* Whether another option has displaced the value of the option's variable. */
static bool is_overridden(const struct user_input *typed, enum option_id id)
{
    const char *value = getenv(ctl_options[id].variable);

    return !option_is_given(typed, id) && value != NULL && value[0] != '\0';
}

/* Options become variables, so that the subcommand directly follows "raftctl", where scripts look
 * for it. RAFTCTL_SERVERS is repeated, because it may have been set for this command only. The
 * other variables cannot select another cluster. */
static char *quote_invocation(const struct user_input *typed)
{
    static const enum option_id ids[] = {OPTION_SERVERS, OPTION_TOKEN_FILE, OPTION_LOGIN, OPTION_PASSWORD_FILE,
                                         OPTION_CA,      OPTION_CERT,       OPTION_KEY};
    struct bytes words = {.limit = BYTES_NO_LIMIT};

    for (size_t i = 0; i < sizeof ids / sizeof ids[0]; i++) {
        if (is_overridden(typed, ids[i]))
            bytes_printf(&words, "%s= ", ctl_options[ids[i]].variable);
        if (!option_is_given(typed, ids[i]))
            continue;
        if (ids[i] != OPTION_SERVERS && !option_is_on_command_line(typed, ids[i]))
            continue;
        bytes_printf(&words, "%s=", ctl_options[ids[i]].variable);
        shell_quote(&words, typed->values[ids[i]]);
        bytes_append_char(&words, ' ');
    }
    bytes_append_text(&words, "raftctl");
    bytes_append_char(&words, '\0');
    return (char *)words.data;
}

/* An empty value may be a variable that was not set, and must not mean all. */
static const char *parse_word(const struct user_input *typed, enum option_id id)
{
    if (option_is_given(typed, id) && typed->values[id][0] == '\0')
        errx(EXIT_USAGE, "-%s takes %s, but the value is empty", ctl_options[id].name, ctl_options[id].value);
    return typed->values[id];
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
    if (address_parse_url(text + strspn(text, " "), CLIENT_PORT, &address) != 0)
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

/* An https:// in -servers still holds: nothing is sent without TLS. */
static void replace_servers(const struct arguments *args, struct client_options *client)
{
    client->server_count = 0;
    for (int i = 0; i < args->operand_count; i++)
        if (!add_server(client, view_of_text(args->operands[i])))
            errx(EXIT_USAGE, "%s takes HOST:PORT, not \"%s\"", args->name, args->operands[i]);
}

static void parse_flags(const struct user_input *typed, struct arguments *args)
{
    args->prune = option_is_given(typed, OPTION_PRUNE);
    args->keep_case = option_is_given(typed, OPTION_KEEP_CASE);
    args->follow = option_is_given(typed, OPTION_FOLLOW);
    args->restart = option_is_given(typed, OPTION_RESTART);
    args->include_ttl = option_is_given(typed, OPTION_INCLUDE_TTL);
    args->missing = option_is_given(typed, OPTION_MISSING);
    args->in_parts = option_is_given(typed, OPTION_IN_PARTS);
    args->once = option_is_given(typed, OPTION_ONCE);
    args->fair = option_is_given(typed, OPTION_FAIR);
    args->round_trips = option_is_given(typed, OPTION_ROUND_TRIPS);
    args->finish = option_is_given(typed, OPTION_FINISH);
    args->cancel = option_is_given(typed, OPTION_CANCEL);
    args->json = option_is_given(typed, OPTION_JSON);
    args->stale = option_is_given(typed, OPTION_STALE);
    args->if_absent = option_is_given(typed, OPTION_IF_ABSENT);
    args->yes = option_is_given(typed, OPTION_YES);
    args->force = option_is_given(typed, OPTION_FORCE);
    args->all = option_is_given(typed, OPTION_ALL);
    args->dry_run = option_is_given(typed, OPTION_DRY_RUN);
    args->lines = option_is_given(typed, OPTION_LINES);
    args->diff = option_is_given(typed, OPTION_DIFF);
    args->gitignore = option_is_given(typed, OPTION_GITIGNORE);
    args->check = option_is_given(typed, OPTION_CHECK);
    args->show_secrets = option_is_given(typed, OPTION_SHOW_SECRETS);
}

static bool asks_server(const struct subcommand *s, const struct user_input *typed)
{
    if ((s->traits & NEEDS_NO_SERVER) != 0)
        return false;
    return !option_is_given(typed, OPTION_FROM) && !option_is_given(typed, OPTION_ARCHIVE);
}

static void parse_archive_options(const struct user_input *typed, struct arguments *args)
{
    args->archive = parse_word(typed, OPTION_ARCHIVE);
    args->upload_command = parse_word(typed, OPTION_COMMAND);
    if (option_is_given(typed, OPTION_EVERY))
        args->every_ms = parse_time_ms(typed, OPTION_EVERY);
    if (!option_is_given(typed, OPTION_KEEP))
        return;
    /* "30" and "1M" are more likely meant as days and months, and would remove the archive. */
    if (text_consists_of(typed->values[OPTION_KEEP], "0123456789. M"))
        errx(EXIT_USAGE, "-keep takes a time with a unit, such as 30d or 12h, not \"%s\"", typed->values[OPTION_KEEP]);
    args->keep_ms = parse_time_ms(typed, OPTION_KEEP);
}

static void parse_values(const struct subcommand *s, const struct user_input *typed, struct arguments *args,
                         struct client_options *client)
{
    *client = (struct client_options){
        .token_file = typed->values[OPTION_TOKEN_FILE],
        .ca_file = typed->values[OPTION_CA],
        .cert_file = typed->values[OPTION_CERT],
        .key_file = typed->values[OPTION_KEY],
        .only_tls = option_is_given(typed, OPTION_CA) || option_is_given(typed, OPTION_CERT),
        .invocation = args->invocation,
        .timeout_ms = parse_time_ms(typed, OPTION_TIMEOUT),
        .suggests_stale = subcommand_takes(s, OPTION_STALE),
    };
    if (option_is_given(typed, OPTION_TTL))
        args->ttl_ms = parse_time_ms(typed, OPTION_TTL);
    if (option_is_given(typed, OPTION_SPLAY))
        args->splay_ms = parse_time_ms(typed, OPTION_SPLAY);
    parse_servers(typed->values[OPTION_SERVERS], client);
    if ((s->traits & NAMES_SERVERS) != 0 && args->operand_count > 0)
        replace_servers(args, client);
    if (option_is_given(typed, OPTION_TOKEN_FILE) && asks_server(s, typed))
        token_read(typed->values[OPTION_TOKEN_FILE], client->token);
    if (asks_server(s, typed))
        tls_files_check(client);
    args->if_etag = parse_number(typed, OPTION_IF_ETAG);
    args->limit = parse_number(typed, OPTION_LIMIT);
    args->depth = parse_number(typed, OPTION_DEPTH);
    args->revision = parse_number(typed, OPTION_REVISION);
    args->at = parse_when(typed, OPTION_AT);
    args->to = parse_when(typed, OPTION_TO);
    args->since = parse_when(typed, OPTION_SINCE);
    args->until = parse_when(typed, OPTION_UNTIL);
    args->user = parse_word(typed, OPTION_USER);
    args->kind = parse_word(typed, OPTION_KIND);
    args->by = parse_word(typed, OPTION_BY);
    if ((s->traits & BEFORE_IS_WHEN) != 0)
        args->before_when = parse_when(typed, OPTION_BEFORE);
    else
        args->before = parse_before(typed);
    args->prefix = typed->values[OPTION_PREFIX];
    args->from = parse_from(typed);
    args->format = parse_word(typed, OPTION_FORMAT);
    args->document = parse_number(typed, OPTION_DOCUMENT);
    args->separator = typed->values[OPTION_SEPARATOR];
    if (args->separator != NULL && !text_consists_of(args->separator, "_.:-"))
        errx(EXIT_USAGE, "-separator takes one or more of the characters _ . : -");
    args->sort = typed->values[OPTION_SORT];
    args->out = typed->values[OPTION_OUT];
    args->dir = typed->values[OPTION_DIR];
    args->alias = typed->values[OPTION_ALIAS];
    args->learner = option_is_given(typed, OPTION_LEARNER);
    args->requests = parse_count(typed, OPTION_REQUESTS);
    args->write_bytes = parse_size(typed, OPTION_WRITE_BYTES);
    args->watches = parse_count(typed, OPTION_WATCHES);
}

/* This comes last, so that no request or prompt precedes a usage error. */
static void parse_login(const struct subcommand *s, struct user_input *typed, struct arguments *args,
                        struct client_options *client)
{
    if (login_replace_filter(typed, client)) {
        args->user = NULL;
        free(args->invocation);
        args->invocation = quote_invocation(typed);
        client->invocation = args->invocation;
    }
    client->user = typed->values[OPTION_LOGIN];
    password_take_from_environment(client->password);
    if (client->user != NULL && asks_server(s, typed))
        login_read_password(s, typed, client);
}

const struct subcommand *command_line_parse(int argc, char **argv, const struct subcommand *table,
                                            struct arguments *args, struct client_options *client)
{
    struct user_input typed;

    options_read(argc, argv, &typed);
    const struct subcommand *named = find_name(table, typed.words);
    refuse_doubtful_value(named, &typed);
    respond_to_question(table, &typed);
    if (named == NULL && typed.word_count > 0)
        refuse_name(table, typed.words);
    refuse_needless_prefix(table, named, &typed);
    refuse_wrong_option(table, named, &typed);
    if (named == NULL) {
        help_print_usage(stderr, table, NULL);
        exit(EXIT_USAGE);
    }

    if (!runs_command(named, &typed)) {
        add_words_after_dashes(&typed);
        named = find_name(table, typed.words); /* the second word of the name may be among them */
    }
    take_operands(named, &typed, args);
    const struct subcommand *form = choose_form(table, named, &typed, args);
    keep_meaning_of_to(form, &typed);
    login_resolve_options(form, &typed);
    check_options(table, form, &typed);
    args->invocation = quote_invocation(&typed);
    check_prefix_count(form, args);
    if (!option_is_given(&typed, OPTION_SERVERS))
        typed.values[OPTION_SERVERS] = DEFAULT_SERVERS;
    if (!option_is_given(&typed, OPTION_TIMEOUT))
        typed.values[OPTION_TIMEOUT] = DEFAULT_TIMEOUT;
    args->name = form->name;
    parse_flags(&typed, args);
    parse_values(form, &typed, args, client);
    parse_archive_options(&typed, args);
    parse_login(form, &typed, args, client);
    return form;
}

void arguments_clear(struct arguments *args)
{
    free(args->operands);
    args->operands = NULL;
    free(args->invocation);
    args->invocation = NULL;
    free(args->prefixes);
    args->prefixes = NULL;
    free(args->is_prefix_optional);
    args->is_prefix_optional = NULL;
    free(args->allowed_names);
    args->allowed_names = NULL;
    free(args->excludes);
    args->excludes = NULL;
}
