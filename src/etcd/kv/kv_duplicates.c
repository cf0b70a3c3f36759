/* The keys of all puts are sorted, so that each write covers an interval of their ranks. A walk
 * through the steps counts the writes that may have run before the present one, in two trees of
 * sums: Fenwick, "A New Data Structure for Cumulative Frequency Tables", 1994. */
#include "etcd/kv/kv_duplicates.h"

#include <stdlib.h>

#include "base/check.h"
#include "etcd/message/key_range.h"

struct search {
    const struct planned_txn_step *steps;
    struct view *keys; /* of the puts */
    unsigned key_count;
    int *puts;    /* 1 at the rank of each put */
    int *deletes; /* 1 where the interval of a delete begins, and -1 where it ends */
};

struct interval {
    unsigned begin, end;
};

/* ---- a tree of sums has a number for each rank ---- */

static unsigned lowest_bit(unsigned n)
{
    return n & -n;
}

static void add_at(const struct search *s, int *tree, unsigned rank, int amount)
{
    for (unsigned node = rank + 1; node <= s->key_count; node += lowest_bit(node))
        tree[node] += amount;
}

static int sum_below(const int *tree, unsigned rank)
{
    int sum = 0;

    for (unsigned node = rank; node > 0; node -= lowest_bit(node))
        sum += tree[node];
    return sum;
}

/* ---- the ranks of a write ---- */

static int compare_keys(const void *first, const void *second)
{
    return view_compare(*(const struct view *)first, *(const struct view *)second);
}

/* The number of keys that are less. So the puts of one key share a rank. */
static unsigned rank_of(const struct search *s, struct view key)
{
    unsigned begin = 0, end = s->key_count;

    while (begin < end) {
        const unsigned middle = begin + (end - begin) / 2;

        if (view_compare(s->keys[middle], key) < 0)
            begin = middle + 1;
        else
            end = middle;
    }
    return begin;
}

static struct interval ranks_of(const struct search *s, const struct txn_step *write)
{
    const unsigned begin = rank_of(s, write->key);

    if (begin == s->key_count || !key_range_has(write, s->keys[begin]))
        return (struct interval){begin, begin};
    if (key_range_is_single(write))
        return (struct interval){begin, begin + 1};
    if (view_equal(write->end, TXN_END_OF_KEYS))
        return (struct interval){begin, s->key_count};
    return (struct interval){begin, rank_of(s, write->end)};
}

/* ---- the walk ---- */

static bool is_write(const struct txn_step *step)
{
    return step->kind == TXN_PUT || step->kind == TXN_DELETE;
}

static bool collides(const struct search *s, const struct txn_step *write)
{
    const struct interval ranks = ranks_of(s, write);

    if (sum_below(s->puts, ranks.end) > sum_below(s->puts, ranks.begin))
        return true;
    return write->kind == TXN_PUT && sum_below(s->deletes, ranks.end) > 0;
}

static void count_write(const struct search *s, const struct txn_step *write, int amount)
{
    const struct interval ranks = ranks_of(s, write);

    if (write->kind == TXN_PUT) {
        add_at(s, s->puts, ranks.begin, amount);
        return;
    }
    add_at(s, s->deletes, ranks.begin, amount);
    add_at(s, s->deletes, ranks.end, -amount);
}

static void count_writes(const struct search *s, struct interval places, int amount)
{
    for (unsigned place = places.begin; place < places.end; place++)
        if (is_write(&s->steps[place].step))
            count_write(s, &s->steps[place].step, amount);
}

static bool has_write(const struct search *s, struct interval places)
{
    for (unsigned place = places.begin; place < places.end; place++)
        if (is_write(&s->steps[place].step))
            return true;
    return false;
}

static bool find_in_steps(const struct search *s, struct interval places);

/* Both branches count for the steps after them, but neither for the other. */
static bool find_in_branches(const struct search *s, struct interval success, struct interval failure)
{
    if (find_in_steps(s, success))
        return true;
    if (!has_write(s, failure))
        return false;
    count_writes(s, success, -1);
    if (find_in_steps(s, failure))
        return true;
    count_writes(s, success, 1);
    return false;
}

static bool find_in_steps(const struct search *s, struct interval places)
{
    for (unsigned place = places.begin; place < places.end; place++) {
        const struct planned_txn_step *planned = &s->steps[place];

        if (planned->failure_end != 0) {
            const struct interval success = {place + 1, planned->failure_begin};

            if (find_in_branches(s, success, (struct interval){planned->failure_begin, planned->failure_end}))
                return true;
            place = planned->failure_end - 1;
        } else if (is_write(&planned->step)) {
            if (collides(s, &planned->step))
                return true;
            count_write(s, &planned->step, 1);
        }
    }
    return false;
}

bool kv_duplicates_exist(const struct planned_txn_step *steps, unsigned count)
{
    struct search s = {.steps = steps};
    unsigned writes = 0;

    for (unsigned place = 0; place < count; place++)
        writes += is_write(&steps[place].step);
    if (writes < 2) /* as in most requests */
        return false;
    s.keys = xcalloc(writes, sizeof *s.keys);
    s.puts = xcalloc(writes + 1, sizeof *s.puts);
    s.deletes = xcalloc(writes + 1, sizeof *s.deletes);
    for (unsigned place = 0; place < count; place++)
        if (steps[place].step.kind == TXN_PUT)
            s.keys[s.key_count++] = steps[place].step.key;
    qsort(s.keys, s.key_count, sizeof *s.keys, compare_keys);

    const bool exist = find_in_steps(&s, (struct interval){0, count});
    free(s.deletes);
    free(s.puts);
    free(s.keys);
    return exist;
}
