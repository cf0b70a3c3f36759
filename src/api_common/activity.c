#include "api_common/activity.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/check.h"
#include "base/checksum.h"

#define SLICE_US  (UINT64_C(1000) * ACTIVITY_WINDOW_MS / TALLY_SLICES)
#define NEVER_0   (UINT64_C(1) << 63) /* in each hash */
#define SEPARATOR '/'

struct activity {
    uint64_t began_us, seed;
    uint64_t slice_ends_us;
    struct load_slices total;
    struct tally tallies[ACTIVITY_TALLIES];
};
_Static_assert(sizeof(struct activity) < 400 << 10, "raftd-http(7) names this bound");

struct activity *activity_new(uint64_t now_us, uint64_t seed)
{
    struct activity *a = xcalloc(1, sizeof *a);

    a->began_us = now_us;
    a->seed = seed;
    a->slice_ends_us = now_us + SLICE_US;
    return a;
}

void activity_free(struct activity *a)
{
    free(a);
}

/* Begins the slice that has this time. */
static void advance(struct activity *a, uint64_t now_us)
{
    const uint64_t ended = (now_us - a->slice_ends_us) / SLICE_US + 1;

    for (uint64_t slice = 0; slice < MIN(ended, TALLY_SLICES + 1); slice++) {
        load_slices_advance(&a->total);
        for (unsigned i = 0; i < ACTIVITY_TALLIES; i++)
            tally_advance(&a->tallies[i]);
    }
    a->slice_ends_us += ended * SLICE_US;
}

static inline void count(struct activity *a, enum activity_tally by, struct view name, const struct load *load)
{
    const uint64_t hash = name.size > 0 ? checksum(name.data, name.size, a->seed) : 0;

    tally_count(&a->tallies[by], hash | NEVER_0, name, load);
}

/* The key up to its first separator from `from` on, or all of it. */
static struct view prefix_of(struct view key, size_t from)
{
    const uint8_t *separator = from < key.size ? memchr(key.data + from, SEPARATOR, key.size - from) : NULL;

    return separator != NULL ? view_of(key.data, (size_t)(separator - key.data) + 1) : key;
}

static inline void count_prefixes(struct activity *a, struct view whole_key, const struct load *load)
{
    const struct view key = view_of(whole_key.data, MIN(whole_key.size, TALLY_NAME_BYTES));
    const struct view first = prefix_of(key, 1);

    count(a, BY_FIRST_PREFIX, first, load);
    if (first.size < key.size)
        count(a, BY_SECOND_PREFIX, prefix_of(key, first.size), load);
}

void activity_count(struct activity *a, uint64_t now_us, const struct counted_request *request)
{
    const struct load load = request->load;

    if (now_us >= a->slice_ends_us)
        advance(a, now_us);
    load_add(&a->total.present, &load);
    count(a, BY_CLIENT, request->client, &load);
    count(a, BY_USER, request->user, &load);
    if (request->key.size > 0)
        count_prefixes(a, request->key, &load);
}

void activity_sum_up(struct activity *a, uint64_t now_us, struct activity_sums *out)
{
    if (now_us >= a->slice_ends_us)
        advance(a, now_us);

    const double oldest_share = (double)(a->slice_ends_us - now_us) / (double)SLICE_US;
    out->window_ms = MIN((now_us - a->began_us) / 1000 + 1, ACTIVITY_WINDOW_MS);
    out->total = load_slices_sum(&a->total, oldest_share);
    for (unsigned i = 0; i < ACTIVITY_TALLIES; i++)
        tally_sum_up(&a->tallies[i], oldest_share, &out->by[i]);
}
