#include "server/state/changeover.h"

#include <sys/param.h>

#include "base/check.h"
#include "base/mutants.h"
#include "server/state/shared.h"

#define LOOK_MS 100

/* A member tells its highest format on each new link, before any message. Those of the oldest
 * format tell none. */
static unsigned format_taken_by(const struct shared *s, raft_id id)
{
    const struct peer *p = peer_find(s, id); /* NULL: this member */
    const struct about *about = p != NULL ? &p->about : &s->self.about;

    if (BROKEN(FORMAT_WITH_OLDER))
        return KV_STORE_FORMAT;
    return MAX(about->store_format, FORMAT_OLDEST);
}

/* Only a leader knows it. */
static bool is_silent(const struct shared *s, raft_time now, raft_id id)
{
    struct raft_progress progress;

    if (id == s->self.id || !raft_progress(s->raft, now, id, &progress))
        return false;
    return progress.heard == 0 || !progress.active;
}

unsigned changeover_delayed_by(const struct shared *s, raft_time now, raft_id id)
{
    unsigned reached = s->changeover.format;

    if (!raft_is_leader(s->raft) && id != raft_leader(s->raft))
        return 0;
    if (!is_silent(s, now, id))
        reached = MAX(reached, format_taken_by(s, id));
    return reached < KV_STORE_FORMAT ? reached + 1 : 0;
}

enum service_code changeover_state(const struct shared *s, unsigned format)
{
    const raft_term term = raft_current_term(s->raft);

    if (s->changeover.format >= format)
        return SERVICE_OK;
    if (s->changeover.proposed.term == term && s->changeover.proposed.format > s->changeover.format)
        return SERVICE_NO_LEADER;
    /* A leader that has applied no entry of its term may have that of its predecessor in its
     * log. */
    if (raft_term_at(s->raft, raft_applied_index(s->raft)) != term)
        return SERVICE_NO_LEADER;
    return SERVICE_OLD_FORMAT;
}

raft_time changeover_due(const struct shared *s)
{
    if (changeover_state(s, KV_STORE_FORMAT) != SERVICE_OLD_FORMAT || !raft_is_leader(s->raft))
        return RAFT_NEVER;
    return s->changeover.look_at;
}

unsigned changeover_look(struct shared *s, raft_time now)
{
    struct changeover *c = &s->changeover;
    unsigned common = KV_STORE_FORMAT;
    bool all_answer = true;

    for (unsigned i = 0; i < s->membership.latest.count; i++) {
        const raft_id id = s->membership.latest.list[i].id;

        common = MIN(common, format_taken_by(s, id));
        all_answer = all_answer && !is_silent(s, now, id);
    }
    /* A new leader does not know what its predecessor has seen. */
    if (c->term != raft_current_term(s->raft) || (c->common_format != common && !BROKEN(FORMAT_WAIT_KEPT)))
        c->ready_at = now + c->wait_ms;
    c->term = raft_current_term(s->raft);
    c->common_format = common;
    c->look_at = now + LOOK_MS;
    if (common <= s->changeover.format)
        return 0;
    if (!all_answer && !BROKEN(FORMAT_UNHEARD))
        return 0;
    if (now < c->ready_at && !BROKEN(FORMAT_TOO_SOON))
        return 0;
    /* The members that were looked at must be those of a committed configuration. */
    return raft_may_reconfigure(s->raft, raft_config_latest(s->raft)) == RAFT_RECONFIG_OK ? common : 0;
}

void changeover_proposed(struct shared *s, unsigned format)
{
    CHECK(format > s->changeover.format);
    s->changeover.proposed.term = raft_current_term(s->raft);
    s->changeover.proposed.format = format;
}

void changeover_note_format(struct shared *s, unsigned format)
{
    const unsigned with_envelopes = BROKEN(ENVELOPE_TOO_SOON) ? FORMAT_ATTRIBUTES : FORMAT_HISTORY;

    s->changeover.format = MAX(s->changeover.format, format);
    atomic_store(&s->envelopes.in_use, s->changeover.format >= with_envelopes);
}

uint16_t changeover_least_protocol(unsigned format)
{
    if (format >= FORMAT_LEAPS)
        return PROTOCOL_VERSION_FORMAT_6;
    if (format >= FORMAT_HISTORY)
        return PROTOCOL_VERSION_FORMAT_5;
    return format >= FORMAT_ATTRIBUTES ? PROTOCOL_VERSION_FORMAT_4 : PROTOCOL_VERSION_MIN;
}

unsigned changeover_format_of_protocol(uint64_t version)
{
    unsigned format = KV_STORE_FORMAT;

    while (format > FORMAT_OLDEST && changeover_least_protocol(format) > version)
        format--;
    return format;
}
