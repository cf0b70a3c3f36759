/* The advice of raftctl status fits the reason why a server is not running as a member. */
#include "../suite.h"
#include "ctl/cluster/status_advice.h"

static json_t *with_condition(const char *code, const char *severity)
{
    return json_pack("{s:{s:[{s:s, s:s}]}}", "status", "conditions", "code", code, "severity", severity);
}

static void expect_ending(struct bytes *verdict, const char *ending)
{
    bytes_append_char(verdict, '\0');
    ck_assert_str_eq(strrchr((const char *)verdict->data, ';'), ending);
    bytes_clear(verdict);
}

/* Only the second of two servers has the condition. */
static void expect_for_joining(const char *code, const char *severity, const char *ending)
{
    json_auto_t *servers = json_pack("[{}, o]", with_condition(code, severity));
    struct bytes verdict = {.limit = BYTES_NO_LIMIT};

    status_advise_on_joining(&verdict, servers);
    expect_ending(&verdict, ending);
}

static void expect_for_missing(const char *member, const char *leaders_code, const char *ending)
{
    json_auto_t *members = json_pack("[o, o]", with_condition(leaders_code, "warning"), json_loads(member, 0, NULL));
    struct bytes verdict = {.limit = BYTES_NO_LIMIT};

    status_advise_on_missing(&verdict, "raftctl", members, json_array_get(members, 1));
    expect_ending(&verdict, ending);
}

START_TEST(a_critical_condition_replaces_the_advice_to_start_other_servers)
{
    expect_for_joining("takeover_waiting", "critical", "; see the condition takeover_waiting");
    expect_for_joining("stalled", "critical", "; see their conditions");
    expect_for_joining("no_holes", "warning", "; start the others, or list a member in -servers");
}
END_TEST

START_TEST(a_member_of_etcd_only_needs_a_restart)
{
    const char *member = "{\"name\":\"m2\",\"from_etcd\":true}";
    const char *advice = "; restart m2 as raftd with its usual flags, to complete the takeover";

    expect_for_missing(member, "takeover_incomplete", advice);
    expect_for_missing(member, "no_holes", advice);
    expect_for_missing("{\"id\":7,\"name\":\"7\"}", "takeover_incomplete", "; see the condition takeover_incomplete");
}
END_TEST

START_TEST(a_running_member_is_neither_started_nor_replaced)
{
    json_auto_t *members = json_pack("[{s:s, s:s, s:s, s:{}}]", "name", "b", "client", "b:1", "peer", "b:2", "status");
    struct bytes verdict = {.limit = BYTES_NO_LIMIT};

    status_advise_on_missing(&verdict, "raftctl", members, json_array_get(members, 0));
    bytes_append_char(&verdict, '\0');
    ck_assert_str_eq((const char *)verdict.data,
                     "; b is running, but the leader cannot reach it at its peer address "
                     "b:2, or gets no response; check the firewalls of both members' peer ports, and their logs");
    bytes_clear(&verdict);
}
END_TEST

START_TEST(other_members_keep_their_advice)
{
    expect_for_missing("{\"name\":\"b\"}", "takeover_incomplete",
                       "; start b with an empty DATADIR, and -cluster or -join (as etcd: "
                       "--initial-cluster-state=existing)");
    expect_for_missing("{\"id\":7,\"name\":\"7\",\"peer\":\"b:2\"}", "no_holes",
                       "; start the server that was added at b:2, or run: raftctl members remove 7");
    expect_for_missing("{\"name\":\"b\",\"client\":\"b:1\"}", "takeover_incomplete",
                       "; start b, or if its data are lost: raftctl members replace b b:1");
}
END_TEST

TEST_MAIN("status_advice", a_critical_condition_replaces_the_advice_to_start_other_servers,
          a_member_of_etcd_only_needs_a_restart, a_running_member_is_neither_started_nor_replaced,
          other_members_keep_their_advice)
