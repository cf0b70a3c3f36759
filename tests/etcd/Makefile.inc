# Unit tests of src/etcd. Those with real members and clients are in tests/e2e/etcd.

etcd_test_libs = $(raftd_LDADD) $(CHECK_LIBS)
