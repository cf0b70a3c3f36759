/* The search for keys that a Txn could change twice, against the comparison of all pairs. */
#include <stdlib.h>

#include "../suite.h"
#include "etcd/kv/kv_duplicates.h"
#include "etcd/message/key_range.h"

#define STEPS_MAX 400
#define DEPTH_MAX 3

struct txn {
    struct planned_txn_step steps[STEPS_MAX];
    unsigned count;
    unsigned seed;
};

static unsigned draw(struct txn *t, unsigned choices)
{
    return (unsigned)rand_r(&t->seed) % choices;
}

static struct view draw_key(struct txn *t)
{
    return view_of(&"abcdefghijkl"[draw(t, 12)], 1);
}

static void add_write(struct txn *t)
{
    struct txn_step step = {.kind = draw(t, 3) == 0 ? TXN_DELETE : TXN_PUT, .key = draw_key(t)};

    if (step.kind == TXN_DELETE && draw(t, 2) == 0)
        step.end = draw(t, 5) == 0 ? TXN_END_OF_KEYS : draw_key(t);
    t->steps[t->count++].step = step;
}

static void add_txn(struct txn *t, unsigned depth);

static void add_branch(struct txn *t, unsigned depth)
{
    t->steps[t->count++].step.kind = TXN_SKIP;
    for (unsigned ops = draw(t, 3); ops > 0; ops--) {
        if (depth < DEPTH_MAX && draw(t, 2) == 0)
            add_txn(t, depth + 1);
        else
            add_write(t);
    }
}

static void add_txn(struct txn *t, unsigned depth)
{
    struct planned_txn_step *first = &t->steps[t->count];

    add_branch(t, depth);
    first->failure_begin = t->count;
    add_branch(t, depth);
    first->failure_end = t->count;
}

static bool are_in_different_branches(const struct txn *t, unsigned earlier, unsigned later)
{
    for (unsigned i = 0; i < earlier; i++)
        if (earlier < t->steps[i].failure_begin && t->steps[i].failure_begin <= later &&
            later < t->steps[i].failure_end)
            return true;
    return false;
}

static bool puts_key_of(const struct txn_step *put, const struct txn_step *other)
{
    return put->kind == TXN_PUT && other->kind != TXN_SKIP && key_range_has(other, put->key);
}

static bool some_pair_collides(const struct txn *t)
{
    for (unsigned later = 0; later < t->count; later++) {
        for (unsigned earlier = 0; earlier < later; earlier++) {
            const struct txn_step *a = &t->steps[earlier].step, *b = &t->steps[later].step;

            if ((puts_key_of(a, b) || puts_key_of(b, a)) && !are_in_different_branches(t, earlier, later))
                return true;
        }
    }
    return false;
}

START_TEST(the_search_agrees_with_all_pairs_in_random_txns)
{
    static struct txn t;
    unsigned with_duplicates = 0, differences = 0;

    for (unsigned seed = 1; seed <= 10000; seed++) {
        memset(&t, 0, sizeof t);
        t.seed = seed;
        add_txn(&t, 0);
        with_duplicates += some_pair_collides(&t);
        differences += kv_duplicates_exist(t.steps, t.count) != some_pair_collides(&t);
    }
    ck_assert_uint_eq(differences, 0);
    ck_assert_uint_gt(with_duplicates, 1000);
    ck_assert_uint_lt(with_duplicates, 9000);
}
END_TEST

TEST_MAIN("duplicates", the_search_agrees_with_all_pairs_in_random_txns)
