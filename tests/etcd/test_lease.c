/* The service Lease. */
#include "../suite.h"
#include "etcd_test.h"

static void grant(long id)
{
    post("lease/grant", "{'ID':%ld, 'TTL':600}", id);
    expect("{'ID':%ld, 'TTL':600}", id);
}

static void put_leased(const char *key, long lease)
{
    post("kv/put", "{'key':<%s>, 'lease':%ld}", key, lease);
    expect("{}");
}

/* A key's own time to live shows as a lease whose id is a revision, so the two must differ. */
START_TEST(the_member_chooses_ids_above_all_revisions)
{
    long first = 0;

    start_member();
    post("lease/grant", "{'TTL':600}");
    first = number_at("ID");
    ck_assert_int_ge(first, 1L << 62);
    post("lease/grant", "{'TTL':600}");
    ck_assert_int_ge(number_at("ID"), 1L << 62);
    ck_assert_int_ne(number_at("ID"), first);
    stop_member();
}
END_TEST

START_TEST(an_id_is_granted_once)
{
    start_member();
    grant(7);
    post("lease/grant", "{'ID':7, 'TTL':5}");
    expect_error(FAILED_PRECONDITION, "lease already exists");
    post("lease/keepalive", "{'ID':7}");
    expect("{'ID':7, 'TTL':600}");
    stop_member();
}
END_TEST

START_TEST(a_time_to_live_has_the_limits_of_etcd)
{
    start_member();
    post("lease/grant", "{'ID':1, 'TTL':1}");
    expect("{'ID':1, 'TTL':2}");
    post("lease/grant", "{'ID':2, 'TTL':-5}");
    expect("{'ID':2, 'TTL':2}");
    post("lease/grant", "{'ID':3, 'TTL':9000000000}");
    expect("{'ID':3, 'TTL':9000000000}");
    post("lease/grant", "{'ID':4, 'TTL':9000000001}");
    expect_error(OUT_OF_RANGE, "too large lease TTL");
    stop_member();
}
END_TEST

/* In release 0.2.0 the lease -1 does. */
START_TEST(no_lease_raises_the_revision)
{
    long revision = 0;

    start_member();
    revision = put("a", "");
    post("lease/grant", "{'ID':7, 'TTL':600}");
    expect("{'header':{'revision':%ld}, 'ID':7, 'TTL':600}", revision);

    post("lease/grant", "{'ID':-1, 'TTL':600}");
    expect("{'header':{'revision':%ld}, 'ID':-1, 'TTL':600}", revision);
    post("lease/leases", "{}");
    expect("{'leases':[{'ID':7}, {'ID':-1}]}");
    stop_member();
}
END_TEST

START_TEST(a_revocation_deletes_the_keys_of_the_lease)
{
    start_member();
    grant(7);
    grant(8);
    put_leased("a", 7);
    put_leased("b", 8);
    put_leased("c", 7);
    post("lease/revoke", "{'ID':7}");
    expect("{}");
    post("kv/range", "{'key':" ZERO_BYTE ", 'range_end':" ZERO_BYTE "}");
    expect("{'kvs':[{'key':<b>, 'lease':8}], 'count':1}");

    post("lease/revoke", "{'ID':7}");
    expect_error(NOT_FOUND, "requested lease not found");
    post("lease/revoke", "{'ID':0}");
    expect_error(NOT_FOUND, "requested lease not found");
    stop_member();
}
END_TEST

START_TEST(each_renewal_of_a_stream_is_answered_in_order)
{
    start_member();
    grant(7);
    open_stream("/etcdserverpb.Lease/LeaseKeepAlive");
    send_message("{'ID':7}");
    send_message("{'ID':8}");
    send_message("{'ID':0}");
    send_message("{'ID':7}");
    expect_message("{'ID':7, 'TTL':600}");
    expect_message("{'ID':8}"); /* an unknown lease is no error, but has the TTL 0 */
    expect_message("{}");
    expect_message("{'ID':7, 'TTL':600}");
    stop_member();
}
END_TEST

START_TEST(time_to_live_tells_the_time_left_and_the_keys)
{
    long left = 0;

    start_member();
    grant(7);
    grant(8);
    post("lease/timetolive", "{'ID':7, 'keys':true}");
    expect("{'ID':7, 'TTL':%ld, 'grantedTTL':600}", number_at("TTL"));

    put_leased("a", 7);
    put_leased("b", 8);
    put_leased("c", 7);
    post("lease/timetolive", "{'ID':7}");
    left = number_at("TTL");
    ck_assert(left > 500 && left <= 600);
    expect("{'ID':7, 'TTL':%ld, 'grantedTTL':600}", left);
    post("lease/timetolive", "{'ID':7, 'keys':true}");
    expect("{'ID':7, 'TTL':%ld, 'grantedTTL':600, 'keys':[<a>, <c>]}", number_at("TTL"));

    post("lease/timetolive", "{'ID':9, 'keys':true}");
    expect("{'ID':9, 'TTL':-1}");
    post("lease/timetolive", "{'keys':true}");
    expect("{'TTL':-1}");
    stop_member();
}
END_TEST

START_TEST(the_list_has_all_leases_and_no_key)
{
    start_member();
    put("a", "");
    post("lease/leases", "{}");
    expect("{}");
    grant(7);
    grant(8);
    post("lease/leases", "{}");
    expect("{'leases':[{'ID':7}, {'ID':8}]}");
    stop_member();
}
END_TEST

START_TEST(the_gateway_has_the_paths_of_etcd_3_2)
{
    start_member();
    grant(7);
    post("kv/lease/leases", "{}");
    expect("{'leases':[{'ID':7}]}");
    post("kv/lease/revoke", "{'ID':7}");
    expect("{}");
    post("kv/lease/timetolive", "{'ID':7}");
    expect("{'ID':7, 'TTL':-1}");
    stop_member();
}
END_TEST

TEST_MAIN("etcd lease", the_member_chooses_ids_above_all_revisions, an_id_is_granted_once,
          a_time_to_live_has_the_limits_of_etcd, no_lease_raises_the_revision,
          a_revocation_deletes_the_keys_of_the_lease, each_renewal_of_a_stream_is_answered_in_order,
          time_to_live_tells_the_time_left_and_the_keys, the_list_has_all_leases_and_no_key,
          the_gateway_has_the_paths_of_etcd_3_2)
