# Unit tests of src/etcd. Those with real members and clients are in tests/e2e/etcd.

check_LIBRARIES += tests/etcd/libsupport.a
tests_etcd_libsupport_a_SOURCES = tests/etcd/etcd_test.c tests/etcd/etcd_test.h src/cmd/apis.c
etcd_test_libs = tests/etcd/libsupport.a tests/server/libsupport.a tests/store/libsupport.a \
	$(raftd_LDADD) $(CHECK_LIBS)

check_PROGRAMS += tests/etcd/test_auth
tests_etcd_test_auth_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_auth_races
tests_etcd_test_auth_races_LDADD = $(etcd_test_libs)
tests_etcd_test_auth_races_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=request_begin,--wrap=users_may_key \
	-Wl,--wrap=service_auth_status,--wrap=pthread_mutex_lock
check_PROGRAMS += tests/etcd/test_feed
tests_etcd_test_feed_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_forward
tests_etcd_test_forward_LDADD = $(etcd_test_libs)
tests_etcd_test_forward_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=rpc_barrier,--wrap=service_call_limit,--wrap=forward_request
check_PROGRAMS += tests/etcd/test_kv
tests_etcd_test_kv_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_lease
tests_etcd_test_lease_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_list
tests_etcd_test_list_LDADD = $(etcd_test_libs)
tests_etcd_test_list_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=kv_range_move,--wrap=kv_range_next \
	-Wl,--wrap=clock_now_ms,--wrap=budget_spend,--wrap=service_range_resume
check_PROGRAMS += tests/etcd/test_lock
tests_etcd_test_lock_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_long_reads
tests_etcd_test_long_reads_LDADD = $(etcd_test_libs)
tests_etcd_test_long_reads_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=service_read_txn
check_PROGRAMS += tests/etcd/test_maintenance
tests_etcd_test_maintenance_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_message_json
tests_etcd_test_message_json_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_past
tests_etcd_test_past_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_permissions
tests_etcd_test_permissions_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_request_log
tests_etcd_test_request_log_SOURCES = tests/etcd/test_request_log.c tests/api/captured_logs.c
tests_etcd_test_request_log_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_streams
tests_etcd_test_streams_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_duplicates
tests_etcd_test_duplicates_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_txn
tests_etcd_test_txn_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_watch
tests_etcd_test_watch_LDADD = $(etcd_test_libs)
check_PROGRAMS += tests/etcd/test_watch_costs
tests_etcd_test_watch_costs_LDADD = $(etcd_test_libs)
tests_etcd_test_watch_costs_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=feed_make_due,--wrap=key_span_has
