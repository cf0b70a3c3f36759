#include "server/state/format_upgrade.h"

#include <sys/param.h>

#include "base/check.h"
#include "base/logger.h"
#include "base/mutants.h"
#include "server/state/limits.h"
#include "server/state/shared.h"
#include "store/kv/kv_store.h"
#include "wire/frame.h"

static_assert(FORMAT_WINDOW_MIN + 1 >= KV_STORE_FORMAT, "the upgrade window has at most two formats");

/* ---- before the window ---- */

bool format_upgrade_is_within_window(const struct shared *s)
{
    return s->format_upgrade.format >= FORMAT_WINDOW_MIN;
}

bool format_upgrade_has_old_store(const struct shared *s)
{
    return !format_upgrade_is_within_window(s) && s->store.published > 0;
}

/* A new member has no previous release to go back to. */
static const char *way_back(const struct shared *s)
{
    if (!format_upgrade_has_old_store(s))
        return "remove this member, and add it again afterwards";
    return "restart this member with its previous release, and upgrade to 0.9.0 and store format 8 first";
}

/* An earlier release offers the versions of the protocol that go with its store's format. If this
 * store is within the window, the cluster has upgraded its format, and the sender only lags or is
 * new. */
bool format_upgrade_refuses_as_too_old(struct shared *s, const struct hello *h)
{
    if (format_upgrade_is_within_window(s) || h->version_min >= PROTOCOL_VERSION_MIN)
        return false;
    if (h->version_max >= PROTOCOL_VERSION_MAX)
        return false;
    if (h->cluster != s->self.cluster)
        return false; /* it is refused for that */
    if (conditions_raise(&s->conditions, CONDITION_CLUSTER_TOO_OLD,
                         "member %s runs an earlier release on a store format before 8, so this member "
                         "waits and leaves its data unchanged; start all members with this version, or %s",
                         h->name, way_back(s)))
        log_error("%s", s->conditions.messages[CONDITION_CLUSTER_TOO_OLD].text);
    return true;
}

/* ---- the leader's proposal ---- */

/* A member tells its highest format on each new link, before any message. 0: it has not yet. */
static unsigned format_taken_by(const struct shared *s, raft_id id)
{
    const struct peer *p = peer_find(s, id); /* NULL: this member */
    const struct about *about = p != NULL ? &p->about : &s->self.about;

    if (BROKEN(FORMAT_WITH_OLDER))
        return KV_STORE_FORMAT;
    return about->store_format;
}

/* Only a leader knows it. */
static bool is_silent(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    if (id == s->self.id || !raft_progress(s->raft, now, id, &progress))
        return false;
    return progress.heard == 0 || !progress.active;
}

/* An expected member has no server yet, and a server that is too old is rejected when it joins. */
static bool has_server(const struct shared *s, raft_id id)
{
    const struct member *m = membership_find(&s->membership, id);

    return m != NULL && !member_is_expected(m);
}

bool format_upgrade_waits_for(const struct shared *s, raft_time now, raft_id id)
{
    if (s->format_upgrade.format >= KV_STORE_FORMAT || !format_upgrade_is_within_window(s))
        return false;
    if (!has_server(s, id))
        return false;
    if (!raft_is_leader(s->raft) && id != raft_leader(s->raft))
        return false;
    return is_silent(s, now, id) || format_taken_by(s, id) < KV_STORE_FORMAT;
}

bool format_upgrade_may_be_in_log(const struct shared *s)
{
    const raft_term term = raft_current_term(s->raft);

    if (s->format_upgrade.proposed.term == term && s->format_upgrade.proposed.format > s->format_upgrade.format)
        return true;
    /* A leader that has applied no entry of its term may have that of its predecessor in its
     * log. */
    return raft_term_at(s->raft, raft_applied_index(s->raft)) != term;
}

raft_time format_upgrade_due(const struct shared *s)
{
    if (s->format_upgrade.format >= KV_STORE_FORMAT)
        return RAFT_NEVER;
    if (!raft_is_leader(s->raft))
        return RAFT_NEVER;
    if (format_upgrade_may_be_in_log(s))
        return RAFT_NEVER;
    return s->format_upgrade.poll_at;
}

/* The format that all members are ready for; 0: no higher one than the present. */
static unsigned inspect_members(struct shared *s, raft_time now)
{
    struct format_upgrade *c = &s->format_upgrade;
    unsigned common = KV_STORE_FORMAT;
    bool all_respond = true;

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const raft_id id = s->membership.latest.list[i].id;

        if (!has_server(s, id))
            continue;
        common = MIN(common, format_taken_by(s, id));
        all_respond = all_respond && !is_silent(s, now, id);
    }
    /* A new leader does not know what its predecessor has seen. */
    if (c->term != raft_current_term(s->raft) || (c->common_format != common && !BROKEN(FORMAT_WAIT_KEPT)))
        c->ready_at = now + c->wait_ms;
    c->term = raft_current_term(s->raft);
    c->common_format = common;
    if (common <= s->format_upgrade.format)
        return 0;
    if (!all_respond && !BROKEN(FORMAT_UNHEARD))
        return 0;
    if (now < c->ready_at && !BROKEN(FORMAT_TOO_SOON))
        return 0;
    /* The members that were looked at must be those of a committed configuration. */
    return raft_may_reconfigure(s->raft, raft_config_latest(s->raft)) == RAFT_RECONFIG_OK ? common : 0;
}

unsigned format_upgrade_poll(struct shared *s, raft_time now)
{
    s->format_upgrade.poll_at = now + FORMAT_UPGRADE_POLL_MS;
    if (format_upgrade_is_within_window(s))
        return inspect_members(s, now);
    /* All members that have acknowledged the entry that this leader has applied support it. */
    return KV_STORE_FORMAT;
}

void format_upgrade_proposed(struct shared *s, unsigned format)
{
    CHECK(format > s->format_upgrade.format);
    s->format_upgrade.proposed.term = raft_current_term(s->raft);
    s->format_upgrade.proposed.format = format;
}

void format_upgrade_record_format(struct shared *s, unsigned format)
{
    s->format_upgrade.format = MAX(s->format_upgrade.format, format);
    atomic_store(&s->envelopes.compresses, s->format_upgrade.format >= FORMAT_COMPRESSED);
    if (format_upgrade_is_within_window(s))
        conditions_clear(&s->conditions, CONDITION_CLUSTER_TOO_OLD);
}

/* ---- versions of the protocol ---- */

/* Each store format has its own version of the protocol, whose number is lower by this much. */
#define FORMAT_AHEAD_OF_PROTOCOL 1u
static_assert(PROTOCOL_VERSION_MIN + FORMAT_AHEAD_OF_PROTOCOL >= FORMAT_WINDOW_MIN,
              "members connect only to releases within the upgrade window");
static_assert(PROTOCOL_VERSION_MAX + FORMAT_AHEAD_OF_PROTOCOL == KV_STORE_FORMAT,
              "a peer's protocol version shows whether it supports the newest format");

uint16_t format_upgrade_min_protocol(unsigned format)
{
    return (uint16_t)(MAX(format, PROTOCOL_VERSION_MIN + FORMAT_AHEAD_OF_PROTOCOL) - FORMAT_AHEAD_OF_PROTOCOL);
}

unsigned format_upgrade_format_of_protocol(uint64_t version)
{
    if (version < PROTOCOL_VERSION_MIN)
        return 0;
    return (unsigned)MIN(version, PROTOCOL_VERSION_MAX) + FORMAT_AHEAD_OF_PROTOCOL;
}
