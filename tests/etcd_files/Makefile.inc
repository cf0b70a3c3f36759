# Unit tests of src/etcd_files.

check_PROGRAMS += tests/etcd_files/test_wal
tests_etcd_files_test_wal_SOURCES = tests/etcd_files/test_wal.c tests/etcd_files/wal_writer.h
tests_etcd_files_test_wal_LDADD = libetcd_files.a $(store_test_libs)
check_PROGRAMS += tests/etcd_files/test_sorter
tests_etcd_files_test_sorter_LDADD = libetcd_files.a $(store_test_libs)
check_PROGRAMS += tests/etcd_files/test_import_history
tests_etcd_files_test_import_history_LDADD = libetcd_files.a $(store_test_libs)
check_PROGRAMS += tests/etcd_files/test_membership
tests_etcd_files_test_membership_LDADD = libetcd_files.a $(store_test_libs) $(JANSSON_LIBS)
