/* The election in a takeover of etcd (V1 to V6 in takeover_rules.h).
 * tests/e2e/etcd/migration/migration.sh runs it with real servers. */
#include <stdcountof.h>
#include <stdlib.h>

#include "../suite.h"
#include "cmd/as_etcd/takeover_rules.h"

#define CLUSTER 77
#define MEMBERS 5

struct machine {
    struct takeover_view view;
    struct takeover_report reports[MEMBERS];
    bool is_up, has_founded, has_joined;
    unsigned next; /* the peer that it polls next */
};

static struct machine machines[MEMBERS];
static unsigned size, seed;

static unsigned below(unsigned limit)
{
    return (unsigned)rand_r(&seed) % limit;
}

/* Member n + 1 is machines[n]. */
static void begin(unsigned count)
{
    struct takeover_voters all = {.count = count, .ids = {1, 2, 3, 4, 5}};

    size = count;
    for (unsigned i = 0; i < count; i++) {
        struct machine *m = &machines[i];

        *m = (struct machine){.view = {.voters = all, .committed_voters = all, .reports = m->reports}};
        m->view.self = (struct takeover_report){.etcd_cluster = CLUSTER, .log = {i + 1, {10, 2}}, .is_voter = true};
    }
}

static struct takeover_report report_of(const struct machine *m)
{
    struct takeover_report r = {.vote = m->view.self.vote, .has_cluster = true};

    if (!m->has_founded && !m->has_joined)
        return m->view.self;
    for (unsigned i = 0; i < size; i++)
        if (!machines[i].has_founded && !machines[i].has_joined)
            r.unstarted[r.unstarted_count++] = i + 1;
    return r;
}

/* Each number is a member that the first has just polled. */
static struct takeover_decision decide_with(const char *members)
{
    struct machine *m = &machines[0];

    for (m->view.report_count = 0; *members != '\0'; members++)
        m->reports[m->view.report_count++] = report_of(&machines[*members - '1']);
    return takeover_rules_decide(&m->view);
}

/* ---- single decisions ---- */

START_TEST(only_the_most_recent_log_of_a_majority_is_imported)
{
    begin(3);
    machines[1].view.self.log.last = (struct raft_pos){.index = 20, .term = 1};
    machines[2].view.self.log.last = (struct raft_pos){.index = 11, .term = 2};
    ck_assert_int_eq(decide_with("").action, TAKEOVER_AWAIT_MAJORITY);
    ck_assert_int_eq(decide_with("3").action, TAKEOVER_AWAIT_MAJORITY);
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_IMPORT);
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_AWAIT_BETTER);
    machines[0].view.is_impatient = true;
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_IMPORT);
    machines[2].view.self.is_importing = true;
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_AWAIT_IMPORT);
}
END_TEST

START_TEST(other_clusters_learners_and_repeated_reports_do_not_count)
{
    begin(5);
    machines[0].view.is_impatient = true;
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_IMPORT);
    ck_assert_int_eq(decide_with("122").action, TAKEOVER_AWAIT_MAJORITY);
    machines[2].view.self.etcd_cluster++;
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_AWAIT_MAJORITY);
    machines[0].view.voters.count = machines[0].view.committed_voters.count = 4;
    ck_assert_int_eq(decide_with("25").action, TAKEOVER_AWAIT_MAJORITY);
}
END_TEST

START_TEST(an_uncommitted_change_needs_both_majorities)
{
    struct takeover_voters *smaller[] = {&machines[0].view.voters, &machines[0].view.committed_voters};

    for (unsigned i = 0; i < 2; i++) {
        begin(4);
        machines[0].view.is_impatient = true;
        smaller[i]->count = 3;
        ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_MAJORITY);
        ck_assert_int_eq(decide_with("24").action, TAKEOVER_IMPORT);
    }
}
END_TEST

START_TEST(a_draft_alone_fences_nobody)
{
    begin(3);
    machines[0].view.has_draft = true;
    ck_assert_int_eq(decide_with("").action, TAKEOVER_AWAIT_MAJORITY);
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_VOTE);
    machines[0].view.has_draft = false;
    machines[1].view.self.vote = machines[1].view.self.log;
    ck_assert_int_ne(decide_with("2").action, TAKEOVER_VOTE);
    machines[1].view.self.is_supported = true;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_VOTE);
}
END_TEST

START_TEST(the_vote_of_a_more_recent_log_does_not_count)
{
    begin(3);
    machines[0].view.has_draft = true;
    machines[0].view.self.vote = machines[1].view.self.vote = machines[0].view.self.log;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_FOUND);
    machines[1].view.self.log.last.index++;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_VOTES);
}
END_TEST

START_TEST(only_committed_entries_prevent_a_join)
{
    begin(3);
    machines[1].view.self.vote = machines[1].view.self.log;
    machines[1].has_founded = true;
    machines[0].view.committed = machines[1].view.self.log.last;
    machines[0].view.self.log.last.index += 5;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_JOIN);
    machines[0].view.committed.index++;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_MAJORITY);
}
END_TEST

START_TEST(an_estimate_disqualifies_only_if_etcd_has_served)
{
    static const struct {
        raft_term own_term, peer_term;
        raft_id vote;
        bool cannot_import, is_disqualified;
    } rows[] = {
        {.own_term = 1, .peer_term = 1, .is_disqualified = false},
        {.own_term = 1, .peer_term = 1, .cannot_import = true, .is_disqualified = true},
        {.own_term = 2, .peer_term = 1, .is_disqualified = true},
        {.own_term = 1, .peer_term = 2, .is_disqualified = true},
        {.own_term = 1, .peer_term = 2, .vote = 3, .is_disqualified = false},
    };
    struct takeover_view *v = &machines[0].view;

    for (unsigned i = 0; i < countof(rows); i++) {
        begin(3);
        v->self.log.last.term = rows[i].own_term;
        v->self.vote.member = rows[i].vote;
        machines[1].view.self.log.last.term = rows[i].peer_term;
        (void)decide_with("2");
        ck_assert(!takeover_rules_is_disqualified(v));
        v->self.has_failed_check = true;
        v->cannot_import = rows[i].cannot_import;
        ck_assert_msg(takeover_rules_is_disqualified(v) == rows[i].is_disqualified, "row %u", i);
    }
}
END_TEST

START_TEST(a_member_that_has_passed_the_checks_imports_first)
{
    begin(3);
    machines[1].view.self.has_failed_check = true;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_IMPORT);
    machines[0].view.self.has_failed_check = true;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_BETTER);
    machines[0].view.self.log.member = 3; /* it now wins the tie */
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_IMPORT);
    machines[1].view.self.has_failed_check = false;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_BETTER);
}
END_TEST

START_TEST(nobody_is_fenced_without_a_peer_link)
{
    begin(3);
    machines[0].view.has_draft = true;
    machines[1].view.self.lacks_link = true;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_MAJORITY);
    machines[1].view.self.vote = machines[1].view.self.log;
    machines[1].view.self.is_supported = true;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_AWAIT_MAJORITY);
}
END_TEST

START_TEST(a_member_that_abstains_only_joins)
{
    begin(3);
    machines[0].view.abstains = machines[0].view.has_draft = true;
    ck_assert_int_eq(decide_with("2").action, TAKEOVER_ABSTAIN);
    ck_assert(!takeover_rules_may_begin_again(&machines[0].view));
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_ABSTAIN);
    machines[0].view.have_voters_responded = true;
    ck_assert(takeover_rules_may_begin_again(&machines[0].view));
    machines[1].view.self.vote = machines[1].view.self.log;
    machines[1].has_founded = true;
    ck_assert_int_eq(decide_with("23").action, TAKEOVER_JOIN);
    ck_assert(!takeover_rules_may_begin_again(&machines[0].view));
}
END_TEST

/* ---- whole elections ---- */

static void check_founder(const struct machine *founder)
{
    const struct raft_pos last = founder->view.self.log.last;
    unsigned fenced = 0;

    for (const struct machine *m = machines; m < machines + size; m++) {
        const struct raft_pos other = m->view.self.log.last;

        ck_assert(!m->has_founded);
        if (m->view.self.vote.member != 0)
            fenced += other.term < last.term || (other.term == last.term && other.index <= last.index);
    }
    ck_assert_uint_gt(fenced, size / 2);
    ck_assert(founder->view.has_draft);
}

static void act(struct machine *m)
{
    m->view.self.is_supported = takeover_rules_is_supported(&m->view);
    m->view.is_impatient = below(2) == 0;
    const struct takeover_decision d = takeover_rules_decide(&m->view);

    m->view.self.is_importing = d.action == TAKEOVER_IMPORT;
    m->view.has_draft = m->view.has_draft || d.action == TAKEOVER_IMPORT;
    if (d.action == TAKEOVER_VOTE || d.action == TAKEOVER_JOIN)
        m->view.self.vote = d.other;
    if (d.action == TAKEOVER_FOUND)
        check_founder(m);
    m->has_founded = d.action == TAKEOVER_FOUND;
    m->has_joined = d.action == TAKEOVER_JOIN;
}

/* One request or one decision, so that a decision rests on reports of different ages. */
static void advance(struct machine *m, unsigned loss_percent)
{
    if (!m->is_up || m->has_founded || m->has_joined)
        return;
    if (m->next == size) {
        act(m);
        m->next = m->view.report_count = 0;
        return;
    }
    const struct machine *peer = &machines[m->next++];
    if (peer != m && peer->is_up && below(100) >= loss_percent)
        m->reports[m->view.report_count++] = report_of(peer);
}

/* A member without a vote may run etcd before its next start, and its log then grows. */
static void restart(struct machine *m)
{
    m->is_up = !m->is_up;
    m->next = m->view.report_count = 0;
    m->view.has_draft = m->view.self.is_importing = m->view.self.is_supported = false;
    if (m->view.self.vote.member == 0 && below(2) == 0)
        m->view.self.log.last = (struct raft_pos){.index = below(3), .term = m->view.self.log.last.term + below(2)};
}

START_TEST(random_elections_have_one_founder_that_all_join)
{
    for (unsigned round = 0; round < 3000; round++) {
        unsigned settled = 0;

        seed = round;
        begin(2 + below(MEMBERS - 1));
        const unsigned loss_percent = below(80), calm = 5 + below(100);
        for (unsigned i = 0; i < 1000; i++) {
            if (below(calm) == 0)
                restart(&machines[below(size)]);
            advance(&machines[below(size)], loss_percent);
        }
        for (unsigned i = 0; i < size; i++)
            machines[i].is_up = true;
        for (unsigned i = 0; i < 1000; i++)
            advance(&machines[below(size)], 0);
        for (unsigned i = 0; i < size; i++)
            settled += machines[i].has_founded || machines[i].has_joined;
        ck_assert_msg(settled == size, "round %u", round);
    }
}
END_TEST

TEST_MAIN("takeover_rules", nobody_is_fenced_without_a_peer_link, a_member_that_abstains_only_joins,
          only_the_most_recent_log_of_a_majority_is_imported, other_clusters_learners_and_repeated_reports_do_not_count,
          an_uncommitted_change_needs_both_majorities, a_draft_alone_fences_nobody,
          the_vote_of_a_more_recent_log_does_not_count, only_committed_entries_prevent_a_join,
          an_estimate_disqualifies_only_if_etcd_has_served, a_member_that_has_passed_the_checks_imports_first,
          random_elections_have_one_founder_that_all_join)
