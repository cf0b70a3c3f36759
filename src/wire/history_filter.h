/* history_filter.h -- a choice among the rows of the history, by key, user and kind of change. The
 * search and the undo both make it. */
#ifndef WIRE_HISTORY_FILTER_H
#define WIRE_HISTORY_FILTER_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "wire/history.h"

enum change_kind { CHANGE_CREATED, CHANGE_CHANGED, CHANGE_DELETED, CHANGE_EXPIRED, CHANGE_KINDS };
extern const char *const change_kind_names[CHANGE_KINDS];
/* `old_revision` is that of the record which the change has replaced; 0: there was none. */
enum change_kind change_kind_of(enum key_event event, raft_index old_revision);

/* All zero: all rows. */
struct history_choice {
    struct view prefix;
    struct view more_prefixes; /* whose keys are chosen, too: history_prefixes_append */
    struct view user;          /* empty: anybody, and raftd itself */
    unsigned kinds;            /* 1 << each enum change_kind; 0: all */
};

void history_prefixes_append(struct bytes *list, struct view prefix);
/* Takes the first prefix from *rest, which moves on. False: no valid one is left. */
bool history_prefixes_take(struct view *rest, struct view *out);
/* Whether all decode, and are fewer than HISTORY_PREFIXES_MAX. */
bool history_prefixes_are_valid(struct view list);

/* A choice in the form in which it is asked for millions of rows. It has the choice's views. */
struct history_filter {
    struct history_choice choice;
    struct view *prefixes; /* sorted; none begins with another */
    size_t prefix_count;
};
void history_filter_init(struct history_filter *f, const struct history_choice *choice);
void history_filter_clear(struct history_filter *f);

/* A row is chosen if all three hold. Only the first row of a revision has the origin. */
bool history_filter_has_key(const struct history_filter *f, struct view key);
bool history_filter_has_kind(const struct history_filter *f, const struct history_row *row);
bool history_filter_has_origin(const struct history_filter *f, const struct origin *origin);

#endif
