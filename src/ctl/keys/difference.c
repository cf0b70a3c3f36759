/* Both sides are sorted, so one pass finds the difference. It is kept in a temporary file, as the
 * lines of a transaction, and memory does not grow with it. */
#include "ctl/keys/difference.h"

#include <err.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "ctl/args/confirm.h"
#include "ctl/io/exit_status.h"
#include "ctl/io/output.h"
#include "ctl/keys/large_txn.h"
#include "ctl/keys/listing.h"
#include "ctl/keys/preview.h"
#include "ctl/limits.h"

struct difference {
    const struct wanted_keys *wanted;
    struct preview preview;
    struct large_txn txn;
    uint64_t seen;   /* the greatest revision of a present key */
    uint64_t shared; /* keys that both sides have */
};

static const struct record absent = {.revision = 0};

static void compare_wanted_key(struct difference *d, const struct record *wanted, const struct record *present)
{
    const struct record next = {.key = wanted->key, .value = wanted->value, .revision = present->revision};

    if (record_expires(wanted) || record_expires(present)) {
        preview_skip(&d->preview, wanted->key, PREVIEW_HAS_TIME);
    } else if (record_exists(present) && view_equal(wanted->value, present->value)) {
        preview_count(&d->preview, FATE_UNCHANGED);
        large_txn_check(&d->txn, &next);
    } else {
        preview_set(&d->preview, &next, present);
        large_txn_set(&d->txn, &next);
    }
}

static void compare_other_key(struct difference *d, const struct record *present)
{
    const struct wanted_keys *wanted = d->wanted;
    const char *obstacle = wanted->cannot_have != NULL ? wanted->cannot_have(wanted->context, present->key) : NULL;

    if (record_expires(present))
        obstacle = PREVIEW_HAS_TIME;
    if (!wanted->prunes) {
        if (obstacle == NULL)
            preview_count(&d->preview, FATE_KEPT);
    } else if (obstacle != NULL) {
        preview_skip(&d->preview, present->key, obstacle);
    } else {
        preview_delete(&d->preview, present);
        large_txn_delete(&d->txn, present);
    }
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

static void compare_all(struct difference *d, struct listing *listing)
{
    struct record wanted, present;
    bool has_wanted = d->wanted->next(d->wanted->context, &wanted);
    bool has_present = listing_next(listing, &present);

    while (has_wanted || has_present) {
        const int order = compare_sides(has_wanted ? &wanted : NULL, has_present ? &present : NULL);

        if (order > 0)
            compare_other_key(d, &present);
        else
            compare_wanted_key(d, &wanted, order == 0 ? &present : &absent);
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
    const uint64_t deleted = d->preview.counts[FATE_DELETED];

    if (!d->wanted->must_share_a_key || d->shared > 0 || deleted == 0)
        return;
    errx(EXIT_REFUSED,
         "nothing was changed: %s has none of the present keys, so this would delete all of them (%s). Check the "
         "folder and the prefix, or add -force",
         d->wanted->source, output_keys(deleted).text);
}

static void check_parts(const struct arguments *args, size_t parts)
{
    if (parts == 1)
        return;
    if (!args->in_parts)
        errx(EXIT_REFUSED,
             "nothing was changed: one revision takes %d MiB and %d keys, and this needs %zu. Take a longer prefix, or "
             "add -in-parts",
             TXN_BYTES_MAX_MIB, TXN_LINES_MAX, parts);
    if (!args->json)
        printf("This takes %zu revisions, and clients will see the states between them.\n", parts);
}

void difference_apply(struct ctl *ctl, const struct wanted_keys *wanted)
{
    struct difference d = {.wanted = wanted};
    struct listing listing;

    listing_open(&listing, ctl, wanted->prefix);
    preview_init(&d.preview, &ctl->args);
    large_txn_open(&d.txn);
    compare_all(&d, &listing);
    listing_close(&listing);
    preview_end(&d.preview);
    output_flush();

    const size_t parts = large_txn_finish(&d.txn);
    if (parts > 0) {
        if (!ctl->args.force)
            refuse_unrelated_source(&d);
        check_parts(&ctl->args, parts);
        confirm_or_exit(&ctl->args, "%s", wanted->question);
        /* A key that is written after the listing has a greater revision than all of those. */
        large_txn_send(&d.txn, ctl, wanted->prunes ? wanted->prefix : NULL, MAX(d.seen, 1));
    }
    large_txn_close(&d.txn);
    preview_clear(&d.preview);
}
