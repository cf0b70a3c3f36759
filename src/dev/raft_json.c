#include "dev/raft_json.h"

#include <stdcountof.h>
#include <sys/param.h>

#include "dev/limits.h"
#include "server/replay.h"

static void set_number(json_t *object, const char *name, uint64_t value)
{
    json_object_set_new(object, name, json_integer((json_int_t)value));
}

static void set_string(json_t *object, const char *name, const char *value)
{
    json_object_set_new(object, name, json_string(value));
}

static void set_flag(json_t *object, const char *name, bool value)
{
    json_object_set_new(object, name, json_boolean(value));
}

/* The terms of the last entries; 0 for a compacted entry. */
static json_t *terms_of(const struct raft *r)
{
    const raft_index last = raft_last_index(r);
    json_t *terms = json_array();

    for (raft_index i = last + 1 - MIN(last, LESSON_LOG_ENTRIES); i <= last; i++)
        json_array_append_new(terms, json_integer((json_int_t)raft_term_at(r, i)));
    return terms;
}

static json_t *config_of(const struct raft *r)
{
    const struct raft_config *config = raft_config_latest(r);
    json_t *members = json_array();

    for (unsigned i = 0; i < config->count; i++) {
        json_t *member = json_object();
        struct raft_progress progress;

        set_number(member, "id", config->members[i].id);
        set_flag(member, "voter", config->members[i].role == RAFT_VOTER);
        if (raft_progress(r, 0, config->members[i].id, &progress)) {
            set_number(member, "match", progress.match);
            set_number(member, "next", progress.next);
        }
        json_array_append_new(members, member);
    }
    return members;
}

json_t *raft_json_state(const struct raft *r)
{
    static const char *const roles[] = {"follower", "precandidate", "candidate", "leader"};
    const struct raft_status status = raft_status(r);
    const struct raft_election election = raft_election(r);
    json_t *state = json_object();

    set_number(state, "id", status.self);
    set_string(state, "role", roles[status.role]);
    set_number(state, "term", status.term);
    set_number(state, "leader", status.leader);
    set_number(state, "vote", election.vote);
    set_number(state, "votes", election.votes);
    set_number(state, "timeout", election.timeout_ms);
    set_number(state, "due", election.due);
    set_number(state, "last", status.last);
    set_number(state, "commit", status.commit);
    json_object_set_new(state, "terms", terms_of(r));
    json_object_set_new(state, "config", config_of(r));
    return state;
}

static json_t *message_of(const struct raft_message *m)
{
    json_t *message = json_object();

    set_string(message, "type", replay_messages[m->type]);
    set_number(message, "from", m->from);
    set_number(message, "to", m->to);
    set_number(message, "term", m->term);
    if (m->type == RAFT_REQUEST_VOTE) {
        set_flag(message, "pre", m->vote.pre);
        set_number(message, "index", m->vote.last.index);
        set_number(message, "logTerm", m->vote.last.term);
    } else if (m->type == RAFT_REQUEST_VOTE_RESPONSE) {
        set_flag(message, "pre", m->vote_response.pre);
        set_flag(message, "ok", m->vote_response.granted);
    } else if (m->type == RAFT_APPEND_ENTRIES) {
        set_number(message, "index", m->append.prev.index);
        set_number(message, "logTerm", m->append.prev.term);
        set_number(message, "count", m->append.count);
        set_number(message, "commit", m->append.commit);
    } else if (m->type == RAFT_APPEND_ENTRIES_RESPONSE) {
        set_flag(message, "ok", m->append_response.ok);
        set_number(message, "index", m->append_response.index);
    }
    return message;
}

/* Only the events that the lesson cannot derive from two successive states; the value is the
 * event's index. */
static json_t *take_events(struct raft *r)
{
    static const char *const names[] = {
        [RAFT_EVENT_NO_QUORUM] = "noQuorum", [RAFT_EVENT_TRUNCATED] = "truncated", [RAFT_EVENT_PROBE] = "probe",
        [RAFT_EVENT_MISSING] = "missing",    [RAFT_EVENT_INSTALLED] = "installed",
    };
    json_t *events = json_object();
    struct raft_event e;

    while (raft_next_event(r, &e))
        if (e.type < countof(names) && names[e.type] != NULL)
            set_number(events, names[e.type], e.index);
    return events;
}

json_t *raft_json_apply(struct raft *r, const struct raft_input *in)
{
    static const char *const entry_types[] = {
        [RAFT_NOOP] = "no-op", [RAFT_COMMAND] = "command", [RAFT_CONFIG] = "configuration"};
    const raft_index last = raft_last_index(r);
    json_t *update = json_object();

    set_string(update, "verb", replay_verbs[in->verb]);
    if (raft_repeat(r, in) && in->message != NULL)
        json_object_set_new(update, "message", message_of(in->message));
    if (in->verb == RAFT_DO_PROPOSE && raft_last_index(r) > last)
        set_string(update, "entry", entry_types[in->entry_type]);
    json_object_set_new(update, "events", take_events(r));
    json_object_set_new(update, "state", raft_json_state(r));
    return update;
}
