/* The services that tell about the member: Cluster, Maintenance and Health. Also the methods that
 * raftd does not serve, and what all methods answer if the member cannot serve them. */
#include <openssl/evp.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/param.h>

#include "../suite.h"
#include "etcd_test.h"
#include "wire/base64.h"
#include "wire/dump.h"

START_TEST(the_list_of_members_has_their_urls)
{
    static const char list[] = "{'members':[{'ID':101, 'name':'s0', 'peerURLs':['http://%s'],"
                               " 'clientURLs':['http://%s']}]}";

    start_member();
    post("cluster/member/list", "{}");
    expect(list, member->options.peer, member->options.client);
    ck_assert_ptr_null(field_at("header.revision")); /* as in etcd */
    post("cluster/member/list", "{'linearizable':true}");
    expect(list, member->options.peer, member->options.client);
    stop_member();
}
END_TEST

/* The second member has the profile balsa, whose port for clients does not speak etcd's API. */
START_TEST(a_member_of_another_profile_has_no_url_for_clients)
{
    start_member();
    join(member, new_server(1));
    post("cluster/member/list", "{}");
    ck_assert_int_eq(number_at("members.1.ID"), 102);
    ck_assert_ptr_nonnull(field_at("members.1.peerURLs"));
    ck_assert_ptr_null(field_at("members.1.clientURLs"));
    close_server(&servers[1]);
    stop_member();
}
END_TEST

START_TEST(the_status_tells_the_leader_and_the_log)
{
    long revision = 0;

    start_member();
    revision = put("a", "");
    post("maintenance/status", "{}");
    ck_assert_int_gt(number_at("dbSize"), 0);
    ck_assert_int_gt(number_at("dbSizeInUse"), 0);
    expect("{'header':{'revision':%ld}, 'version':'3.5.33', 'leader':101, 'raftIndex':%ld, 'raftAppliedIndex':%ld,"
           " 'raftTerm':%ld, 'dbSize':%ld, 'dbSizeInUse':%ld}",
           revision, revision, revision, number_at("header.raft_term"), number_at("dbSize"), number_at("dbSizeInUse"));
    post("health", "{}");
    expect("{'status':'SERVING'}");
    stop_member();
}
END_TEST

/* etcdctl 3.6 prints the difference as "percentage not in use". */
START_TEST(the_size_in_use_never_exceeds_the_size)
{
    start_member();
    for (int i = 0; i < 600; i++) {
        put("a", letters(3000));
        post("maintenance/status", "{}");
        ck_assert_int_le(number_at("dbSizeInUse"), number_at("dbSize"));
    }
    stop_member();
}
END_TEST

START_TEST(a_client_cannot_set_alarms)
{
    start_member();
    post("maintenance/alarm", "{}");
    expect("{}");
    post("maintenance/alarm", "{'action':'ACTIVATE', 'alarm':'NOSPACE'}");
    expect_error(UNIMPLEMENTED, "raftd raises and clears its alarms automatically");
    post("maintenance/alarm", "{'action':7}");
    expect_error(UNIMPLEMENTED, "raftd raises and clears its alarms automatically");
    stop_member();
}
END_TEST

START_TEST(defragmenting_and_disarming_succeed_and_end_no_alarm)
{
    start_member();
    post("maintenance/defragment", "{}");
    expect("{}");
    quarantine_store();
    post("maintenance/alarm", "{'action':'DEACTIVATE', 'memberID':101, 'alarm':'CORRUPT'}");
    expect("{}");
    post("maintenance/alarm", "{}");
    expect("{'alarms':[{'memberID':101, 'alarm':'CORRUPT'}]}");
    stop_member();
}
END_TEST

START_TEST(a_change_of_members_needs_a_member_that_it_fits)
{
    start_member();
    post("cluster/member/remove", "{'ID':-1}");
    expect_error(NOT_FOUND, "member not found");
    post("cluster/member/remove", "{'ID':101}");
    expect_error(FAILED_PRECONDITION,
                 "it is the only voter: removing it would destroy the cluster; stop the server instead");
    post("cluster/member/promote", "{}");
    expect_error(NOT_FOUND, "member not found");
    post("cluster/member/promote", "{'ID':101}");
    expect_error(FAILED_PRECONDITION, "can only promote a learner member");
    post("maintenance/transfer-leadership", "{}");
    expect_error(FAILED_PRECONDITION, "bad leader transferee");
    post("maintenance/transfer-leadership", "{'targetID':101}");
    expect("{}");
    stop_member();
}
END_TEST

/* The leader is the member 102. */
START_TEST(a_follower_does_not_transfer_leadership)
{
    start_follower();
    post("maintenance/transfer-leadership", "{'targetID':101}");
    expect_error(FAILED_PRECONDITION, "not leader");
    stop_member();
}
END_TEST

START_TEST(a_quarantined_store_is_an_alarm)
{
    start_member();
    quarantine_store();
    post("maintenance/alarm", "{}");
    expect("{'alarms':[{'memberID':101, 'alarm':'CORRUPT'}]}");
    post("maintenance/alarm", "{'alarm':'CORRUPT'}");
    expect("{'alarms':[{'memberID':101, 'alarm':'CORRUPT'}]}");
    post("maintenance/alarm", "{'alarm':'NOSPACE'}");
    expect("{}");

    post("maintenance/status", "{}");
    ck_assert_str_eq(json_string_value(field_at("errors.0")), "the store is quarantined: a test says so");
    post("health", "{}");
    expect("{'status':'NOT_SERVING'}");
    stop_member();
}
END_TEST

START_TEST(the_only_voter_refuses_with_the_cause_and_the_next_step)
{
    static const char *const requests[][2] = {
        {"kv/range", "{'key':<a>}"},
        {"kv/range", "{'key':<a>, 'range_end':<b>, 'serializable':true}"},
        {"kv/put", "{'key':<a>, 'value':<1>}"},
        {"kv/deleterange", "{'key':<a>}"},
        {"kv/txn", "{'success':[{'request_put':{'key':<a>}}]}"},
        {"kv/compaction", "{'revision':1}"},
        {"watch", "{'create_request':{'key':<a>}}"},
        {"lease/grant", "{'TTL':60}"},
        {"lease/keepalive", "{'ID':7}"},
        {"lease/timetolive", "{'ID':7}"},
        {"lease/revoke", "{'ID':7}"},
        {"lease/leases", "{}"},
        {"maintenance/snapshot", "{}"},
        {"maintenance/hash", "{}"},
    };

    start_member();
    post("lease/grant", "{'ID':7, 'TTL':600}");
    quarantine_store();
    for (size_t i = 0; i < countof(requests); i++) {
        post(requests[i][0], "%s", requests[i][1]);
        expect_error(UNAVAILABLE, "the store is quarantined (a test says so); no other voter can repair it: stop raftd "
                                  "and run raftd recover -salvage DATADIR, or restore a backup");
    }
    stop_member();
}
END_TEST

/* A real follower would be repaired at once, so the test makes the report. */
START_TEST(the_leader_lists_the_quarantine_that_another_member_has_reported)
{
    struct service_reconfig other = {.kind = RECONFIG_EXPECT, .name = "other"};
    struct shared *s = NULL;

    start_member();
    memcpy(other.peer, member->options.client, sizeof other.peer); /* no member responds there */
    service_reconfigure(member->node, &other, TIMEOUT_MS, &result);
    ck_assert_int_eq(result.code, SERVICE_OK);
    post("maintenance/alarm", "{}");
    expect("{}");

    s = node_lock(member->node);
    peer_slot(s, other.id)->reported.term = raft_current_term(s->raft);
    peer_slot(s, other.id)->reported.quarantined = true;
    node_unlock(member->node, &s);
    post("maintenance/alarm", "{}");
    expect("{'alarms':[{'memberID':%llu, 'alarm':'CORRUPT'}]}", (unsigned long long)other.id);
    stop_member();
}
END_TEST

START_TEST(a_full_store_is_an_alarm)
{
    start_member();
    member->options.max_db_size = VALUE_MAX;
    restart_member();
    for (int i = 0; i < 100 && field_at("code") == NULL; i++)
        post("kv/put", "{'key':<%d>, 'value':<%s>}", i, letters(30000));
    expect_error(RESOURCE_EXHAUSTED, "mvcc: database space exceeded");
    /* The snapshotter looks at the space after a refusal, and no event tells when it has. */
    for (int tries = 0; field_at("alarms") == NULL && tries < TIMEOUT_MS / 5; tries++) {
        sleep_ms(5);
        post("maintenance/alarm", "{}");
    }
    expect("{'alarms':[{'memberID':101, 'alarm':'NOSPACE'}]}");
    stop_member();
}
END_TEST

START_TEST(the_hash_is_that_of_the_present_content)
{
    long hash = 0;

    start_member();
    put("a", "1");
    post("maintenance/hash", "{}");
    hash = number_at("hash");
    put("b", "1");
    post("maintenance/hash", "{}");
    ck_assert_int_ne(number_at("hash"), hash);

    erase("b");
    post("maintenance/hash", "{}");
    expect("{'hash':%ld}", hash);
    stop_member();
}
END_TEST

/* Returns the blobs of a Snapshot, joined. Each response must say how many bytes follow before
 * the SHA-256. */
static struct bytes receive_backup(void)
{
    struct bytes backup = {.limit = 10 * VALUE_MAX};
    long padded_size = 0;

    post("maintenance/snapshot", "{}");
    do {
        ck_assert(base64_decode(&backup, view_of_text(json_string_value(field_at("blob")))));
        if (padded_size == 0)
            padded_size = (long)backup.size + number_at("remaining_bytes");
        ck_assert_int_eq(number_at("remaining_bytes"), MAX(padded_size - (long)backup.size, 0));
    } while (receive_line());
    ck_assert_uint_eq(backup.size, (size_t)padded_size + DUMP_SEAL_SIZE);
    return backup;
}

START_TEST(snapshot_sends_a_backup_with_the_seal_that_etcdctl_checks)
{
    uint8_t hash[EVP_MAX_MD_SIZE];
    struct bytes backup;
    size_t sealed = 0;

    start_member();
    put("large", letters(600000));
    put("the last key", "and its value");
    backup = receive_backup();
    sealed = backup.size - DUMP_SEAL_SIZE;
    ck_assert_uint_eq(sealed % DUMP_SEAL_BLOCK, 0);
    ck_assert_int_eq(EVP_Digest(backup.data, sealed, hash, NULL, EVP_sha256(), NULL), 1);
    ck_assert_mem_eq(backup.data + sealed, hash, DUMP_SEAL_SIZE);
    ck_assert_ptr_nonnull(memmem(backup.data, sealed, "and its value", strlen("and its value")));
    bytes_clear(&backup);
    stop_member();
}
END_TEST

START_TEST(authenticate_fails_without_users)
{
    start_member();
    post("auth/authenticate", "{'name':'root', 'password':'secret'}");
    expect_error(FAILED_PRECONDITION, "authentication is not enabled");
    stop_member();
}
END_TEST

START_TEST(a_method_that_is_not_served_names_the_way_of_raftd)
{
    static const char *const ways[][2] = {
        {"cluster/member/unknown", "raftd-etcd(7) lists the supported methods"},
        {"maintenance/downgrade", "raftd-etcd(7) lists the supported methods"},
    };

    start_member();
    for (size_t i = 0; i < countof(ways); i++) {
        post(ways[i][0], "{}");
        expect("{'code':%d, 'message':'etcdserver: raftd does not implement %s: %s'}", UNIMPLEMENTED, ways[i][0],
               ways[i][1]);
    }
    stop_member();
}
END_TEST

/* Only after UNAVAILABLE, and with a text that is not etcd's, does a client ask another member. */
START_TEST(a_quarantined_member_sends_its_clients_to_another)
{
    start_follower();
    close_server(leader); /* it would repair the store */
    quarantine_store();
    post("kv/range", "{'key':<a>, 'serializable':true}");
    expect_error(UNAVAILABLE, "the store of this member is quarantined: try another member");
    post("watch", "{'create_request':{'key':<a>}}");
    expect_error(UNAVAILABLE, "the store of this member is quarantined: try another member");
    stop_member();
}
END_TEST

START_TEST(a_member_that_joins_says_so)
{
    start_joiner();
    post("kv/range", "{'key':<a>, 'serializable':true}");
    expect_error(UNAVAILABLE, "this member is not ready: not yet a member of a cluster");
    post("watch", "{'create_request':{'key':<a>}}");
    expect_error(UNAVAILABLE, "this member is not ready: not yet a member of a cluster");
    post("kv/put", "{'key':<a>}");
    expect_error(UNAVAILABLE, "no leader");
    stop_member();
}
END_TEST

/* The HTTP server goes on here, so each handler meets the node's refusal itself. */
START_TEST(each_handler_passes_on_a_refusal_of_the_node)
{
    static const char *const calls[][2] = {
        {"kv/range", "{'key':<a>}"},
        {"kv/range", "{'key':<a>, 'range_end':<z>}"},
        {"kv/put", "{'key':<a>}"},
        {"kv/deleterange", "{'key':<a>}"},
        {"kv/txn", "{}"},
        {"kv/compaction", "{}"},
        {"watch", "{'create_request':{'key':<a>}}"},
        {"lease/grant", "{'TTL':600}"},
        {"lease/revoke", "{'ID':7}"},
        {"lease/keepalive", "{'ID':7}"},
        {"lease/timetolive", "{'ID':7}"},
        {"lease/leases", "{}"},
        {"cluster/member/list", "{'linearizable':true}"},
        {"maintenance/hash", "{}"},
        {"maintenance/snapshot", "{}"},
    };

    start_member();
    node_drain(member->node, TIMEOUT_MS);
    for (size_t i = 0; i < countof(calls); i++) {
        post(calls[i][0], "%s", calls[i][1]);
        expect_error(UNAVAILABLE, "server stopped");
    }

    /* An operator needs these three most when the member serves nothing else. */
    post("cluster/member/list", "{}");
    ck_assert_int_eq(number_at("members.0.ID"), 101);
    post("maintenance/status", "{}");
    ck_assert_str_eq(json_string_value(field_at("errors.0")), "stopping");
    post("maintenance/alarm", "{}");
    expect("{}");
    stop_member();
}
END_TEST

TEST_MAIN("etcd maintenance", the_list_of_members_has_their_urls, a_member_of_another_profile_has_no_url_for_clients,
          the_status_tells_the_leader_and_the_log, the_size_in_use_never_exceeds_the_size, a_client_cannot_set_alarms,
          defragmenting_and_disarming_succeed_and_end_no_alarm, a_change_of_members_needs_a_member_that_it_fits,
          a_follower_does_not_transfer_leadership, a_quarantined_store_is_an_alarm,
          the_only_voter_refuses_with_the_cause_and_the_next_step,
          the_leader_lists_the_quarantine_that_another_member_has_reported, a_full_store_is_an_alarm,
          the_hash_is_that_of_the_present_content, snapshot_sends_a_backup_with_the_seal_that_etcdctl_checks,
          authenticate_fails_without_users, a_method_that_is_not_served_names_the_way_of_raftd,
          a_quarantined_member_sends_its_clients_to_another, a_member_that_joins_says_so,
          each_handler_passes_on_a_refusal_of_the_node)
