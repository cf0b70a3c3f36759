/* check_linear.c -- linearizability: the clients must see what a single store would have shown
 * them.
 *
 * There are two independent checks. During the run, each operation has a place in the committed
 * log, and an operation that completed before another began must have the lower place (a write: the
 * index of its entry; a read: the version that it returned). At the end, for some seeds, an
 * exhaustive search looks for an order that explains the history of each key, from values and times
 * alone [Wing and Gong 1993; Lowe 2017]. It does not trust the indexes that raftd reports. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "../linear.h"
#include "base/check.h"
#include "sim.h"

/* ---- by log index ---- */

/* The newest version of a key as of log position `index`. */
static struct version version_at(const struct key_fact *k, raft_index index)
{
    const struct version *v = model_version(k, index);

    return v != NULL ? *v : (struct version){};
}

static void raise_compact_revision(struct key_fact *k, raft_index index)
{
    if (index > k->compact_revision)
        k->compact_revision = index;
}

void check_read(struct world *w, struct op *op, raft_index applied, struct store_record found)
{
    struct key_fact *k = &w->checker.keys[op->key];
    struct version seen = version_at(k, applied);
    struct version needed = version_at(k, op->compact_revision);

    if (!store_records_look_alike(seen.record, found))
        sim_fail(w, "state machine safety",
                 "client %u reads value %" PRIu64 " of k%u where entry %" PRIu64 " left value %" PRIu64, op->client,
                 found.value, op->key, seen.since, seen.record.value);
    else if (seen.since < needed.since)
        sim_fail(w, "linearizability",
                 "client %u reads k%u as entry %" PRIu64 " left it; entry %" PRIu64 " was known before it asked",
                 op->client, op->key, seen.since, needed.since);
    raise_compact_revision(k, seen.since);
}

void check_write(struct world *w, struct op *op, const struct command_result *result)
{
    struct key_fact *k = &w->checker.keys[op->key];
    struct version made = version_at(k, op->index);
    bool sets = op->kind == OP_SET || op->kind == OP_SET_IF || op->kind == OP_PUT;

    if (op->index > w->checker.committed)
        sim_fail(w, "linearizability",
                 "client %u has the answer that entry %" PRIu64 " is applied, which is not committed", op->client,
                 op->index);
    else if (op->index <= op->compact_revision)
        sim_fail(w, "linearizability", "client %u's entry %" PRIu64 " is before %" PRIu64 ", which was known before",
                 op->client, op->index, op->compact_revision);
    else if (op->outcome == OP_OK && (made.record.value != op->value || (sets && made.since != op->index)))
        sim_fail(w, "linearizability",
                 "client %u has the answer that its value %" PRIu64 " is at %" PRIu64 ", where %" PRIu64 " is",
                 op->client, op->value, op->index, made.record.value);
    else if (op->outcome == OP_OK && op->kind != OP_DELETE && result->key_revision != op->index)
        sim_fail(w, "linearizability", "client %u has an answer with a wrong index", op->client);
    raise_compact_revision(k, op->index);
}

/* ---- by values and times alone (tests/linear.c) ---- */

static struct linear_op linear_op_of(const struct op *op)
{
    static const enum linear_kind kinds[] = {[OP_READ] = LINEAR_READ,     [OP_SET] = LINEAR_SET,
                                             [OP_DELETE] = LINEAR_DELETE, [OP_SET_IF] = LINEAR_SET_IF,
                                             [OP_PUT] = LINEAR_SET,       [OP_DROP] = LINEAR_DELETE};

    return (struct linear_op){.kind = kinds[op->kind],
                              .outcome = op->outcome == OP_OK       ? LINEAR_DONE
                                         : op->outcome == OP_FAILED ? LINEAR_REFUSED
                                                                    : LINEAR_UNKNOWN,
                              .existed = op->existed,
                              .existed_unknown = op->kind == OP_PUT || op->kind == OP_DROP,
                              .value = op->value,
                              .expected = op->expected_value,
                              .invoked = op->invoked,
                              .returned = op->returned};
}

bool linearizable(const struct op *const *ops, unsigned count)
{
    struct linear_op *all = xcalloc(count + 1, sizeof *all);
    enum linear_result result = LINEAR_UNDECIDED;

    for (unsigned i = 0; i < count; i++)
        all[i] = linear_op_of(ops[i]);
    result = linear_check(all, count);
    free(all);
    return result != LINEAR_NO;
}

/* No client asks for an expiry: it is a delete at the moment of its commit. */
static void add_expiries(struct world *w, unsigned key)
{
    const struct key_fact *k = &w->checker.keys[key];

    for (uint64_t i = 0; i < k->count; i++) {
        struct op *op = NULL;

        if (k->versions[i].kind != KEY_EXPIRED)
            continue;
        op = op_new(w, &w->clients[0], OP_DELETE, key);
        op->outcome = OP_OK;
        op->existed = true;
        op->invoked = k->versions[i].at - 1;
        op->returned = k->versions[i].at + 1;
    }
}

static void check_key(struct world *w, unsigned key)
{
    const struct op **ops = xcalloc(w->op_count + 1, sizeof *ops);
    unsigned count = 0;

    for (size_t i = 0; i < w->op_count; i++)
        if (w->ops[i].key == key && w->ops[i].outcome != OP_NEVER)
            ops[count++] = &w->ops[i];
    if (!linearizable(ops, count))
        sim_fail(w, "linearizability", "no order explains the %u operations on k%u", count, key);
    free(ops);
}

/* ---- at the end ---- */

/* A write that was reported as not applied must not be in the store [F6]. */
static void check_never(struct world *w)
{
    bool *applied = xcalloc(w->next_value, sizeof *applied);

    for (unsigned key = 0; key < w->config.keys; key++)
        for (uint64_t i = 0; i < w->checker.keys[key].count; i++)
            applied[w->checker.keys[key].versions[i].record.value] = true;
    for (size_t i = 0; i < w->op_count; i++) {
        const struct op *op = &w->ops[i];

        if (op->outcome == OP_NEVER && op->kind != OP_READ && op->value != 0 && applied[op->value])
            sim_fail(w, "linearizability",
                     "client %u has the answer that value %" PRIu64 " was not applied, but it was", op->client,
                     op->value);
    }
    free(applied);
}

void check_end(struct world *w)
{
    check_never(w);
    for (unsigned key = 0; w->config.whole_history && key < w->config.keys; key++) {
        add_expiries(w, key);
        check_key(w, key);
    }
}
