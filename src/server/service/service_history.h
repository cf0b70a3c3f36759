/* service_history.h -- gives the APIs access to the history: past values of keys, changes,
 * undo and erasure.
 *
 * All of these functions block, so the event loop must not call them. Each read ends after
 * SERVICE_READ_MS, and has the errors of a range (service_range.h). */
#ifndef SERVER_SERVICE_SERVICE_HISTORY_H
#define SERVER_SERVICE_SERVICE_HISTORY_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/quota.h"
#include "server/service/service.h"
#include "server/service/service_range.h"
#include "wire/command.h"
#include "wire/history.h"
#include "wire/history_filter.h"

/* ---- past values of a key (service_range.c) ---- */

/* Reads a key as of `at`, like service_get. Sets *value, r->revision and r->at, but not
 * r->found. */
void service_get_at(struct node *n, struct view key, struct service_as_of at, enum service_consistency c,
                    struct bytes *value, struct service_result *r);

/* ---- changes, newest first (service_changes.c) ---- */

/* The position at which a page of changes starts. The page begins in `revision`, and omits the
 * first `passed` changes of that revision. Only changes that match the query are counted, so
 * `passed` reveals nothing about other keys. */
struct service_page {
    uint64_t revision; /* 0 starts with the newest change */
    uint64_t passed;   /* the value PAGE_ALL_PASSED skips all changes of `revision` */
};
#define PAGE_ALL_PASSED UINT64_MAX

struct service_changes_query {
    struct key_span keys;
    /* An additional filter on the keys, or NULL. */
    bool (*filter)(void *context, struct view key);
    void *context;
    /* Identifies the filter. Two queries may have the same ID only if their filters select the same
     * keys. */
    struct view filter_id;
    uint64_t revision; /* selects the changes of one revision; 0 selects all revisions */
    /* True if the query is a search. A search examines at most about SERVICE_SEARCH_ROWS history
     * rows, and leaves the rest to the next page. Only a search uses `choice`, `since` and
     * `until`. */
    bool is_search;
    struct history_choice choice;
    /* Selects the changes after `since` and up to `until`. AS_OF_CURRENT means no bound. */
    struct service_as_of since, until;
    struct service_page page;
    /* True to also read the record that each change has set, and the record that it has
     * replaced. */
    bool with_values, with_previous;
    enum service_consistency consistency;
};

/* An iterator over changes. The query that is passed to service_changes_open must outlive it. */
struct service_changes;
void service_changes_open(struct node *n, const struct service_changes_query *query, struct service_changes **out,
                          struct service_result *r);
/* Sets *out to the next change, whose views are valid until the next call. Returns false at the
 * end. */
bool service_changes_next(struct service_changes *c, struct history_change *out);
/* Returns the page that starts with the change that service_changes_next has just returned. */
struct service_page service_changes_page(const struct service_changes *c);
/* Returns whether a search has left rows unexamined, and if so sets *out to the page that starts
 * with them. Call it after the last change. */
bool service_changes_rest(const struct service_changes *c, struct service_page *out);
/* Frees the iterator. Returns false if the iteration ended early, because of a timeout or an
 * error. */
bool service_changes_close(struct service_changes *c);

/* ---- undo (service_undo.c): only on the leader, with the errors of a write ---- */

struct service_undo {
    enum undo_scope scope;
    bool is_dry_run;
    enum undo_ttls ttls;
    uint64_t revision; /* for UNDO_REVISION */

    /* The fields of this group are for UNDO_PREFIX. */
    /* The undo covers the keys that begin with `prefix`, or with one of the encoded `more_prefixes`
     * (history_prefixes_append). If `user` is not empty, only that user's changes are undone. */
    struct view prefix, more_prefixes, user;
    struct service_as_of to;
    /* The undo fails if a key that it would set or delete has changed after this revision. 0
     * disables that check. */
    uint64_t seen;
};

struct service_undo_plan {
    struct undo command;
    struct undo_plan effect;
    /* The bytes of existing LMDB pages that applying the undo will copy (wire/cost.h). */
    uint64_t copied;
    quota_set quotas; /* the prefixes with a quota that it makes grow */
    /* The encoded list of the history rows to undo. command.runs points into this buffer. */
    struct bytes runs;
};

/* Computes what the undo would currently do (its plan), and calls `visit` for each affected key.
 * Sets r->store_revision, and for a prefix also r->at. After OK, the caller must clear *out. */
void service_undo_plan(struct node *n, const struct service_undo *undo, undo_visitor *visit, void *context,
                       struct service_undo_plan *out, struct service_result *r);
void service_undo_plan_clear(struct service_undo_plan *plan);

enum service_undo_space {
    UNDO_FITS,
    /* The undo fits if LMDB packs its pages tightly. If the pages stay half empty, the undo fills
     * the store. */
    UNDO_MAY_FILL,
    UNDO_LACKS_SPACE
};
/* Returns false, and sets the error in *r, if the undo would make a full prefix grow. Call
 * it before service_undo, and also for a dry run. */
bool service_undo_is_within_quotas(struct node *n, const struct service_undo_plan *plan, struct service_result *r);
/* Returns whether the planned undo fits into the store, for a dry run. */
enum service_undo_space service_undo_space(struct node *n, const struct service_undo_plan *plan);
/* Executes a plan. With OK, r->applied has the numbers of affected keys. CONDITION_FAILED means
 * that the plan is outdated and nothing was changed; a new plan shows the reason. */
void service_undo(struct node *n, const struct service_undo_plan *plan, const struct origin *origin,
                  struct service_result *r);

/* ---- erasure (service_erase.c): only on the leader, with the errors of a write ---- */

/* Sets *lost to the part of the history that an erasure up to `revision` would discard. Call it
 * before writing a SERVICE_ERASE. The result is INVALID for a future revision, and CONFLICT if the
 * cluster's format has no erasure yet. */
void service_erase_plan(struct node *n, uint64_t revision, struct history_extent *lost, struct service_result *r);

#endif
