#include "api_common/tally.h"

#include <string.h>
#include <sys/param.h>

/* ---- slices ---- */

void load_slices_advance(struct load_slices *s)
{
    memmove(&s->past[1], &s->past[0], (TALLY_SLICES - 1) * sizeof s->past[0]);
    s->past[0] = s->current;
    s->past_count = MIN(s->past_count + 1, TALLY_SLICES);
    s->current = (struct load){};
}

static uint64_t share_of(uint64_t count, double share)
{
    return (uint64_t)((double)count * share);
}

struct load load_slices_sum(const struct load_slices *s, double oldest_share)
{
    const struct load *oldest = &s->past[TALLY_SLICES - 1];
    struct load sum = s->current;

    for (unsigned i = 0; i < MIN(s->past_count, TALLY_SLICES - 1); i++)
        load_add(&sum, &s->past[i]);
    if (s->past_count < TALLY_SLICES)
        return sum;
    load_add(&sum, &(struct load){.requests = share_of(oldest->requests, oldest_share),
                                  .failed = share_of(oldest->failed, oldest_share),
                                  .refused = share_of(oldest->refused, oldest_share),
                                  .limited = share_of(oldest->limited, oldest_share),
                                  .bytes_in = share_of(oldest->bytes_in, oldest_share),
                                  .bytes_out = share_of(oldest->bytes_out, oldest_share),
                                  .time_us = share_of(oldest->time_us, oldest_share)});
    return sum;
}

/* ---- rows ---- */

void tally_admit(struct tally_bucket *bucket, uint64_t hash, struct view name, const struct load *load)
{
    unsigned lightest = 0;

#pragma GCC unroll 4
    for (unsigned way = 1; way < TALLY_WAYS; way++)
        if (bucket->weights[way] < bucket->weights[lightest])
            lightest = way;
    bucket->hashes[lightest] = hash;
    bucket->weights[lightest] += load_weight(load);

    struct tally_row *row = &bucket->rows[lightest];
    row->slices.current = *load;
    row->slices.past_count = 0;
    row->name_size = MIN(name.size, TALLY_NAME_BYTES);
    if (name.size > 0)
        memcpy(row->name, name.data, row->name_size);
}

/* A row keeps only the weight of its own requests, so one that has left the window is free. */
void tally_advance(struct tally *t)
{
    for (unsigned i = 0; i < TALLY_ROWS; i++) {
        struct tally_bucket *bucket = &t->buckets[i / TALLY_WAYS];
        const unsigned way = i % TALLY_WAYS;
        struct load window;

        if (bucket->hashes[way] == 0) /* its memory stays untouched */
            continue;
        load_slices_advance(&bucket->rows[way].slices);
        window = load_slices_sum(&bucket->rows[way].slices, 1);
        bucket->weights[way] = load_weight(&window);
        if (window.requests == 0)
            bucket->hashes[way] = 0;
    }
}

void tally_sum_up(const struct tally *t, double oldest_share, struct tally_sums *out)
{
    out->count = 0;
    for (unsigned i = 0; i < TALLY_ROWS; i++) {
        const struct tally_row *row = &t->buckets[i / TALLY_WAYS].rows[i % TALLY_WAYS];
        struct tally_sum *sum = &out->list[out->count];

        if (t->buckets[i / TALLY_WAYS].hashes[i % TALLY_WAYS] == 0)
            continue;
        sum->load = load_slices_sum(&row->slices, oldest_share);
        sum->name_size = row->name_size;
        memcpy(sum->name, row->name, row->name_size);
        if (sum->load.requests > 0)
            out->count++;
    }
}
