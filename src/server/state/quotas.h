/* quotas.h -- what the leader knows about the sizes of the prefixes in -max-prefix-size.
 *
 * A prefix is full if its last measurement has reached its quota. The leader then admits no entry
 * that would make it grow (service/service_quotas.c). Nothing is replicated, so a new leader begins
 * without measurements, and admits everything until it has them.
 *
 * A "move" is a change that makes some keys of a prefix grow, and frees at least as much in others.
 * Concurrent moves can count on the same freed bytes, and so make a full prefix grow after all. The
 * size at its first move is therefore a ceiling, above which a full prefix admits no more moves.
 *
 * A measurement scans the published keys of the prefix, as GET /sizes does (tasks/meter.c). The
 * bytes that admitted entries have added since then bound its growth. They are counted when the
 * entries are applied, because only then is it known which steps of a transaction run, and which
 * values are replaced. The bound never rejects a write. It only decides when to measure:
 *
 *     never       No key of the prefix has changed.
 *     routinely   The bound is below the next threshold: the warning level, or else the quota.
 *     urgently    The bound has reached that threshold. This includes any change to a full prefix.
 *
 * A round measures all prefixes that are due, after one commit of the store. Each round is paid for
 * with a pause before the next one of its kind. Urgent rounds may postpone their pauses for a
 * while, so that a prefix that reaches its quota is normally measured at once. */
#ifndef SERVER_STATE_QUOTAS_H
#define SERVER_STATE_QUOTAS_H

#include "base/quota.h"
#include "raft/raft.h"
#include "server/service/condition.h"
#include "server/service/service_types.h"
#include "wire/changes.h"

struct shared;

struct quotas {
    struct quota_list list; /* constant; each of the following arrays has the same order */
    uint64_t scans[QUOTAS_MAX], rejections[QUOTAS_MAX];

    /* The rest is valid only while this member leads in `term`. */
    raft_term term;
    uint64_t bytes[QUOTAS_MAX];   /* the last measurement of each prefix in `measured` */
    uint64_t growth[QUOTAS_MAX];  /* the bytes added since the last round of the prefix began */
    uint64_t ceiling[QUOTAS_MAX]; /* of a prefix in `full`; 0: it has had no move */
    quota_set measured, full;
    quota_set changed;  /* since the last round of the prefix began */
    quota_set urgent;   /* a subset of `changed` */
    quota_set in_round; /* 0: no round has begun */
    bool is_routine;    /* the round includes all changed prefixes */
    raft_index awaited; /* the round scans once this entry is published */
    raft_time routine_at;
    raft_time rested_at; /* the end of the pauses for all earlier urgent rounds */
};

/* The result of a round. */
struct quota_round {
    quota_set measured; /* lacks the prefixes whose scans have failed */
    uint64_t bytes[QUOTAS_MAX];
    raft_time scan_ms;
};

/* Returns those of the `wanted` quotas that are full. */
quota_set quotas_full(const struct shared *s, quota_set wanted);
/* Does the same for a change that makes the `wanted` prefixes grow, and counts the rejections. */
quota_set quotas_reject(struct shared *s, quota_set wanted);
/* Works like quotas_reject for a move, which only the prefixes above their ceiling reject. */
quota_set quotas_reject_move(struct shared *s, quota_set wanted);
/* Returns false if the prefix would certainly stay below its quota with `added` more bytes. */
bool quotas_may_reach(const struct shared *s, unsigned position, uint64_t added);
/* Bounds the growth by the changes that applied entries have made. */
void quotas_record_changes(struct shared *s, const struct changes *changes);

/* Returns when quotas_advance is next to be called. */
raft_time quotas_due(const struct shared *s);
/* Begins a round, unless one has begun. Returns the prefixes to scan now, or 0 if the round awaits
 * its commit. After their scans, call quotas_end_round. */
quota_set quotas_advance(struct shared *s, raft_time now);
void quotas_end_round(struct shared *s, raft_time now, const struct quota_round *round);

struct quota_status quotas_status(const struct shared *s, unsigned position);
void quotas_add_condition(const struct shared *s, struct conditions *out);

#endif
