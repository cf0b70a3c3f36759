/* The result of the gate for each reason and use, and the order of the reasons. The functions that
 * the gate consults are replaced, so that each reason can hold alone. */
#include "server/state/availability.h"

#include <stdcountof.h>

#include "../suite.h"
#include "server/state/deliver.h"
#include "server/state/shared.h"

#define SELF    1
#define TERM    5
#define APPLIED 100

/* The ways in which the member differs from a healthy leader. */
enum fact {
    HAS_FAILED = 1 << 0,
    IS_STOPPING = 1 << 1,
    AWAITS_TAKEOVER = 1 << 2,
    IS_JOINING = 1 << 3,
    NEEDS_SALVAGE = 1 << 4,
    FOLLOWS = 1 << 5,
    IS_QUARANTINED = 1 << 6,
    BUMPS = 1 << 7,
    TRANSFERS = 1 << 8,
    HAS_NEW_TERM = 1 << 9,
    CANNOT_APPLY = 1 << 10,
    IS_FENCED = 1 << 11,
    IS_CONTESTED = 1 << 12,
    HAS_YIELDED = 1 << 13,
    LISTENS = 1 << 14,
    HANDS_OVER = 1 << 15,
    IS_FORMING = 1 << 16,
    CHECKS_SEEDS = 1 << 17,
    IS_STALLED = 1 << 18,
    IS_FULL = 1 << 19,
    AWAITS_SPACE = 1 << 20,
    LACKS_LEADER = 1 << 21,
    HAS_OLD_STORE = 1 << 22,
    NEEDS_SNAPSHOT = 1 << 23,
    LACKS_JOIN = 1 << 24,
    LAGS = 1 << 25,
    HAS_OLD_FORMAT = 1 << 26,
    CANNOT_LOG = 1 << 27,
    AWAITS_VOTE = 1 << 28,
    IS_UNDECIDED = 1 << 29,
};

#define APART     SERVICE_RESTORED_APART
#define BUSY      SERVICE_BUSY
#define CORRUPT   SERVICE_QUARANTINED
#define DIFFER    SERVICE_STORES_DIFFER
#define FENCED    SERVICE_FENCED
#define NOT_READY SERVICE_NOT_READY
#define NO_LEADER SERVICE_NO_LEADER
#define NO_QUORUM SERVICE_NO_QUORUM
#define NO_SPACE  SERVICE_NO_SPACE
#define OK        SERVICE_OK
#define REDIRECT  SERVICE_NOT_LEADER
#define STOPPING  SERVICE_STOPPING

static const enum service_use columns[] = {
    USE_PROPOSAL, USE_WRITE,  USE_MEMBERSHIP, USE_READ,       USE_LOCAL_READ,         USE_WATCH,
    USE_BACKUP,   USE_READYZ, USE_LEADER,     USE_CONNECTION, USE_DEADLINE_EXTENSION, USE_AGREED_DATA};
static_assert(countof(columns) == SERVICE_USES, "each use has a column");

struct row {
    unsigned facts, unless;
    const char *message; /* its beginning */
    enum service_code codes[countof(columns)];
};

/* The codes are in the order of `columns`. An omitted last code is OK. */
/* clang-format off */
static const struct row rows[] = {
    {HAS_FAILED, 0, "the failure",
     {STOPPING, STOPPING, STOPPING, STOPPING, OK,       OK,       OK,       NOT_READY,OK,       OK,       NOT_READY}},
    {IS_STOPPING, 0, "stopping",
     {STOPPING, STOPPING, STOPPING, STOPPING, OK,       OK,       NOT_READY,NOT_READY,OK,       OK,       NOT_READY}},
    {AWAITS_TAKEOVER, 0, "the takeover",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {IS_JOINING, 0, "not yet a member",
     {NO_LEADER,NO_LEADER,NO_LEADER,NO_QUORUM,NOT_READY,OK,       NOT_READY,NOT_READY,OK,       NOT_READY,NOT_READY}},
    {NEEDS_SALVAGE, 0, "the only voter's store",
     {CORRUPT,  CORRUPT,  CORRUPT,  OK,       OK,       OK,       OK,       OK,       OK,       OK,       OK}},
    {FOLLOWS, LACKS_LEADER, "this member is not the leader",
     {REDIRECT, REDIRECT, REDIRECT, OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK}},
    {FOLLOWS, 0, "this member is not the leader",
     {NO_LEADER,NO_LEADER,NO_LEADER,OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK}},
    {IS_QUARANTINED, 0, "the store is quarantined: the corruption",
     {NO_LEADER,NO_LEADER,NO_LEADER,CORRUPT,  CORRUPT,  NOT_READY,NOT_READY,NOT_READY,OK,       OK,       NOT_READY}},
    {IS_UNDECIDED, 0, "the members' stores differ",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK,       DIFFER}},
    {BUMPS, 0, "the leader pauses",
     {NO_LEADER,NO_LEADER,NO_LEADER,OK,       OK,       OK,       OK,       OK,       OK,       OK,       OK}},
    {TRANSFERS, 0, "the leader pauses",
     {NO_LEADER,NO_LEADER,NO_LEADER,OK,       OK,       OK,       OK,       OK,       OK,       OK,       OK}},
    {HAS_NEW_TERM | CANNOT_APPLY, 0, "no space to apply",
     {NO_SPACE, NO_SPACE, NO_SPACE, OK,       OK,       OK,       OK,       OK,       OK,       OK,       OK}},
    {HAS_NEW_TERM, 0, "the new leader",
     {NO_LEADER,NO_LEADER,NO_LEADER,OK,       OK,       OK,       OK,       OK,       OK,       OK,       OK}},
    {IS_FENCED, 0, "the other cluster",
     {OK,       FENCED,   FENCED,   FENCED,   FENCED,   NOT_READY,NOT_READY,NOT_READY,NOT_READY,NOT_READY,OK}},
    {IS_CONTESTED, 0, "the other cluster",
     {OK,       OK,       APART,    OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK}},
    {HAS_YIELDED, 0, "the other cluster",
     {OK,       APART,    OK,       APART,    APART,    NOT_READY,NOT_READY,NOT_READY,NOT_READY,OK,       OK}},
    {LISTENS, 0, "the cluster is not serving",
     {OK,       OK,       BUSY,     OK,       OK,       OK,       NOT_READY,OK,       OK,       OK,       OK}},
    {HANDS_OVER, 0, "stopping",
     {OK,       NO_LEADER,OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {IS_FORMING, 0, "the missing members",
     {OK,       NO_LEADER,OK,       NO_QUORUM,OK,       OK,       NOT_READY,NOT_READY,OK,       OK,       OK}},
    {CHECKS_SEEDS, 0, "it is checking",
     {OK,       NO_LEADER,BUSY,     NO_QUORUM,OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {IS_STALLED, 0, "stalled: the disk",
     {OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       NOT_READY,OK,       OK,       NOT_READY}},
    {IS_FULL, 0, "no space on the disk or",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       NOT_READY}},
    {AWAITS_SPACE, 0, "no space on the disk:",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {LACKS_LEADER | HAS_OLD_STORE, 0, "no leader is known, and",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {LACKS_LEADER, 0, "no leader is known",
     {OK,       OK,       OK,       NO_QUORUM,OK,       NOT_READY,NOT_READY,NOT_READY,OK,       OK,       OK}},
    {NEEDS_SNAPSHOT, 0, "it has received 3 of 4 bytes",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {LACKS_JOIN, 0, "committed entries are still to be applied: applied=100",
     {OK,       NO_LEADER,OK,       NOT_READY,NOT_READY,OK,       OK,       NOT_READY,OK,       OK,       OK}},
    {LAGS, 0, "committed entries are still to be applied: applied=100",
     {OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,NOT_READY,OK,       OK,       OK}},
    {HAS_OLD_FORMAT, 0, "the store has format 4",
     {OK,       NO_LEADER,OK,       NOT_READY,NOT_READY,OK,       NOT_READY,NOT_READY,OK,       OK,       OK}},
    {CANNOT_APPLY, 0, "this member has no space",
     {OK,       OK,       OK,       OK,       OK,       NOT_READY,NOT_READY,OK,       OK,       OK,       OK}},
    {CANNOT_LOG, 0, "this member has no space",
     {OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK,       OK}},
    {AWAITS_VOTE, 0, "it has caught up",
     {OK,       OK,       OK,       OK,       OK,       OK,       OK,       NOT_READY,OK,       OK,       OK}},
};
/* clang-format on */

static unsigned facts;

static bool has(enum fact fact)
{
    return (facts & (unsigned)fact) != 0;
}

/* ---- the functions that the gate consults ---- */

bool raft_is_leader(const struct raft *)
{
    return !has(FOLLOWS);
}

raft_id raft_leader(const struct raft *)
{
    return has(LACKS_LEADER) ? 0 : SELF;
}

bool raft_is_transferring(const struct raft *)
{
    return has(TRANSFERS);
}

raft_term raft_current_term(const struct raft *)
{
    return TERM;
}

raft_index raft_applied_index(const struct raft *)
{
    return APPLIED;
}

struct raft_status raft_status(const struct raft *)
{
    return (struct raft_status){.applied = APPLIED};
}

bool integrity_needs_salvage(const struct shared *)
{
    return has(NEEDS_SALVAGE);
}

bool integrity_is_quarantined(const struct shared *)
{
    return has(IS_QUARANTINED);
}

bool integrity_is_undecided(const struct shared *)
{
    return has(IS_UNDECIDED);
}

struct why integrity_public_reason(const struct shared *)
{
    return (struct why){"the corruption"};
}

bool revision_bump_is_pending(const struct shared *)
{
    return has(BUMPS);
}

bool split_brain_is_contested(const struct shared *, raft_time)
{
    return has(IS_CONTESTED);
}

enum service_code split_brain_check_keys(const struct shared *)
{
    return has(HAS_YIELDED) ? APART : OK;
}

struct why split_brain_explain(const struct shared *)
{
    return (struct why){"the other cluster"};
}

bool bootstrap_is_complete(const struct shared *)
{
    return !has(IS_FORMING);
}

struct why bootstrap_explain(const struct shared *)
{
    return (struct why){"the missing members"};
}

bool seeds_delay_keys(const struct shared *)
{
    return has(CHECKS_SEEDS);
}

bool stall_is_noticed(const struct shared *)
{
    return has(IS_STALLED);
}

struct space_budget space_budget(const struct shared *)
{
    return (struct space_budget){.is_exhausted = has(IS_FULL)};
}

bool retention_waits_for_space(const struct shared *, raft_time)
{
    return has(AWAITS_SPACE);
}

bool format_upgrade_has_old_store(const struct shared *)
{
    return has(HAS_OLD_STORE);
}

bool snapshot_replaces_store(const struct shared *, const struct raft_status *)
{
    return has(NEEDS_SNAPSHOT);
}

bool deliver_caught_up(const struct shared *)
{
    return !has(LAGS);
}

const struct member *membership_find(const struct membership *, raft_id)
{
    return NULL;
}

const struct raft_config *raft_config_committed(const struct raft *)
{
    static struct raft_config config = {.count = 1, .members = {{.id = SELF}}};

    config.members[0].role = has(AWAITS_VOTE) ? RAFT_LEARNER : RAFT_VOTER;
    return &config;
}

static struct shared *member_with(unsigned new_facts)
{
    static struct shared s;

    facts = new_facts;
    memset(&s, 0, sizeof s);
    s.self.id = SELF;
    s.self.joined = APPLIED;
    s.store.published = has(LACKS_JOIN) ? APPLIED - 1 : APPLIED;
    s.lifecycle.failure = has(HAS_FAILED) ? ERR_IO : 0;
    s.lifecycle.failure_why = (struct why){"the failure"};
    s.lifecycle.phase = has(IS_JOINING) ? PHASE_JOINING : PHASE_SERVING;
    s.lifecycle.stopping = has(IS_STOPPING);
    s.lifecycle.is_transferring = has(HANDS_OVER);
    s.leader.applied_term = has(HAS_NEW_TERM) ? TERM - 1 : TERM;
    s.integrity.quarantined = has(IS_QUARANTINED);
    s.space.retry_apply_at = has(CANNOT_APPLY);
    s.space.retry_write_at = has(CANNOT_LOG);
    s.split_brain.is_fenced = has(IS_FENCED);
    s.split_brain.listening = has(LISTENS) ? LISTENING_AFTER_RESTART : LISTENING_NO;
    s.stall.reason = "the disk";
    s.snapshot.incoming.state = SNAPSHOT_RECEIVING;
    s.snapshot.incoming.have = 3;
    s.snapshot.incoming.id.size = 4;
    s.store.published_format = has(HAS_OLD_FORMAT) ? 4 : FORMAT_WINDOW_MIN;
    if (has(AWAITS_TAKEOVER))
        s.conditions.messages[CONDITION_TAKEOVER_WAITING] = (struct why){"the takeover"};
    return &s;
}

/* ---- tests ---- */

static const struct row *first_row_that_forbids(size_t column)
{
    static const struct row none = {.message = ""};

    for (const struct row *row = rows; row < rows + countof(rows); row++) {
        const bool holds = (facts & (row->facts | row->unless)) == row->facts;

        if (holds && row->codes[column] != OK)
            return row;
    }
    return &none;
}

static void check_all_uses(const struct shared *s)
{
    for (size_t column = 0; column < countof(columns); column++) {
        const struct row *row = first_row_that_forbids(column);
        struct why why = {};
        const enum service_code code = availability_explain(s, columns[column], 1, &why);

        ck_assert_msg(code == row->codes[column], "facts %#x, column %zu: code %d, '%s'", facts, column, (int)code,
                      why.text);
        ck_assert_msg(strstr(why.text, row->message) == why.text, "'%s' instead of '%s'", why.text, row->message);
        ck_assert_int_eq(availability_explain(s, columns[column], 1, NULL), code);
    }
}

START_TEST(a_healthy_leader_permits_every_use)
{
    for (size_t column = 0; column < countof(columns); column++)
        ck_assert_int_eq(availability_explain(member_with(0), columns[column], 1, NULL), SERVICE_OK);
}
END_TEST

START_TEST(each_reason_forbids_its_uses)
{
    for (size_t i = 0; i < countof(rows); i++)
        check_all_uses(member_with(rows[i].facts));
}
END_TEST

START_TEST(the_earlier_of_two_reasons_decides)
{
    for (size_t i = 0; i < countof(rows); i++)
        for (size_t j = 0; j < i; j++)
            check_all_uses(member_with(rows[i].facts | rows[j].facts));
}
END_TEST

START_TEST(a_draining_or_invited_member_is_stopping)
{
    struct shared *s = member_with(IS_STOPPING);

    s->lifecycle.stopping = false;
    s->lifecycle.phase = PHASE_DRAINING;
    check_all_uses(s);
    s->lifecycle.phase = PHASE_INVITED;
    check_all_uses(s);
}
END_TEST

TEST_MAIN("availability", a_healthy_leader_permits_every_use, each_reason_forbids_its_uses,
          the_earlier_of_two_reasons_decides, a_draining_or_invited_member_is_stopping)
