# Unit tests of the HTTP API: raw sockets on one side, a service in memory on the other.

check_LIBRARIES += tests/api/libsupport.a
tests_api_libsupport_a_SOURCES = \
	tests/api/client.c tests/api/client.h \
	tests/api/fake_service.c tests/api/fake_service.h src/server/service/condition.c \
	tests/api/fake_auth.c tests/api/no_page_faults.c \
	tests/api/stored_users.c tests/api/stored_users.h \
	tests/api/fake_history.c tests/api/fake_history.h \
	tests/api/fake_survey.c tests/api/fake_survey.h \
	src/cmd/apis.c src/server/service/service_json.c
# The support stands twice: its client is above the APIs, and its service below.
api_test_libs = tests/api/libsupport.a $(api_layers) tests/api/libsupport.a libnet.a libwire.a libbase.a \
	$(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(CRYPT_LIBS) $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS) $(YAML_LIBS) \
	$(CHECK_LIBS)

check_PROGRAMS += tests/api/test_activity
tests_api_test_activity_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_activity_counts
tests_api_test_activity_counts_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_backup
tests_api_test_backup_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_bulk
tests_api_test_bulk_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_cluster
tests_api_test_cluster_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_counts
tests_api_test_counts_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_history
tests_api_test_history_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_kv
tests_api_test_kv_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_loop_calls
tests_api_test_loop_calls_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_profiles
tests_api_test_profiles_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_request_begin
tests_api_test_request_begin_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_request_log
tests_api_test_request_log_SOURCES = tests/api/test_request_log.c tests/api/captured_logs.c tests/api/captured_logs.h \
	tests/api/route_walk.c tests/api/route_walk.h
tests_api_test_request_log_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_samples
tests_api_test_samples_LDADD = libapi_common.a libbase.a $(CHECK_LIBS)
check_PROGRAMS += tests/api/test_slow_requests
tests_api_test_slow_requests_LDADD = $(api_test_libs)
check_PROGRAMS += tests/api/test_watches
tests_api_test_watches_LDADD = $(api_test_libs)
