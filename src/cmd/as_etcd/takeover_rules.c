#include "cmd/as_etcd/takeover_rules.h"

#include <stddef.h>

/* ---- comparing logs ---- */

static bool is_newer(struct raft_pos a, struct raft_pos b)
{
    return a.term != b.term ? a.term > b.term : a.index > b.index;
}

/* A total order, in which votes only rise (V3). */
static bool is_better(struct takeover_log a, struct takeover_log b)
{
    if (a.last.term == b.last.term && a.last.index == b.last.index)
        return a.member > b.member;
    return is_newer(a.last, b.last);
}

/* ---- reports ---- */

static bool is_electing(const struct takeover_view *v, const struct takeover_report *r)
{
    return r->etcd_cluster == v->self.etcd_cluster && r->log.member != v->self.log.member;
}

static bool is_candidate(const struct takeover_report *r)
{
    return r->vote.member != 0 && r->vote.member == r->log.member;
}

static const struct takeover_report *report_of(const struct takeover_view *v, raft_id member)
{
    for (unsigned i = 0; i < v->report_count; i++)
        if (is_electing(v, &v->reports[i]) && v->reports[i].log.member == member)
            return &v->reports[i];
    return NULL;
}

typedef bool report_test(const struct takeover_view *v, const struct takeover_report *r);

/* Returns the other member with the best log among those that pass the test, or NULL. */
static const struct takeover_report *find_best(const struct takeover_view *v, report_test *passes)
{
    const struct takeover_report *best = NULL;

    for (unsigned i = 0; i < v->report_count; i++) {
        const struct takeover_report *r = &v->reports[i];

        if (is_electing(v, r) && passes(v, r) && (best == NULL || is_better(r->log, best->log)))
            best = r;
    }
    return best;
}

/* ---- majorities ---- */

static bool could_vote_for_self(const struct takeover_view *v, const struct takeover_report *r)
{
    return !is_newer(r->log.last, v->self.log.last); /* V2 */
}

static bool supports_self(const struct takeover_view *v, const struct takeover_report *r)
{
    return could_vote_for_self(v, r) && !r->lacks_link;
}

static bool has_voted_for_self(const struct takeover_view *v, const struct takeover_report *r)
{
    return r->vote.member == v->self.log.member && could_vote_for_self(v, r);
}

static bool is_majority_of(const struct takeover_view *v, const struct takeover_voters *voters, report_test *counts)
{
    unsigned count = 0;

    for (unsigned i = 0; i < voters->count; i++) {
        const struct takeover_report *r =
            voters->ids[i] == v->self.log.member ? &v->self : report_of(v, voters->ids[i]);

        count += r != NULL && counts(v, r);
    }
    return count > voters->count / 2;
}

static bool is_majority(const struct takeover_view *v, report_test *counts)
{
    return is_majority_of(v, &v->voters, counts) && is_majority_of(v, &v->committed_voters, counts);
}

bool takeover_rules_is_supported(const struct takeover_view *v)
{
    return v->self.is_voter && is_majority(v, supports_self);
}

bool takeover_rules_may_begin_again(const struct takeover_view *v)
{
    for (unsigned i = 0; i < v->report_count; i++)
        if (v->reports[i].has_cluster)
            return false;
    return v->have_voters_responded;
}

/* ---- failed checks ---- */

/* etcdutl writes a log of term 1. etcd's first leader appends an entry of a later term. */
static bool has_had_leader(struct takeover_log log)
{
    return log.last.term > 1;
}

static bool has_etcd_served(const struct takeover_view *v)
{
    for (unsigned i = 0; i < v->report_count; i++)
        if (is_electing(v, &v->reports[i]) && has_had_leader(v->reports[i].log))
            return true;
    return has_had_leader(v->self.log);
}

bool takeover_rules_is_disqualified(const struct takeover_view *v)
{
    if (!v->self.has_failed_check)
        return false;
    if (v->self.vote.member != 0) /* it already has the guard */
        return false;
    if (v->cannot_import)
        return true;
    return has_etcd_served(v);
}

/* ---- deciding ---- */

static bool expects_self(const struct takeover_view *v, const struct takeover_report *r)
{
    for (unsigned i = 0; i < r->unstarted_count; i++)
        if (r->unstarted[i] == v->self.log.member)
            return r->vote.member != 0;
    return false;
}

bool takeover_rules_is_outdated(const struct takeover_view *v, const struct takeover_report *report)
{
    return expects_self(v, report) && is_newer(v->committed, report->vote.last);
}

static struct takeover_decision decision(enum takeover_action action, struct takeover_log other)
{
    return (struct takeover_decision){.action = action, .other = other};
}

/* A candidate without support may be left over from an abandoned attempt. A vote for it would keep
 * etcd off this member while etcd still has a quorum. */
static bool deserves_first_vote(const struct takeover_view *v, const struct takeover_report *r)
{
    return is_candidate(r) && r->is_supported && !r->lacks_link && !is_newer(v->self.log.last, r->log.last);
}

static bool is_better_candidate(const struct takeover_view *v, const struct takeover_report *r)
{
    return is_candidate(r) && r->is_supported && is_better(r->log, v->self.log);
}

static bool is_importing(const struct takeover_view *, const struct takeover_report *r)
{
    return r->is_importing;
}

static bool should_go_first(const struct takeover_view *v, const struct takeover_report *r)
{
    if (is_candidate(r))
        return r->is_supported;
    if (!r->is_voter)
        return false;
    if (r->vote.member != 0)
        return false;
    if (r->has_failed_check != v->self.has_failed_check)
        return v->self.has_failed_check;
    return is_better(r->log, v->self.log);
}

static struct takeover_decision decide_without_vote(const struct takeover_view *v)
{
    const struct takeover_report *candidate = find_best(v, deserves_first_vote);
    const struct takeover_report *importer = find_best(v, is_importing);
    const struct takeover_report *first = find_best(v, should_go_first);
    const bool is_supported = takeover_rules_is_supported(v);

    if (candidate != NULL)
        return decision(TAKEOVER_VOTE, candidate->log);
    if (is_supported && v->has_draft)
        return decision(TAKEOVER_VOTE, v->self.log);
    if (importer != NULL)
        return decision(TAKEOVER_AWAIT_IMPORT, importer->log);
    if (!is_supported)
        return decision(TAKEOVER_AWAIT_MAJORITY, v->self.log);
    if (first != NULL && !v->is_impatient)
        return decision(TAKEOVER_AWAIT_BETTER, first->log);
    return decision(TAKEOVER_IMPORT, v->self.log);
}

static struct takeover_decision decide_as_candidate(const struct takeover_view *v)
{
    const struct takeover_report *better = find_best(v, is_better_candidate);
    const bool has_won = is_majority(v, has_voted_for_self);

    if (!has_won && better != NULL)
        return decision(TAKEOVER_VOTE, better->log);
    if (!v->has_draft) /* it has restarted */
        return decision(TAKEOVER_IMPORT, v->self.log);
    return decision(has_won ? TAKEOVER_FOUND : TAKEOVER_AWAIT_VOTES, v->self.log);
}

static struct takeover_decision decide_as_follower(const struct takeover_view *v)
{
    const struct takeover_report *candidate = report_of(v, v->self.vote.member);

    if (candidate != NULL && candidate->vote.member != 0 && !is_candidate(candidate))
        return decision(TAKEOVER_VOTE, candidate->vote);
    return decision(TAKEOVER_AWAIT_CANDIDATE, v->self.vote);
}

struct takeover_decision takeover_rules_decide(const struct takeover_view *v)
{
    for (unsigned i = 0; i < v->report_count; i++) {
        const struct takeover_report *r = &v->reports[i];

        if (expects_self(v, r) && !takeover_rules_is_outdated(v, r) && !r->lacks_link)
            return (struct takeover_decision){.action = TAKEOVER_JOIN, .other = r->vote, .report = i};
    }
    if (v->abstains)
        return decision(TAKEOVER_ABSTAIN, v->self.log);
    if (v->self.vote.member == 0)
        return decide_without_vote(v);
    return is_candidate(&v->self) ? decide_as_candidate(v) : decide_as_follower(v);
}
