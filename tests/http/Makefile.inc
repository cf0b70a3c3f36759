# Unit tests of HTTP: raw sockets on one side, a service in memory on the other.

check_LIBRARIES += tests/http/libsupport.a
tests_http_libsupport_a_SOURCES = \
	tests/http/client.c tests/http/client.h \
	tests/http/fake_service.c tests/http/fake_service.h \
	src/server/service/service_json.c
# The support stands twice: its client is above libhttp.a, and its service below.
http_test_libs = tests/http/libsupport.a libhttp.a tests/http/libsupport.a libnet.a libwire.a libbase.a \
	$(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/http/test_backup
tests_http_test_backup_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_bulk
tests_http_test_bulk_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_cluster
tests_http_test_cluster_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_connections
tests_http_test_connections_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_kv
tests_http_test_kv_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_profiles
tests_http_test_profiles_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_protocol
tests_http_test_protocol_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_slow
tests_http_test_slow_LDADD = $(http_test_libs)
check_PROGRAMS += tests/http/test_users
tests_http_test_users_LDADD = $(http_test_libs)
