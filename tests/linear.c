/* linear.c -- searches forward through the history. The state of the search is the set of
 * operations that have taken effect, and the current value.
 *
 * Three rules keep it short. An operation that changes nothing and agrees with the current value is
 * taken at once, as it could not be more useful later. A write with an unknown outcome whose value
 * was read has taken effect before that read returned. A write with an unknown outcome whose value
 * was never read can only explain why others found a value, or none: all of a kind are alike, and
 * the one that was invoked first stands for them (`struct spare`). */
#include "linear.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define NEVER         UINT64_MAX
#define UNSEEN        UINT64_MAX /* the value of a write that was never read */
#define VISITED_MAX   (1u << 18) /* after more states the result is LINEAR_UNDECIDED */
#define VISITED_LEAST 256u

/* Operations that may take effect at any time after `invoked`, or never, and are alike; in this
 * order. */
struct spare {
    uint64_t *invoked;
    size_t count, used;
};
enum spare_kind { SPARE_SET, SPARE_CREATE, SPARE_DELETE, SPARE_KINDS };

/* A visited state of the search. A state with fewer used spare operations is at least as good as
 * one with more. */
struct visit {
    uint64_t done[2], state;
    uint32_t used[SPARE_KINDS];
    bool taken;
};

struct search {
    const struct linear_op *ops; /* by `invoked`, without the spare ones */
    size_t count;
    bool *done;
    size_t low;  /* all before it have taken effect */
    size_t left; /* that must still take effect */
    uint64_t state;
    uint64_t hash[2]; /* of the set of operations that have taken effect */
    size_t *order;    /* in which they took effect */
    size_t ordered;
    struct spare spare[SPARE_KINDS];
    /* Spare LINEAR_SET_IFs that expect a value, by that value and `invoked`. */
    const struct linear_op *if_value;
    size_t if_value_count;
    struct visit *visits;
    size_t visit_count, visit_room; /* the capacity is a power of two */
    bool undecided;
};

/* ---- where it has been ---- */

static uint64_t mix(uint64_t x)
{
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static struct visit here(const struct search *s)
{
    struct visit v = {.done = {s->hash[0], s->hash[1]}, .state = s->state, .taken = true};

    for (unsigned k = 0; k < SPARE_KINDS; k++)
        v.used[k] = (uint32_t)s->spare[k].used;
    return v;
}

static bool same_place(const struct visit *a, const struct visit *b)
{
    return a->done[0] == b->done[0] && a->done[1] == b->done[1] && a->state == b->state;
}

static bool as_good(const struct visit *a, const struct visit *b)
{
    return a->used[SPARE_SET] <= b->used[SPARE_SET] && a->used[SPARE_CREATE] <= b->used[SPARE_CREATE] &&
           a->used[SPARE_DELETE] <= b->used[SPARE_DELETE];
}

static size_t slot_of(const struct search *s, const struct visit *v)
{
    return (size_t)mix(v->done[0] + mix(v->state)) & (s->visit_room - 1);
}

static void grow_visits(struct search *s)
{
    struct visit *old = s->visits;
    size_t room = s->visit_room;

    s->visit_room = room == 0 ? VISITED_LEAST : 2 * room;
    s->visits = xcalloc(s->visit_room, sizeof *s->visits);
    for (size_t i = 0; i < room; i++)
        if (old[i].taken) {
            size_t at = slot_of(s, &old[i]);

            while (s->visits[at].taken)
                at = (at + 1) & (s->visit_room - 1);
            s->visits[at] = old[i];
        }
    free(old);
}

static bool visited(struct search *s)
{
    struct visit v = here(s);

    if (2 * s->visit_count >= s->visit_room)
        grow_visits(s);

    size_t at = slot_of(s, &v);

    for (; s->visits[at].taken; at = (at + 1) & (s->visit_room - 1))
        if (same_place(&s->visits[at], &v) && as_good(&s->visits[at], &v))
            return true;
    if (s->visit_count == VISITED_MAX) {
        s->undecided = true;
        return true;
    }
    s->visits[at] = v;
    s->visit_count++;
    return false;
}

/* ---- one step, and back ---- */

static bool must(const struct linear_op *op)
{
    return op->returned != NEVER;
}

static void flip(struct search *s, size_t i)
{
    s->done[i] = !s->done[i];
    s->hash[0] ^= mix(2 * i + 1);
    s->hash[1] ^= mix(2 * i + 2);
}

static void take(struct search *s, size_t i, uint64_t state)
{
    flip(s, i);
    s->left -= must(&s->ops[i]);
    s->state = state;
    s->order[s->ordered++] = i;
    while (s->low < s->count && s->done[s->low])
        s->low++;
}

static void give_back(struct search *s, size_t ordered, uint64_t state)
{
    while (s->ordered > ordered) {
        size_t i = s->order[--s->ordered];

        flip(s, i);
        s->left += must(&s->ops[i]);
        if (i < s->low)
            s->low = i;
    }
    s->state = state;
}

/* An operation that was invoked later comes after another one. */
static uint64_t first_return(const struct search *s)
{
    uint64_t first = NEVER;

    for (size_t i = s->low; i < s->count && s->ops[i].invoked <= first; i++)
        if (!s->done[i] && s->ops[i].returned < first)
            first = s->ops[i].returned;
    return first;
}

/* Whether the operation may take effect if the value is `state`, and the value after it. */
static bool fits(const struct linear_op *op, uint64_t state, uint64_t *next)
{
    bool existed_known = op->outcome != LINEAR_UNKNOWN && !op->existed_unknown;

    *next = state;
    switch (op->kind) {
    case LINEAR_READ:
        return op->value == state;
    case LINEAR_SET:
        *next = op->value;
        return !existed_known || op->existed == (state != 0);
    case LINEAR_DELETE:
        *next = 0;
        return !existed_known || op->existed == (state != 0);
    case LINEAR_SET_IF:
        if (op->outcome == LINEAR_REFUSED)
            return state != op->expected;
        *next = op->value;
        return state == op->expected;
    }
    return false;
}

/* Except a delete with an unknown result: later it may be needed to remove a value. */
static void take_what_changes_nothing(struct search *s)
{
    for (bool more = true; more;) {
        uint64_t first = first_return(s);

        more = false;
        for (size_t i = s->low; i < s->count && s->ops[i].invoked <= first; i++) {
            uint64_t next = 0;

            if (!s->done[i] && !s->ops[i].existed_unknown && fits(&s->ops[i], s->state, &next) && next == s->state) {
                take(s, i, next);
                more = true;
            }
        }
    }
}

/* ---- the search ---- */

static bool search(struct search *s);

static bool try_spare(struct search *s, enum spare_kind kind, uint64_t first, uint64_t next)
{
    struct spare *spare = &s->spare[kind];
    uint64_t state = s->state;
    bool found = false;

    if (spare->used == spare->count || spare->invoked[spare->used] > first)
        return false;
    spare->used++;
    s->state = next;
    found = search(s);
    s->state = state;
    spare->used--;
    return found;
}

/* Each value is written once, so the use of such an operation need not be recorded. */
static bool try_if_value(struct search *s, uint64_t first)
{
    uint64_t state = s->state;
    size_t low = 0, high = s->if_value_count;
    bool found = false;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (s->if_value[middle].expected < state)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == s->if_value_count || s->if_value[low].expected != state || s->if_value[low].invoked > first)
        return false;
    s->state = UNSEEN;
    found = search(s);
    s->state = state;
    return found;
}

static bool try_spares(struct search *s, uint64_t first)
{
    const struct spare *create = &s->spare[SPARE_CREATE];

    /* A set would do as well, but is more useful later. */
    if (s->state == 0 && create->used < create->count && create->invoked[create->used] <= first)
        return try_spare(s, SPARE_CREATE, first, UNSEEN);
    if (s->state == 0)
        return try_spare(s, SPARE_SET, first, UNSEEN);
    return try_spare(s, SPARE_DELETE, first, 0) ||
           (s->state != UNSEEN && (try_if_value(s, first) || try_spare(s, SPARE_SET, first, UNSEEN)));
}

static bool search(struct search *s)
{
    size_t ordered = s->ordered;
    uint64_t came_with = s->state, first = 0;

    take_what_changes_nothing(s);
    if (s->left == 0)
        return true;
    if (visited(s))
        goto back;
    first = first_return(s);
    for (size_t i = s->low; i < s->count && s->ops[i].invoked <= first; i++) {
        size_t before = s->ordered;
        uint64_t state = s->state, next = 0;

        if (s->done[i] || !fits(&s->ops[i], state, &next))
            continue;
        take(s, i, next);
        if (search(s))
            return true;
        give_back(s, before, state);
    }
    if (try_spares(s, first))
        return true;
back:
    give_back(s, ordered, came_with);
    return false;
}

/* ---- what is known of unknown outcomes ---- */

static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int by_invoked(const void *a, const void *b)
{
    return compare(((const struct linear_op *)a)->invoked, ((const struct linear_op *)b)->invoked);
}

static int by_expected(const void *a, const void *b)
{
    int order = compare(((const struct linear_op *)a)->expected, ((const struct linear_op *)b)->expected);

    return order != 0 ? order : by_invoked(a, b);
}

struct written {
    uint64_t value;
    struct linear_op *op;
    bool named; /* others expect this value, or read it */
};

static int by_value(const void *a, const void *b)
{
    return compare(((const struct written *)a)->value, ((const struct written *)b)->value);
}

/* Whether `op` certainly found a value, and which one it names; 0: none. */
static uint64_t value_named(const struct linear_op *op, bool *saw)
{
    *saw = op->returned != NEVER && op->outcome != LINEAR_REFUSED;
    return op->kind == LINEAR_READ ? op->value : op->kind == LINEAR_SET_IF ? op->expected : 0;
}

/* Lets a write whose value was read return before the reads of that value; some of these are such
 * writes themselves. */
static void settle(struct linear_op *ops, size_t count, struct written *written, size_t writes)
{
    for (bool more = true; more;) {
        more = false;
        for (size_t i = 0; i < count; i++) {
            bool saw = false;
            struct written key = {.value = value_named(&ops[i], &saw)};
            struct written *w = key.value == 0 ? NULL : bsearch(&key, written, writes, sizeof key, by_value);

            if (w == NULL)
                continue;
            w->named = true;
            if (saw && ops[i].returned < w->op->returned) {
                w->op->returned = ops[i].returned;
                more = true;
            }
        }
    }
}

static void add_spare(struct search *s, enum spare_kind kind, const struct linear_op *op)
{
    s->spare[kind].invoked[s->spare[kind].count++] = op->invoked;
}

/* Moves the spare operations to the end; true: `op` is one. `if_value` selects those that expect a
 * value. */
static bool set_aside(struct search *s, const struct linear_op *op, bool named, struct linear_op *if_value)
{
    if (op->outcome != LINEAR_UNKNOWN || must(op) || (named && op->kind != LINEAR_DELETE))
        return false;
    switch (op->kind) {
    case LINEAR_READ: /* without a response it has no information */
        return true;
    case LINEAR_SET:
        add_spare(s, SPARE_SET, op);
        return true;
    case LINEAR_DELETE:
        add_spare(s, SPARE_DELETE, op);
        return true;
    case LINEAR_SET_IF:
        if (op->expected == 0)
            add_spare(s, SPARE_CREATE, op);
        else
            if_value[s->if_value_count++] = *op;
        return true;
    }
    return false;
}

static size_t find_written(struct linear_op *ops, size_t count, struct written *written)
{
    size_t writes = 0;

    for (size_t i = 0; i < count; i++)
        if (ops[i].outcome == LINEAR_UNKNOWN) {
            ops[i].returned = NEVER;
            if (ops[i].kind == LINEAR_SET || ops[i].kind == LINEAR_SET_IF)
                written[writes++] = (struct written){.value = ops[i].value, .op = &ops[i]};
        }
    qsort(written, writes, sizeof *written, by_value);
    return writes;
}

enum linear_result linear_check(struct linear_op *ops, size_t count)
{
    struct search s = {
        .ops = ops, .done = xcalloc(count + 1, sizeof *s.done), .order = xcalloc(count + 1, sizeof *s.order)};
    struct written *written = xcalloc(count + 1, sizeof *written);
    struct linear_op *if_value = xcalloc(count + 1, sizeof *if_value);
    size_t writes = 0;
    bool found = false;

    for (unsigned k = 0; k < SPARE_KINDS; k++)
        s.spare[k].invoked = xcalloc(count + 1, sizeof *s.spare[k].invoked);
    qsort(ops, count, sizeof *ops, by_invoked);
    writes = find_written(ops, count, written);
    settle(ops, count, written, writes);
    for (size_t i = 0; i < count; i++) {
        struct written key = {.value = ops[i].value};
        struct written *w = bsearch(&key, written, writes, sizeof key, by_value);

        if (!set_aside(&s, &ops[i], w != NULL && w->named, if_value))
            ops[s.count++] = ops[i];
    }
    qsort(if_value, s.if_value_count, sizeof *if_value, by_expected);
    s.if_value = if_value;
    for (size_t i = 0; i < s.count; i++)
        s.left += must(&ops[i]);
    found = search(&s);

    for (unsigned k = 0; k < SPARE_KINDS; k++)
        free(s.spare[k].invoked);
    free(s.visits);
    free(s.order);
    free(s.done);
    free(written);
    free(if_value);
    return found ? LINEAR_YES : s.undecided ? LINEAR_UNDECIDED : LINEAR_NO;
}
