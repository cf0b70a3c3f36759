#include "cmd/options/options.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/err.h"
#include "base/text.h"
#include "cmd/options/options_guess.h"
#include "cmd/options/options_table.h"

#define VARIABLE_PREFIX  "RAFTD_"
#define DATADIR_VARIABLE "RAFTD_DATADIR"
#define NAME_SIZE        40 /* holds the name of any option or of its variable */

/* ---- the value of one option ---- */

static const struct option *find(enum profile p, struct view name)
{
    for (const struct option *o = option_first(p); o != NULL; o = option_next(p, o)) {
        if (view_equal(name, view_of_text(o->name)))
            return o;
        if (o->alias != NULL && view_equal(name, view_of_text(o->alias)))
            return o;
    }
    return NULL;
}

static bool is_blank(const char *text)
{
    return text[strspn(text, " \t\r\n")] == '\0';
}

/* How numbers of a kind are parsed, and how messages show them; units in descending order. */
struct number_kind {
    enum err (*parse)(const char *text, uint64_t max, uint64_t *out);
    const char *forms;
    struct {
        uint64_t size;
        const char *name;
    } units[5];
};

/* Uses the largest unit that divides the number, as a person would write the option. */
static const char *format_number(const struct number_kind *k, uint64_t number, char out[24])
{
    unsigned i = 0;

    while (k->units[i].size > 1 && (number == 0 || number % k->units[i].size != 0))
        i++;
    snprintf(out, 24, "%llu%s", (unsigned long long)(number / k->units[i].size), k->units[i].name);
    return out;
}

/* 86400 alone is probably meant as seconds, so it must not pass for milliseconds. */
static enum err parse_time_with_unit(const char *text, uint64_t max, uint64_t *out)
{
    if (text[strspn(text, "0123456789. \t\r\n")] == '\0')
        return ERR_INVALID;
    return text_ms(text, max, out);
}

static enum err set_number(const struct option *o, uint64_t *out, const char *from, const char *value, struct why *why)
{
    static const struct number_kind kinds[] = {
        [KIND_NUMBER] = {text_u64, "", {{1, ""}}},
        [KIND_SIZE] = {text_size,
                       ", in bytes or with K, M, G or T after it",
                       {{1024 * GIB, "T"}, {GIB, "G"}, {MIB, "M"}, {1024, "K"}, {1, ""}}},
        [KIND_TIME] = {text_ms,
                       ", in milliseconds or as 500ms, 1.5s, 1h30m",
                       {{3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}}},
        [KIND_LONG_TIME] = {parse_time_with_unit,
                            ", with its unit, as in 90m, 24h or 7d",
                            {{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}}},
    };
    const struct number_kind *k = &kinds[o->kind];
    char min[24], max[24];

    if (k->parse(value, o->max, out) != 0 || *out < o->min)
        return why_set(why, ERR_INVALID, "%s must be a number from %s to %s%s, not \"%s\"", from,
                       format_number(k, o->min, min), format_number(k, o->max, max), k->forms, value);
    return 0;
}

enum err options_parse_boolean(bool *out, const char *from, const char *value, struct why *why)
{
    static const struct {
        const char *no, *yes;
    } words[] = {{"false", "true"}, {"f", "t"}, {"0", "1"}, {"no", "yes"}, {"off", "on"}};

    for (size_t i = 0; i < countof(words); i++) {
        const bool yes = strcasecmp(value, words[i].yes) == 0;

        if (yes || strcasecmp(value, words[i].no) == 0) {
            *out = yes;
            return 0;
        }
    }
    return why_set(why, ERR_INVALID, "%s must be true or false, not \"%s\"", from, value);
}

/* `from`: the option with its dash, or the environment variable, for error messages. */
static enum err set(const struct option *o, struct options *out, const char *from, const char *value, struct why *why)
{
    void *field = (char *)out + o->offset;

    if (o->kind == KIND_FLAG)
        return options_parse_boolean(field, from, value != NULL ? value : "true", why);
    if (value == NULL || (o->kind == KIND_TEXT && is_blank(value)))
        return why_set(why, ERR_INVALID, "%s requires a value: %s", from, o->argument);
    if (o->kind != KIND_TEXT)
        return set_number(o, field, from, value, why);
    *(const char **)field = value;
    return 0;
}

enum err options_set(struct options *out, const char *name, const char *from, const char *value, struct why *why)
{
    const struct option *o = find(out->profile, view_of_text(name));

    CHECK(o != NULL);
    return set(o, out, from, value, why);
}

void options_set_nearest(struct options *out, const char *name, uint64_t value)
{
    const struct option *o = find(out->profile, view_of_text(name));

    CHECK(o != NULL);
    void *field = (char *)out + o->offset;
    *(uint64_t *)field = MIN(MAX(value, o->min), o->max);
}

static void set_defaults(enum profile profile, struct options *out)
{
    *out = (struct options){.profile = profile};
    for (const struct option *o = option_first(profile); o != NULL; o = option_next(profile, o)) {
        void *field = (char *)out + o->offset;

        switch (o->kind) {
        case KIND_TEXT:
            *(const char **)field = o->default_text;
            break;
        case KIND_NUMBER:
        case KIND_SIZE:
        case KIND_TIME:
        case KIND_LONG_TIME:
            *(uint64_t *)field = o->default_value;
            break;
        case KIND_FLAG:
            break;
        }
    }
}

/* ---- the command line ---- */

/* A cursor, and the option or operand that it has read last. */
struct words {
    char **next, **end;
    bool after_dashes, is_operand;
    const char *word, *value; /* value NULL: none was given */
    struct view name;
    const struct option *option; /* NULL: unknown, or an operand */
};

static const char *without_dashes(const char *option)
{
    return option[1] == '-' ? option + 2 : option + 1;
}

static bool next_word(enum profile p, struct words *w)
{
    const char *text;

    if (w->next < w->end && !w->after_dashes && strcmp(*w->next, "--") == 0) {
        w->after_dashes = true;
        w->next++;
    }
    if (w->next >= w->end)
        return false;
    w->word = *w->next++;
    w->is_operand = w->after_dashes || w->word[0] != '-' || w->word[1] == '\0';
    text = w->is_operand ? "" : without_dashes(w->word);
    w->name = view_of(text, strcspn(text, "="));
    w->option = find(p, w->name);
    w->value = text[w->name.size] == '=' ? text + w->name.size + 1 : NULL;
    if (w->value == NULL && w->option != NULL && w->option->kind != KIND_FLAG && w->next < w->end)
        w->value = *w->next++;
    return true;
}

static enum err read_option(const struct words *w, struct options *out, struct why *why)
{
    const struct option *similar = option_almost_spelt(out->profile, w->name);
    const char *advice = option_advice_for_foreign(w->name);
    char name[NAME_SIZE];

    if (w->option != NULL) {
        if (strcmp(w->option->name, "cors") == 0 && out->cors != NULL)
            return why_set(why, ERR_INVALID, "-cors is given twice: give it once, with commas between the origins");
        if (strcmp(w->option->name, "allowed-hosts") == 0 && out->allowed_hosts != NULL)
            return why_set(why, ERR_INVALID, "-allowed-hosts is given twice: give it once, with commas between names");
        snprintf(name, sizeof name, "-%s", w->option->name);
        return set(w->option, out, name, w->value, why);
    }
    if (similar != NULL)
        return why_set(why, ERR_INVALID, "unknown option %s: did you mean -%s?", w->word, similar->name);
    if (advice != NULL)
        return why_set(why, ERR_INVALID, "unknown option %s: %s", w->word, advice);
    return why_set(why, ERR_INVALID, "unknown option %s; -help lists the options", w->word);
}

static enum err read_operand(const struct words *w, struct options *out, struct why *why)
{
    if (out->profile != PROFILE_RAFTD)
        return why_set(why, ERR_INVALID, "unexpected argument \"%s\": only options are allowed", w->word);
    if (out->datadir != NULL)
        return why_set(why, ERR_INVALID, "expected one DATADIR, but got \"%s\" and \"%s\"", out->datadir, w->word);
    out->datadir = w->word;
    return 0;
}

static enum err read_command_line(struct words line, struct options *out, struct why *why)
{
    enum err err = 0;

    while (err == 0 && next_word(out->profile, &line)) {
        if (line.is_operand)
            err = read_operand(&line, out, why);
        else
            err = read_option(&line, out, why);
    }
    return err;
}

/* Whether the command line has the option `name`, if it is parsed for profile p. */
static bool command_line_has(enum profile p, struct words line, const char *name)
{
    while (next_word(p, &line))
        if (line.option != NULL && strcmp(line.option->name, name) == 0)
            return true;
    return false;
}

static bool command_line_has_operand(enum profile p, struct words line)
{
    while (next_word(p, &line))
        if (line.is_operand)
            return true;
    return false;
}

/* ---- the environment ---- */

/* The options that only balsa has are called as its variables. */
static void environment_name(const struct option *o, char *out, size_t size)
{
    const bool only_balsa = o->profiles == 1U << PROFILE_BALSA;

    snprintf(out, size, "%s%s", only_balsa ? "" : VARIABLE_PREFIX, o->name);
    for (char *c = out; *c != '\0'; c++)
        *c = *c == '-' ? '_' : (char)toupper((unsigned char)*c);
}

bool options_append_variable(struct view name, struct bytes *out)
{
    const struct option *o = find(PROFILE_RAFTD, name);
    char variable[NAME_SIZE];

    if (o == NULL)
        return false;
    environment_name(o, variable, sizeof variable);
    bytes_printf(out, "%s%s", variable, o->kind == KIND_FLAG ? "=1" : "");
    return true;
}

static bool contains(struct view text, const char *part)
{
    return memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Kubernetes sets RAFTD_PORT=tcp://ADDRESS:PORT in each pod if there is a Service called raftd, and
 * a dozen variables with _SERVICE_ or _PORT_ in their names. A Service called raftd-peer gives
 * RAFTD_PEER_PORT. */
static bool is_service_port(struct view name, const char *value)
{
    struct view url = view_of_text(value);

    if (!contains(name, "_PORT"))
        return false;
    return text_skip(&url, "tcp://") || text_skip(&url, "udp://") || text_skip(&url, "sctp://");
}

/* As in RAFTD_PORT_4001_TCP_ADDR. */
static bool has_port_number(struct view name)
{
    return contains(name, "_PORT_") && (contains(name, "_TCP") || contains(name, "_UDP") || contains(name, "_SCTP"));
}

static bool is_of_service(struct view name, const char *value)
{
    if (contains(name, "_SERVICE_HOST") || contains(name, "_SERVICE_PORT"))
        return true;
    return has_port_number(name) || is_service_port(name, value);
}

/* The value of a variable, without the blanks at its end that a file with Windows line ends leaves;
 * NULL if it is not set, empty, or set by Kubernetes. */
static const char *value_of(const char *name)
{
    char *value = getenv(name);

    if (value == NULL || is_blank(value) || is_service_port(view_of_text(name), value))
        return NULL;
    for (char *last = value + strlen(value) - 1; is_blank(last); last--)
        *last = '\0';
    return value;
}

static bool is_known(enum profile p, struct view variable)
{
    if (p == PROFILE_RAFTD && view_equal(variable, view_of_text(DATADIR_VARIABLE)))
        return true;
    for (const struct option *o = option_first(p); o != NULL; o = option_next(p, o)) {
        char name[NAME_SIZE];

        environment_name(o, name, sizeof name);
        if (view_equal(variable, view_of_text(name)))
            return true;
    }
    return false;
}

/* Appends a name and a remark to a list, if there is room. */
static void add_name(char *list, size_t size, struct view name, const char *remark)
{
    size_t used = strlen(list);

    if (used + name.size + strlen(remark) + sizeof ", " <= size)
        snprintf(list + used, size - used, "%s%.*s%s", used > 0 ? ", " : "", (int)name.size, (const char *)name.data,
                 remark);
}

static bool is_known_to_any_profile(struct view variable)
{
    for (enum profile p = 0; p < PROFILES; p++)
        if (is_known(p, variable))
            return true;
    return false;
}

static enum err refuse_variable(struct view variable, const char *meant, struct why *why)
{
    return why_set(why, ERR_INVALID, "unknown variable %.*s: did you mean %s? If it is not for raftd, unset it",
                   (int)variable.size, (const char *)variable.data, meant);
}

/* Many programs end the name of such a variable in FILE or PATH. */
static struct view without_file_suffix(struct view name)
{
    const size_t size = name.size - MIN(name.size, strlen("file"));
    const struct view suffix = view_of(name.data + size, name.size - size);

    if (!view_equal(suffix, view_of_text("file")) && !view_equal(suffix, view_of_text("path")))
        return name;
    return text_trim(view_of(name.data, size), "-");
}

/* Ignoring RAFTD_USERS_FILE would leave the keys unprotected. */
static enum err check_spelling(enum profile p, struct view variable, struct why *why)
{
    bytes_auto_t spelt = {.limit = BYTES_NO_LIMIT};
    char meant[NAME_SIZE];

    for (size_t i = strlen(VARIABLE_PREFIX); i < variable.size; i++)
        bytes_append_char(&spelt, variable.data[i] == '_' ? '-' : (char)tolower(variable.data[i]));
    const struct view name = bytes_view(&spelt);
    const char *advice = option_advice_for_foreign(name);
    const struct option *o = option_almost_spelt(p, name);

    if (p == PROFILE_RAFTD && text_is_almost(name, view_of_text("datadir")))
        return refuse_variable(variable, DATADIR_VARIABLE, why);
    if (o == NULL)
        o = option_extended_by(p, name);
    if (o == NULL)
        o = option_almost_spelt(p, without_file_suffix(name));
    if (o != NULL) {
        environment_name(o, meant, sizeof meant);
        return refuse_variable(variable, meant, why);
    }
    if (advice != NULL)
        return why_set(why, ERR_INVALID, "unknown variable %.*s: %s", (int)variable.size, (const char *)variable.data,
                       advice);
    return 0;
}

/* Refuses a misspelt variable. Lists those that are ignored: other names, options of another
 * profile, and ports set by Kubernetes. Other variables of Kubernetes are not listed. */
static enum err check_variable(struct view name, const char *value, struct options *out, struct why *why)
{
    const bool is_option = is_known(out->profile, name);
    const bool is_service = is_of_service(name, value);

    if (is_option && is_service)
        add_name(out->unknown_variables, sizeof out->unknown_variables, name, " (set by Kubernetes for a Service)");
    if (is_option || is_service)
        return 0;
    add_name(out->unknown_variables, sizeof out->unknown_variables, name, "");
    if (is_blank(value) || name.size == strlen(VARIABLE_PREFIX) || is_known_to_any_profile(name))
        return 0;
    return check_spelling(out->profile, name, why);
}

static enum err check_variables(struct options *out, struct why *why)
{
    for (char *const *e = environ; *e != NULL; e++) {
        const struct view name = view_of(*e, strcspn(*e, "="));
        const char *value = (*e)[name.size] == '=' ? *e + name.size + 1 : "";

        if (strncasecmp(*e, VARIABLE_PREFIX, strlen(VARIABLE_PREFIX)) != 0)
            continue;
        if (check_variable(name, value, out, why) != 0)
            return ERR_INVALID;
    }
    return 0;
}

/* Sets the options that the command line has not set; `used` lists their variables. */
static enum err read_environment(struct words line, struct options *out, struct why *used, struct why *why)
{
    for (const struct option *o = option_first(out->profile); o != NULL; o = option_next(out->profile, o)) {
        char name[NAME_SIZE];
        const char *value;
        enum err err;

        environment_name(o, name, sizeof name);
        value = value_of(name);
        if (value == NULL || command_line_has(out->profile, line, o->name))
            continue;
        err = set(o, out, name, value, why);
        if (err != 0)
            return err;
        add_name(used->text, sizeof used->text, view_of_text(name), "");
    }
    if (out->profile == PROFILE_RAFTD && out->datadir == NULL)
        out->datadir = value_of(DATADIR_VARIABLE);
    return check_variables(out, why);
}

enum err options_from_environment(struct options *out, struct why *why)
{
    struct why used = {};
    char *no_words[] = {NULL};

    set_defaults(PROFILE_RAFTD, out);
    return read_environment((struct words){.next = no_words, .end = no_words}, out, &used, why);
}

/* ---- the profile ---- */

/* Only the profile raftd takes DATADIR as an operand or from that variable. */
static bool names_datadir(enum profile p, struct words line)
{
    return value_of(DATADIR_VARIABLE) != NULL || command_line_has_operand(p, line);
}

static bool looks_like_raftexample(struct words line)
{
    if (names_datadir(PROFILE_RAFTEXAMPLE, line))
        return false;
    return command_line_has(PROFILE_RAFTEXAMPLE, line, "cluster") &&
           command_line_has(PROFILE_RAFTEXAMPLE, line, "port");
}

static bool looks_like_balsa(struct words line)
{
    if (names_datadir(PROFILE_BALSA, line))
        return false;
    return value_of("HTTP_SERVER_PORT") != NULL || command_line_has(PROFILE_BALSA, line, "http-server-port");
}

static enum profile choose_profile(const char *program, struct words line)
{
    if (strcmp(program, "raftexample") == 0)
        return PROFILE_RAFTEXAMPLE;
    if (strcmp(program, "raft") == 0 || command_line_has(PROFILE_SHAJ13, line, "api"))
        return PROFILE_SHAJ13;
    if (looks_like_raftexample(line))
        return PROFILE_RAFTEXAMPLE;
    if (looks_like_balsa(line))
        return PROFILE_BALSA;
    return PROFILE_RAFTD;
}

enum err options_parse(int argc, char **argv, struct options *out, struct why *why)
{
    struct why used = {}, wrong = {};
    const struct words line = {.next = argv + 1, .end = argv + argc};
    enum err err;

    set_defaults(choose_profile(basename(argv[0]), line), out);
    err = read_command_line(line, out, why);
    if (err != 0)
        return err;
    if (out->help || out->version)
        return 0;
    err = read_environment(line, out, &used, why);
    if (err != 0)
        return err;
    err = options_complete(out, &wrong);
    if (err != 0)
        why_printf(why, "%s%s%.120s", wrong.text, used.text[0] != '\0' ? "; set in the environment: " : "", used.text);
    return err;
}
