#include "cmd/as_etcd/flags.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/options/options.h"

#define PLAIN_FORM_SIZE (sizeof "18446744073709551615")

static size_t row_count(void)
{
    size_t count = 0;

    while (flags_table[count].name != NULL)
        count++;
    return count;
}

void flags_init(struct flags *f)
{
    *f = (struct flags){.values = xcalloc(row_count(), sizeof *f->values),
                        .unknown.limit = BYTES_NO_LIMIT,
                        .warnings.limit = BYTES_NO_LIMIT};
}

void flags_clear(struct flags *f)
{
    for (size_t i = 0; flags_table[i].name != NULL; i++)
        free(f->values[i]);
    free(f->values);
    bytes_clear(&f->unknown);
    bytes_clear(&f->warnings);
}

const struct flag *flags_find(struct view name)
{
    (void)text_skip(&name, "experimental-");
    for (const struct flag *flag = flags_table; flag->name != NULL; flag++)
        if (text_equals_in_any_case(name, flag->name))
            return flag;
    return NULL;
}

const char *flags_get(const struct flags *f, const char *name)
{
    const struct flag *flag = flags_find(view_of_text(name));

    CHECK(flag != NULL);
    return f->values[flag - flags_table];
}

enum err flags_get_number(const struct flags *f, const char *name, uint64_t *out, struct why *why)
{
    const char *value = flags_get(f, name);

    if (value != NULL && text_u64(value, UINT64_MAX, out) != 0)
        return why_set(why, ERR_INVALID, "--%s must be a whole number, not \"%s\"", name, value);
    return 0;
}

bool flags_is_false(const struct flags *f, const char *name)
{
    const char *value = flags_get(f, name);

    return value != NULL && strcmp(value, "false") == 0;
}

void flags_warn(struct flags *f, const char *format, ...)
{
    struct why line;
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(line.text, sizeof line.text, format, arguments);
    va_end(arguments);
    bytes_printf(&f->warnings, "%s\n", line.text);
}

void flags_record_unknown(struct flags *f, struct view name)
{
    bytes_append_char(&f->unknown, ' ');
    text_percent_encode(&f->unknown, name);
}

enum err flags_collect(const struct flags *f, enum err err, const struct why *why)
{
    if (err == 0 || f->errors == NULL)
        return err;
    verify_error(f->errors, "%s", why->text);
    return 0;
}

/* Parses an integer as Go and YAML do: +8, 1_000, 0x10, 0o17, 017 or 0b11, and also a float without
 * a fraction, such as 8.589934592e+09, which Helm makes of a large number. */
static bool parse_number(struct view text, uint64_t *out)
{
    char digits[ETCD_FLAG_NAME_SIZE] = "", *end = NULL;
    size_t length = 0;
    int base = 0;

    (void)text_skip(&text, "+");
    if (text_skip(&text, "0o") || text_skip(&text, "0O"))
        base = 8;
    else if (text_skip(&text, "0b") || text_skip(&text, "0B"))
        base = 2;
    for (size_t i = 0; i < text.size && length < sizeof digits - 1; i++)
        if (text.data[i] != '_')
            digits[length++] = (char)text.data[i];
    if (digits[0] < '0' || digits[0] > '9' || length == sizeof digits - 1)
        return false;
    errno = 0;
    *out = strtoull(digits, &end, base);
    if (*end == '\0')
        return errno == 0;
    const double real = strtod(digits, &end);

    if (base != 0 || *end != '\0' || real >= (double)UINT64_MAX)
        return false;
    *out = (uint64_t)real;
    return real - (double)*out <= 0;
}

/* YAML also has the spellings y and n. */
static enum err parse_boolean(const struct flag *flag, const char *text, bool *out, struct why *why)
{
    *out = strcasecmp(text, "y") == 0;
    if (*out || strcasecmp(text, "n") == 0)
        return 0;
    return options_parse_boolean(out, flag->name, text, why);
}

/* Rewrites a boolean or a number in its plain form. Other text stays, because sizes and durations
 * may have units. `text` has room for the result. */
static enum err normalize(const struct flag *flag, char *text, struct why *why)
{
    uint64_t number = 0;
    bool is_true = false;

    if (flag->is_number && parse_number(view_of_text(text), &number))
        snprintf(text, PLAIN_FORM_SIZE, "%" PRIu64, number);
    if (!flag->is_boolean || text[0] == '\0')
        return 0;
    if (parse_boolean(flag, text, &is_true, why) != 0)
        return ERR_INVALID;
    snprintf(text, PLAIN_FORM_SIZE, "%s", is_true ? "true" : "false");
    return 0;
}

/* An ignored flag is reported even if it is false. */
static bool equals_omission(const struct flag *flag, const char *value)
{
    if (value[0] == '\0' || (flag->neutral != NULL && strcasecmp(value, flag->neutral) == 0))
        return true;
    return flag->is_boolean && !flag->is_true_by_default && flag->use != FLAG_IGNORED && strcmp(value, "false") == 0;
}

enum err flags_set(struct flags *f, const struct flag *flag, struct view value, struct why *why)
{
    char **slot = &f->values[flag - flags_table];
    const struct view trimmed = text_trim(value, " \t\r\n");

    free(*slot);
    *slot = xcalloc(1, trimmed.size + PLAIN_FORM_SIZE);
    if (text_copy(*slot, trimmed.size + 1, trimmed) != 0)
        return why_set(why, ERR_INVALID, "the value of --%s contains a zero byte", flag->name);
    const enum err err = normalize(flag, *slot, why);

    if (err != 0 || equals_omission(flag, *slot)) {
        free(*slot);
        *slot = NULL;
    }
    return err;
}

/* etcd accepts these flags of its first releases and of Go's test runner, and ignores them. */
static bool is_obsolete(struct view name)
{
    static const char *const names[] = {"cluster-active-size",
                                        "cluster-remove-delay",
                                        "cluster-sync-interval",
                                        "config",
                                        "force",
                                        "max-result-buffer",
                                        "max-retry-attempts",
                                        "peer-election-timeout",
                                        "peer-heartbeat-interval",
                                        "retry-interval",
                                        "snapshot",
                                        "test.coverprofile",
                                        "test.outputdir",
                                        "v",
                                        "vv"};

    for (size_t i = 0; i < countof(names); i++)
        if (view_equal(name, view_of_text(names[i])))
            return true;
    return false;
}

static enum err refuse_unknown(struct view name, struct why *why)
{
    for (const struct flag *flag = flags_table; flag->name != NULL; flag++)
        if (text_is_almost(name, view_of_text(flag->name)))
            return why_set(why, ERR_INVALID, "unknown flag --%.*s: did you mean --%s?", (int)name.size,
                           (const char *)name.data, flag->name);
    return why_set(why, ERR_INVALID,
                   "unknown flag --%.*s: --help lists the flags, and raftd's own options are set by RAFTD_* variables",
                   (int)name.size, (const char *)name.data);
}

enum err flags_read_command_line(struct flags *f, char *const *words, struct why *why)
{
    if (*words != NULL && (strcmp(*words, "grpc-proxy") == 0 || strcmp(*words, "gateway") == 0))
        return why_set(why, ERR_INVALID, "\"etcd %s\" is not offered: use a load balancer; see raftd-recipes(7)",
                       *words);
    while (*words != NULL) {
        const char *word = *words++;
        struct view value = view_of_text(strcmp(word, "-h") == 0 ? "-help" : word);

        if (!text_skip(&value, "--") && !text_skip(&value, "-"))
            return why_set(why, ERR_INVALID, "unexpected argument \"%.99s\": write each flag as --name=value", word);
        const struct view name = text_cut(&value, '=');
        const struct flag *flag = flags_find(name);
        if (is_obsolete(name) && strchr(word, '=') != NULL) { /* a bare -v is raftd's option */
            flags_record_unknown(f, name);
            continue;
        }
        if (flag == NULL) {
            if (flags_collect(f, refuse_unknown(name, why), why) != 0)
                return ERR_INVALID;
            if (*words != NULL && **words != '-') /* its value */
                words++;
            continue;
        }
        if (strchr(word, '=') == NULL) {
            if (!flag->is_boolean && *words == NULL)
                return why_set(why, ERR_INVALID, "--%s requires a value", flag->name);
            value = view_of_text(flag->is_boolean ? "true" : *words++);
        }
        if (flags_collect(f, flags_set(f, flag, value, why), why) != 0)
            return ERR_INVALID;
    }
    return 0;
}

/* `suffix` follows ETCD_. Images set ETCD_VERSION to a release number, which is not the flag. */
static const struct flag *flag_of_variable(struct view suffix)
{
    char name[ETCD_FLAG_NAME_SIZE];

    if (text_copy(name, sizeof name, suffix) != 0 || strcmp(name, "VERSION") == 0)
        return NULL;
    for (char *c = strchr(name, '_'); c != NULL; c = strchr(c, '_'))
        *c = '-';
    return flags_find(view_of_text(name));
}

enum err flags_read_environment(struct flags *f, struct why *why)
{
    for (char *const *e = environ; *e != NULL; e++) {
        struct view value = view_of_text(*e);
        const struct view name = text_cut(&value, '=');
        struct view suffix = name;

        if (!view_starts_with(name, view_of_text("ETCD_")))
            continue;
        (void)text_cut(&suffix, '_');
        const struct flag *flag = flag_of_variable(suffix);
        if (flag == NULL)
            flags_record_unknown(f, name);
        else if (flags_collect(f, flags_set(f, flag, value, why), why) != 0)
            return ERR_INVALID;
    }
    return 0;
}
