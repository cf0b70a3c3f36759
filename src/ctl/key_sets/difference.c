/* Both sides are sorted, so one pass finds the difference. It is kept in a temporary file, as the
 * lines of a transaction, and memory does not grow with it. */
#include "ctl/key_sets/difference.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "ctl/args/consent.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/key_names.h"
#include "ctl/io/output.h"
#include "ctl/key_sets/exclusion.h"
#include "ctl/key_sets/large_txn.h"
#include "ctl/key_sets/listing.h"
#include "ctl/key_sets/preview.h"
#include "ctl/key_sets/siblings.h"
#include "ctl/key_sets/syntax.h"
#include "ctl/limits.h"

#define REVISION_LIMITS "one revision is limited to %d MiB and %u keys (%u with a TTL)"

struct difference {
    const struct arguments *args;
    struct client *client;
    const struct wanted_keys *wanted;
    struct preview preview;
    struct large_txn txn;
    uint64_t max_value_size; /* 0: unknown */
    uint64_t seen;           /* the greatest revision of a present key */
    uint64_t shared;         /* keys that both sides have */
    uint64_t pruned;         /* present keys that are deleted */
    uint64_t seen_original;  /* the greatest revision of an original */
    struct bytes original_key;

    /* The keys that need the user's consent. */
    struct key_names timed;    /* are skipped for their TTL or lease */
    struct key_names unusable; /* are not pruned, because the source cannot have them */
    struct siblings siblings;
};

static const struct record absent = {};

static bool is_excluded(const struct difference *d, struct view key)
{
    const size_t size = d->wanted->prefix->decoded_size;

    return exclusion_covers(d->args->excludes, view_of(key.data + size, key.size - size));
}

/* ---- keys with a TTL or a lease ---- */

/* A lease stands for a living client, which would not renew a copy. */
static bool carries_ttl(const struct difference *d, const struct record *wanted, const struct record *present)
{
    if (d->wanted->originals == NULL || wanted->ttl_ms == 0)
        return false;
    return wanted->lease == 0 && present->lease == 0;
}

static bool skips_for_ttl(const struct difference *d, const struct record *wanted, const struct record *present)
{
    if (!record_expires(wanted) && !record_expires(present))
        return false;
    if (d->args->skip_ttl)
        return true;
    if (d->args->include_ttl || d->args->check)
        return false;
    return !carries_ttl(d, wanted, present);
}

static void skip_timed_key(struct difference *d, struct view key)
{
    preview_skip(&d->preview, key, PREVIEW_HAS_TIME);
    key_names_add(&d->timed, key);
}

/* Files say nothing about TTLs, so a key keeps the time that it has left. */
static bool keeps_ttls(const struct difference *d)
{
    return d->wanted->originals == NULL && !d->wanted->is_backup;
}

static uint64_t choose_ttl_ms(const struct difference *d, const struct record *wanted, const struct record *present)
{
    if (keeps_ttls(d) && record_expires(present))
        return listing_time_left_ms(d->client, present->key);
    if (d->wanted->originals != NULL && record_expires(wanted))
        return listing_time_left_ms(d->client, bytes_view(&d->original_key));
    return wanted->ttl_ms;
}

/* ---- one key ---- */

static bool is_as_wanted(const struct difference *d, const struct record *wanted, const struct record *present)
{
    if (!record_exists(present) || !view_equal(wanted->value, present->value))
        return false;
    if (keeps_ttls(d))
        return true;
    /* Two keys rarely expire at the same moment, so a copy is written again. */
    if (d->wanted->originals != NULL && record_expires(wanted) && !d->args->check)
        return false;
    return record_expires(wanted) == record_expires(present);
}

static void set_key(struct difference *d, const struct record *wanted, const struct record *present)
{
    const struct record next = {.key = wanted->key,
                                .value = wanted->value,
                                .revision = present->revision,
                                .ttl_ms = choose_ttl_ms(d, wanted, present)};

    preview_set(&d->preview, &next, present);
    siblings_note_changed(&d->siblings, next.key);
    if (d->args->check)
        return;
    if (!d->wanted->is_backup) /* it has the values that the cluster had, whatever they were */
        syntax_object_to_fault(d->args, &next);
    large_txn_set(&d->txn, &next);
}

static void compare_values(struct difference *d, const struct record *wanted, const struct record *present)
{
    if (is_as_wanted(d, wanted, present)) {
        preview_count(&d->preview, FATE_UNCHANGED);
        large_txn_check(&d->txn, &(struct record){.key = present->key, .revision = present->revision});
    } else {
        set_key(d, wanted, present);
    }
}

static void keep_existing_key(struct difference *d, const struct record *wanted, const struct record *present)
{
    if (view_equal(wanted->value, present->value))
        preview_count(&d->preview, FATE_UNCHANGED);
    else
        preview_skip(&d->preview, wanted->key, "it exists with a different value");
}

static void compare_wanted_key(struct difference *d, const struct record *wanted, const struct record *present)
{
    if (d->wanted->only_missing && record_exists(present))
        keep_existing_key(d, wanted, present);
    else if (d->wanted->is_backup && record_expires(wanted) && is_as_wanted(d, wanted, present))
        preview_count(&d->preview, FATE_UNCHANGED);
    else if (skips_for_ttl(d, wanted, present))
        skip_timed_key(d, wanted->key);
    else
        compare_values(d, wanted, present);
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
    if (is_excluded(d, copy->key)) {
        preview_skip(&d->preview, original.key, PREVIEW_IS_EXCLUDED);
    } else if (skips_for_ttl(d, copy, present)) {
        skip_timed_key(d, record_expires(copy) && present->lease == 0 ? original.key : copy->key);
    } else if (d->wanted->original_fate == ORIGINAL_DELETED) {
        compare_values(d, copy, present);
        preview_move(&d->preview, original.key);
        large_txn_delete(&d->txn, &original);
    } else {
        compare_values(d, copy, present);
        large_txn_check(&d->txn, &original);
    }
    d->preview.original = view_of_text("");
    d->seen_original = MAX(d->seen_original, original.revision);
}

static struct absence explain_absence(const struct difference *d, const struct record *present)
{
    if (is_excluded(d, present->key))
        return (struct absence){.reason = PREVIEW_IS_EXCLUDED, .is_intended = true};
    if (d->wanted->explain_absence == NULL)
        return (struct absence){};
    return d->wanted->explain_absence(d->wanted->context, present);
}

static void prune_key(struct difference *d, const struct record *present)
{
    const struct absence absence = explain_absence(d, present);

    if (absence.reason != NULL) {
        preview_skip(&d->preview, present->key, absence.reason);
        if (!absence.is_intended)
            key_names_add(&d->unusable, present->key);
        return;
    }
    if (skips_for_ttl(d, &absent, present)) {
        skip_timed_key(d, present->key);
        return;
    }
    preview_delete(&d->preview, present);
    siblings_note_changed(&d->siblings, present->key);
    d->pruned++;
    if (!d->args->check)
        large_txn_delete(&d->txn, present);
}

static void compare_other_key(struct difference *d, const struct record *present)
{
    if (d->wanted->prunes) {
        prune_key(d, present);
        return;
    }
    if (d->wanted->only_missing || record_expires(present))
        return;
    if (explain_absence(d, present).reason == NULL)
        preview_count(&d->preview, FATE_KEPT);
}

/* ---- all keys ---- */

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
             "nothing was changed: " REVISION_LIMITS
             ", counting both the originals and the copies. Use longer prefixes",
             TXN_BYTES_MAX_MIB, TXN_LINES_MAX, TXN_TTL_LINES_MAX);
    }
    if (large_txn_needs_parts(&d->txn) && !d->args->in_parts) {
        output_flush();
        large_txn_report_longest(&d->txn);
        errx(EXIT_REFUSED,
             "nothing was changed: " REVISION_LIMITS ", and this needs 2 or more revisions. "
             "Use a longer prefix, or add -in-parts",
             TXN_BYTES_MAX_MIB, TXN_LINES_MAX, TXN_TTL_LINES_MAX);
    }
}

static void compare_all(struct difference *d, struct listing *listing)
{
    struct record wanted, present;
    bool has_wanted = d->wanted->next(d->wanted->context, &wanted);
    bool has_present = listing_next(listing, &present);

    while (has_wanted || has_present) {
        const int order = compare_sides(has_wanted ? &wanted : NULL, has_present ? &present : NULL);

        siblings_note(&d->siblings, order > 0 ? present.key : wanted.key);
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

static void object_to_unrelated_source(const struct difference *d)
{
    const struct wanted_keys *wanted = d->wanted;

    if (d->pruned == 0)
        return;
    if (wanted->has_only_placeholders)
        consent_object_unless_forced(
            d->args, PROBLEM_PRUNE,
            "%s has only placeholder files such as .gitkeep, so -prune would delete %s. Check the directory",
            wanted->source, output_keys(d->pruned).text);
    else if (wanted->must_share_a_key && d->shared == 0)
        consent_object_unless_forced(d->args, PROBLEM_PRUNE,
                                     "%s contains none of the existing keys, so this would delete all of them (%s). "
                                     "Check the path and the prefix",
                                     wanted->source, output_keys(d->pruned).text);
}

static void raise_objections(const struct difference *d)
{
    const struct arguments *args = d->args;

    siblings_object(&d->siblings, args);
    if (d->timed.count > 0 && !args->skip_ttl)
        consent_object("this skips keys with a TTL or a lease: %s. Add -skip-ttl to accept that, or -include-ttl",
                       d->timed.text);
    if (d->unusable.count > 0)
        consent_object_unless_forced(args, PROBLEM_UNUSABLE,
                                     "-prune keeps keys that cannot be files: %s. Delete them with raftctl del",
                                     d->unusable.text);
    if (!args->check)
        object_to_unrelated_source(d);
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
    struct difference d = {.args = &ctl->args,
                           .client = &ctl->client,
                           .wanted = wanted,
                           .original_key.limit = BYTES_NO_LIMIT,
                           .siblings.prefix = wanted->prefix};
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
    bytes_clear(&d.original_key);
    raise_objections(&d);
    if (ctl->args.check && preview_changes(&d.preview) > 0)
        errx(EXIT_UNMET, "the cluster differs from %s in %s; -check changes nothing", wanted->source,
             output_keys(preview_changes(&d.preview)).text);

    const size_t parts = large_txn_finish(&d.txn);
    if (parts > 0) {
        if (parts > 1 && !ctl->args.json)
            printf("This takes %zu revisions, and clients will see the states between them.\n", parts);
        large_txn_predict(&d.txn, ctl);
        consent_confirm_or_exit(&ctl->args, "%s", wanted->question);
        send_changes(&d, ctl);
    }
    consent_exit_if_objected();
    large_txn_close(&d.txn);
    preview_clear(&d.preview);
}
