#include "cmd/start/plan.h"

bool start_brings_back(const struct start_disk *d)
{
    return d->marker == MARKER_OF_DATA_SET_ASIDE && d->data != DATA_CURRENT;
}

bool start_has_data(const struct start_disk *d)
{
    return d->data == DATA_BEGUN || d->data == DATA_CURRENT || start_brings_back(d);
}

static enum start_action action_for_blank(const struct start_disk *d, struct start_request r)
{
    if (d->etcd == ETCD_DATABASE && !d->has_identity)
        return START_TAKE_OVER;
    if (d->etcd == ETCD_DATABASE && !r.has_rejoin)
        return START_JOIN_TAKEOVER;
    if (r.peers != PEERS_JOIN)
        return r.peers == PEERS_LIST ? START_FORM : START_BOOTSTRAP;
    if (r.has_rejoin)
        return START_REJOIN;
    /* Otherwise a removed member would return when its supervisor restarts it without data. */
    return r.is_etcd ? START_CLAIM : START_JOIN;
}

static enum start_action action_for(enum identity_standing standing, const struct start_disk *d, struct start_request r)
{
    switch (standing) {
    case STANDING_BLANK:
        return action_for_blank(d, r);
    case STANDING_OLD_COPY:
        return r.has_rejoin && r.peers != PEERS_NONE ? action_for_blank(d, r) : START_REFUSE_OLD_COPY;
    case STANDING_REMOVED:
        return action_for_blank(d, r) == START_JOIN ? START_JOIN : START_REFUSE_REMOVED;
    case STANDING_FENCED:
        if (d->has_no_writes)
            return action_for_blank(d, r);
        break;
    case STANDING_FORMING:
    case STANDING_MEMBER:
        break;
    }
    return d->lacks_auth ? START_REFUSE_NO_AUTH : START_RESUME;
}

static bool erases(enum start_action action)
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

bool start_lacks_data(enum start_action action)
{
    return action == START_REFUSE_MISSING_DATA || action == START_REFUSE_FOREIGN_MARKER ||
           action == START_REFUSE_EMPTY_MEMBER;
}

struct start_plan start_plan_for(const struct start_disk *d, struct start_request r)
{
    struct start_plan p = {.sets_aside = d->data == DATA_STALE, .brings_back = start_brings_back(d)};
    /* Forcing a restored member that is alone would only remove its split-brain protection. */
    const bool ignores_force = d->standing == STANDING_BLANK || d->was_forced || p.brings_back || d->is_restored_alone;

    /* A copy of `member` alone must not turn into an empty cluster without authentication. */
    if (!start_has_data(d) && d->marker == MARKER_PRESENT)
        return (struct start_plan){.action = p.sets_aside ? START_REFUSE_FOREIGN_MARKER : START_REFUSE_MISSING_DATA};
    if (!start_has_data(d) && d->marker == MARKER_NONE && d->etcd == ETCD_EMPTY)
        return (struct start_plan){.action = START_REFUSE_EMPTY_MEMBER};
    p.forces = r.has_force_flag && !ignores_force;
    p.action = action_for(p.forces ? STANDING_MEMBER : d->standing, d, r);
    p.erases = erases(p.action);
    return p;
}
