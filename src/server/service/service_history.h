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
#include "wire/history_filter.h"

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
    struct view shows_id; /* equal only for queries whose `shows` chooses the same keys */
    uint64_t revision;    /* only its changes; 0: those of all revisions */
    /* A search looks at SERVICE_SEARCH_ROWS, and leaves the rest to the next page. Other queries
     * ignore the next two lines. */
    bool is_search;
    struct history_choice choice;
    struct service_moment since, until; /* after the one, up to the other; MOMENT_PRESENT: any */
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
/* After the end: whether a search has left rows that it has not looked at, and their page. */
bool service_changes_rest(const struct service_changes *c, struct service_page *out);
/* Returns false if the changes have ended early, for lack of time or after an error. */
bool service_changes_close(struct service_changes *c);

/* ---- undo (service_undo.c): only at the leader, with the errors of a write ---- */

struct service_undo {
    enum undo_scope scope;
    bool is_dry_run;
    uint64_t revision; /* UNDO_REVISION */

    /* UNDO_PREFIX */
    struct view prefix, more_prefixes, user; /* as in struct history_choice */
    struct service_moment to;
    uint64_t seen; /* as in struct undo */
};

struct service_undo_plan {
    struct undo command;
    struct undo_plan effect;
    uint64_t copied;   /* as in struct cost */
    struct bytes runs; /* of the command */
};

/* Works out what the undo would do now, and shows each key to `visit`. It sets r->store_revision,
 * and for a prefix r->at. OLD_FORMAT: several prefixes, and a user, need the format upgrade. After
 * OK *out has to be cleared. */
void service_undo_plan(struct node *n, const struct service_undo *undo, undo_visitor *visit, void *context,
                       struct service_undo_plan *out, struct service_result *r);
void service_undo_plan_clear(struct service_undo_plan *plan);

enum service_undo_room {
    UNDO_FITS,
    UNDO_MAY_FILL, /* it fits into full pages; if they stay half empty, the store is full then */
    UNDO_LACKS_ROOM
};
/* For a dry run. */
enum service_undo_room service_undo_room(struct node *n, const struct service_undo_plan *plan);
/* OK: r->applied has the numbers of keys. CONDITION_FAILED: nothing was changed, because the plan
 * is outdated; a new one tells why. */
void service_undo(struct node *n, const struct service_undo_plan *plan, const struct origin *origin,
                  struct service_result *r);

#endif
