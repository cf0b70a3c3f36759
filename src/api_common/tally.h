/* tally.h -- counts the last minute's load (requests, bytes and time) by name, such as a client
 * address or a key prefix. It uses a fixed amount of memory for any number of names.
 *
 * It uses the Space-Saving algorithm of Metwally, Agrawal and El Abbadi. Each name is hashed to a
 * bucket of four rows. A row has the counts for one name, and a weight, which is a weighted sum of
 * those counts. One request, one kilobyte and one millisecond each add the same weight, so a name
 * can be heavy by any of the three measures.
 *
 * A name without a row takes over the lightest row of its bucket. The name inherits the row's
 * weight but not the row's counts, so counts are never too high. A name with more than a quarter of
 * its bucket's weight is never evicted. If the other names are spread evenly over the 64 buckets, a
 * name therefore needs only 0.4% of the total weight to keep its row.
 *
 * The last minute (the window) is divided into time slices. A tally has no clock, so its owner
 * calls tally_advance to begin each slice. */
#ifndef API_COMMON_TALLY_H
#define API_COMMON_TALLY_H

#include <stdint.h>

#include "api_common/limits.h"
#include "base/bytes.h"

#define TALLY_BUCKETS (1u << TALLY_BUCKET_BITS)
#define TALLY_ROWS    (TALLY_BUCKETS * TALLY_WAYS)

struct load {
    uint64_t requests, failed, refused, bytes_in, bytes_out, time_us;
    uint64_t limited; /* the rate-limited requests, which `refused` also includes */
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

/* The load in each time slice. A zeroed struct is empty. */
struct load_slices {
    struct load current;
    /* The number of valid items in `past`; the others count as zero. */
    unsigned past_count;
    struct load past[TALLY_SLICES]; /* the newest first */
};

void load_slices_advance(struct load_slices *s); /* begins the next slice */
/* Returns the load of the whole window. The oldest slice has partly left the window, so only the
 * fraction `oldest_share` of it, from 0 to 1, is included. */
struct load load_slices_sum(const struct load_slices *s, double oldest_share);

struct tally_bucket {
    /* The hash of each row's untruncated name, or 0 if the row is free. */
    uint64_t hashes[TALLY_WAYS];
    /* Each row's weight in the window. It includes any weight that the row has inherited from an
     * evicted name during the current slice. */
    uint64_t weights[TALLY_WAYS];
    struct tally_row {
        size_t name_size;
        uint8_t name[TALLY_NAME_BYTES];
        struct load_slices slices;
    } rows[TALLY_WAYS];
};

/* A zeroed struct is an empty tally. */
struct tally {
    struct tally_bucket buckets[TALLY_BUCKETS];
};

/* Gives a row to a name that has none, and adds the load to that row. tally_count calls it. */
void tally_admit(struct tally_bucket *bucket, uint64_t hash, struct view name, const struct load *load);

/* Adds the load to the name's row. `hash` is the name's hash, which must not be 0; its highest bits
 * select the bucket. The function is inline because each request calls it up to four times. */
static inline void tally_count(struct tally *t, uint64_t hash, struct view name, const struct load *load)
{
    struct tally_bucket *bucket = &t->buckets[hash >> (64 - TALLY_BUCKET_BITS)];

#pragma GCC unroll 4
    for (unsigned way = 0; way < TALLY_WAYS; way++) {
        if (bucket->hashes[way] == hash) {
            bucket->weights[way] += load_weight(load);
            load_add(&bucket->rows[way].slices.current, load);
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
/* Sets *out to the names that have requests in the window, with their loads, in no particular
 * order. */
void tally_sum_up(const struct tally *t, double oldest_share, struct tally_sums *out);

#endif
