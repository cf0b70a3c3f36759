/* The meaning of the command line: the choice of the subcommand, and the client's options. */
#include "ctl/args/command_line.h"

#include <ctype.h>
#include <err.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
[[noreturn]]
static void exit_with_usage(const struct subcommand *table, const char *name)
{
    if (name != NULL)
        help_print_usage(stderr, table, name);
    else
        help_print_outline(stderr);
    exit(EXIT_USAGE);
}

[[noreturn]]
static void refuse_name(const struct subcommand *table, char *const *words)
{
    const char *meant = suggest_subcommand(table, words[0], words[1]);

    if (meant != NULL)
        warnx("unknown subcommand \"%s\": did you mean %s?", words[0], meant);
    else
        warnx("unknown subcommand \"%s\"", words[0]);
    exit_with_usage(table, meant);
}

/* ---- help and version, which need no valid option ---- */

[[noreturn]]
static void exit_after_output(void)
{
    output_flush();
    exit(EXIT_DONE);
}

static bool begins_with(char *const *words, const char *word)
{
    return words[0] != NULL && strcmp(words[0], word) == 0;
}

[[noreturn]]
static void explain(const struct subcommand *table, char *const *words)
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

/* In `put key "$value"`, the value may begin with a dash. */
static void refuse_doubtful_value(const struct subcommand *named, const struct user_input *typed)
{
    if (named == NULL || typed->wrong == NULL || (named->traits & READS_INPUT) == 0)
        return;
    if (typed->word_count - words_in_name(named) == named->min_operands)
        errx(EXIT_USAGE, "write -- before a value that begins with a dash, or write the option in full: %s",
             typed->wrong);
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

/* The arguments take over typed->words. */
static void take_operands(const struct subcommand *named, struct user_input *typed, struct arguments *args)
{
    const int skipped = words_in_name(named);

    *args = (struct arguments){.operands = typed->words, .operand_count = typed->word_count - skipped};
    typed->words = NULL;
    memmove(args->operands, args->operands + skipped, (size_t)args->operand_count * sizeof *args->operands);
    args->operands[args->operand_count] = NULL;
    if (runs_command(named, typed) && typed->after_dashes[0] != NULL)
        args->command = typed->after_dashes;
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

static enum err check_form(const struct subcommand *s, const struct user_input *typed, const struct arguments *args,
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
    if (subcommand_takes(s, OPTION_NOW) && !option_is_given(typed, OPTION_NOW))
        return why_set(why, ERR_INVALID, "missing -now");
    if (subcommand_takes(s, OPTION_VERIFY) && !option_is_given(typed, OPTION_VERIFY))
        return why_set(why, ERR_INVALID, "missing -verify");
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

static void check_prefix_count(const struct subcommand *s, const struct arguments *args)
{
    if (args->prefix_count > 1 && (s->traits & REPEATS_PREFIX) == 0)
        errx(EXIT_USAGE, "%s takes only one -prefix: run it once for each prefix", s->name);
}

/* An undo cannot include every such key, and then skips the others. */
static void check_ttl_options(const struct subcommand *s, const struct user_input *typed)
{
    if (strcmp(s->name, "undo") == 0)
        return;
    if (option_is_given(typed, OPTION_INCLUDE_TTL) && option_is_given(typed, OPTION_SKIP_TTL))
        errx(EXIT_USAGE, "%s takes -include-ttl or -skip-ttl, not both", s->name);
}

static void check_prefix_position(const struct subcommand *s, const struct user_input *typed)
{
    if ((s->traits & PREFIX_COMES_FIRST) == 0)
        return;
    for (int i = 0; i < typed->use_count; i++)
        if (typed->uses[i].id == OPTION_PREFIX && typed->uses[i].words_before > words_in_name(s))
            errx(EXIT_USAGE, "the direction is unclear: write %s -prefix FROM TO", s->name);
}

static void check_from(const struct user_input *typed)
{
    if (!option_is_given(typed, OPTION_FROM))
        return;
    if (option_is_given(typed, OPTION_AT) || option_is_given(typed, OPTION_STALE))
        errx(EXIT_USAGE, "a backup contains one revision: -from cannot be combined with -at or -stale");
}

/* ---- the client ---- */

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

    for (size_t i = 0; i < countof(ids); i++) {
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
            errx(EXIT_USAGE, "-servers takes up to %u HOST:PORT with commas between them, not \"%s\"",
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

static bool asks_server(const struct subcommand *s, const struct user_input *typed)
{
    if ((s->traits & NEEDS_NO_SERVER) != 0)
        return false;
    return !option_is_given(typed, OPTION_FROM) && !option_is_given(typed, OPTION_ARCHIVE);
}

static void configure_client(const struct subcommand *s, const struct user_input *typed, const struct arguments *args,
                             struct client_options *client)
{
    *client = (struct client_options){
        .token_file = args->token_file,
        .ca_file = args->ca_file,
        .cert_file = args->cert_file,
        .key_file = args->key_file,
        .only_tls = args->ca_file != NULL || args->cert_file != NULL,
        .invocation = args->invocation,
        .timeout_ms = args->timeout_ms,
        .suggests_stale = subcommand_takes(s, OPTION_STALE),
    };
    parse_servers(args->servers, client);
    if ((s->traits & NAMES_SERVERS) != 0 && args->operand_count > 0)
        replace_servers(args, client);
    if (!asks_server(s, typed))
        return;
    if (args->token_file != NULL)
        token_read(args->token_file, client->token);
    tls_files_check(client);
}

/* This comes last, so that no request or prompt precedes a usage error. */
static void parse_login(const struct subcommand *s, const struct user_input *typed, const struct arguments *args,
                        struct client_options *client)
{
    client->user = args->login;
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
    login_resolve_options(form, &typed);
    check_options(table, form, &typed);
    args->name = form->name;
    args->invocation = quote_invocation(&typed);
    arguments_collect_prefixes(args, &typed);
    check_prefix_count(form, args);
    check_prefix_position(form, &typed);
    check_ttl_options(form, &typed);

    options_add_defaults(&typed);
    arguments_store(args, form, &typed, STAGE_BEFORE_CLIENT);
    configure_client(form, &typed, args, client);
    arguments_store(args, form, &typed, STAGE_AFTER_CLIENT);
    arguments_store(args, form, &typed, STAGE_LAST);
    check_from(&typed);
    parse_login(form, &typed, args, client);
    free(typed.uses);
    return form;
}
