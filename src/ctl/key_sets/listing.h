/* listing.h -- fetches the keys and values of a prefix from the cluster, as of one revision. */
#ifndef CTL_KEY_SETS_LISTING_H
#define CTL_KEY_SETS_LISTING_H

#include "ctl/args/operand.h"
#include "ctl/ctl.h"
#include "ctl/io/spool.h"
#include "ctl/process/mirror.h"
#include "wire/reader.h"
#include "wire/record.h"

struct listing {
    struct spool lines; /* the keys as JSON Lines (wire/jsonl/jsonl.h) */
    struct reader *reader;

    /* A listing from a mirror has these fields instead of `lines`. */
    struct mirror_snapshot snapshot;
    struct record *changes; /* the last change of each key, in key order */
    size_t change_count, next_change;
    struct record listed; /* if `has_listed` is set, it has been read but not yet returned */
    bool has_listed;
};

/* Fetches the whole listing, honouring -at and -stale. */
void listing_open(struct listing *l, struct ctl *ctl, const struct operand *prefix);
/* Like listing_open, but reads the keys as of the revision or time `at`. If the request fails, this
 * function returns the outcome instead of exiting. It still exits if the listing is interrupted
 * partway. The listing is open only if the result is OUTCOME_DONE. */
enum outcome listing_open_at(struct listing *l, struct ctl *ctl, const struct operand *prefix, const struct when *at);
/* Opens a listing of this key alone, which is empty if the key does not exist. Unlike a prefix, it
 * needs no permission for other keys. */
void listing_open_key(struct listing *l, struct ctl *ctl, const struct operand *key);
/* Like listing_open, but sends no request if the mirror of the prefix is current. */
void listing_open_mirrored(struct listing *l, struct ctl *ctl, const struct operand *prefix, struct mirror *mirror);
/* Sets *out to the next key, in key order, or returns false at the end. The record is valid until
 * the next call. For a key with a lease, `lease` is not 0, and ttl_ms is the lease's TTL; from a
 * mirror, ttl_ms may be 0. */
bool listing_next(struct listing *l, struct record *out);
void listing_rewind(struct listing *l);
void listing_close(struct listing *l);

/* Asks how long a listed key with a TTL or a lease has left. The result is at least 1, even if the
 * key has changed or expired since the listing. */
uint64_t listing_time_left_ms(struct client *client, struct view key);

/* Returns whether the key ends with a slash and has an empty value. Consul's UI creates such a key
 * for each directory. */
bool listing_is_directory_marker(const struct record *r);
/* Prints a line with the percent-encoded key, and the whole value in quotes. */
void listing_print_pair(const struct record *pair);
/* Reports that no key has the prefix, and exits with EXIT_UNMET. */
[[noreturn]]
void listing_exit_without_keys(const struct operand *prefix);

#endif
