/* service_history.h -- what HTTP may ask about the past: former keys, their changes, and undo.
 *
 * All of these block, so they are not for the event loop. Each ends after SERVICE_READ_MS, and has
 * the errors of a range (service_range.h). */
#ifndef SERVER_SERVICE_SERVICE_HISTORY_H
#define SERVER_SERVICE_SERVICE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "server/service/service.h"
#include "server/service/service_range.h"
#include "wire/command.h"
#include "wire/history.h"

/* ---- a key as it was (service_range.c) ---- */

/* As service_get. It gives the value, r->revision and r->at, but not r->found. */
void service_get_at(struct node *n, struct view key, struct service_moment at, enum service_consistency c,
                    struct bytes *value, struct service_result *r);

/* ---- changes, the newest first (service_changes.c) ---- */

/* A page of changes begins in that revision, after so many of its changes. Only those count
 * that the query shows, so the number tells nothing about other keys. */
struct service_page {
    uint64_t revision; /* 0: with the newest change */
    uint64_t passed;   /* PAGE_ALL_PASSED: with the revisions before it */
};
#define PAGE_ALL_PASSED UINT64_MAX

struct service_changes_query {
    struct key_span keys;
    /* Narrows them further; NULL: it does not. */
    bool (*shows)(void *context, struct view key);
    void *context;
    uint64_t revision; /* only its changes; 0: those of all revisions */
    struct service_page page;
    bool with_values, with_previous; /* as in struct history_query */
    enum service_consistency consistency;
};

/* The query must outlive *out. */
struct service_changes;
void service_changes_open(struct node *n, const struct service_changes_query *query, struct service_changes **out,
                          struct service_result *r);
/* False at the end. The views are valid until the next call. */
bool service_changes_next(struct service_changes *c, struct history_change *out);
/* The page that begins with the change which service_changes_next has just given. */
struct service_page service_changes_page(const struct service_changes *c);
/* Returns false if the changes have ended early, for lack of time or after an error. */
bool service_changes_close(struct service_changes *c);

/* ---- undo (service_undo.c): only at the leader, with the errors of a write ---- */

struct service_undo {
    enum undo_scope scope;
    uint64_t revision; /* UNDO_REVISION */

    /* UNDO_PREFIX */
    struct view prefix;
    struct service_moment to;
    uint64_t seen; /* as in struct undo */
};

struct service_undo_plan {
    struct undo command;
    struct undo_plan effect;
};

/* Works out what the undo would do now, and shows each key to `visit`. It sets r->store_revision,
 * and for a prefix r->at. */
void service_undo_plan(struct node *n, const struct service_undo *undo, undo_visitor *visit, void *context,
                       struct service_undo_plan *out, struct service_result *r);
/* For a dry run: OK or NO_SPACE. */
enum service_code service_undo_fits(struct node *n, const struct service_undo_plan *plan);
/* OK: r->applied has the numbers of keys. CONDITION_FAILED: nothing was changed, because the plan
 * is outdated; a new one tells why. */
void service_undo(struct node *n, const struct service_undo_plan *plan, const struct origin *origin,
                  struct service_result *r);

#endif
