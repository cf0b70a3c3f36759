/* tally.h -- the load of the last minute by name, in fixed memory, however many names there are.
 *
 * It is the algorithm Space-Saving of Metwally, Agrawal and El Abbadi, in buckets of four rows. A
 * name without a row takes the lightest row of its bucket and inherits its weight, but not its
 * counts. So counts are never too high, and a name that has more than a quarter of its bucket's
 * weight keeps its row: with the others spread evenly, that is 0.4 % of all. A request, a kilobyte
 * and a millisecond weigh the same, so a name may be heavy in any of the three.
 *
 * Time is cut into slices. The owner has the clock. */
#ifndef API_COMMON_TALLY_H
#define API_COMMON_TALLY_H

#include <stdbool.h>
#include <stdint.h>

#include "api_common/limits.h"
#include "base/bytes.h"

#define TALLY_BUCKETS (1u << TALLY_BUCKET_BITS)
#define TALLY_ROWS    (TALLY_BUCKETS * TALLY_WAYS)

struct load {
    uint64_t requests, failed, refused, bytes_in, bytes_out, time_us;
    uint64_t limited; /* some of the refused */
};

static inline void load_add(struct load *restrict sum, const struct load *restrict more)
{
    sum->requests += more->requests;
    sum->failed += more->failed;
    sum->refused += more->refused;
    sum->limited += more->limited;
    sum->bytes_in += more->bytes_in;
    sum->bytes_out += more->bytes_out;
    sum->time_us += more->time_us;
}

static inline uint64_t load_weight(const struct load *l)
{
    return l->requests * 1000 + l->bytes_in + l->bytes_out + l->time_us;
}

/* All zero is empty. */
struct load_slices {
    struct load present;
    unsigned past_count;            /* the others of `past` are to be taken as zero */
    struct load past[TALLY_SLICES]; /* the newest first */
};

void load_slices_advance(struct load_slices *s); /* begins the next slice */
/* The oldest slice has partly left the window, so only this share of it counts, from 0 to 1. */
struct load load_slices_sum(const struct load_slices *s, double oldest_share);

struct tally_bucket {
    uint64_t hashes[TALLY_WAYS];  /* of the whole names; 0: the row is free */
    uint64_t weights[TALLY_WAYS]; /* of the window, and what was inherited in this slice */
    struct tally_row {
        size_t name_size;
        uint8_t name[TALLY_NAME_BYTES];
        struct load_slices slices;
    } rows[TALLY_WAYS];
};

/* All zero is empty. */
struct tally {
    struct tally_bucket buckets[TALLY_BUCKETS];
};

/* For tally_count: gives a row to a name that has none, and counts the load there. */
void tally_admit(struct tally_bucket *bucket, uint64_t hash, struct view name, const struct load *load);

/* It is inline because each request calls it up to four times. `hash`, of the name, is not 0, and
 * its highest bits choose the bucket. */
static inline void tally_count(struct tally *t, uint64_t hash, struct view name, const struct load *load)
{
    struct tally_bucket *bucket = &t->buckets[hash >> (64 - TALLY_BUCKET_BITS)];

#pragma GCC unroll 4
    for (unsigned way = 0; way < TALLY_WAYS; way++) {
        if (bucket->hashes[way] == hash) {
            bucket->weights[way] += load_weight(load);
            load_add(&bucket->rows[way].slices.present, load);
            return;
        }
    }
    tally_admit(bucket, hash, name, load);
}

void tally_advance(struct tally *t); /* begins the next slice */

struct tally_sums {
    unsigned count;
    struct tally_sum {
        size_t name_size;
        uint8_t name[TALLY_NAME_BYTES];
        struct load load;
    } list[TALLY_ROWS];
};
/* The names that have requests in the window, in no order. */
void tally_sum_up(const struct tally *t, double oldest_share, struct tally_sums *out);

#endif
