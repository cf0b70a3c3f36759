#include "server/service/growth.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/search_tree.h"
#include "server/node.h"
#include "store/kv/kv_store.h"
#include "wire/cost.h"
#include "wire/txn.h"

/* ---- one key ---- */

static int64_t bytes_in_prefix(const struct record *r)
{
    return (int64_t)(r->key.size + record_plain_size(r));
}

static int64_t bytes_in_store(const struct record *r)
{
    const struct command set = {
        .op = COMMAND_SET, .key = r->key, .value = r->value, .plain_size = r->plain_size, .ttl_ms = r->ttl_ms};
    struct cost cost = {};

    if (r->key.size > 0)
        cost_count_records(&cost, &set, COST_PAGE_BYTES);
    return (int64_t)cost.stored;
}

void growth_add(struct growth *g, const struct quota_list *list, const struct record *before,
                const struct record *after)
{
    const quota_set matches = quota_list_match(list, after->key.size > 0 ? after->key : before->key);
    const int64_t bytes = bytes_in_prefix(after) - bytes_in_prefix(before);

    g->net.store += bytes_in_store(after) - bytes_in_store(before);
    for (unsigned i = 0; i < list->count; i++)
        if ((matches & quota_bit(i)) != 0)
            g->net.prefixes[i] += bytes;
    if (bytes > 0)
        g->of_some_key |= matches;
    if (bytes < 0)
        g->relieved |= matches;
    if (after->key.size > 0)
        g->written |= matches;
}

quota_set growth_of_prefixes(const struct growth *g)
{
    quota_set grown = 0;

    for (unsigned i = 0; i < QUOTAS_MAX; i++)
        if (g->net.prefixes[i] > 0)
            grown |= quota_bit(i);
    return grown;
}

void growth_accumulate(struct service_growth *sum, const struct service_growth *more)
{
    sum->store += more->store;
    for (unsigned i = 0; i < QUOTAS_MAX; i++)
        sum->prefixes[i] += more->prefixes[i];
}

/* ---- an entry ---- */

struct tally {
    struct node *node;
    bool may_read;
    struct bytes value;
    void *deleted; /* a tsearch tree of views into the entry */
    struct growth growth;
};

static const struct record absent;

/* A key that cannot be read counts as absent, which errs on the high side. The result is valid
 * until the next call. */
static struct record look_up(struct tally *t, struct view key)
{
    struct record found;
    struct kv_as_of ignored;

    bytes_reset(&t->value);
    if (!t->may_read || kv_store_get_stored(t->node->kv, key, &t->value, &found, &ignored) != 0)
        return absent;
    found.key = key;
    return found;
}

static void add_put(struct tally *t, const struct record *r)
{
    const struct record before = look_up(t, r->key);

    growth_add(&t->growth, &t->node->options.quotas, &before, r);
}

static void add_increment(struct tally *t, const struct command *c)
{
    const struct record before = look_up(t, c->key);
    struct record after = record_exists(&before) ? before : command_record_of(c);
    int64_t sum = 0;

    if (counter_add(&before, c->delta, &sum) != COUNTER_DONE)
        return;

    const struct counter_text text = counter_text_of(sum);
    after.value = view_of_text(text.text);
    growth_add(&t->growth, &t->node->options.quotas, &before, &after);
}

static int compare_views(const void *a, const void *b)
{
    return view_compare(*(const struct view *)a, *(const struct view *)b);
}

/* etcd's API lets a transaction delete a key twice. */
static void add_delete(struct tally *t, struct view key)
{
    if (tfind(&key, &t->deleted, compare_views) != NULL)
        return;
    CHECK_ALLOC(tsearch(memcpy(xmalloc(sizeof key), &key, sizeof key), &t->deleted, compare_views) != NULL);

    const struct record before = look_up(t, key);
    growth_add(&t->growth, &t->node->options.quotas, &before, &absent);
}

/* The records are sorted, and the last value of a repeated key counts. */
static void add_records(struct tally *t, struct view records)
{
    struct record last = {}, next;

    while (command_part_take(&records, &next) == 0) {
        if (last.key.size > 0 && !view_equal(last.key, next.key))
            add_put(t, &last);
        last = next;
    }
    add_put(t, &last);
}

static void add_step(struct tally *t, const struct txn_step *step)
{
    const struct record put = txn_record_of(step);

    if (step->is_lease)
        return;
    if (step->kind == TXN_PUT && !step->keeps_value)
        add_put(t, &put);
    if (step->kind == TXN_DELETE && step->end.size == 0)
        add_delete(t, step->key);
}

/* Takes back what the steps since `before` have freed in all. */
static void keep_only_growth(struct service_growth *now, const struct service_growth *before)
{
    now->store = MAX(now->store, before->store);
    for (unsigned i = 0; i < QUOTAS_MAX; i++)
        now->prefixes[i] = MAX(now->prefixes[i], before->prefixes[i]);
}

/* A block is a run of steps that are skipped only together. A block that may be skipped can make
 * up for its own growth, but not for that of another block. */
static void add_steps(struct tally *t, struct view steps)
{
    const size_t max_count = MIN(steps.size, TXN_STEPS_MAX);
    bool *ends_block = xcalloc(max_count + 1, sizeof *ends_block);
    struct service_growth before_block = {};
    size_t skippable_end = 0; /* the steps so far cannot skip this one, or a later one */
    struct txn_step step;

    for (size_t at = 0; txn_take(&steps, &step); at++) {
        const bool is_last_of_block = step.skip > 0 || ends_block[at] || steps.size == 0;

        add_step(t, &step);
        if (!is_last_of_block)
            continue;
        if (at < skippable_end)
            keep_only_growth(&t->growth.net, &before_block);
        before_block = t->growth.net;
        ends_block[MIN(at + step.skip, max_count)] = true;
        skippable_end = MAX(skippable_end, at + step.skip + 1);
    }
    free(ends_block);
}

struct growth growth_of_entry(struct node *n, const struct entry *e)
{
    struct tally t = {.node = n, .may_read = service_allows(n, USE_LOCAL_READ, NULL), .value.limit = BYTES_NO_LIMIT};
    struct command c;

    CHECK(command_decode(entry_payload(e), &c) == 0);
    const struct record set = command_record_of(&c);

    if (c.op == COMMAND_TXN)
        add_steps(&t, txn_after_conditions(c.value));
    else if (c.op == COMMAND_SET_MANY)
        add_records(&t, c.value);
    else if (c.op == COMMAND_INCREMENT)
        add_increment(&t, &c);
    else
        add_put(&t, &set);
    tdestroy(t.deleted, free);
    bytes_clear(&t.value);
    return t.growth;
}
