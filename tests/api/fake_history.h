/* fake_history.h -- service_history.h for tests of HTTP alone. It notes what it is asked, and gives
 * what the test has set. The keys of any moment are the present ones of fake_service.h, whose
 * `response` holds here, too. */
#ifndef TESTS_API_FAKE_HISTORY_H
#define TESTS_API_FAKE_HISTORY_H

#include "server/service/service_history.h"

#define FAKE_REVISION_OF_TIME 77 /* of any time */
#define FAKE_UNDO_REVISION    200

struct fake_undone_key {
    enum undo_action action;
    struct view key;
};

struct fake_history {
    /* Set by the test. */
    struct metadata metadata;
    const struct history_change *changes; /* the newest first; only `shows` leaves any out */
    size_t change_count;
    const struct fake_undone_key *undone;
    size_t undone_count;
    unsigned outdated_plans; /* so many undos fail */
    bool is_full;

    /* The last request of each kind, without the bytes of its views. */
    struct service_as_of at;
    struct service_changes_query query;
    struct service_undo undo;
    unsigned plans, undos;
};
extern struct fake_history fake_history;

/* For a read of keys as they were. */
void fake_history_note_moment(struct service_as_of at, struct service_result *r);

#endif
