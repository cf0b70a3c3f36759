/* call_counts.h -- counts the ended requests of both APIs for /metrics, by their type and outcome.
 *
 * Each API adds its types before the event loop runs. From then on only that thread uses them. */
#ifndef API_COMMON_CALL_COUNTS_H
#define API_COMMON_CALL_COUNTS_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/histogram.h"
#include "base/stopwatch.h"

#define CALL_TYPES_MAX 80

enum outcome {
    OUTCOME_OK,
    OUTCOME_REDIRECTED, /* to the leader */
    OUTCOME_REFUSED,    /* for a reason in the request: a missing key or right, a condition */
    OUTCOME_FAILED,     /* for a reason in the cluster: no leader, no space, a timeout */
    OUTCOME_ABANDONED   /* the client has gone, or the time that it has allowed is over */
};
#define OUTCOMES (OUTCOME_ABANDONED + 1)
extern const char *const outcome_names[OUTCOMES];
enum outcome outcome_of_status(int http_status);

enum call_type_kind {
    CALL_KIND_OTHER,
    CALL_KIND_READ,  /* of keys */
    CALL_KIND_WRITE, /* it may change keys or leases */
    CALL_KIND_WAIT   /* it lasts for as long as its client likes, or until an event */
};

/* A method of etcd's API, or a family of requests of the plain API. */
struct call_type {
    const char *api;
    const char *name; /* no two types have the same */
    enum call_type_kind kind;

    uint64_t outcomes[OUTCOMES];
    uint64_t slow;
    struct histogram durations; /* histogram_own_scale */
    struct time_spent spent;
};

struct call_counts {
    unsigned type_count;
    struct call_type types[CALL_TYPES_MAX];
};

/* Returns the type with this name, and adds it if it is new. The texts have to last. */
struct call_type *call_counts_type(struct call_counts *all, const char *api, const char *name,
                                   enum call_type_kind kind);

void call_counts_note_end(struct call_type *type, enum outcome outcome);
void call_counts_note_time(struct call_type *type, uint64_t duration_us, const struct time_spent *spent);
void call_counts_note_slow(struct call_type *type);

void call_counts_append_metrics(const struct call_counts *all, struct bytes *out);

#endif
