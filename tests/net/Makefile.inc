# Unit tests of src/net.

check_LIBRARIES += tests/net/libsupport.a
tests_net_libsupport_a_SOURCES = \
	tests/net/certificates.c tests/net/certificates.h \
	tests/net/loopback.h \
	tests/net/two_ends.h
net_test_libs = tests/net/libsupport.a libnet.a libwire.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/net/test_accept_queue
tests_net_test_accept_queue_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_distance
tests_net_test_distance_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_greeting
tests_net_test_greeting_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_http_call
tests_net_test_http_call_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_link
tests_net_test_link_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_peer_tls
tests_net_test_peer_tls_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_socket
tests_net_test_socket_LDADD = $(net_test_libs)
check_PROGRAMS += tests/net/test_certificate
tests_net_test_certificate_LDADD = $(net_test_libs)

check_PROGRAMS += tests/net/test_tls
tests_net_test_tls_LDADD = $(net_test_libs)
