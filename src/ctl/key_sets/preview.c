/* The preview, as text or as one line of JSON. */
#include "ctl/key_sets/preview.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "ctl/io/diff.h"
#include "ctl/io/output.h"
#include "ctl/io/visible.h"
#include "ctl/key_sets/mask.h"
#include "ctl/key_sets/sensitive.h"
#include "ctl/limits.h"
#include "wire/key.h"

static const struct {
    const char *verb, *field;
} words[FATES] = {
    [FATE_CREATED] = {"create", "created"}, [FATE_CHANGED] = {"change", "changed"},
    [FATE_DELETED] = {"delete", "deleted"}, [FATE_SKIPPED] = {"skip", "skipped"},
    [FATE_UNCHANGED] = {NULL, "unchanged"}, [FATE_KEPT] = {NULL, "kept"},
};

bool preview_shows_values(const struct arguments *args)
{
    return args->diff || args->show_secrets;
}

bool preview_masks(const struct arguments *args, struct view key)
{
    return !args->show_secrets && sensitive_key(key);
}

/* Returns the value as the preview may show it, which is valid until `buffer` is cleared. */
static struct view shown_value(const struct arguments *args, struct view value, struct bytes *buffer)
{
    if (args->show_secrets)
        return value;
    mask_append(buffer, value);
    return bytes_view(buffer);
}

void preview_print_diff(const struct arguments *args, struct diff_texts values)
{
    bytes_auto_t before = {.limit = BYTES_NO_LIMIT}, after = {.limit = BYTES_NO_LIMIT};

    diff_print_as(values, (struct diff_texts){.before = shown_value(args, values.before, &before),
                                              .after = shown_value(args, values.after, &after)});
}

void preview_print_value(const struct arguments *args, struct view value)
{
    bytes_auto_t buffer = {.limit = BYTES_NO_LIMIT};
    const struct view shown = shown_value(args, value, &buffer);

    if (view_equal(shown, value))
        visible_print_quoted(value, HISTORY_VALUE_CHARACTERS_MAX);
    else if (visible_print_beginning(shown, HISTORY_VALUE_CHARACTERS_MAX))
        fputs("...", stdout); /* the size would reveal the secret's length */
}

void preview_init(struct preview *p, const struct arguments *args, const char *counterpart)
{
    *p = (struct preview){.args = args, .counterpart = counterpart, .key.limit = BYTES_NO_LIMIT};
    for (enum fate fate = 0; fate < FATE_UNCHANGED; fate++)
        bytes_init(&p->named[fate], BYTES_NO_LIMIT);
}

void preview_clear(struct preview *p)
{
    for (enum fate fate = 0; fate < FATE_UNCHANGED; fate++)
        bytes_clear(&p->named[fate]);
    bytes_clear(&p->key);
}

void preview_count(struct preview *p, enum fate fate)
{
    p->counts[fate]++;
}

/* ---- one key ---- */

/* Each fate has its own first keys, so that many new ones hide no deletion. */
static bool are_all_named(const struct preview *p, enum fate fate)
{
    return preview_shows_values(p->args) || p->counts[fate] <= PREVIEW_KEYS_MAX;
}

/* Counts the key. True: its line is begun, and the caller has to end it. */
static bool begin_line(struct preview *p, enum fate fate, struct view key)
{
    preview_count(p, fate);
    if (!are_all_named(p, fate))
        return false;
    bytes_reset(&p->key);
    key_encode(&p->key, key);
    if (p->args->json) {
        bytes_printf(&p->named[fate], "%s\"%.*s\"", p->counts[fate] > 1 ? "," : "", (int)p->key.size, p->key.data);
        return false;
    }
    printf("  %s %.*s", words[fate].verb, (int)p->key.size, p->key.data);
    return true;
}

static void print_sizes(enum fate fate, struct diff_texts values)
{
    const size_t size = fate == FATE_DELETED ? values.before.size : values.after.size;

    fputs(": ", stdout);
    if (fate == FATE_CHANGED)
        printf("from %zu to ", values.before.size);
    printf("%zu byte%s\n", size, size == 1 ? "" : "s");
}

static bool shows_lines(const struct preview *p, struct diff_texts values)
{
    return preview_shows_values(p->args) && text_is_utf8(values.before) && text_is_utf8(values.after);
}

static void show_change(struct preview *p, enum fate fate, struct view key, struct diff_texts values)
{
    if (!begin_line(p, fate, key))
        return;
    if (!shows_lines(p, values)) {
        print_sizes(fate, values);
    } else if (preview_masks(p->args, key) || preview_masks(p->args, p->original)) {
        puts(": " PREVIEW_MASKED);
    } else {
        putchar('\n');
        preview_print_diff(p->args, values);
        return;
    }
    diff_print_encoding(values);
}

void preview_set(struct preview *p, const struct record *next, const struct record *current)
{
    const enum fate fate = record_exists(current) ? FATE_CHANGED : FATE_CREATED;

    show_change(p, fate, next->key, (struct diff_texts){.before = current->value, .after = next->value});
    if (p->args->json || !are_all_named(p, fate))
        return;
    if (next->ttl_ms != 0)
        printf("    \\ it expires in %s\n", output_time((next->ttl_ms + 999) / 1000).text);
    else if (record_expires(current))
        puts("    \\ it no longer expires");
}

void preview_delete(struct preview *p, const struct record *current)
{
    show_change(p, FATE_DELETED, current->key, (struct diff_texts){.before = current->value});
}

void preview_move(struct preview *p, struct view key)
{
    if (begin_line(p, FATE_DELETED, key))
        puts(": it is moved");
}

void preview_skip(struct preview *p, struct view key, const char *reason)
{
    if (begin_line(p, FATE_SKIPPED, key))
        printf(": %s\n", reason);
}

/* ---- the sums ---- */

uint64_t preview_changes(const struct preview *p)
{
    return p->counts[FATE_CREATED] + p->counts[FATE_CHANGED] + p->counts[FATE_DELETED];
}

static void print_json(const struct preview *p)
{
    for (enum fate fate = 0; fate < FATES; fate++)
        printf("%c\"%s\":%" PRIu64, fate == 0 ? '{' : ',', words[fate].field, p->counts[fate]);
    for (enum fate fate = 0; fate < FATE_UNCHANGED; fate++) {
        printf(",\"%s_keys\":[", words[fate].field);
        output_write(&p->named[fate]);
        putchar(']');
    }
    puts("}");
}

static void print_text(const struct preview *p)
{
    const uint64_t *counts = p->counts;

    for (enum fate fate = 0; fate < FATE_UNCHANGED; fate++)
        if (!are_all_named(p, fate))
            printf("  %s %" PRIu64 " more, which -diff shows\n", words[fate].verb, counts[fate] - PREVIEW_KEYS_MAX);
    if (preview_changes(p) == 0)
        printf("Nothing to change: ");
    else
        printf("This will create %s, change %" PRIu64 " and delete %" PRIu64 ": ",
               output_keys(counts[FATE_CREATED]).text, counts[FATE_CHANGED], counts[FATE_DELETED]);
    printf("%" PRIu64 " unchanged, %" PRIu64 " skipped.\n", counts[FATE_UNCHANGED], counts[FATE_SKIPPED]);
    if (counts[FATE_KEPT] > 0)
        printf("-prune would delete %s without %s.\n", output_keys(counts[FATE_KEPT]).text, p->counterpart);
}

void preview_end(const struct preview *p)
{
    if (p->args->json)
        print_json(p);
    else
        print_text(p);
}
