/* A watch that reads the history cannot describe a lease that has ended meanwhile. That can also
 * be a lease of the base backup, if the watch was behind it. So a lease that the changes lack is a
 * fault only if it has survived, which a second merge finds out. */
#include "ctl/rebuild/proof.h"

#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/codec.h"
#include "base/text.h"
#include "ctl/io/exit_status.h"
#include "ctl/limits.h"
#include "ctl/rebuild/base_file.h"
#include "ctl/rebuild/merge.h"
#include "etcd_files/sorter.h"
#include "store/disk/file.h"

struct comparison {
    struct catalogue *catalogue;
    struct path scratch;
    const struct merge *merge; /* the running one */
    struct base_file real;

    uint64_t differences;
    struct why first_difference;

    /* The leases of `real` that the changes lack, each with the revision of its grant. */
    struct sorter *lacking;
    uint64_t lacking_count;
    struct sorter_pair next_lacking; /* during the second merge, if `has_next_lacking` */
    bool has_next_lacking;
};

static void exit_if_unsorted(const struct comparison *x, enum err error)
{
    if (error != 0)
        err(EXIT_LOCAL_ERROR, "a temporary file beside %s", x->scratch.text);
}

/* Returns false if a file is corrupt. */
static bool run_merge(struct comparison *x, size_t base, struct archive_point until,
                      void (*take)(void *comparison, const struct record *r))
{
    const struct rebuild_plan plan = {.base = base, .revision = until.revision};
    struct merge *m = merge_open(x->catalogue, plan, x->scratch.text);

    if (m == NULL)
        return false;
    x->merge = m;

    const enum merge_end end = merge_run(m, (struct merge_sink){take, x});
    if (end == MERGE_SCRATCH_FAILED)
        exit_if_unsorted(x, ERR_IO);
    x->merge = NULL;
    merge_close(m);
    return end == MERGE_WHOLE;
}

/* A key is shown as in the change files, so that it can be searched for. */
static void note_difference(struct comparison *x, const struct record *r, const char *difference)
{
    bytes_auto_t key = {.limit = BYTES_NO_LIMIT};

    if (x->differences++ > 0)
        return;
    if (r->is_lease) {
        why_printf(&x->first_difference, "the lease %" PRIu64 " %s", record_lease_id(r->key), difference);
        return;
    }
    text_percent_encode(&key, r->key);
    why_printf(&x->first_difference, "the key %.*s%s %s", (int)MIN(key.size, PROOF_KEY_SHOWN_BYTES),
               (const char *)key.data, key.size > PROOF_KEY_SHOWN_BYTES ? "..." : "", difference);
}

/* ---- the comparison ---- */

/* Returns NULL if the keys are equal. */
static const char *describe_key_difference(const struct record *rebuilt, const struct record *real)
{
    if (rebuilt->revision != real->revision)
        return "has another revision";
    if (!view_equal(rebuilt->value, real->value))
        return "has another value";
    if (rebuilt->created != real->created)
        return "has another creation revision";
    if (rebuilt->version != real->version)
        return "has another version";
    if (rebuilt->ttl_ms != real->ttl_ms)
        return "has another TTL";
    if (rebuilt->lease != real->lease)
        return "has another lease";
    return NULL;
}

static const char *describe_lease_difference(const struct record *rebuilt, const struct record *real)
{
    if (rebuilt->revision != real->revision)
        return "has another revision";
    if (howmany(rebuilt->ttl_ms, 1000) != howmany(real->ttl_ms, 1000)) /* a watch rounds it up */
        return "has another TTL";
    if (!view_equal(rebuilt->value, real->value))
        return "has another owner";
    return NULL;
}

static void add_lacking(struct comparison *x, const struct record *lease)
{
    uint8_t revision[sizeof lease->revision];

    codec_put_u64(revision, lease->revision);
    exit_if_unsorted(x, sorter_add(x->lacking, (struct sorter_pair){lease->key, view_of(revision, sizeof revision)}));
    x->lacking_count++;
}

static void compare_pair(struct comparison *x, const struct record *rebuilt, const struct record *real)
{
    const bool has_earlier_grant = rebuilt->revision < real->revision;

    if (real->is_lease && (x->merge->is_guess || has_earlier_grant)) {
        add_lacking(x, real);
        return;
    }

    const char *difference =
        real->is_lease ? describe_lease_difference(rebuilt, real) : describe_key_difference(rebuilt, real);
    if (difference != NULL)
        note_difference(x, real, difference);
}

/* A rebuild leaves out the leases without keys. */
static void skip_real_record(struct comparison *x)
{
    if (!x->real.record.is_lease)
        note_difference(x, &x->real.record, "is missing");
    base_file_advance(&x->real);
}

static int order_of_real_record(const struct comparison *x, const struct record *rebuilt)
{
    if (!x->real.has_record)
        return 1;
    return record_name_compare(record_name_of(&x->real.record), record_name_of(rebuilt));
}

static void compare_record(void *comparison, const struct record *rebuilt)
{
    struct comparison *x = comparison;

    while (order_of_real_record(x, rebuilt) < 0)
        skip_real_record(x);
    if (order_of_real_record(x, rebuilt) > 0) {
        note_difference(x, rebuilt, "should not exist");
        return;
    }
    compare_pair(x, rebuilt, &x->real.record);
    base_file_advance(&x->real);
}

/* Returns false if a file is corrupt. */
static bool compare_with_previous(struct comparison *x, size_t base)
{
    const struct archive_name *name = &x->catalogue->entries[base].name;
    size_t previous = 0;

    CHECK(proof_find_previous(x->catalogue, base, &previous));
    base_file_open(&x->real, x->catalogue, base);
    base_file_advance(&x->real);

    bool is_whole = run_merge(x, previous, proof_point_of(name), compare_record);
    while (x->real.has_record)
        skip_real_record(x);
    if (!base_file_finish(&x->real))
        is_whole = false;
    base_file_close(&x->real);
    return is_whole;
}

/* ---- leases that the changes lack ---- */

static void advance_lacking(struct comparison *x)
{
    const enum err error = sorter_next(x->lacking, &x->next_lacking);

    x->has_next_lacking = error == 0;
    if (error != ERR_NOT_FOUND)
        exit_if_unsorted(x, error);
}

static void note_if_lacking(void *comparison, const struct record *survivor)
{
    struct comparison *x = comparison;

    if (!survivor->is_lease)
        return;
    while (x->has_next_lacking && view_compare(x->next_lacking.key, survivor->key) < 0)
        advance_lacking(x);
    if (!x->has_next_lacking || !view_equal(x->next_lacking.key, survivor->key))
        return;
    if (codec_get_u64(x->next_lacking.value.data) == survivor->revision)
        note_difference(x, survivor, "lacks its TTL and owner");
}

/* Returns false if a file is corrupt. */
static bool find_survivors(struct comparison *x, const struct period *p)
{
    exit_if_unsorted(x, sorter_rewind(x->lacking));
    advance_lacking(x);
    return run_merge(x, p->last_base, p->end, note_if_lacking);
}

/* ---- the whole ---- */

static enum proof_outcome judge(struct comparison *x, const struct period *p, size_t base)
{
    if (!compare_with_previous(x, base))
        return PROOF_UNREADABLE;
    if (x->differences > 0)
        return PROOF_DIFFERENT;
    if (x->lacking_count == 0)
        return PROOF_EQUAL;
    if (!find_survivors(x, p))
        return PROOF_UNREADABLE;
    return x->differences > 0 ? PROOF_LACKS_LEASES : PROOF_EQUAL;
}

struct proof proof_compare(struct catalogue *c, const struct period *p, size_t base)
{
    struct comparison x = {.catalogue = c, .scratch = path_add(dir_temporary(), "/raftctl")};
    struct proof proof = {};

    CHECK(base > p->first_base);
    CHECK(base <= p->last_base);
    exit_if_unsorted(&x, sorter_new(x.scratch.text, PROOF_SORT_BYTES, &x.lacking));
    proof.outcome = judge(&x, p, base);
    sorter_free(x.lacking);
    if (proof.outcome == PROOF_EQUAL)
        proof.ended_leases = x.lacking_count;
    if (x.differences > 0)
        why_printf(&proof.difference,
                   "the rebuild of revision %" PRIu64 " differs from its base in %" PRIu64 " record%s: %s",
                   c->entries[base].name.first, x.differences, text_plural(x.differences), x.first_difference.text);
    return proof;
}

bool proof_find_previous(const struct catalogue *c, size_t base, size_t *previous)
{
    for (size_t i = base; i-- > 0;) {
        const struct catalogue_entry *e = &c->entries[i];

        if (!archive_name_shares_series(&e->name, &c->entries[base].name))
            return false;
        if (e->name.kind == ARCHIVE_BASE && e->health != FILE_UNUSABLE) {
            *previous = i;
            return true;
        }
    }
    return false;
}

bool proof_changes_reach(const struct catalogue *c, const struct archive_name *base, uint64_t revision)
{
    for (const struct catalogue_entry *e = c->entries; e < c->entries + c->count; e++) {
        const bool is_own = e->name.kind != ARCHIVE_BASE && archive_name_shares_series(&e->name, base);

        if (is_own && e->reach.revision >= revision)
            return true;
    }
    return false;
}

bool proof_file_is_gone(const struct catalogue *c, size_t entry)
{
    const struct catalogue_entry *e = &c->entries[entry];
    struct stat status;

    if (e->fd >= 0)
        return false;
    return lstat(archive_name_path(c->directory, &e->name).text, &status) != 0 && errno == ENOENT;
}
