# Unit tests of connections, of HTTP/1.1 and of slow clients. The plain API of tests/api answers.

check_PROGRAMS += tests/front/test_connections
tests_front_test_connections_LDADD = $(api_test_libs)
check_PROGRAMS += tests/front/test_protocol
tests_front_test_protocol_LDADD = $(api_test_libs)
check_PROGRAMS += tests/front/test_slow
tests_front_test_slow_LDADD = $(api_test_libs)
