#include "store/kv_command.h"

#include <string.h>

#include "base/err.h"
#include "base/mutants.h"
#include "wire/txn.h"

/* One command that is being applied. */
struct applying {
    const struct kv_tables *tables;
    const struct entry *entry;
    raft_index index, changed;
    enum key_event deletion;
    struct changes *changes;
    struct command_result *result;
    struct bytes *report;
};

/* ---- single keys ---- */

/* *out is all zero if there is no such record. */
static int find(struct applying *a, struct view key, unsigned flags, struct record *out)
{
    int err = a->tables->find(a->tables->context, key, flags, out);

    if (err != 0)
        *out = (struct record){.index = 0};
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int write_change(struct applying *a, enum key_event kind, const struct record *old, const struct record *next)
{
    struct key_change change = {.kind = kind, .had_ttl = old->ttl_ms != 0, .record = *next};
    struct bytes previous = {.limit = CHANGES_BYTES_MAX / 4};

    if (a->changed != 0 && record_raises_revision(next->key))
        a->changed = a->index;
    if (changes_want_previous > 0 && old->index != 0 && a->changes->list.size < previous.limit)
        record_append(&previous, old);
    change.previous = view_of(previous.data, previous.overflow ? 0 : previous.size);
    changes_add(a->changes, &change, a->entry);
    bytes_clear(&previous);
    return a->tables->write != NULL ? a->tables->write(a->tables->context, &change) : 0;
}

/* `next` has key, value, lease and time to live. In format 3 every set is a creation, and so is
 * one that replaces a record with impossible attributes, which is damaged. */
static int set(struct applying *a, const struct record *old, struct record next)
{
    bool creates = a->changed == 0 || old->created == 0 || old->created > a->index || old->version > a->index;

    if (a->changed == 0)
        next.lease = next.ttl_ms = 0;
    next.index = a->index;
    next.created = creates ? a->index : old->created;
    next.version = creates ? 1 : old->version + 1;
    return write_change(a, KEY_SET, old, &next);
}

static int erase(struct applying *a, struct view key, const struct record *old)
{
    uint8_t copy[RECORD_KEY_MAX]; /* the write may move the original */
    struct record gone = {.key = view_of(memcpy(copy, key.data, key.size), key.size), .index = a->index};

    a->result->deleted++;
    return write_change(a, a->deletion, old, &gone);
}

/* Without a condition a damaged record can be replaced or deleted. */
static int apply_one(struct applying *a, const struct command *c)
{
    struct record old;
    int err = find(a, c->key, c->condition != COMMAND_ALWAYS ? KV_FIND_VERIFIED : 0, &old);

    if (err != 0 || !command_decide(c, a->index, old.index, a->result))
        return err;
    if (c->op == COMMAND_DELETE)
        return erase(a, c->key, &old);
    return set(a, &old, (struct record){.key = c->key, .value = c->value, .ttl_ms = c->count});
}

/* The leader sorts the records, so those of one key are neighbours, and make one change. */
static int apply_many(struct applying *a, struct view records)
{
    struct record r = {.index = 0}, old;
    int err = 0;

    a->result->outcome = COMMAND_ALL_SET;
    do {
        struct record next = {.index = 0};

        if (records.size > 0 && command_part_take(&records, &next) != 0)
            return ERR_CORRUPT;
        if (r.key.size > 0 && !view_equal(r.key, next.key) && (err = find(a, r.key, 0, &old)) == 0)
            err = set(a, &old, r);
        r = next;
    } while (err == 0 && r.key.size > 0);
    return err;
}

/* ---- transactions ---- */

/* As `find`, for the first record of the step's range that is not before `from`. */
static int find_in_range(struct applying *a, const struct txn_step *step, struct view from, unsigned flags,
                         struct record *out)
{
    int err = find(a, from, flags | (step->end.size > 0 ? KV_FIND_FROM : 0), out);

    if (step->end.size > 0 && !txn_range_has(step, out->key))
        *out = (struct record){.index = 0};
    return err;
}

/* Replaces *r by the record that follows it in the step's range. */
static int find_next(struct applying *a, const struct txn_step *step, struct record *r)
{
    uint8_t after[RECORD_KEY_MAX + 1];

    r->index = 0;
    if (step->end.size == 0)
        return 0;
    *(uint8_t *)mempcpy(after, r->key.data, r->key.size) = 0;
    return find_in_range(a, step, view_of(after, r->key.size + 1), KV_FIND_VERIFIED | KV_FIND_NEXT, r);
}

static int compare(struct applying *a, const struct txn_step *step, bool *holds)
{
    struct record r;
    int err = find_in_range(a, step, step->key, KV_FIND_VERIFIED, &r);

    for (*holds = txn_holds(step, &r); *holds && r.index != 0; *holds = r.index == 0 || txn_holds(step, &r))
        err = find_next(a, step, &r);
    return err;
}

/* ERR_NOT_FOUND if a PUT lacks its lease or the key of which it keeps something, or a READ its
 * revision. */
static int check_step(struct applying *a, const struct txn_step *step)
{
    const struct kv_tables *t = a->tables;
    uint8_t buffer[RECORD_KEY_MAX];
    struct record r;
    int err = 0;

    if (step->kind == TXN_READ) {
        a->result->absent = step->number < a->changed ? COMMAND_PAST_REVISION : COMMAND_FUTURE_REVISION;
        return step->number == 0 || step->number == a->changed ? 0 : ERR_NOT_FOUND;
    }
    if (step->keeps_value || step->keeps_lease)
        err = t->find(t->context, step->key, KV_FIND_VERIFIED, &r);
    a->result->absent = err != 0 ? COMMAND_NO_KEY : COMMAND_NO_LEASE;
    return err == 0 && step->number != 0 ? t->find(t->context, record_lease_key(step->number, buffer), 0, &r) : err;
}

/* Decides which steps run, before any of them changes a key. */
static int choose_steps(struct applying *a, struct view steps, uint64_t runs[TXN_STEPS_MAX / 64])
{
    unsigned next = 0, compares = 0;
    struct txn_step step;
    int err = 0;

    for (unsigned i = 0; err == 0 && txn_take(&steps, &step); i++) {
        bool holds = true;

        if (step.kind == TXN_COMPARE)
            err = compare(a, &step, &holds);
        if (!holds && compares < COMMAND_COMPARES_TOLD)
            a->result->failed[compares / 64] |= UINT64_C(1) << compares % 64;
        compares += step.kind == TXN_COMPARE;
        if (i < next)
            continue;
        runs[i / 64] |= UINT64_C(1) << i % 64;
        if (!holds)
            a->result->outcome = COMMAND_FAILED_CONDITION;
        if (!holds || step.kind == TXN_SKIP)
            next = i + 1 + (BROKEN(TXN_PARTLY) ? step.skip / 2u : step.skip);
        if (step.kind == TXN_PUT || step.kind == TXN_READ)
            err = check_step(a, &step);
    }
    return err;
}

static int put(struct applying *a, const struct txn_step *step)
{
    struct record old, next = {.key = step->key, .value = step->value, .lease = step->number, .ttl_ms = step->ttl_ms};
    struct bytes kept = {.limit = ENTRY_PAYLOAD_MAX}; /* the write may move the original */
    int err = find(a, step->key, 0, &old);

    if (step->keeps_value) {
        bytes_append(&kept, old.value.data, old.value.size);
        next.value = bytes_view(&kept);
    }
    if (step->keeps_lease) {
        next.lease = old.lease;
        next.ttl_ms = old.ttl_ms;
    }
    err = err == 0 ? set(a, &old, next) : err;
    bytes_clear(&kept);
    return err;
}

static int delete_range(struct applying *a, const struct txn_step *step)
{
    uint64_t lease = step->end.size == 0 ? record_lease_id(step->key) : 0;
    struct record r;
    int err = 0;

    do {
        err = find_in_range(a, step, step->key, 0, &r);
        if (r.index != 0)
            err = erase(a, r.key, &r);
    } while (err == 0 && r.index != 0 && step->end.size > 0 && !BROKEN(RANGE_PARTLY));
    while (err == 0 && lease != 0 && (err = a->tables->find_leased(a->tables->context, lease, &r.key)) == 0)
        if ((err = find(a, r.key, 0, &r)) == 0)
            err = r.index != 0 ? erase(a, r.key, &r) : ERR_CORRUPT;
    return err == ERR_NOT_FOUND ? 0 : err;
}

static int add_to_report(struct applying *a, const struct txn_step *step)
{
    struct record r = {.index = 0}, end = {.index = a->changed, .version = step->kind == TXN_SKIP ? step->number : 0};
    int err = step->kind == TXN_READ ? find_in_range(a, step, step->key, KV_FIND_VERIFIED, &r) : 0;

    if (step->kind == TXN_READ && a->entry != NULL && a->tables->write == NULL && a->changed == a->index)
        return ERR_INVALID; /* these tables do not show the steps before it */
    for (; r.index != 0 && !a->report->overflow; err = find_next(a, step, &r)) {
        r.value.size = step->keeps_value ? r.value.size : 0;
        if (end.version++ < step->limit)
            record_append(a->report, &r);
    }
    if (step->kind == TXN_READ || end.version != 0)
        record_append(a->report, &end);
    return err;
}

static int apply_txn(struct applying *a, struct view steps)
{
    uint64_t runs[TXN_STEPS_MAX / 64] = {0};
    struct txn_step step;
    int err = txn_is_valid(steps) ? choose_steps(a, steps, runs) : ERR_CORRUPT;

    if (err == ERR_NOT_FOUND) {
        a->result->outcome = COMMAND_ABSENT;
        return 0;
    }
    for (unsigned i = 0; err == 0 && txn_take(&steps, &step); i++)
        if ((runs[i / 64] >> i % 64 & 1) != 0)
            err = step.kind == TXN_PUT      ? put(a, &step)
                  : step.kind == TXN_DELETE ? delete_range(a, &step)
                                            : add_to_report(a, &step);
    if (a->report->overflow)
        a->report->size = a->result->report_at;
    a->report->overflow = false;
    a->result->report_size = a->report->size - a->result->report_at;
    return err;
}

int kv_command_apply(const struct kv_tables *tables, const struct entry *e, const struct command *c,
                     raft_index *changed, struct changes *changes, struct command_result *result)
{
    enum key_event deletion = c->op == COMMAND_EXPIRE ? KEY_EXPIRED : KEY_DELETED;
    struct applying a = {tables, e, entry_pos(e).index, *changed, deletion, changes, result, &changes->reports};
    int err = 0;

    *result = (struct command_result){.outcome = COMMAND_DONE, .index = a.index, .report_at = a.report->size};
    if (c->op == COMMAND_FORMAT)
        a.changed = a.changed != 0 ? a.changed : a.index;
    else if (c->op > COMMAND_FORMAT && a.changed == 0)
        result->outcome = COMMAND_FAILED_CONDITION; /* no leader proposes it */
    else if (c->op >= COMMAND_TXN)
        err = apply_txn(&a, c->value);
    else
        err = c->op == COMMAND_SET_MANY ? apply_many(&a, c->value) : apply_one(&a, c);
    *changed = changes->revision = result->revision = a.changed;
    return err;
}

int kv_command_read(const struct kv_tables *tables, struct view steps, raft_index revision, struct bytes *report,
                    struct command_result *result)
{
    *result = (struct command_result){.outcome = COMMAND_DONE, .revision = revision};
    return apply_txn(&(struct applying){.tables = tables, .changed = revision, .result = result, .report = report},
                     steps);
}
