/* Both sides are sorted, so one pass finds the difference. It is kept in a temporary file, as the
 * lines of a transaction, and memory does not grow with it. */
#include "ctl/key_sets/difference.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "ctl/args/consent.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/large_txn.h"
#include "ctl/key_sets/listing.h"
#include "ctl/key_sets/preview.h"

struct difference {
    const struct arguments *args;
    const struct wanted_keys *wanted;
    struct preview preview;
    struct large_txn txn;
    uint64_t max_value_size; /* 0: unknown, as with release 0.4.0 */
    uint64_t seen;           /* the greatest revision of a present key */
    uint64_t shared;         /* keys that both sides have */
    uint64_t pruned;         /* present keys that are deleted */
    uint64_t not_copied;     /* originals that are skipped */
    uint64_t seen_original;  /* the greatest revision of an original */
    struct bytes original_key;

    /* With the prefix "app": whether a key is below app/, and the first name such as app-dev/. */
    bool has_directory;
    struct bytes sibling; /* encoded */
};

static const struct record absent = {};

static void compare_wanted_key(struct difference *d, const struct record *wanted, const struct record *present)
{
    const struct record next = {.key = wanted->key, .value = wanted->value, .revision = present->revision};

    if (record_expires(wanted) || record_expires(present)) {
        preview_skip(&d->preview, wanted->key, PREVIEW_HAS_TIME);
    } else if (record_exists(present) && view_equal(wanted->value, present->value)) {
        preview_count(&d->preview, FATE_UNCHANGED);
        if (!d->wanted->only_missing)
            large_txn_check(&d->txn, &next);
    } else if (record_exists(present) && d->wanted->only_missing) {
        preview_skip(&d->preview, wanted->key, "it exists with a different value");
    } else {
        preview_set(&d->preview, &next, present);
        if (!d->args->check)
            large_txn_set(&d->txn, &next);
    }
}

/* The result is valid until the next call. */
static struct record original_of(struct difference *d, const struct record *copy)
{
    const size_t prefix_size = d->wanted->prefix->decoded_size;

    bytes_reset(&d->original_key);
    bytes_append(&d->original_key, d->wanted->originals->decoded, d->wanted->originals->decoded_size);
    bytes_append(&d->original_key, copy->key.data + prefix_size, copy->key.size - prefix_size);
    return (struct record){.key = bytes_view(&d->original_key), .revision = copy->revision};
}

/* An original is deleted only if its copy then has the same value. */
static void compare_copy(struct difference *d, const struct record *copy, const struct record *present)
{
    const struct record original = original_of(d, copy);

    d->preview.original = original.key;
    if (record_expires(copy) || record_expires(present)) {
        preview_skip(&d->preview, record_expires(copy) ? original.key : copy->key, PREVIEW_HAS_TIME);
        d->not_copied++;
    } else if (d->wanted->original_fate == ORIGINAL_DELETED) {
        compare_wanted_key(d, copy, present);
        preview_move(&d->preview, original.key);
        large_txn_delete(&d->txn, &original);
    } else {
        compare_wanted_key(d, copy, present);
        large_txn_check(&d->txn, &original);
    }
    d->preview.original = view_of_text("");
    d->seen_original = MAX(d->seen_original, original.revision);
}

static void compare_other_key(struct difference *d, const struct record *present)
{
    const struct wanted_keys *wanted = d->wanted;
    const char *obstacle = wanted->cannot_have != NULL ? wanted->cannot_have(wanted->context, present->key) : NULL;

    if (record_expires(present))
        obstacle = PREVIEW_HAS_TIME;
    if (!wanted->prunes) {
        if (obstacle == NULL && !wanted->only_missing)
            preview_count(&d->preview, FATE_KEPT);
    } else if (obstacle != NULL) {
        preview_skip(&d->preview, present->key, obstacle);
    } else {
        preview_delete(&d->preview, present);
        d->pruned++;
        if (!d->args->check)
            large_txn_delete(&d->txn, present);
    }
}

static void note_directory(struct difference *d, struct view key)
{
    const size_t size = d->wanted->prefix->decoded_size;

    if (size == 0 || key.size <= size || key.data[size - 1] == '/')
        return;
    const uint8_t *slash = memchr(key.data + size, '/', key.size - size);
    if (slash == key.data + size)
        d->has_directory = true;
    else if (d->sibling.size == 0)
        key_encode(&d->sibling, slash != NULL ? view_of(key.data, (size_t)(slash + 1 - key.data)) : key);
}

static void warn_of_sibling(const struct difference *d)
{
    const char *prefix = d->wanted->prefix->encoded;

    if (d->has_directory && d->sibling.size > 0)
        warnx("the prefix %s also includes %.*s; to exclude such keys, use the prefix %s/", prefix,
              (int)d->sibling.size, d->sibling.data, prefix);
}

/* Negative: the next key is only wanted; positive: only present. NULL: that side has ended. */
static int compare_sides(const struct record *wanted, const struct record *present)
{
    if (wanted == NULL)
        return 1;
    if (present == NULL)
        return -1;
    return view_compare(wanted->key, present->key);
}

/* Runs after each key, so that a source that is far too large does not fill TMPDIR. */
static void check_size(const struct difference *d)
{
    if (d->max_value_size != 0 && d->txn.longest > d->max_value_size) {
        output_flush();
        large_txn_report_longest(&d->txn);
        errx(EXIT_REFUSED,
             "nothing was changed: a value may have at most %" PRIu64 " bytes. Leave that key out, or raise "
             "-max-value-size on all members",
             d->max_value_size);
    }
    if (d->wanted->originals != NULL && large_txn_omits_checks(&d->txn)) {
        output_flush();
        errx(EXIT_REFUSED,
             "nothing was changed: one revision is limited to %d MiB and %u keys, counting both the originals and the "
             "copies. Use longer prefixes",
             TXN_BYTES_MAX_MIB, TXN_LINES_MAX);
    }
    if (large_txn_needs_parts(&d->txn) && !d->args->in_parts) {
        output_flush();
        large_txn_report_longest(&d->txn);
        errx(EXIT_REFUSED,
             "nothing was changed: one revision is limited to %d MiB and %u keys, and this needs 2 or more revisions. "
             "Use a longer prefix, or add -in-parts",
             TXN_BYTES_MAX_MIB, TXN_LINES_MAX);
    }
}

static void compare_all(struct difference *d, struct listing *listing)
{
    struct record wanted, present;
    bool has_wanted = d->wanted->next(d->wanted->context, &wanted);
    bool has_present = listing_next(listing, &present);

    while (has_wanted || has_present) {
        const int order = compare_sides(has_wanted ? &wanted : NULL, has_present ? &present : NULL);

        note_directory(d, order > 0 ? present.key : wanted.key);
        if (order > 0)
            compare_other_key(d, &present);
        else if (d->wanted->originals != NULL)
            compare_copy(d, &wanted, order == 0 ? &present : &absent);
        else
            compare_wanted_key(d, &wanted, order == 0 ? &present : &absent);
        check_size(d);
        if (order == 0)
            d->shared++;
        if (order <= 0)
            has_wanted = d->wanted->next(d->wanted->context, &wanted);
        if (order >= 0) {
            d->seen = MAX(d->seen, present.revision);
            has_present = listing_next(listing, &present);
        }
    }
}

static void refuse_unrelated_source(const struct difference *d)
{
    const uint64_t deleted = d->pruned;

    if (d->wanted->has_only_placeholders && deleted > 0)
        errx(EXIT_REFUSED,
             "nothing was changed: %s has only placeholder files such as .gitkeep, so -prune would delete %s. Check "
             "the directory, or add -force",
             d->wanted->source, output_keys(deleted).text);
    if (!d->wanted->must_share_a_key || d->shared > 0 || deleted == 0)
        return;
    errx(EXIT_REFUSED,
         "nothing was changed: %s contains none of the existing keys, so this would delete all of them (%s). Check the "
         "path and the prefix, or add -force",
         d->wanted->source, output_keys(deleted).text);
}

/* A command that can copy nothing must not succeed. */
static void report_skipped_originals(const struct difference *d)
{
    const uint64_t *counts = d->preview.counts;

    if (d->not_copied == 0)
        return;
    if (counts[FATE_CREATED] + counts[FATE_CHANGED] + counts[FATE_UNCHANGED] == 0)
        errx(EXIT_REFUSED,
             "nothing was changed: %s neither copies nor overwrites a key with a TTL or a lease, because "
             "undo could not revert that. Use get and put -ttl",
             d->args->name);
    warnx("warning: %s of %s will not be %s, because the original or the destination has a TTL or a lease",
          output_keys(d->not_copied).text, d->wanted->source,
          d->wanted->original_fate == ORIGINAL_DELETED ? "moved" : "copied");
}

/* A key that is written after a listing has a greater revision than all keys in it. A transaction
 * can test that for one prefix. */
static void send_changes(const struct difference *d, struct ctl *ctl)
{
    const struct wanted_keys *wanted = d->wanted;

    if (wanted->prunes)
        large_txn_send(&d->txn, ctl, wanted->prefix, MAX(d->seen, 1));
    else if (wanted->originals != NULL && !wanted->is_one_key)
        large_txn_send(&d->txn, ctl, wanted->originals, d->seen_original);
    else
        large_txn_send(&d->txn, ctl, NULL, 0);
}

void difference_apply(struct ctl *ctl, const struct wanted_keys *wanted)
{
    struct difference d = {
        .args = &ctl->args, .wanted = wanted, .original_key.limit = BYTES_NO_LIMIT, .sibling.limit = BYTES_NO_LIMIT};
    struct listing listing;

    if (wanted->is_one_key)
        listing_open_key(&listing, ctl, wanted->prefix);
    else
        listing_open(&listing, ctl, wanted->prefix);
    d.max_value_size = ctl->client.response.max_value_size;
    preview_init(&d.preview, &ctl->args, wanted->originals != NULL ? "an original" : "a file");
    large_txn_open(&d.txn, wanted->conditions);
    compare_all(&d, &listing);
    listing_close(&listing);
    preview_end(&d.preview);
    output_flush();
    warn_of_sibling(&d);
    bytes_clear(&d.sibling);
    bytes_clear(&d.original_key);
    report_skipped_originals(&d);
    if (ctl->args.check && preview_changes(&d.preview) > 0)
        errx(EXIT_UNMET, "the cluster differs from %s in %s; -check changes nothing", wanted->source,
             output_keys(preview_changes(&d.preview)).text);

    const size_t parts = large_txn_finish(&d.txn);
    if (parts > 0) {
        if (!ctl->args.forced.is_bare && !ctl->args.forced.is_named[PROBLEM_PRUNE])
            refuse_unrelated_source(&d);
        if (parts > 1 && !ctl->args.json)
            printf("This takes %zu revisions, and clients will see the states between them.\n", parts);
        consent_confirm_or_exit(&ctl->args, "%s", wanted->question);
        send_changes(&d, ctl);
    }
    large_txn_close(&d.txn);
    preview_clear(&d.preview);
}
