# Unit tests of src/dev.

check_PROGRAMS += tests/dev/test_network
tests_dev_test_network_SOURCES = tests/dev/test_network.c src/dev/network.c
tests_dev_test_network_LDADD = $(base_test_libs)
