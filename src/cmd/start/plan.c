#include "cmd/start/plan.h"

#include "base/check.h"

/* ---- step 1 ---- */

static bool member_has_nothing(const struct start_directory *d)
{
    return d->marker_id == 0 && !d->has_guard && !d->has_etcd_database;
}

bool start_member_is_gone(const struct start_directory *d)
{
    return d->data_id != 0 && member_has_nothing(d);
}

/* Returns whether the operator has deleted `member`, rather than copied the data without it. */
static bool member_was_deleted(const struct start_directory *d)
{
    if (d->is_removed)
        return true; /* its cluster has the keys */
    switch (d->place) {
    case PLACE_MOVED:
        return false;
    case PLACE_UNMOVED:
        return true;
    case PLACE_OF_LONE_IMPORT:
        break;
    }
    /* A lone import (plan.h, note B) keeps its data while its member is the only one. Release 0.5.0
     * took over only single members, and its procedure ended with the deletion of `member`. */
    return d->has_other_members;
}

static bool is_stale(const struct start_directory *d)
{
    if (d->data_id == 0)
        return false;
    if (d->is_partly_set_aside)
        return true;
    if (start_member_is_gone(d))
        return member_was_deleted(d);
    return d->marker_id != d->data_id;
}

struct start_choice start_choose_data(const struct start_directory *d)
{
    if (d->has_unreadable_id)
        return (struct start_choice){.source = SOURCE_CURRENT};
    struct start_choice choice = {.source = SOURCE_NONE, .is_stale = is_stale(d)};

    CHECK(d->data_id == 0 || d->files == FILES_DATA);
    if (d->files == FILES_DATA && !choice.is_stale)
        choice.source = SOURCE_CURRENT;
    else if (d->marker_has_old_data)
        choice.source = SOURCE_SET_ASIDE;
    else if (d->files == FILES_ONLY_IDENTITY)
        choice.source = SOURCE_CURRENT;
    return choice;
}

static bool member_is_empty(const struct start_directory *d)
{
    return d->has_member && member_has_nothing(d);
}

/* ---- step 2 ---- */

static bool obeys_force_flag(const struct start_member *m, struct start_choice choice)
{
    if (m->state == IDENTITY_BLANK)
        return false;
    if (m->was_forced)
        return false;
    if (choice.source == SOURCE_SET_ASIDE)
        return false;
    /* Forcing a restored member that is alone would only remove its split-brain protection. */
    return !m->is_restored_alone;
}

/* ---- step 3 ---- */

static enum start_action action_for_blank(const struct start_directory *d, const struct start_member *m,
                                          struct start_request r)
{
    if (d->has_etcd_database && !m->has_identity)
        return START_TAKE_OVER;
    if (d->has_etcd_database && !r.has_rejoin)
        return START_JOIN_TAKEOVER;
    if (r.peers == PEERS_NONE)
        return START_BOOTSTRAP;
    if (r.peers == PEERS_LIST)
        return START_FORM;
    if (r.has_rejoin)
        return START_REJOIN;
    /* Otherwise a removed member would return when its supervisor restarts it without data. */
    if (r.is_etcd)
        return START_CLAIM;
    return START_JOIN;
}

static enum start_action action_for_member(const struct start_member *m)
{
    return m->lacks_auth ? START_REFUSE_NO_AUTH : START_RESUME;
}

enum start_action start_action_for(const struct start_directory *d, const struct start_member *m,
                                   struct start_request r)
{
    const enum start_action if_blank = action_for_blank(d, m, r);
    const bool can_rejoin = r.has_rejoin && r.peers != PEERS_NONE;

    switch (m->state) {
    case IDENTITY_BLANK:
        return if_blank;
    case IDENTITY_OLD_COPY:
        return can_rejoin ? if_blank : START_REFUSE_OLD_COPY;
    case IDENTITY_REMOVED:
        return if_blank == START_JOIN ? START_JOIN : START_REFUSE_REMOVED;
    case IDENTITY_FENCED:
        return m->has_no_writes ? if_blank : action_for_member(m);
    case IDENTITY_FORMING:
    case IDENTITY_MEMBER:
        break;
    }
    return action_for_member(m);
}

/* ---- the plan ---- */

struct start_plan start_plan_for(const struct start_directory *d, const struct start_member *m, struct start_request r)
{
    const struct start_choice choice = start_choose_data(d);
    const bool has_no_data = choice.source == SOURCE_NONE;

    /* Otherwise the member would serve etcd's old files, or an empty store without users. */
    if (has_no_data && d->marker_id != 0)
        return (struct start_plan){.action = choice.is_stale ? START_REFUSE_FOREIGN_MARKER : START_REFUSE_MISSING_DATA};
    if (has_no_data && member_is_empty(d))
        return (struct start_plan){.action = START_REFUSE_EMPTY_MEMBER};
    struct start_plan plan = {
        .sets_aside = choice.is_stale,
        .brings_back = choice.source == SOURCE_SET_ASIDE,
        .forces = r.has_force_flag && obeys_force_flag(m, choice),
    };

    plan.action = plan.forces ? action_for_member(m) : start_action_for(d, m, r);
    return plan;
}

bool start_lacks_data(enum start_action action)
{
    return action == START_REFUSE_MISSING_DATA || action == START_REFUSE_FOREIGN_MARKER ||
           action == START_REFUSE_EMPTY_MEMBER;
}

bool start_erases(enum start_action action)
{
    switch (action) {
    case START_REFUSE_MISSING_DATA:
    case START_REFUSE_FOREIGN_MARKER:
    case START_REFUSE_EMPTY_MEMBER:
    case START_REFUSE_OLD_COPY:
    case START_REFUSE_REMOVED:
    case START_REFUSE_NO_AUTH:
    case START_RESUME:
    case START_TAKE_OVER:
        break;
    case START_JOIN_TAKEOVER:
    case START_FORM:
    case START_REJOIN:
    case START_CLAIM:
    case START_JOIN:
    case START_BOOTSTRAP:
        return true;
    }
    return false;
}
