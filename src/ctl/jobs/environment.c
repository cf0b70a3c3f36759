/* Unusable keys, precedence, and the kernel's limits. Messages never contain a value. */
#include "ctl/jobs/environment.h"

#include <err.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "ctl/args/consent.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/listing.h"
#include "ctl/limits.h"
#include "ctl/process/variable_name.h"
#include "wire/key.h"

#define INHERITED (-1)

struct variable {
    char *text;  /* NAME=VALUE; empty if the key gives no valid name */
    char *error; /* why the key is unusable; NULL if it is usable */
    char *key;   /* encoded; NULL if inherited */
    int source;  /* the index of the prefix, or INHERITED; the highest takes precedence */
};

struct variables {
    struct variable *items;
    size_t count, capacity;
};

/* ---- one key ---- */

static char *take_text(struct bytes *b)
{
    bytes_append_char(b, '\0');
    return (char *)bytes_move(b).data;
}

/* Only the first reason is kept. */
[[gnu::format(printf, 2, 3)]]
static void reject(struct variable *v, const char *format, ...)
{
    va_list arguments;

    if (v->error != NULL)
        return;
    va_start(arguments, format);
    const int length = vasprintf(&v->error, format, arguments);
    va_end(arguments);
    CHECK_ALLOC(length >= 0);
}

static bool is_permitted(const char *name, const struct arguments *args)
{
    for (const char **typed = args->allowed_names; *typed != NULL; typed++) {
        char *allowed = variable_name_new(view_of_text(*typed));
        const bool is_equal = strcmp(allowed, name) == 0;

        free(allowed);
        if (is_equal)
            return true;
    }
    return !variable_name_is_reserved(name);
}

static struct variable *add_variable(struct variables *all, int source)
{
    if (all->count == all->capacity) {
        all->capacity = 2 * all->capacity + 1;
        all->items = xrealloc(all->items, all->capacity * sizeof *all->items);
    }
    all->items[all->count] = (struct variable){.source = source};
    return &all->items[all->count++];
}

/* A file that was edited on Windows ends with CRLF. */
static struct view without_newline(struct view value)
{
    if (value.size == 0 || value.data[value.size - 1] != '\n')
        return value;
    value.size--;
    if (value.size > 0 && value.data[value.size - 1] == '\r')
        value.size--;
    return value;
}

static void set_from_key(struct variable *v, const struct record *r, size_t prefix_size, const struct arguments *args)
{
    struct bytes text = {.limit = BYTES_NO_LIMIT};
    const struct view path = view_of(r->key.data + prefix_size, r->key.size - prefix_size);
    const struct view value = without_newline(r->value);
    const char *name_error = variable_name_error(path, args->separator);

    key_encode(&text, r->key);
    v->key = take_text(&text);
    if (name_error != NULL) {
        reject(v, "%s is not a valid variable name: %s", v->key, name_error);
        v->text = xstrdup("");
        return;
    }
    char *name = variable_name_new(path);
    variable_name_append(&text, path, (struct variable_spelling){args->separator, args->keep_case});
    if (!is_permitted(name, args)) /* http_proxy is as dangerous as HTTP_PROXY */
        reject(v, "%s would set %s, which controls what programs run or trust: rename the key, or add -allow %s",
               v->key, name, name);
    if (value.size > 0 && memchr(value.data, '\0', value.size) != NULL)
        reject(v, "the value of %s contains a NUL byte, which a variable cannot hold: use export", v->key);
    if (text.size + sizeof "=" + value.size > RUN_VARIABLE_MAX_BYTES)
        reject(v, "%s exceeds the kernel's limit of %d KiB for a variable: use export", v->key,
               RUN_VARIABLE_MAX_BYTES >> 10);
    bytes_append_char(&text, '=');
    if (v->error == NULL)
        bytes_append(&text, value.data, value.size);
    v->text = take_text(&text);
    free(name);
}

/* ---- all keys ---- */

static void clear_variable(struct variable *v)
{
    free(v->text);
    free(v->error);
    free(v->key);
}

static void clear_variables(struct variables *all)
{
    for (size_t i = 0; i < all->count; i++)
        clear_variable(&all->items[i]);
    free(all->items);
    *all = (struct variables){};
}

static enum outcome add_prefix(struct variables *all, struct ctl *ctl, int source, const struct when *at)
{
    struct operand prefix = operand_parse(ctl->args.prefixes[source]);
    struct listing listing;
    const enum outcome outcome = listing_open_at(&listing, ctl, &prefix, at);

    if (outcome == OUTCOME_DONE) {
        const size_t count_before = all->count;
        struct record r;

        while (listing_next(&listing, &r))
            if (!listing_is_directory_marker(&r))
                set_from_key(add_variable(all, source), &r, prefix.decoded_size, &ctl->args);
        const bool lacks_keys = all->count == count_before && !ctl->args.is_prefix_optional[source];
        if (lacks_keys && !consent_is_forced(&ctl->args, PROBLEM_EMPTY))
            errx(EXIT_UNMET, "no key begins with %s: check the prefix, or allow this with -optional-prefix",
                 prefix.encoded);
        listing_close(&listing);
    }
    operand_clear(&prefix);
    return outcome;
}

/* The first listing determines the revision. If that is compacted meanwhile, all are read again. */
static void read_prefixes(struct variables *all, struct ctl *ctl)
{
    const uint64_t deadline_ms = clock_now_ms() + ctl->client.options.timeout_ms;

    for (;;) {
        struct when at = {};
        enum outcome outcome = add_prefix(all, ctl, 0, &at);

        snprintf(at.text, sizeof at.text, "%" PRIu64, ctl->client.response.index);
        for (int i = 1; i < ctl->args.prefix_count && outcome == OUTCOME_DONE; i++)
            outcome = add_prefix(all, ctl, i, &at);
        if (outcome == OUTCOME_DONE)
            return;
        clear_variables(all);
        if (ctl->client.response.status != HTTP_GONE || clock_now_ms() >= deadline_ms)
            client_exit(&ctl->client, outcome);
        usleep(CLIENT_POLL_PAUSE_US);
    }
}

static struct view name_of(const struct variable *v)
{
    return view_of(v->text, strcspn(v->text, "="));
}

static int compare_variables(const void *first, const void *second)
{
    const struct variable *a = first, *b = second;
    const int order = view_compare(name_of(a), name_of(b));

    return order != 0 ? order : a->source - b->source;
}

/* This function and the next two need the variables in the order of compare_variables. */
static void reject_duplicates(struct variables *all)
{
    for (size_t i = 1; i < all->count; i++) {
        struct variable *pair = &all->items[i - 1];

        if (pair[0].source == INHERITED || compare_variables(&pair[0], &pair[1]) != 0)
            continue;
        for (int own = 0; own < 2; own++)
            reject(&pair[own], "%s and %s would both set %.*s: rename one of the keys", pair[own].key,
                   pair[1 - own].key, (int)name_of(pair).size, pair->text);
    }
}

/* Reports and removes the unusable keys, and returns their number. */
static size_t remove_unusable(struct variables *all)
{
    size_t kept = 0, removed = 0;

    for (size_t i = 0; i < all->count; i++) {
        struct variable *v = &all->items[i];

        if (v->error == NULL) {
            all->items[kept++] = *v;
            continue;
        }
        if (++removed <= UNUSABLE_KEYS_SHOWN_MAX)
            warnx("%s", v->error);
        clear_variable(v);
    }
    all->count = kept;
    return removed;
}

/* Returns the number of variables that it has appended. */
static size_t merge(const struct variables *all, struct bytes *out)
{
    size_t count = 0;

    for (size_t i = 0; i < all->count; i++) {
        const struct variable *v = &all->items[i];
        const bool is_shadowed = i + 1 < all->count && view_equal(name_of(v), name_of(v + 1));

        if (!is_shadowed) {
            bytes_append(out, v->text, strlen(v->text) + 1);
            count++;
        }
    }
    return count;
}

/* execve would report this only after the running program has been stopped. */
static void check_size(size_t size, char *const *command)
{
    const size_t system_limit = (size_t)sysconf(_SC_ARG_MAX);
    const size_t limit = MIN(system_limit, RUN_ENVIRONMENT_MAX_BYTES) - RUN_EXEC_RESERVE_BYTES;

    for (; *command != NULL; command++)
        size += sizeof *command + strlen(*command) + 1;
    if (size > limit)
        errx(EXIT_REFUSED, "the environment exceeds the kernel's limit of %s: use a longer prefix, or export",
             output_size(limit).text);
}

struct bytes environment_read(struct ctl *ctl)
{
    struct bytes environment = {.limit = BYTES_NO_LIMIT};
    struct variables all = {};

    read_prefixes(&all, ctl);
    for (char **inherited = environ; *inherited != NULL; inherited++)
        add_variable(&all, INHERITED)->text = xstrdup(*inherited);
    if (all.count > 0)
        qsort(all.items, all.count, sizeof *all.items, compare_variables);
    reject_duplicates(&all);
    const size_t unusable = remove_unusable(&all);
    if (unusable > 0) {
        consent_object_unless_forced(&ctl->args, PROBLEM_UNUSABLE, "%s cannot be used: correct such keys",
                                     output_keys(unusable).text);
        consent_exit_if_objected();
        warnx("skipping %s because of -force", output_keys(unusable).text);
    }
    const size_t count = merge(&all, &environment);
    clear_variables(&all);
    check_size(environment.size + count * sizeof(char *), ctl->args.command);
    return environment;
}

char **environment_split(const struct bytes *environment)
{
    char *text = (char *)environment->data;
    size_t count = 0;

    for (size_t i = 0; i < environment->size; i++)
        count += text[i] == '\0';
    char **variables = xcalloc(count + 1, sizeof *variables);
    for (size_t i = 0; i < count; i++) {
        variables[i] = text;
        text += strlen(text) + 1;
    }
    return variables;
}
