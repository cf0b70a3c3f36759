/* listing.h -- the keys of a prefix with their values, as the cluster has them at one revision. */
#ifndef CTL_KEYS_LISTING_H
#define CTL_KEYS_LISTING_H

#include <stdbool.h>

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/spool.h"
#include "wire/reader.h"
#include "wire/record.h"

struct listing {
    struct spool lines; /* wire/pairs.h */
    struct reader *reader;
};

/* Fetches all of it, as -at and -stale say. */
void listing_open(struct listing *l, struct ctl *ctl, const struct operand *prefix);
/* The same with `at` in place of -at. The listing is open only after OUTCOME_DONE. */
enum outcome listing_open_at(struct listing *l, struct ctl *ctl, const struct operand *prefix, const struct when *at);
/* The keys come in their order, each valid until the next call. One with a lease has the time of
 * that as its ttl_ms. False: there is no other. */
bool listing_next(struct listing *l, struct record *out);
void listing_rewind(struct listing *l);
void listing_close(struct listing *l);

/* A line with the encoded key, and the whole value in quotes. */
void listing_print_pair(const struct record *pair);
/* Ends the process with EXIT_UNMET. */
_Noreturn void listing_exit_without_keys(const struct operand *prefix);

#endif
