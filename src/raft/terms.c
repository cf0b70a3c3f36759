/* terms.c -- the log as a short list of runs of one term: index -> term by binary search. Terms
 * never decrease along a log, so the first position of a run is enough [paper 5.3]. */
#include "raft/core.h"
#include "raft/limits.h"

static const struct raft_pos *run_at(const struct terms *t, unsigned i)
{
    return &t->runs[(t->head + i) % RAFT_TERM_RUNS_MAX];
}

void terms_reset(struct terms *t, struct raft_pos base)
{
    t->base = base;
    t->last = base.index;
    t->head = 0;
    t->count = 0;
}

/* How many runs begin at or before `index`. */
static unsigned runs_until(const struct terms *t, raft_index index)
{
    unsigned low = 0, high = t->count;

    /* Most lookups are in the newest run. */
    if (high > 0 && run_at(t, high - 1)->index <= index)
        return high;
    while (low < high) {
        unsigned mid = low + (high - low) / 2;

        if (run_at(t, mid)->index <= index)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

raft_term terms_at(const struct terms *t, raft_index index)
{
    if (index == t->base.index)
        return t->base.term;
    if (index < t->base.index || index > t->last)
        return 0;
    return run_at(t, runs_until(t, index) - 1)->term;
}

struct raft_pos terms_last(const struct terms *t)
{
    return (struct raft_pos){.index = t->last, .term = terms_at(t, t->last)};
}

bool terms_match(const struct terms *t, struct raft_pos pos)
{
    return pos.index >= t->base.index && pos.index <= t->last && terms_at(t, pos.index) == pos.term;
}

bool terms_full(const struct terms *t, raft_term term)
{
    return t->count == RAFT_TERM_RUNS_MAX && run_at(t, t->count - 1)->term != term;
}

raft_index terms_oldest_run_last(const struct terms *t)
{
    assert(t->count > 1);
    return run_at(t, 1)->index - 1;
}

void terms_forget_run(struct terms *t)
{
    terms_forget(t, terms_oldest_run_last(t));
}

void terms_append(struct terms *t, raft_term term)
{
    assert(!terms_full(t, term));
    assert(term >= terms_last(t).term);
    t->last++;
    if (t->count == 0 || run_at(t, t->count - 1)->term != term) {
        t->runs[(t->head + t->count) % RAFT_TERM_RUNS_MAX] = (struct raft_pos){.index = t->last, .term = term};
        t->count++;
    }
}

void terms_truncate(struct terms *t, raft_index first)
{
    assert(first > t->base.index);
    assert(first <= t->last);
    t->last = first - 1;
    if (t->last == t->base.index)
        t->count = 0; /* an empty log has no runs, as in terms_forget */
    while (t->count > 0 && run_at(t, t->count - 1)->index >= first)
        t->count--;
}

void terms_forget(struct terms *t, raft_index index)
{
    assert(index <= t->last);
    if (index <= t->base.index)
        return;
    t->base.term = terms_at(t, index);
    t->base.index = index;
    if (index == t->last)
        t->count = 0; /* the next entry may begin a term */
    while (t->count > 1 && run_at(t, 1)->index <= index + 1) {
        t->head = (t->head + 1) % RAFT_TERM_RUNS_MAX;
        t->count--;
    }
}

raft_index terms_find(const struct terms *t, raft_index limit, raft_term term)
{
    raft_index index = least(limit, t->last);

    if (index < t->base.index)
        return index; /* its term is not known */
    if (t->base.term > term)
        return t->base.index - 1;
    /* Steps back run by run: only a refused append leads here, and few runs differ. */
    for (unsigned runs = runs_until(t, index); index > t->base.index; runs--) {
        const struct raft_pos *run = run_at(t, runs - 1);

        if (run->term <= term)
            break;
        index = most(run->index - 1, t->base.index);
    }
    return index;
}
