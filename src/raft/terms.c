/* terms.c -- stores the log's terms as a short list of runs, each a sequence of entries with the
 * same term, and finds the term of an index by binary search. Terms never decrease along a log, so
 * the first position of each run is enough [paper 5.3]. */
#include <stdlib.h>
#include <string.h>

#include "raft/core.h"
#include "raft/limits.h"

static const struct raft_pos *run_at(const struct terms *t, unsigned i)
{
    return &TERMS_RUNS(t)[i];
}

void terms_reset(struct terms *t, struct raft_pos base)
{
    t->base = base;
    t->last = base.index;
    t->count = 0;
}

/* Returns how many runs begin at or before `index`. */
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

static unsigned count_after(const struct terms *t, raft_term term)
{
    const bool begins_run = t->count == 0 || run_at(t, t->count - 1)->term != term;

    return t->count + begins_run;
}

static unsigned capacity(const struct terms *t)
{
    return t->heap != NULL ? t->heap_capacity : RAFT_TERM_RUNS_MAX;
}

bool terms_trim(struct terms *t, raft_index applied, raft_term term)
{
    const unsigned needed = count_after(t, term);
    unsigned first_kept = 0;

    if (needed <= RAFT_TERM_RUNS_MAX)
        return false;
    first_kept = (unsigned)min(needed - RAFT_TERM_RUNS_MAX, runs_until(t, applied + 1) - 1);
    if (first_kept == 0)
        return false;
    terms_forget(t, run_at(t, first_kept)->index - 1);
    return true;
}

/* The table must be able to grow, because no fixed size suffices. A crash loop adds a term at each
 * start, and none of these entries can be committed or applied until a leader has appended one more
 * [paper 5.4.2]. */
bool terms_reserve(struct terms *t, raft_term term)
{
    struct raft_pos *larger = NULL;

    if (count_after(t, term) <= capacity(t))
        return true;
    larger = calloc(2 * (size_t)capacity(t), sizeof *larger);
    if (larger == NULL)
        return false;
    memcpy(larger, TERMS_RUNS(t), t->count * sizeof *larger);
    t->heap_capacity = 2 * capacity(t);
    free(t->heap);
    t->heap = larger;
    return true;
}

void terms_append(struct terms *t, raft_term term)
{
    const unsigned count = count_after(t, term);

    assert(count <= capacity(t));
    assert(term >= terms_last(t).term);
    t->last++;
    if (count > t->count)
        TERMS_RUNS(t)[t->count++] = (struct raft_pos){.index = t->last, .term = term};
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
    unsigned deleted = 0;

    assert(index <= t->last);
    if (index <= t->base.index)
        return;
    t->base.term = terms_at(t, index);
    t->base.index = index;
    /* An empty log has no runs, because its next entry may begin a term. */
    deleted = index == t->last ? t->count : runs_until(t, index + 1) - 1;
    t->count -= deleted;
    memmove(TERMS_RUNS(t), TERMS_RUNS(t) + deleted, t->count * sizeof t->runs[0]);
}

raft_index terms_find(const struct terms *t, raft_index limit, raft_term term)
{
    raft_index index = min(limit, t->last);

    if (index < t->base.index)
        return index; /* the term at this index is unknown */
    if (t->base.term > term)
        return t->base.index - 1;
    /* A linear search over the runs suffices, because only a rejected append leads here and the
     * logs differ in few runs. */
    for (unsigned runs = runs_until(t, index); index > t->base.index; runs--) {
        const struct raft_pos *run = run_at(t, runs - 1);

        if (run->term <= term)
            break;
        index = max(run->index - 1, t->base.index);
    }
    return index;
}
