/* kv_txn.c -- a transaction takes two passes over its steps. The first changes nothing: it makes
 * all comparisons, chooses the steps that run, and checks that each has what it needs. The second
 * runs them. So comparisons see the store as it was before the entry, and a transaction that lacks
 * something has no effect, although no change can be taken back. */
#include "store/kv/kv_txn.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/err.h"
#include "base/mutants.h"
#include "store/kv/history/kv_past.h"
#include "store/kv/kv_applying.h"
#include "store/kv/kv_count.h"
#include "wire/old/old_rules.h"
#include "wire/txn.h"
#include "wire/txn_output.h"

static bool is_awaited(const struct kv_applying *a)
{
    return a->output != NULL;
}

/* ---- the records of a step's range ---- */

static bool is_of_one_key(const struct txn_step *step)
{
    return step->end.size == 0;
}

/* The flag of `find` that says where the step's records are. */
static unsigned among(const struct txn_step *step)
{
    return step->is_lease ? KV_FIND_LEASE : 0;
}

/* For the result of a `find` in the step's range: makes *r all zero unless it is a record of it. */
static enum err keep_within(const struct txn_step *step, enum err err, struct record *r)
{
    if (err != 0 || !txn_range_has(step, r->key))
        *r = (struct record){};
    return err == ERR_NOT_FOUND ? 0 : err;
}

static enum err find_first(struct kv_applying *a, const struct txn_step *step, unsigned flags, struct record *out)
{
    const struct kv_tables *t = a->tables;

    if (is_of_one_key(step))
        return kv_applying_find(a, step->key, flags | among(step), out);
    return keep_within(step, t->find(t->context, step->key, flags | among(step) | KV_FIND_FROM, out), out);
}

/* Replaces *r by the record that follows it in the step's range; all zero: there is none. */
static enum err find_next(struct kv_applying *a, const struct txn_step *step, struct record *r)
{
    if (is_of_one_key(step)) {
        *r = (struct record){};
        return 0;
    }
    return keep_within(step, kv_tables_find_after(a->tables, r->key, KV_FIND_VERIFIED | among(step) | KV_FIND_FROM, r),
                       r);
}

/* ---- the first pass: which steps run ---- */

/* A bit for each step, by its place in the transaction. */
struct chosen {
    uint64_t *bits;
};

static struct chosen chosen_new(struct view steps)
{
    return (struct chosen){xcalloc(steps.size / TXN_STEP_BYTES / 64 + 1, sizeof(uint64_t))};
}

static void choose(struct chosen *chosen, unsigned place)
{
    chosen->bits[place / 64] |= UINT64_C(1) << place % 64;
}

static bool is_chosen(const struct chosen *chosen, unsigned place)
{
    return (chosen->bits[place / 64] >> place % 64 & 1) != 0;
}

static enum err compare(struct kv_applying *a, const struct txn_step *step, bool *holds)
{
    struct record r;
    enum err err = find_first(a, step, KV_FIND_VERIFIED, &r);

    *holds = txn_holds(step, &r); /* for an empty range this compares with an absent key */
    while (*holds && record_exists(&r)) {
        err = find_next(a, step, &r);
        if (record_exists(&r))
            *holds = txn_holds(step, &r);
    }
    return err;
}

static enum err check_read(struct kv_applying *a, const struct txn_step *step)
{
    const struct metadata *m = a->metadata;

    if (step->store_revision == 0)
        return 0;
    if (metadata_has_history(m) && a->tables->rows.find == NULL)
        return ERR_INVALID;
    if (step->store_revision < (metadata_has_history(m) ? m->compact_revision : old_rules_compact_revision(m)))
        return kv_applying_lacks(a, COMMAND_PAST_REVISION);
    if (step->store_revision > m->store_revision)
        return kv_applying_lacks(a, COMMAND_FUTURE_REVISION);
    return 0;
}

static enum err check_put(struct kv_applying *a, const struct txn_step *step)
{
    const struct kv_tables *t = a->tables;
    uint8_t buffer[RECORD_LEASE_KEY_SIZE];
    struct record r;
    enum err err = 0;

    if (step->keeps_value || step->keeps_lease) {
        err = t->find(t->context, step->key, KV_FIND_VERIFIED | among(step), &r);
        if (err == ERR_NOT_FOUND)
            return kv_applying_lacks(a, COMMAND_NO_KEY);
        if (err != 0)
            return err;
    }
    if (step->lease == 0)
        return 0;
    err =
        t->find(t->context, record_lease_key(step->lease, buffer), KV_FIND_LEASE | KV_FIND_TO_ATTACH | KV_FIND_KEY, &r);
    if (err == ERR_NOT_FOUND)
        return kv_applying_lacks(a, COMMAND_NO_LEASE);
    return err;
}

/* Makes the outcome COMMAND_ABSENT if the store lacks something that the step needs. */
static enum err check_step(struct kv_applying *a, const struct txn_step *step)
{
    if (step->kind == TXN_PUT)
        return check_put(a, step);
    if (step->kind == TXN_READ)
        return check_read(a, step);
    return 0;
}

static enum err choose_steps(struct kv_applying *a, struct view steps, struct chosen *chosen)
{
    unsigned to_skip = 0, compares = 0;
    struct txn_step step;

    for (unsigned place = 0; txn_take(&steps, &step); place++) {
        bool holds = true;
        enum err err = 0;

        /* A comparison is made even if it is skipped, so that the client learns of all that
         * fail. */
        if (step.kind == TXN_COMPARE) {
            if (to_skip == 0 || is_awaited(a))
                err = compare(a, &step, &holds);
            if (err != 0)
                return err;
            if (!holds)
                command_failures_add(&a->result->failed, compares);
            compares++;
        }
        if (to_skip > 0) {
            to_skip--;
            continue;
        }
        choose(chosen, place);
        if (!holds)
            a->result->outcome = COMMAND_FAILED_CONDITION;
        if (!holds || step.kind == TXN_SKIP)
            to_skip = BROKEN(TXN_PARTLY) ? step.skip / 2u : step.skip;
        err = check_step(a, &step);
        if (err != 0 || a->result->outcome == COMMAND_ABSENT)
            return err;
    }
    return 0;
}

/* ---- the second pass: what each step does ---- */

/* Notes the lease that a PUT's key will have, for watches. */
static enum err note_lease_of_put(struct kv_applying *a, const struct txn_step *step)
{
    struct record next = {.lease = step->lease};

    if (step->keeps_lease) {
        const enum err err = kv_applying_find(a, step->key, among(step), &next);

        if (err != 0)
            return err;
    }
    if (next.lease == 0)
        return 0;
    return kv_applying_note_lease(a, next.lease);
}

static enum err run_put(struct kv_applying *a, const struct txn_step *step)
{
    struct record next = txn_record_of(step);
    bytes_auto_t kept = {.limit = ENTRY_PAYLOAD_MAX}; /* the write may move the original */
    struct record old;
    enum err err = note_lease_of_put(a, step);

    if (err == 0)
        err = kv_applying_find(a, step->key, among(step), &old);
    if (err != 0)
        return err;
    if (step->keeps_value) {
        bytes_append(&kept, old.value.data, old.value.size);
        next.value = bytes_view(&kept);
        next.plain_size = old.plain_size;
    }
    if (step->keeps_lease) {
        next.lease = old.lease;
        next.ttl_ms = old.ttl_ms;
    }
    return kv_applying_set(a, &old, next);
}

/* Each turn erases the first record that is left in the range. */
static enum err erase_range(struct kv_applying *a, const struct txn_step *step)
{
    for (;;) {
        struct record r;
        enum err err = find_first(a, step, 0, &r);

        if (err != 0 || !record_exists(&r))
            return err;
        err = kv_applying_erase(a, r.key, &r);
        if (err != 0 || is_of_one_key(step) || BROKEN(RANGE_PARTLY))
            return err;
    }
}

static enum err erase_keys_of_lease(struct kv_applying *a, uint64_t lease)
{
    for (;;) {
        struct view key;
        struct record r;
        enum err err = a->tables->find_leased(a->tables->context, lease, &key);

        if (err == ERR_NOT_FOUND)
            return 0;
        if (err != 0)
            return err;
        err = kv_applying_find(a, key, 0, &r);
        if (err != 0)
            return err;
        if (!record_exists(&r))
            return ERR_CORRUPT; /* the index of leases has a key that the table lacks */
        err = kv_applying_erase(a, r.key, &r);
        if (err != 0)
            return err;
    }
}

static enum err run_delete(struct kv_applying *a, const struct txn_step *step)
{
    enum err err = erase_range(a, step);

    if (err != 0 || !step->is_lease || !is_of_one_key(step))
        return err;
    return erase_keys_of_lease(a, record_lease_id(step->key));
}

/* Whether an earlier step has changed a key in tables that only list their changes. */
static bool tables_are_outdated(const struct kv_applying *a)
{
    return a->entry != NULL && a->tables->write == NULL && a->metadata->store_revision == a->index;
}

/* Counts a record of a READ in *count, and adds it to the output up to the step's limit. */
static void take_record(struct kv_applying *a, const struct txn_step *step, struct record r, uint64_t *count)
{
    if (!step->with_values)
        record_omit_value(&r);
    if (*count < step->limit)
        txn_output_add_record(a->output, &r);
    (*count)++;
}

/* Whether a READ that has taken so many records leaves the others to count_range. */
static bool only_counts(const struct txn_step *step, uint64_t taken)
{
    return taken == step->limit && !is_of_one_key(step) && !step->is_lease;
}

static enum err count_range(struct kv_applying *a, const struct txn_step *step, raft_index revision, uint64_t *out)
{
    const struct key_span keys = {step->key, step->end};
    struct key_count count = {.revision = a->metadata->store_revision};
    enum err err = kv_count_live(a->tables, keys, &count.keys);

    if (err == 0)
        err = kv_count_move(a->tables, keys, revision, &count);
    *out = count.keys;
    return err;
}

static enum err read_present(struct kv_applying *a, const struct txn_step *step, uint64_t *count)
{
    struct record r;
    enum err err = find_first(a, step, KV_FIND_VERIFIED, &r);

    while (record_exists(&r) && !a->output->overflow) {
        if (only_counts(step, *count))
            return count_range(a, step, a->metadata->store_revision, count);
        take_record(a, step, r, count);
        err = find_next(a, step, &r);
    }
    return err;
}

static enum err read_past(struct kv_applying *a, const struct txn_step *step, uint64_t *count)
{
    struct kv_past *past = NULL;
    enum err err = 0;

    /* An earlier step has found no space for its history. The transaction stands, without a
     * response. */
    if (!metadata_can_read(a->metadata, step->store_revision)) {
        a->output->overflow = true;
        return 0;
    }
    err = kv_rows_settle(&a->tables->rows);
    past = kv_past_new(a->tables, step->store_revision, (struct key_span){step->key, step->end});
    while (err == 0 && !a->output->overflow && !only_counts(step, *count)) {
        struct record r;

        err = kv_past_next(past, &r);
        if (err == 0)
            take_record(a, step, r, count);
    }
    kv_past_close(past);
    if (err == 0 && only_counts(step, *count))
        return count_range(a, step, step->store_revision, count);
    return err == ERR_NOT_FOUND ? 0 : err;
}

/* In format 4 a READ can name only the revision before its entry, and sees the earlier steps. */
static bool reads_past(const struct kv_applying *a, const struct txn_step *step)
{
    if (step->store_revision == 0 || !metadata_has_history(a->metadata))
        return false;
    return step->store_revision < a->metadata->store_revision;
}

static enum err run_read(struct kv_applying *a, const struct txn_step *step)
{
    struct txn_item end = {.kind = TXN_ITEM_RANGE_END, .store_revision = a->metadata->store_revision};
    enum err err = 0;

    if (tables_are_outdated(a))
        return ERR_INVALID;
    if (reads_past(a, step))
        err = read_past(a, step, &end.count);
    else
        err = read_present(a, step, &end.count);
    txn_output_add(a->output, &end);
    if (a->output->overflow && a->output->size > 0) /* the writes that follow need the memory */
        (void)bytes_discard(a->output->data + a->result->output_at, a->output->data + a->output->size);
    return err;
}

static enum err run_step(struct kv_applying *a, const struct txn_step *step)
{
    switch ((enum txn_kind)step->kind) {
    case TXN_COMPARE:
        break; /* the first pass has made it */
    case TXN_SKIP:
        if (step->branch != 0 && is_awaited(a))
            txn_output_add(a->output, &(struct txn_item){.kind = TXN_ITEM_BRANCH, .branch = step->branch});
        break;
    case TXN_PUT:
        return run_put(a, step);
    case TXN_DELETE:
        return run_delete(a, step);
    case TXN_READ:
        return is_awaited(a) ? run_read(a, step) : 0;
    }
    return 0;
}

static enum err run_steps(struct kv_applying *a, struct view steps, const struct chosen *chosen)
{
    struct txn_step step;
    enum err err = 0;

    for (unsigned place = 0; err == 0 && txn_take(&steps, &step); place++) {
        if (is_chosen(chosen, place))
            err = run_step(a, &step);
    }
    return err;
}

/* An output that is too long is dropped, but the transaction stands: its effect must be the same on
 * members at which no client waits, and which therefore make no output. */
static void close_output(struct kv_applying *a)
{
    struct command_result *result = a->result;

    if (a->output->overflow) {
        result->output_too_long = true;
        a->output->size = result->output_at;
        a->output->overflow = false;
    }
    result->output_size = a->output->size - result->output_at;
}

enum err kv_txn_apply(struct kv_applying *a, struct view steps)
{
    struct chosen chosen;
    enum err err = 0;

    CHECK(a->result->outcome == COMMAND_DONE);
    if (is_awaited(a))
        a->result->output_at = a->output->size;
    if (!txn_is_valid(steps))
        return ERR_CORRUPT;
    chosen = chosen_new(steps);
    err = choose_steps(a, steps, &chosen);
    if (err != 0 || a->result->outcome == COMMAND_ABSENT)
        goto out;
    err = run_steps(a, steps, &chosen);
    if (is_awaited(a))
        close_output(a);
out:
    free(chosen.bits);
    return err;
}

enum err kv_txn_read(const struct kv_tables *tables, struct view steps, const struct metadata *metadata,
                     struct bytes *output, struct command_result *result)
{
    struct metadata unchanged = *metadata;
    struct kv_applying a = {.tables = tables, .metadata = &unchanged, .result = result, .output = output};

    *result = (struct command_result){.outcome = COMMAND_DONE, .store_revision = metadata->store_revision};
    return kv_txn_apply(&a, steps);
}
