/* One parser for each kind of option. A row of option_rows.h selects the parser and the field. */
#include "ctl/args/arguments.h"

#include <err.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"

/* ---- the syntax of values ---- */

[[noreturn]]
static void refuse_value(const struct ctl_option *o, const char *expected, const char *text)
{
    errx(EXIT_USAGE, "-%s takes %s, not \"%s\"", o->name, expected, text);
}

/* An empty value may be a variable that was not set, and must not mean all. */
static const char *parse_word(const struct ctl_option *o, const char *text)
{
    if (text[0] == '\0')
        errx(EXIT_USAGE, "-%s takes %s, but the value is empty", o->name, o->value);
    return text;
}

static const char *parse_separator(const struct ctl_option *o, const char *text)
{
    if (!text_consists_of(text, "_.:-"))
        errx(EXIT_USAGE, "-%s takes one or more of the characters _ . : -", o->name);
    return text;
}

static uint64_t parse_number(const struct ctl_option *o, const char *text)
{
    uint64_t number = 0;

    if (text_u64(text, INT64_MAX, &number) != 0 || number == 0)
        refuse_value(o, "a number above 0", text);
    return number;
}

static struct amount parse_count(const struct ctl_option *o, const char *text)
{
    struct amount count = {.is_given = true};

    if (text_u64(text, INT64_MAX, &count.value) != 0)
        refuse_value(o, "a whole number, or 0 for no limit", text);
    return count;
}

static struct amount parse_size(const struct ctl_option *o, const char *text)
{
    struct amount size = {.is_given = true};

    if (text_size(text, INT64_MAX, &size.value) != 0)
        refuse_value(o, "a size such as 512K or 1M, or 0 for no limit", text);
    return size;
}

[[noreturn]]
static void refuse_time(const struct ctl_option *o, const char *text)
{
    refuse_value(o, "a time such as 30s, 1.5s, 1h30m or 7d", text);
}

static uint64_t parse_delay_ms(const struct ctl_option *o, const char *text)
{
    uint64_t ms = 0;

    if (text_seconds_to_ms(text, INPUT_TIME_MAX_S * 1000, &ms) != 0)
        refuse_time(o, text);
    return ms;
}

static uint64_t parse_time_ms(const struct ctl_option *o, const char *text)
{
    const uint64_t ms = parse_delay_ms(o, text);

    if (ms == 0)
        refuse_time(o, text);
    return ms;
}

/* "30" and "1M" are more likely meant as days and months than as seconds and minutes. For -keep,
 * that mistake would remove the archive. */
static uint64_t parse_long_time_ms(const struct ctl_option *o, const char *text)
{
    if (text_consists_of(text, "0123456789. M"))
        refuse_value(o, "a time with a unit, such as 30d or 12h", text);
    return parse_time_ms(o, text);
}

static struct amount parse_ttl_ms(const struct subcommand *s, const struct ctl_option *o, const char *text)
{
    const bool may_be_zero = (s->traits & TTL_MAY_BE_ZERO) != 0;

    return (struct amount){.is_given = true, .value = may_be_zero ? parse_delay_ms(o, text) : parse_time_ms(o, text)};
}

static struct when parse_when(const struct ctl_option *o, const char *text)
{
    struct when when = {};
    struct why why;

    if (when_parse(text, &when, &why) != 0)
        errx(EXIT_USAGE, "-%s %s, not \"%s\"", o->name, why.text, text);
    when_warn_if_future(&when);
    return when;
}

/* The member checks the rest of a position. */
static struct before parse_before(const struct subcommand *s, const struct ctl_option *o, const char *text)
{
    if ((s->traits & BEFORE_IS_WHEN) != 0)
        return (struct before){.when = parse_when(o, text)};
    if (!text_consists_of(text, "0123456789.") || strlen(text) >= ARGUMENT_BEFORE_SIZE)
        refuse_value(o, "a revision, or a position that raftctl history printed", text);
    return (struct before){.position = text};
}

/* ---- repeated options ---- */

static const char **collect_list(const struct user_input *typed, enum option_id id)
{
    const char **list = xcalloc((size_t)typed->use_count + 1, sizeof *list);
    size_t count = 0;

    for (int i = 0; i < typed->use_count; i++)
        if (typed->uses[i].id == id)
            list[count++] = typed->uses[i].value;
    return list;
}

static struct forced collect_forced(const struct user_input *typed, enum option_id id)
{
    struct forced forced = {};

    for (int i = 0; i < typed->use_count; i++)
        if (typed->uses[i].id == id)
            problem_add_forced(&forced, typed->uses[i].value);
    return forced;
}

void arguments_collect_prefixes(struct arguments *args, const struct user_input *typed)
{
    CHECK(args->prefix_count == 0);
    args->prefixes = xcalloc((size_t)typed->use_count + 1, sizeof *args->prefixes);
    args->is_prefix_optional = xcalloc((size_t)typed->use_count + 1, sizeof *args->is_prefix_optional);
    for (int i = 0; i < typed->use_count; i++) {
        const struct option_use *use = &typed->uses[i];

        if (use->id != OPTION_PREFIX && use->id != OPTION_OPTIONAL_PREFIX)
            continue;
        args->prefixes[args->prefix_count] = use->value;
        args->is_prefix_optional[args->prefix_count] = use->id == OPTION_OPTIONAL_PREFIX;
        args->prefix_count++;
    }
}

/* ---- destinations ---- */

static void *destination_of(struct arguments *args, enum option_id id)
{
    static const size_t offsets[OPTION_COUNT] = {
#define OPTION(id, kind, field, ...) [id] = offsetof(struct arguments, field),
#include "ctl/args/option_rows.h"
#undef OPTION
    };

    return (char *)args + offsets[id];
}

static void store_option(struct arguments *args, const struct subcommand *s, const struct user_input *typed,
                         enum option_id id)
{
    const struct ctl_option *o = &ctl_options[id];
    const char *text = typed->values[id];
    void *field = destination_of(args, id);

    CHECK((o->kind == KIND_FLAG || o->kind == KIND_FORCE) == (o->value == NULL));
    if (text == NULL && o->kind != KIND_LIST)
        return;
    switch (o->kind) {
    case KIND_FLAG:
        *(KIND_FLAG_TYPE *)field = true;
        break;
    case KIND_FORCE:
        *(KIND_FORCE_TYPE *)field = collect_forced(typed, id);
        break;
    case KIND_TEXT:
        *(KIND_TEXT_TYPE *)field = text;
        break;
    case KIND_WORD:
        *(KIND_WORD_TYPE *)field = parse_word(o, text);
        break;
    case KIND_LIST:
        *(KIND_LIST_TYPE *)field = collect_list(typed, id);
        break;
    case KIND_SEPARATOR:
        *(KIND_SEPARATOR_TYPE *)field = parse_separator(o, text);
        break;
    case KIND_NUMBER:
        *(KIND_NUMBER_TYPE *)field = parse_number(o, text);
        break;
    case KIND_COUNT:
        *(KIND_COUNT_TYPE *)field = parse_count(o, text);
        break;
    case KIND_SIZE:
        *(KIND_SIZE_TYPE *)field = parse_size(o, text);
        break;
    case KIND_TIME:
        *(KIND_TIME_TYPE *)field = parse_time_ms(o, text);
        break;
    case KIND_DELAY:
        *(KIND_DELAY_TYPE *)field = parse_delay_ms(o, text);
        break;
    case KIND_LONG_TIME:
        *(KIND_LONG_TIME_TYPE *)field = parse_long_time_ms(o, text);
        break;
    case KIND_TTL:
        *(KIND_TTL_TYPE *)field = parse_ttl_ms(s, o, text);
        break;
    case KIND_WHEN:
        *(KIND_WHEN_TYPE *)field = parse_when(o, text);
        break;
    case KIND_BEFORE:
        *(KIND_BEFORE_TYPE *)field = parse_before(s, o, text);
        break;
    }
}

static enum option_stage stage_of(enum option_id id)
{
    return option_is_global(id) ? STAGE_BEFORE_CLIENT : ctl_options[id].stage;
}

void arguments_store(struct arguments *args, const struct subcommand *s, const struct user_input *typed,
                     enum option_stage stage)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++)
        if (stage_of(id) == stage)
            store_option(args, s, typed, id);
}

void arguments_clear(struct arguments *args)
{
    for (enum option_id id = 0; id < OPTION_COUNT; id++)
        if (ctl_options[id].kind == KIND_LIST)
            free(*(KIND_LIST_TYPE *)destination_of(args, id));
    free(args->is_prefix_optional);
    free(args->prefixes);
    free(args->invocation);
    free(args->operands);
    *args = (struct arguments){};
}
