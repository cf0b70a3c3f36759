# Tests with real members. A script needs no rule here, only its line in tests/RUNS.

EXTRA_DIST += tests/e2e/lib.sh tests/e2e/etcd/README \
	tests/e2e/etcd/programs/alerts.yml tests/e2e/etcd/programs/recipes.go \
	tests/e2e/etcd/programs/patroni/lib.sh tests/e2e/etcd/programs/patroni/pigsty.sh \
	tests/e2e/etcd/migration/bumped.db.gz tests/e2e/api/clients_calls.mjs \
	tests/e2e/server/stop_client.go tests/e2e/server/stop_client.mjs \
	tests/e2e/operations/README $(srcdir)/tests/e2e/operations/stand-ins/* \
	tests/e2e/machine/README tests/e2e/machine/make-disk \
	$(srcdir)/tests/e2e/*/*.sh $(srcdir)/tests/e2e/*/*.py \
	$(srcdir)/tests/e2e/etcd/*/*.sh $(srcdir)/tests/e2e/etcd/*/*.py

# make check-e2e [E2E_TESTS='TEST...'] [E2E_JOBS=N]
E2E_JOBS = 1
E2E_TESTS = $$($(srcdir)/scripts/lib/tests-of.sh plain | grep -E '^tests/(e2e|nemesis)/')
check-e2e: e2e-tools
	$(MAKE) $(AM_MAKEFLAGS) -j$(E2E_JOBS) check-some SOME="$$(echo $(E2E_TESTS))"
e2e-tools: all tests/e2e/tools/attack$(EXEEXT) tests/e2e/tools/iofault.so$(EXEEXT) tests/e2e/tools/slow_link$(EXEEXT) \
	tests/bench/etcd_load$(EXEEXT) tests/bench/bare_write$(EXEEXT) \
	tests/e2e/tools/ignore_case.so$(EXEEXT) tests/e2e/tools/print_routes$(EXEEXT) tests/e2e/tools/print_methods$(EXEEXT) \
	tests/e2e/tools/bad_key.so$(EXEEXT) tests/e2e/tools/corrupt_store$(EXEEXT) $(POWER_DISK) $(nemesis_programs)
.PHONY: check-e2e e2e-tools

# A client that means no good.
EXTRA_PROGRAMS += tests/e2e/tools/attack
tests_e2e_tools_attack_LDADD = libnet.a libwire.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)
tests/e2e/front/hostile.log: tests/e2e/tools/attack$(EXEEXT)

# Faults of disks, to be preloaded.
EXTRA_PROGRAMS += tests/e2e/tools/iofault.so
tests_e2e_tools_iofault_so_SOURCES = tests/e2e/tools/iofault.c
tests_e2e_tools_iofault_so_CFLAGS = $(AM_CFLAGS) -fPIC
tests_e2e_tools_iofault_so_LDFLAGS = -shared
tests_e2e_tools_iofault_so_LDADD = -ldl
tests/e2e/etcd/api/slow.log tests/e2e/store/hung-disk.log tests/e2e/store/hung-store.log tests/e2e/store/io-faults.log: \
	tests/e2e/tools/iofault.so$(EXEEXT)
tests/e2e/backups/faults.log tests/e2e/backups/hung-directory.log: tests/e2e/tools/iofault.so$(EXEEXT)
tests/e2e/etcd/start/log-outputs.log tests/e2e/server/audit-file.log: tests/e2e/tools/iofault.so$(EXEEXT)
tests/e2e/ctl/can-stop.log tests/e2e/store/hung-renewal.log: tests/e2e/tools/iofault.so$(EXEEXT)
tests/e2e/api/txn.log tests/e2e/backups/command.log tests/e2e/backups/schedule.log: tests/nemesis/clock.so$(EXEEXT)
tests/e2e/backups/faults.log tests/e2e/backups/long-weekend.log: tests/nemesis/clock.so$(EXEEXT)
tests/e2e/archive/histories.log tests/e2e/archive/uploads.log: tests/nemesis/clock.so$(EXEEXT)
tests/e2e/archive/clocks.log tests/e2e/archive/proofs.log tests/e2e/archive/status.log: tests/nemesis/clock.so$(EXEEXT)
tests/e2e/archive/moments.log tests/e2e/archive/search.log tests/e2e/store/history-clock.log: tests/nemesis/clock.so$(EXEEXT)
tests/e2e/server/upgrade_previous.log tests/e2e/server/upgrade_stopped.log: tests/nemesis/clock.so$(EXEEXT)
tests/e2e/backups/schedule.log: tests/e2e/tools/corrupt_store$(EXEEXT)

# A key that LMDB cannot put, to be preloaded.
EXTRA_PROGRAMS += tests/e2e/tools/bad_key.so
tests_e2e_tools_bad_key_so_SOURCES = tests/e2e/tools/bad_key.c
tests_e2e_tools_bad_key_so_CFLAGS = $(AM_CFLAGS) -fPIC
tests_e2e_tools_bad_key_so_LDFLAGS = -shared
tests_e2e_tools_bad_key_so_LDADD = $(LMDB_LIBS) -ldl
tests/e2e/cmd/failed-entry.log tests/e2e/operations/disaster.log: tests/e2e/tools/bad_key.so$(EXEEXT)

EXTRA_PROGRAMS += tests/e2e/tools/ignore_case.so
tests_e2e_tools_ignore_case_so_SOURCES = tests/e2e/tools/ignore_case.c
tests_e2e_tools_ignore_case_so_CFLAGS = $(AM_CFLAGS) -fPIC
tests_e2e_tools_ignore_case_so_LDFLAGS = -shared
tests/e2e/ctl/files.log: tests/e2e/tools/ignore_case.so$(EXEEXT)

# Simulated disks, for power cuts and for the model of a cloud disk.
if FUSE
POWER_DISK = tests/e2e/tools/power_disk$(EXEEXT)
EXTRA_PROGRAMS += tests/e2e/tools/power_disk
tests_e2e_tools_power_disk_SOURCES = tests/e2e/tools/power_disk.c tests/e2e/tools/cloud_model.c \
	tests/e2e/tools/cloud_model.h
tests_e2e_tools_power_disk_CFLAGS = $(AM_CFLAGS) $(FUSE_CFLAGS)
tests_e2e_tools_power_disk_LDADD = $(FUSE_LIBS) libbase.a $(XXHASH_LIBS)
endif
tests/e2e/archive/faults.log tests/e2e/store/power-cut.log tests/e2e/store/cloud-disk.log: $(POWER_DISK)

# The route table, for comparison with the OpenAPI description.
EXTRA_PROGRAMS += tests/e2e/tools/print_routes
tests_e2e_tools_print_routes_LDADD = $(api_test_libs)
tests/e2e/api/openapi.log: tests/e2e/tools/print_routes$(EXEEXT)

# The method table of the etcd API.
EXTRA_PROGRAMS += tests/e2e/tools/print_methods
tests_e2e_tools_print_methods_LDADD = $(raftd_LDADD)
tests/e2e/etcd/api/states.log: tests/e2e/tools/print_methods$(EXEEXT) tests/e2e/tools/print_routes$(EXEEXT) \
	tests/e2e/tools/corrupt_store$(EXEEXT) tests/e2e/tools/slow_link$(EXEEXT)

# A link of little bandwidth.
EXTRA_PROGRAMS += tests/e2e/tools/slow_link
tests/e2e/server/long-entry.log tests/e2e/server/one-megabit.log tests/e2e/server/secret.log \
	tests/e2e/server/slow-link.log tests/e2e/server/stopped-receiver.log: \
	tests/e2e/tools/slow_link$(EXEEXT)

# Corruption of the store of a stopped member.
EXTRA_PROGRAMS += tests/e2e/tools/corrupt_store
tests_e2e_tools_corrupt_store_SOURCES = tests/e2e/tools/corrupt_store.c tests/store/corrupt.c tests/store/corrupt.h
tests_e2e_tools_corrupt_store_LDADD = libstore.a libwire.a libbase.a $(LMDB_LIBS) $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)
tests/e2e/store/integrity.log: tests/e2e/tools/corrupt_store$(EXEEXT)
tests/e2e/etcd/api/load.log: tests/bench/etcd_load$(EXEEXT) tests/bench/bare_write$(EXEEXT)
