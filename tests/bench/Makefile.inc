# Programs for scripts/bench/etcd.sh and its like (tests/bench/README).

EXTRA_DIST += tests/bench/README tests/bench/lock_waiters.py tests/bench/paced.py tests/bench/sharing.py
bench-tools: tests/bench/etcd_load$(EXEEXT) tests/bench/bare_write$(EXEEXT) tests/e2e/tools/slow_link$(EXEEXT) $(POWER_DISK)
.PHONY: bench-tools
EXTRA_PROGRAMS += tests/bench/bare
tests_bench_bare_SOURCES = tests/bench/bare.c
tests_bench_bare_LDADD = $(CIVETWEB_LIBS)
EXTRA_PROGRAMS += tests/bench/bare_write
check_DATA += tests/bench/bare_write$(EXEEXT)
tests_bench_bare_write_SOURCES = tests/bench/bare_write.c tests/bench/report.c tests/bench/report.h
tests_bench_bare_write_LDADD = libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS)
EXTRA_PROGRAMS += tests/bench/load
check_DATA += tests/bench/load$(EXEEXT)
tests_bench_load_SOURCES = tests/bench/load.c tests/bench/report.c tests/bench/report.h \
	tests/bench/values.c tests/bench/values.h
tests_bench_load_LDADD = libnet.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS)
EXTRA_PROGRAMS += tests/bench/etcd_load
check_DATA += tests/bench/etcd_load$(EXEEXT)
tests_bench_etcd_load_SOURCES = tests/bench/etcd_load.c tests/bench/grpc_client.c tests/bench/grpc_client.h \
	tests/bench/etcd_modes.c tests/bench/etcd_modes.h tests/bench/etcd_watches.c tests/bench/etcd_watches.h \
	tests/bench/etcd_holders.c tests/bench/etcd_holders.h tests/bench/values.c tests/bench/values.h \
	tests/bench/costs.c tests/bench/costs.h tests/bench/transport.c tests/bench/transport.h \
	tests/bench/cloud_costs.c tests/bench/cloud_costs.h tests/bench/report.c tests/bench/report.h
tests_bench_etcd_load_LDADD = libetcd.a libwire.a libbase.a $(NGHTTP2_LIBS) $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)
EXTRA_PROGRAMS += tests/bench/make_dump
tests_bench_make_dump_SOURCES = tests/bench/make_dump.c tests/bench/values.c tests/bench/values.h
tests_bench_make_dump_LDADD = libwire.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)
EXTRA_PROGRAMS += tests/bench/bench_store
tests_bench_bench_store_SOURCES = tests/bench/bench_store.c tests/bench/values.c tests/bench/values.h
tests_bench_bench_store_LDADD = libstore.a libwire.a libbase.a $(LMDB_LIBS) $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)
