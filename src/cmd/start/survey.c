#include "cmd/start/survey.h"

#include <inttypes.h>
#include <string.h>

#include "cmd/as_etcd/etcd_takeover.h"
#include "cmd/limits.h"
#include "cmd/offline/recover.h"
#include "server/node.h"
#include "store/log/log_store.h"

static bool is_noop(struct log_store *log, raft_index index)
{
    struct entry *e = NULL;

    if (log_store_read(log, index, index, UINT64_MAX, 1, &e, &(unsigned){0}) != 0)
        return false;
    const bool found = entry_type(e) == RAFT_NOOP;
    entry_unref(e);
    return found;
}

/* Returns whether only elections have followed the bootstrap. Any error counts as a write. */
static bool has_no_writes(struct log_store *log)
{
    struct log_state state = {};

    if (log_store_state(log, &state) != 0)
        return false;
    if (state.base.index != 0)
        return false;
    if (state.last < BOOTSTRAP_ENTRIES)
        return false;
    for (raft_index i = BOOTSTRAP_ENTRIES + 1; i <= state.last; i++)
        if (!is_noop(log, i))
            return false;
    return true;
}

static bool is_fenced_without_writes(const struct datadir *d)
{
    struct log_store *log = NULL;
    struct why ignored = {};

    if (identity_state(datadir_identity(d)) != IDENTITY_FENCED)
        return false;
    if (log_store_open_read_only(datadir_path(d, DATADIR_LOG), LOG_MAX_SIZE, &log, &ignored) != 0)
        return false;
    const bool is_unused = has_no_writes(log);

    log_store_close(log);
    return is_unused;
}

static void read_member(struct start_survey *s, const struct datadir *d)
{
    s->identity = *datadir_identity(d);
    s->member.has_identity = true;
    s->member.state = identity_state(&s->identity);
    s->member.has_no_writes = is_fenced_without_writes(d);
}

static void read_source(struct start_survey *s, const struct options *o)
{
    const char *source = s->dir.source.text;
    struct datadir *d = NULL;
    const enum err err = datadir_open_read_only(source, &d, NULL);

    s->member.was_forced = dir_contains(source, MEMBER_DIR_FORCED);
    if (o->etcd_dir != NULL)
        s->is_imported = dir_contains(source, ETCD_TAKEOVER_FILE);
    if (err == ERR_NOT_FOUND)
        return;
    if (err != 0) {
        s->member.has_identity = true;
        s->member.state = IDENTITY_MEMBER;
        return;
    }
    read_member(s, d);
    if (o->has_force_flag && s->identity.is_restored) {
        const struct member_counts members = recover_count_members(d);

        s->member.is_restored_alone = members.current == 1 && members.removed == 0;
    }
    if (o->etcd_dir != NULL)
        s->predates_marker = member_dir_predates_marker(&s->dir, d);
    datadir_close(d);
}

/* Returns whether a start without peers would do anything but bootstrap a new cluster. */
static bool expects_data(const struct start_survey *s, const struct options *o)
{
    const struct start_request alone = {.peers = PEERS_NONE, .is_etcd = true, .has_force_flag = o->has_force_flag};

    if (s->dir.err != 0)
        return true;
    return start_plan_for(&s->dir.facts, &s->member, alone).action != START_BOOTSTRAP;
}

void start_survey_read(struct start_survey *s, const struct options *o)
{
    memset(s, 0, sizeof *s);
    s->member.state = IDENTITY_BLANK;
    if (o->etcd_dir == NULL) {
        s->dir.source = path_add(o->datadir, "");
        read_source(s, o);
        return;
    }
    member_dir_inspect(&s->dir, o->etcd_dir);
    if (s->dir.choice.source != SOURCE_NONE)
        read_source(s, o);
    if (s->dir.facts.has_etcd_database)
        s->is_imported = true;
    s->expects_data = expects_data(s, o);
}

static enum start_peers peers_of(const struct options *o)
{
    if (o->join == NULL)
        return PEERS_NONE;
    if (o->cluster != NULL && !o->joins)
        return PEERS_LIST;
    return PEERS_JOIN;
}

static struct start_request request_of(const struct options *o)
{
    return (struct start_request){.peers = peers_of(o),
                                  .is_etcd = o->etcd_dir != NULL,
                                  .has_rejoin = o->rejoin,
                                  .has_force_flag = o->has_force_flag};
}

static struct start_member member_of(const struct start_survey *s, const struct options *o)
{
    struct start_member member = s->member;

    member.lacks_auth = auth_mode_check(s->identity.required_auth, o, NULL) != 0;
    return member;
}

struct start_plan start_survey_plan(const struct start_survey *s, const struct options *o)
{
    const struct start_member member = member_of(s, o);

    return start_plan_for(&s->dir.facts, &member, request_of(o));
}

struct start_plan start_survey_replan(struct start_survey *s, const struct datadir *d, const struct options *o)
{
    read_member(s, d);
    const struct start_member member = member_of(s, o);

    return (struct start_plan){.action = start_action_for(&s->dir.facts, &member, request_of(o))};
}

const char *start_survey_describe_substitute(const struct start_survey *s)
{
    if (s->is_imported)
        return "etcd's old keys and users, which may need no authentication";
    return "an empty store, without users or authentication";
}

static enum err refuse_removed(const struct options *o, const struct identity *i, struct why *why)
{
    if (o->etcd.names_etcd_flags)
        return why_set(why, ERR_INVALID,
                       "%s: " ETCD_REMOVED_TEXT "; to join again, run etcdctl member add, move --data-dir away and set "
                       "--initial-cluster-state=existing",
                       i->name);
    if (o->rejoin)
        return why_set(why, ERR_INVALID,
                       "%s belongs to member %s, which was removed from its cluster or replaced: start with the "
                       "member's current DATADIR, or with an empty DATADIR",
                       o->datadir, i->name);
    return why_set(why, ERR_INVALID,
                   "%s belongs to member %s, which was removed from its cluster: start it with -join to join as a new "
                   "member, or use another DATADIR",
                   o->datadir, i->name);
}

enum err start_survey_explain(const struct start_survey *s, const struct options *o, struct start_plan p,
                              struct why *text)
{
    const struct identity *i = &s->identity;

    if (s->dir.err != 0)
        return why_set(text, s->dir.err, "%s", s->dir.why.text);
    switch (p.action) {
    case START_REFUSE_MISSING_DATA:
    case START_REFUSE_FOREIGN_MARKER:
    case START_REFUSE_EMPTY_MEMBER:
        return member_dir_refuse(&s->dir, p.action, text);
    case START_REFUSE_OLD_COPY:
        return why_set(text, ERR_INVALID,
                       "%s is an older copy, which lacks writes and votes of member %s: move it away, run \"raftctl "
                       "members replace %s %s\", and start again; or start with -rejoin",
                       o->datadir, i->name, i->name, o->client);
    case START_REFUSE_REMOVED:
        return refuse_removed(o, i, text);
    case START_REFUSE_NO_AUTH:
        return auth_mode_check(i->required_auth, o, text);
    case START_RESUME:
        if (p.forces)
            return why_set(text, 0, "forces a new cluster, with %s as its only member", i->name);
        return why_set(text, 0, "goes on as member %s of cluster %" PRIu64 "%s", i->name, i->cluster,
                       i->is_fenced ? ", but is fenced and serves no keys" : "");
    case START_TAKE_OVER:
        return why_set(text, 0, "tries to import etcd's data%s", o->check ? ", which this check does not read" : "");
    case START_JOIN_TAKEOVER:
        return why_set(text, 0, "joins the cluster that has taken over from etcd");
    case START_FORM:
        return why_set(text, 0, "forms the cluster %.360s, or joins it", o->cluster);
    case START_REJOIN:
    case START_CLAIM:
    case START_JOIN:
        return why_set(text, 0, "joins the cluster of %s", o->join);
    case START_BOOTSTRAP:
        break;
    }
    if (o->joins)
        return why_set(text, ERR_INVALID, "--join needs --cluster, too, with the URLs of the existing members");
    return why_set(text, 0, "makes a new cluster, with this server as its only member");
}
