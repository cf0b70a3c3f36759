# Unit tests of connections, of HTTP/1.1 and of slow clients. The HTTP API of tests/api answers.

check_PROGRAMS += tests/front/test_connections
tests_front_test_connections_LDADD = $(api_test_libs)
check_PROGRAMS += tests/front/test_memory
tests_front_test_memory_LDADD = libfront.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
check_PROGRAMS += tests/front/test_pool
tests_front_test_pool_LDADD = libfront.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_front_test_pool_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pthread_create
check_PROGRAMS += tests/front/test_protocol
tests_front_test_protocol_LDADD = $(api_test_libs)
check_PROGRAMS += tests/front/test_slow
tests_front_test_slow_LDADD = $(api_test_libs)
check_PROGRAMS += tests/front/test_worker_queue
tests_front_test_worker_queue_LDADD = libfront.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
