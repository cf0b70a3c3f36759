/* history_filter.h -- selects history rows by key, user and kind of change, for history searches
 * and for undo. */
#ifndef WIRE_HISTORY_FILTER_H
#define WIRE_HISTORY_FILTER_H

#include <stddef.h>

#include "base/bytes.h"
#include "wire/history.h"

enum change_kind { CHANGE_CREATED, CHANGE_CHANGED, CHANGE_DELETED, CHANGE_EXPIRED, CHANGE_KINDS };
extern const char *const change_kind_names[CHANGE_KINDS];
/* Classifies a change. `old_revision` is the revision of the replaced record, or 0 if none. */
enum change_kind change_kind_of(enum key_event event, raft_index old_revision);

/* The selection criteria. A zeroed struct selects all rows. */
struct history_choice {
    struct view prefix;
    struct view more_prefixes; /* further prefixes to select (history_prefixes_append) */
    struct view user;          /* empty: changes by any user, or by raftd itself */
    unsigned kinds;            /* a bit (1 << kind) for each enum change_kind; 0: all */
};

void history_prefixes_append(struct bytes *list, struct view prefix);
/* Decodes the first prefix and advances *rest. Returns false if no valid prefix is left. */
bool history_prefixes_take(struct view *rest, struct view *out);
/* Returns whether all prefixes can be decoded, and there are fewer than HISTORY_PREFIXES_MAX. */
bool history_prefixes_are_valid(struct view list);

/* A history_choice that is prepared for testing millions of rows. It does not copy the prefixes and
 * the user name, so their bytes must stay valid. */
struct history_filter {
    struct history_choice choice;
    struct view *prefixes; /* sorted; no prefix begins with another */
    size_t prefix_count;
};
void history_filter_init(struct history_filter *f, const struct history_choice *choice);
void history_filter_clear(struct history_filter *f);

/* These functions test a row's key, its kind of change, and its origin (the user who made the
 * change). A row is selected if all three return true. The origin is stored only in the first row
 * of each revision. */
bool history_filter_has_key(const struct history_filter *f, struct view key);
bool history_filter_has_kind(const struct history_filter *f, const struct history_row *row);
bool history_filter_has_origin(const struct history_filter *f, const struct origin *origin);

#endif
