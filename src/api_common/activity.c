#include "api_common/activity.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "api_common/limits.h"
#include "base/check.h"

#define SLICE_US  (UINT64_C(1000) * ACTIVITY_WINDOW_MS / TALLY_SLICES)
#define SPREAD    UINT64_C(0x9e3779b97f4a7c15) /* 2^64 divided by the golden ratio */
#define SEPARATOR '/'

struct activity {
    uint64_t began_us, seed;
    uint64_t slice_ends_us;
    /* Together they are the total. Requests without a user need no row of a tally. */
    struct load_slices with_user, without_user;
    struct tally tallies[ACTIVITY_TALLIES];
};
static_assert(sizeof(struct activity) < 500 << 10, "raftd-http(7) names this bound");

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
        load_slices_advance(&a->with_user);
        load_slices_advance(&a->without_user);
        for (unsigned i = 0; i < ACTIVITY_TALLIES; i++)
            tally_advance(&a->tallies[i]);
    }
    a->slice_ends_us += ended * SLICE_US;
}

static inline uint64_t mix(uint64_t hash, uint64_t word)
{
    return (hash ^ (hash >> 32) ^ word) * SPREAD;
}

static inline uint64_t word_at(const uint8_t *bytes)
{
    uint64_t word = 0;

    memcpy(&word, bytes, sizeof word);
    return word;
}

/* Never 0. A call of checksum costs three times as much, and would be a third of all counting. */
static inline uint64_t hash_of(struct view name, uint64_t seed)
{
    const size_t word_size = sizeof(uint64_t);
    uint64_t hash = (seed + name.size) * SPREAD, last = 0;

    if (name.size >= word_size) {
        for (size_t at = 0; at + word_size < name.size; at += word_size)
            hash = mix(hash, word_at(name.data + at));
        last = word_at(name.data + name.size - word_size);
    } else {
        for (size_t at = 0; at < name.size; at++)
            last = last << 8 | name.data[at];
    }
    return mix(hash, last) | 1;
}

static inline void count(struct activity *a, enum activity_tally by, struct view name, const struct load *load)
{
    tally_count(&a->tallies[by], hash_of(name, a->seed), name, load);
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

void activity_count(struct activity *a, uint64_t now_us, const struct counted_request *restrict request)
{
    const struct load *load = &request->load;

    if (now_us >= a->slice_ends_us)
        advance(a, now_us);
    count(a, BY_CLIENT, request->client, load);
    if (request->user.size > 0) {
        load_add(&a->with_user.current, load);
        count(a, BY_USER, request->user, load);
    } else {
        load_add(&a->without_user.current, load);
    }
    if (request->key.size > 0)
        count_prefixes(a, request->key, load);
}

void activity_sum_up(struct activity *a, uint64_t now_us, struct activity_sums *out)
{
    if (now_us >= a->slice_ends_us)
        advance(a, now_us);

    const double oldest_share = (double)(a->slice_ends_us - now_us) / (double)SLICE_US;
    out->window_ms = MIN((now_us - a->began_us) / 1000 + 1, ACTIVITY_WINDOW_MS);
    out->without_user = load_slices_sum(&a->without_user, oldest_share);
    out->total = load_slices_sum(&a->with_user, oldest_share);
    load_add(&out->total, &out->without_user);
    for (unsigned i = 0; i < ACTIVITY_TALLIES; i++)
        tally_sum_up(&a->tallies[i], oldest_share, &out->by[i]);
}
