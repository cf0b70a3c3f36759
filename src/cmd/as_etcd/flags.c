#include "cmd/as_etcd/flags.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/text.h"
#include "cmd/limits.h"
#include "cmd/options/options.h"

static size_t row_count(void)
{
    size_t count = 0;

    while (flags_table[count].name != NULL)
        count++;
    return count;
}

void flags_init(struct flags *f)
{
    *f = (struct flags){.values = xcalloc(row_count(), sizeof *f->values), .unknown.limit = BYTES_NO_LIMIT};
}

void flags_clear(struct flags *f)
{
    for (size_t i = 0; flags_table[i].name != NULL; i++)
        free(f->values[i]);
    free(f->values);
    bytes_clear(&f->unknown);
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

void flags_record_unknown(struct flags *f, struct view name)
{
    bytes_append_char(&f->unknown, ' ');
    text_percent_encode(&f->unknown, name);
}

int flags_collect(const struct flags *f, int err, const struct why *why)
{
    if (err == 0 || f->errors == NULL)
        return err;
    verify_error(f->errors, "%s", why->text);
    return 0;
}

int flags_set(struct flags *f, const struct flag *flag, struct view value, struct why *why)
{
    const struct view trimmed = text_trim(value, " \t\r\n");
    char **slot = &f->values[flag - flags_table];
    bool is_set = trimmed.size > 0;

    free(*slot);
    *slot = xcalloc(1, trimmed.size + 1);
    if (text_copy(*slot, trimmed.size + 1, trimmed) != 0)
        return why_set(why, ERR_INVALID, "the value of --%s contains a zero byte", flag->name);
    if (is_set && flag->is_boolean && options_parse_boolean(&is_set, flag->name, *slot, why) != 0)
        return ERR_INVALID;
    if (flag->neutral != NULL && text_equals_in_any_case(trimmed, flag->neutral))
        is_set = false;
    /* An ignored flag is reported even if it is false. */
    if (trimmed.size == 0 || (!is_set && flag->use != FLAG_IGNORED)) {
        free(*slot);
        *slot = NULL;
    }
    return 0;
}

static int refuse_unknown(struct view name, struct why *why)
{
    for (const struct flag *flag = flags_table; flag->name != NULL; flag++)
        if (text_is_almost(name, view_of_text(flag->name)))
            return why_set(why, ERR_INVALID, "unknown flag --%.*s: did you mean --%s?", (int)name.size,
                           (const char *)name.data, flag->name);
    return why_set(why, ERR_INVALID,
                   "unknown flag --%.*s: --help lists the flags, and raftd's own options are set by RAFTD_* variables",
                   (int)name.size, (const char *)name.data);
}

int flags_read_command_line(struct flags *f, char *const *words, struct why *why)
{
    while (*words != NULL) {
        const char *word = *words++;
        struct view value = view_of_text(strcmp(word, "-h") == 0 ? "-help" : word);

        if (!text_skip(&value, "--") && !text_skip(&value, "-"))
            return why_set(why, ERR_INVALID, "unexpected argument \"%.99s\": write each flag as --name=value", word);
        const struct view name = text_cut(&value, '=');
        const struct flag *flag = flags_find(name);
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

int flags_read_environment(struct flags *f, struct why *why)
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
