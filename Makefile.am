# One Makefile for everything; a library per layer, so that the linker checks the architecture (src/README).
# Sections are in the order of the layers: raft knows nothing, base knows libc, and so on up to raftd itself.

# A layer:   libbase_a_SOURCES = ..., libbase_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
# A program: LDADD lists layers from the top down, then the outside libraries: $(CIVETWEB_LIBS) $(LMDB_LIBS)
#            $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS); a test also $(CHECK_LIBS). Test programs have no flags of their own,
#            so that they share objects: server_test.c is compiled once, not once for each program.

AM_CPPFLAGS = -I$(top_srcdir)/src -D_GNU_SOURCE $(RAFTD_CPPFLAGS)
AM_CFLAGS = $(RAFTD_CFLAGS) $(LMDB_CFLAGS) $(XXHASH_CFLAGS) $(CRYPTO_CFLAGS) $(JANSSON_CFLAGS) $(NGHTTP2_CFLAGS) $(CHECK_CFLAGS)
AM_LDFLAGS = $(RAFTD_LDFLAGS)

noinst_LIBRARIES =
bin_PROGRAMS =
check_PROGRAMS =
check_LIBRARIES =
dist_check_SCRIPTS =
noinst_PROGRAMS =
TESTS = $(check_PROGRAMS) $(dist_check_SCRIPTS)
EXTRA_DIST = tests/records.h
EXTRA_PROGRAMS =
check_DATA =
CLEANFILES = $(EXTRA_PROGRAMS)

# A test script is run as it is; its log is NAME.log.
TEST_EXTENSIONS = .sh

# Where tests find the trees; under sanitizers libcheck runs its tests in one process (configure says CK_FORK=no); its limit for one
# test, 4 s, is too little for a busy machine.
AM_TESTS_ENVIRONMENT = \
	top_srcdir='$(abs_top_srcdir)'; export top_srcdir; \
	top_builddir='$(abs_top_builddir)'; export top_builddir; \
	NM='$(NM)'; export NM; \
	CK_DEFAULT_TIMEOUT=$${CK_DEFAULT_TIMEOUT:-60}; export CK_DEFAULT_TIMEOUT; \
	CK_FORK='$(CK_FORK)'; export CK_FORK; $(YIELD_ENVIRONMENT)

# Threads that give way by chance (tests/yield.h): a test's log says by which.
if YIELDS
YIELD_ENVIRONMENT = \
	RAFTD_YIELD_SEED=$${RAFTD_YIELD_SEED:-$$$$}; export RAFTD_YIELD_SEED; \
	echo "yields: RAFTD_YIELD_SEED=$$RAFTD_YIELD_SEED";
endif

# ---- src/base ----
noinst_LIBRARIES += libbase.a
libbase_a_SOURCES = \
	src/base/bytes.c src/base/bytes.h \
	src/base/check.c src/base/check.h \
	src/base/chunks.c src/base/chunks.h \
	src/base/checksum.c src/base/checksum.h \
	src/base/clock.c src/base/clock.h \
	src/base/codec.c src/base/codec.h \
	src/base/err.c src/base/err.h src/base/histogram.h \
	src/base/failpoint.h \
	src/base/mutants.h \
	src/base/notifier.c src/base/notifier.h \
	src/base/eventcount.c src/base/eventcount.h \
	src/base/logger.c src/base/logger.h \
	src/base/sd_notify.c src/base/sd_notify.h \
	src/base/profile.c src/base/profile.h src/base/options.h \
	src/base/text.c src/base/text.h \
	src/base/thread.c src/base/thread.h
if YIELDS
libbase_a_SOURCES += tests/yield.c tests/yield.h
else
EXTRA_DIST += tests/yield.c tests/yield.h
endif
if FAILPOINTS
libbase_a_SOURCES += tests/failpoint.c
endif
libbase_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/raft ----
noinst_LIBRARIES += libraft.a
libraft_a_SOURCES = \
	src/raft/check.c \
	src/raft/config.c \
	src/raft/core.c src/raft/core.h \
	src/raft/election.c \
	src/raft/field.h \
	src/raft/follower.c \
	src/raft/input.c src/raft/input.h \
	src/raft/leader.c \
	src/raft/progress.c \
	src/raft/raft.h \
	src/raft/reads.c \
	src/raft/thrifty.c \
	src/raft/send.c \
	src/raft/state.c \
	src/raft/terms.c
libraft_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/wire ----
noinst_LIBRARIES += libwire.a
libwire_a_SOURCES = \
	src/wire/changes.c src/wire/changes.h \
	src/wire/command.c src/wire/command.h \
	src/wire/content.c src/wire/content.h \
	src/wire/dump.c src/wire/dump.h \
	src/wire/entry.c src/wire/entry.h \
	src/wire/feed.c src/wire/feed.h \
	src/wire/frame.c src/wire/frame.h \
	src/wire/integrity.c src/wire/integrity.h \
	src/wire/json_line.c src/wire/json_line.h \
	src/wire/key.c src/wire/key.h \
	src/wire/members.c src/wire/members.h \
	src/wire/message.c src/wire/message.h \
	src/wire/pairs.c src/wire/pairs.h \
	src/wire/protobuf.c src/wire/protobuf.h \
	src/wire/reader.c src/wire/reader.h \
	src/wire/record.c src/wire/record.h \
	src/wire/txn.c src/wire/txn.h \
	src/wire/recording.c src/wire/recording.h \
	src/wire/snapshot_transfer.c src/wire/snapshot_transfer.h
libwire_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/store ----
noinst_LIBRARIES += libstore.a
libstore_a_SOURCES = \
	src/store/datadir.c src/store/datadir.h \
	src/store/dump_file.c src/store/dump_file.h \
	src/store/env.c src/store/env.h \
	src/store/env_space.c \
	src/store/file.c src/store/file.h \
	src/store/flush.c \
	src/store/guard.c src/store/guard.h \
	src/store/kv_quarantine.c \
	src/store/kv_dump.c \
	src/store/kv_private.h \
	src/store/kv_command.c src/store/kv_command.h \
	src/store/kv_decide.c \
	src/store/kv_recent.c src/store/kv_recent.h \
	src/store/kv_record.c \
	src/store/kv_restore.c \
	src/store/kv_space.c \
	src/store/kv_store.c src/store/kv_store.h \
	src/store/kv_view.c \
	src/store/log_store.c src/store/log_store.h \
	src/store/log_table.c src/store/log_table.h \
	src/store/log_journal.c src/store/log_journal.h \
	src/store/verify.c src/store/verify.h
libstore_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/net ----
noinst_LIBRARIES += libnet.a
libnet_a_SOURCES = \
	src/net/accept_queue.c src/net/accept_queue.h \
	src/net/http_answer.c src/net/http_answer.h \
	src/net/http_call.c src/net/http_call.h \
	src/net/link.c src/net/link.h \
	src/net/secret.c src/net/secret.h \
	src/net/socket.c src/net/socket.h \
	src/net/tls.c src/net/tls.h
libnet_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/server ----
noinst_LIBRARIES += libserver.a
libserver_a_SOURCES = \
	src/server/tasks/applier.c \
	src/server/tasks/scrubber.c \
	src/server/state/change.c src/server/state/change.h \
	src/server/state/changeover.c src/server/state/changeover.h \
	src/server/state/clocks.c src/server/state/clocks.h src/server/tasks/expirer.c \
	src/server/state/history.c src/server/state/history.h \
	src/server/state/deliver.c src/server/state/deliver.h \
	src/server/state/membership.c src/server/state/membership.h \
	src/server/event.c src/server/event.h \
	src/server/state/integrity.c src/server/state/integrity.h \
	src/server/join/join.c src/server/join/join.h \
	src/server/node.c src/server/node.h \
	src/server/join/peer_http.c src/server/join/peer_http.h \
	src/server/service/service_json.c src/server/service/service_json.h \
	src/server/receiver.c \
	src/server/tasks/recorder.c src/server/tasks/recorder.h \
	src/server/replay.c src/server/replay.h \
	src/server/state/request.c src/server/state/request.h \
	src/server/task.c src/server/task.h \
	src/server/tasks/sender.c \
	src/server/service/service.c src/server/service/service.h \
	src/server/service/service_backup.c src/server/service/service_bulk.c \
	src/server/service/service_calls.c src/server/service/service_members.c \
	src/server/service/service_private.h src/server/service/service_reads.c \
	src/server/service/service_status.c \
	src/server/incoming.c src/server/incoming.h \
	src/server/start.c src/server/start.h \
	src/server/state/peers.c src/server/state/peers.h \
	src/server/state/shared.c src/server/state/shared.h \
	src/server/state/space.c src/server/state/space.h \
	src/server/tasks/snapshotter.c \
	src/server/state/tail.c src/server/state/tail.h \
	src/server/tasks/timer.c \
	src/server/state/snapshot_transfer.c src/server/state/snapshot_transfer.h \
	src/server/tasks/writer.c src/server/tasks/checkpointer.c
libserver_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

# ---- src/http ----
noinst_LIBRARIES += libhttp.a
libhttp_a_SOURCES = \
	src/api_common/users.c src/api_common/users.h \
	src/api/backup.c src/api/bulk.c src/api/kv.c \
	src/api/listing.c src/api/txn.c src/front/watch.c \
	src/api/cluster.c src/api/members.c \
	src/api/info.c src/api/metrics.c \
	src/api/json_body.c src/api/json_body.h \
	src/etcd/cluster.c src/etcd/forward.c src/etcd/gateway.c src/etcd/grpc.c \
	src/etcd/kv.c src/etcd/lease.c src/etcd/messages.c src/etcd/messages.h \
	src/etcd/methods.c src/etcd/offload.c src/etcd/rpc.c src/etcd/rpc.h src/etcd/watch.c \
	src/api/profile.c src/api/profile.h \
	src/api/profile_balsa.c src/api/profile_raftexample.c \
	src/api/profile_shaj13.c \
	src/front/http.c src/front/http.h src/front/http_private.h \
	src/front/loop.c src/front/loop.h src/front/call.c \
	src/front/pool.c src/front/pool.h \
	src/front/client.c src/front/relay.c src/front/workers.c \
	src/front/exchange.h src/front/body.c src/front/reply.c \
	src/front/error.c src/front/site.c src/front/access.c \
	src/front/head.c \
	src/front/http_parse.c src/front/http_parse.h \
	src/front/routes.c src/front/routes.h
libhttp_a_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)

libhttp_a_SOURCES += src/api/page.c
nodist_libhttp_a_SOURCES = page_reply.c
CLEANFILES += page_reply.c
EXTRA_DIST += src/api/page.html scripts/embed-page.sh tests/e2e/page.py
page_reply.c: $(srcdir)/src/api/page.html $(srcdir)/scripts/embed-page.sh
	$(AM_V_GEN)$(srcdir)/scripts/embed-page.sh $(srcdir)/src/api/page.html >$@.new && mv $@.new $@

# ---- raftd ----
bin_PROGRAMS += raftd
raftd_SOURCES = src/cmd/main.c src/cmd/options.c src/cmd/options.h src/cmd/options_complete.c \
	src/cmd/recover.c src/cmd/replay.c src/cmd/restore.c src/cmd/run.c src/cmd/run.h src/cmd/subcommand.c src/cmd/subcommand.h \
	src/cmd/start_check.c src/cmd/verify.c src/cmd/dev.c
raftd_CFLAGS = $(AM_CFLAGS) $(RAFTD_SRC_CFLAGS)
raftd_LDADD = libhttp.a libserver.a libstore.a libnet.a libwire.a libraft.a libbase.a \
	$(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)

# ---- raftctl ----
bin_PROGRAMS += raftctl
raftctl_SOURCES = src/ctl/ctl.h src/ctl/cluster.c src/ctl/keys.c src/ctl/lock.c src/ctl/raftctl.c src/ctl/request.c
raftctl_CFLAGS = $(AM_CFLAGS) $(CURL_CFLAGS) $(RAFTD_SRC_CFLAGS)
raftctl_LDADD = libwire.a libbase.a $(CURL_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)
dist_man1_MANS = man/raftctl.1
bashdir = $(datadir)/bash-completion/completions
dist_bash_DATA = scripts/completion/raftctl
zshdir = $(datadir)/zsh/site-functions
dist_zsh_DATA = scripts/completion/_raftctl

# ---- tests: base ----

BASE_TESTS = tests/base/test_bytes tests/base/test_codec tests/base/test_text \
	tests/base/test_checksum tests/base/test_logger tests/base/test_err tests/base/test_clock \
	tests/base/test_notifier tests/base/test_eventcount tests/base/test_sd_notify tests/base/test_thread
check_PROGRAMS += $(BASE_TESTS)
tests_base_test_bytes_SOURCES = tests/base/test_bytes.c tests/suite.h
tests_base_test_bytes_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_codec_SOURCES = tests/base/test_codec.c tests/suite.h
tests_base_test_codec_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_text_SOURCES = tests/base/test_text.c tests/suite.h
tests_base_test_text_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_thread_SOURCES = tests/base/test_thread.c tests/suite.h
tests_base_test_thread_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_checksum_SOURCES = tests/base/test_checksum.c tests/suite.h
tests_base_test_checksum_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_logger_SOURCES = tests/base/test_logger.c tests/suite.h
tests_base_test_logger_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_sd_notify_SOURCES = tests/base/test_sd_notify.c tests/suite.h
tests_base_test_sd_notify_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_err_SOURCES = tests/base/test_err.c tests/suite.h
tests_base_test_err_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_clock_SOURCES = tests/base/test_clock.c tests/suite.h
tests_base_test_clock_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_notifier_SOURCES = tests/base/test_notifier.c tests/suite.h
tests_base_test_notifier_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_base_test_eventcount_SOURCES = tests/base/test_eventcount.c tests/suite.h
tests_base_test_eventcount_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)

# ---- tests: raft ----
check_PROGRAMS += \
	tests/raft/test_config \
	tests/raft/test_durability \
	tests/raft/test_election \
	tests/raft/test_input \
	tests/raft/test_paper \
	tests/raft/test_progress \
	tests/raft/test_quorum \
	tests/raft/test_random \
	tests/raft/test_reads \
	tests/raft/test_thrifty \
	tests/raft/test_replication \
	tests/raft/test_recovery
tests_raft_test_config_SOURCES = tests/raft/test_config.c tests/raft/world.h
tests_raft_test_config_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_durability_SOURCES = tests/raft/test_durability.c tests/raft/world.h
tests_raft_test_durability_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_election_SOURCES = tests/raft/test_election.c tests/raft/world.h
tests_raft_test_election_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_input_SOURCES = tests/raft/test_input.c tests/raft/world.h
tests_raft_test_input_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_paper_SOURCES = tests/raft/test_paper.c tests/raft/world.h
tests_raft_test_paper_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_progress_SOURCES = tests/raft/test_progress.c tests/raft/world.h
tests_raft_test_progress_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_quorum_SOURCES = tests/raft/test_quorum.c tests/raft/world.h
tests_raft_test_quorum_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_random_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_reads_SOURCES = tests/raft/test_reads.c tests/raft/world.h
tests_raft_test_reads_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_thrifty_SOURCES = tests/raft/test_thrifty.c tests/raft/world.h
tests_raft_test_thrifty_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_replication_SOURCES = tests/raft/test_replication.c tests/raft/world.h
tests_raft_test_replication_LDADD = libraft.a $(CHECK_LIBS)
tests_raft_test_recovery_SOURCES = tests/raft/test_recovery.c tests/raft/world.h
tests_raft_test_recovery_LDADD = libraft.a $(CHECK_LIBS)
EXTRA_DIST += src/raft/README tests/README

# Every state within small bounds; libraft_mutant.a is the simulator's (below).
EXTRA_PROGRAMS += tests/raft/explore tests/raft/explore_mutant
check_DATA += tests/raft/explore$(EXEEXT) tests/raft/explore_mutant$(EXEEXT)
tests/raft/explore.log: tests/raft/explore$(EXEEXT) tests/raft/explore_mutant$(EXEEXT)
EXPLORE_SOURCES = tests/raft/explore.c tests/raft/explore_member.c tests/raft/explore_member.h \
	tests/raft/explore_walk.c tests/raft/explore_walk.h tests/mutants.h
tests_raft_explore_SOURCES = $(EXPLORE_SOURCES)
tests_raft_explore_LDADD = libraft.a libbase.a $(XXHASH_LIBS)
tests_raft_explore_mutant_SOURCES = $(EXPLORE_SOURCES)
tests_raft_explore_mutant_CPPFLAGS = $(AM_CPPFLAGS) $(RAFT_MUTANT)
tests_raft_explore_mutant_LDADD = libraft_mutant.a libbase.a $(XXHASH_LIBS)
dist_check_SCRIPTS += tests/raft/explore.sh

# ---- tests: wire ----

WIRE_TESTS = tests/wire/test_entry tests/wire/test_members tests/wire/test_command \
	tests/wire/test_message tests/wire/test_frame tests/wire/test_dump tests/wire/test_recording \
	tests/wire/test_protobuf
check_PROGRAMS += $(WIRE_TESTS)
tests_wire_test_entry_SOURCES = tests/wire/test_entry.c tests/suite.h
tests_wire_test_entry_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_wire_test_members_SOURCES = tests/wire/test_members.c tests/suite.h
tests_wire_test_members_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_wire_test_command_SOURCES = tests/wire/test_command.c tests/suite.h
tests_wire_test_command_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_wire_test_message_SOURCES = tests/wire/test_message.c tests/suite.h
tests_wire_test_message_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_wire_test_dump_SOURCES = tests/wire/test_dump.c tests/pieces.h tests/suite.h
tests_wire_test_dump_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_wire_test_recording_SOURCES = tests/wire/test_recording.c tests/suite.h
tests_wire_test_recording_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_wire_test_protobuf_SOURCES = tests/wire/test_protobuf.c tests/suite.h
tests_wire_test_protobuf_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)
tests_wire_test_frame_SOURCES = tests/wire/test_frame.c tests/suite.h
tests_wire_test_frame_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)

# ---- tests: store ----
store_test_support = tests/store/store_test.c tests/store/store_test.h
store_test_history = tests/store/history.c tests/store/history.h
store_test_ldadd = libstore.a libwire.a libbase.a $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/store/test_log_store
tests_store_test_log_store_SOURCES = tests/store/test_log_store.c $(store_test_support)
tests_store_test_log_store_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_log_journal
tests_store_test_log_journal_SOURCES = tests/store/test_log_journal.c $(store_test_support) $(store_test_history)
tests_store_test_log_journal_LDADD = $(store_test_ldadd) -ldl

check_PROGRAMS += tests/store/test_datadir
tests_store_test_datadir_SOURCES = tests/store/test_datadir.c $(store_test_support)
tests_store_test_datadir_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_kv_store
tests_store_test_kv_store_SOURCES = tests/store/test_kv_store.c $(store_test_support)
tests_store_test_kv_store_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_space
tests_store_test_space_SOURCES = tests/store/test_space.c $(store_test_support)
tests_store_test_space_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_kv_command
tests_store_test_kv_command_SOURCES = tests/store/test_kv_command.c $(store_test_support)
tests_store_test_kv_command_LDADD = $(store_test_ldadd)
check_PROGRAMS += tests/store/test_kv_recent
tests_store_test_kv_recent_SOURCES = tests/store/test_kv_recent.c $(store_test_support)
tests_store_test_kv_recent_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_dump
tests_store_test_dump_SOURCES = tests/store/test_dump.c $(store_test_support)
tests_store_test_dump_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_integrity
tests_store_test_integrity_SOURCES = tests/store/test_integrity.c tests/store/spoil.c tests/store/spoil.h $(store_test_support)
tests_store_test_integrity_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_restore
tests_store_test_restore_SOURCES = tests/store/test_restore.c $(store_test_support)
tests_store_test_restore_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_verify
tests_store_test_verify_SOURCES = tests/store/test_verify.c tests/store/spoil.c tests/store/spoil.h $(store_test_support)
tests_store_test_verify_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_crash
tests_store_test_crash_SOURCES = tests/store/test_crash.c $(store_test_support) $(store_test_history)
tests_store_test_crash_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_full_disk
tests_store_test_full_disk_SOURCES = tests/store/test_full_disk.c $(store_test_support) $(store_test_history)
tests_store_test_full_disk_LDADD = $(store_test_ldadd)

check_PROGRAMS += tests/store/test_faults
tests_store_test_faults_SOURCES = tests/store/test_faults.c $(store_test_support) $(store_test_history)
tests_store_test_faults_LDADD = $(store_test_ldadd) -ldl

check_PROGRAMS += tests/store/test_power
tests_store_test_power_SOURCES = tests/store/test_power.c tests/store/crash_disk.c tests/store/crash_disk.h \
	$(store_test_support) $(store_test_history)
tests_store_test_power_LDADD = $(store_test_ldadd) -ldl

# ---- tests: net ----

NET_TESTS = tests/net/test_socket tests/net/test_accept_queue tests/net/test_greeting tests/net/test_link tests/net/test_http_call \
	tests/net/test_tls
check_PROGRAMS += $(NET_TESTS)
tests_net_test_socket_SOURCES = tests/net/test_socket.c tests/net/loopback.h tests/suite.h
tests_net_test_socket_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_net_test_accept_queue_SOURCES = tests/net/test_accept_queue.c tests/net/loopback.h tests/net/two_ends.h tests/suite.h
tests_net_test_accept_queue_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_net_test_greeting_SOURCES = tests/net/test_greeting.c tests/net/loopback.h tests/net/two_ends.h tests/suite.h
tests_net_test_greeting_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_net_test_link_SOURCES = tests/net/test_link.c tests/net/loopback.h tests/net/two_ends.h tests/suite.h
tests_net_test_link_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_net_test_http_call_SOURCES = tests/net/test_http_call.c tests/net/certificates.c tests/net/certificates.h tests/net/loopback.h tests/suite.h
tests_net_test_http_call_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_net_test_tls_SOURCES = tests/net/test_tls.c tests/net/certificates.c tests/net/certificates.h tests/net/loopback.h tests/suite.h
tests_net_test_tls_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)

# ---- tests: server ----
server_test_support = tests/server/server_test.c tests/server/server_test.h \
	tests/store/store_test.c tests/store/store_test.h tests/suite.h
server_test_ldadd = libserver.a libstore.a libnet.a libwire.a libraft.a libbase.a \
	$(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS) $(CHECK_LIBS)

check_PROGRAMS += tests/server/test_tail
tests_server_test_tail_SOURCES = tests/server/test_tail.c $(server_test_support)
tests_server_test_tail_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_member_directory
tests_server_test_member_directory_SOURCES = tests/server/test_member_directory.c $(server_test_support)
tests_server_test_member_directory_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_integrity
tests_server_test_integrity_SOURCES = tests/server/test_integrity.c $(server_test_support)
tests_server_test_integrity_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_request
tests_server_test_request_SOURCES = tests/server/test_request.c $(server_test_support)
tests_server_test_request_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_clocks
tests_server_test_clocks_SOURCES = tests/server/test_clocks.c $(server_test_support)
tests_server_test_clocks_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_byzantine_peer
tests_server_test_byzantine_peer_SOURCES = tests/server/test_byzantine_peer.c $(server_test_support)
tests_server_test_byzantine_peer_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_deliver
tests_server_test_deliver_SOURCES = tests/server/test_deliver.c $(server_test_support)
tests_server_test_deliver_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_change
tests_server_test_change_SOURCES = tests/server/test_change.c $(server_test_support)
tests_server_test_change_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_tasks
tests_server_test_tasks_SOURCES = tests/server/test_tasks.c $(server_test_support)
tests_server_test_tasks_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_snapshotter
tests_server_test_snapshotter_SOURCES = tests/server/test_snapshotter.c $(server_test_support)
tests_server_test_snapshotter_LDADD = $(server_test_ldadd) -ldl

check_PROGRAMS += tests/server/test_recorder
tests_server_test_recorder_SOURCES = tests/server/test_recorder.c $(server_test_support)
tests_server_test_recorder_LDADD = $(server_test_ldadd) -ldl

check_PROGRAMS += tests/server/test_power_member
tests_server_test_power_member_SOURCES = tests/server/test_power_member.c tests/store/crash_disk.c \
	tests/store/crash_disk.h $(server_test_support)
tests_server_test_power_member_LDADD = $(server_test_ldadd) -ldl

check_PROGRAMS += tests/server/test_power_restore
tests_server_test_power_restore_SOURCES = tests/server/test_power_restore.c src/cmd/restore.c \
	src/cmd/subcommand.c src/cmd/subcommand.h tests/store/crash_disk.c tests/store/crash_disk.h $(server_test_support)
tests_server_test_power_restore_LDADD = libhttp.a $(server_test_ldadd) -ldl

check_PROGRAMS += tests/server/test_snapshot_transfer
tests_server_test_snapshot_transfer_SOURCES = tests/server/test_snapshot_transfer.c $(server_test_support)
tests_server_test_snapshot_transfer_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_node
tests_server_test_node_SOURCES = tests/server/test_node.c tests/server/node_test.c tests/server/node_test.h \
	$(server_test_support)
tests_server_test_node_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_calls
tests_server_test_calls_SOURCES = tests/server/test_calls.c tests/server/node_test.c tests/server/node_test.h \
	$(server_test_support)
tests_server_test_calls_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/server/test_node_members
tests_server_test_node_members_SOURCES = tests/server/test_node_members.c tests/server/node_test.c tests/server/node_test.h \
	$(server_test_support)
tests_server_test_node_members_LDADD = $(server_test_ldadd)

check_PROGRAMS += tests/test_options
tests_test_options_SOURCES = tests/test_options.c src/cmd/options.c src/cmd/options_complete.c src/cmd/options.h tests/suite.h
tests_test_options_LDADD = libwire.a libraft.a libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)

# ---- tests: http ----

# HTTP is tested against an in-memory service, by raw sockets.
HTTP_TESTS = tests/http/test_kv tests/http/test_protocol tests/http/test_cluster tests/http/test_slow \
	tests/http/test_profiles tests/http/test_backup tests/http/test_bulk tests/http/test_connections tests/http/test_users
check_PROGRAMS += $(HTTP_TESTS)
HTTP_TEST_SOURCES = tests/http/client.c tests/http/client.h tests/http/fake_service.c tests/http/fake_service.h \
	src/server/service/service_json.c tests/suite.h
HTTP_TEST_LIBS = libhttp.a libnet.a libwire.a libbase.a $(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) \
	$(JANSSON_LIBS) $(CHECK_LIBS)
tests_http_test_backup_SOURCES = tests/http/test_backup.c $(HTTP_TEST_SOURCES)
tests_http_test_backup_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_bulk_SOURCES = tests/http/test_bulk.c $(HTTP_TEST_SOURCES)
tests_http_test_bulk_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_connections_SOURCES = tests/http/test_connections.c $(HTTP_TEST_SOURCES)
tests_http_test_connections_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_users_SOURCES = tests/http/test_users.c $(HTTP_TEST_SOURCES)
tests_http_test_users_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_kv_SOURCES = tests/http/test_kv.c $(HTTP_TEST_SOURCES)
tests_http_test_kv_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_protocol_SOURCES = tests/http/test_protocol.c $(HTTP_TEST_SOURCES)
tests_http_test_protocol_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_profiles_SOURCES = tests/http/test_profiles.c $(HTTP_TEST_SOURCES)
tests_http_test_profiles_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_cluster_SOURCES = tests/http/test_cluster.c $(HTTP_TEST_SOURCES)
tests_http_test_cluster_LDADD = $(HTTP_TEST_LIBS)
tests_http_test_slow_SOURCES = tests/http/test_slow.c $(HTTP_TEST_SOURCES)
tests_http_test_slow_LDADD = $(HTTP_TEST_LIBS)

# ---- tests: linearizability ----
check_PROGRAMS += tests/test_linear
tests_test_linear_SOURCES = tests/test_linear.c tests/linear.c tests/linear.h tests/linear_orders.h tests/suite.h
tests_test_linear_LDADD = libbase.a $(XXHASH_LIBS) $(CHECK_LIBS)

# ---- tests: simulator ----
# The roles as they are; the fakes take the place of store, net and logger by being found first.
check_LIBRARIES += libsim.a
libsim_a_SOURCES = \
	tests/sim/check_bounds.c \
	tests/sim/check_keys.c \
	tests/sim/check_linear.c \
	tests/sim/check_safety.c \
	tests/sim/client.c tests/sim/client_many.c tests/sim/client_txn.c tests/sim/client_watch.c \
	tests/sim/fake_dump.c \
	tests/sim/fake_kv_store.c \
	tests/sim/fake_link.c \
	tests/sim/fake_log_store.c \
	tests/sim/fake_logger.c \
	tests/sim/fault.c \
	tests/sim/machine.c \
	tests/sim/model.c \
	tests/sim/net.c \
	tests/sim/operator.c \
	tests/sim/run.c tests/sim/run.h \
	tests/sim/script.c \
	tests/sim/shrink.c \
	tests/sim/sim.c tests/sim/sim.h \
	tests/sim/trace.c \
	tests/linear.c tests/linear.h \
	src/store/kv_command.c src/store/kv_command.h \
	src/store/kv_decide.c \
	src/store/kv_recent.c src/store/kv_recent.h
SIM_BELOW = libsim.a libserver.a libsim.a libwire.a libbase.a
SIM_ADD = $(SIM_BELOW) libraft.a $(XXHASH_LIBS) $(CRYPTO_LIBS)

EXTRA_PROGRAMS += tests/sim/raftsim tests/sim/raftsim_mutant
check_DATA += tests/sim/raftsim$(EXEEXT) tests/sim/raftsim_mutant$(EXEEXT)
tests/sim/chaos.log tests/sim/compilers.log tests/sim/scripts.log: tests/sim/raftsim$(EXEEXT)
tests/sim/mutants.log tests/sim/scripts.log: tests/sim/raftsim_mutant$(EXEEXT)
tests_sim_raftsim_SOURCES = tests/sim/raftsim.c tests/mutants.h
tests_sim_raftsim_LDADD = $(SIM_ADD)

RAFT_MUTANT = -DRAFT_MUTANT -include $(top_srcdir)/tests/raft_mutants.h
SERVER_MUTANT = -DSERVER_MUTANT -include $(top_srcdir)/tests/server_mutants.h
EXTRA_DIST += tests/raft_mutants.h tests/server_mutants.h
# The core with rules that can be broken, for raftsim_mutant alone.
check_LIBRARIES += libraft_mutant.a
libraft_mutant_a_SOURCES = $(libraft_a_SOURCES)
libraft_mutant_a_CPPFLAGS = $(AM_CPPFLAGS) $(RAFT_MUTANT)
# And its roles: those that the simulator uses.
check_LIBRARIES += libtasks_mutant.a
libtasks_mutant_a_SOURCES = $(SIM_TASKS)
libtasks_mutant_a_CPPFLAGS = $(AM_CPPFLAGS) $(SERVER_MUTANT)
SIM_TASKS = \
	src/server/tasks/applier.c src/server/tasks/scrubber.c src/server/state/integrity.c \
	src/server/state/change.c \
	src/server/state/deliver.c \
	src/server/state/membership.c \
	src/server/event.c \
	src/server/state/request.c src/server/state/changeover.c \
	src/server/state/clocks.c src/server/state/history.c src/server/tasks/expirer.c \
	src/server/tasks/sender.c \
	src/server/incoming.c \
	src/server/start.c \
	src/server/state/peers.c \
	src/server/state/shared.c \
	src/server/state/space.c \
	src/server/tasks/snapshotter.c \
	src/server/state/tail.c \
	src/server/tasks/timer.c \
	src/server/state/snapshot_transfer.c \
	src/server/tasks/writer.c
tests_sim_raftsim_mutant_SOURCES = tests/sim/raftsim.c tests/mutants.h \
	src/store/kv_command.c src/store/kv_decide.c src/wire/feed.c
tests_sim_raftsim_mutant_CPPFLAGS = $(AM_CPPFLAGS) $(RAFT_MUTANT) $(SERVER_MUTANT)
tests_sim_raftsim_mutant_LDADD = libsim.a libtasks_mutant.a libsim.a libwire.a libbase.a libraft_mutant.a $(XXHASH_LIBS) $(CRYPTO_LIBS)

check_PROGRAMS += tests/sim/test_checkers tests/sim/test_story tests/sim/test_scenario
check_PROGRAMS += tests/sim/test_membership
tests_sim_test_membership_SOURCES = tests/sim/test_membership.c tests/sim/healthy.h
tests_sim_test_membership_LDADD = $(SIM_ADD) $(CHECK_LIBS)
check_PROGRAMS += tests/sim/test_replay
tests_sim_test_replay_SOURCES = tests/sim/test_replay.c tests/suite.h
tests_sim_test_replay_LDADD = $(SIM_BELOW) libwire.a libraft.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
tests_sim_test_scenario_SOURCES = tests/sim/test_scenario.c tests/sim/healthy.h
tests_sim_test_scenario_LDADD = $(SIM_ADD) $(CHECK_LIBS)
tests_sim_test_story_SOURCES = tests/sim/test_story.c
tests_sim_test_story_LDADD = $(SIM_ADD) $(CHECK_LIBS)
tests_sim_test_checkers_SOURCES = tests/sim/test_checkers.c
tests_sim_test_checkers_LDADD = $(SIM_ADD) $(CHECK_LIBS)
dist_check_SCRIPTS += tests/sim/chaos.sh tests/sim/compilers.sh tests/sim/mutants.sh tests/sim/scripts.sh
EXTRA_DIST += tests/sim/README tests/sim/scripts scripts/sim-hunt.sh

# Every file that is compiled into raftsim, for who compiles it in another way (tests/sim/compilers.sh).
.PHONY: sim-sources
sim-sources:
	@echo $(tests_sim_raftsim_SOURCES) $(libsim_a_SOURCES) $(SIM_TASKS) $(libwire_a_SOURCES) $(libbase_a_SOURCES) \
		$(libraft_a_SOURCES)

# ---- tests: fuzz ----

# Without --enable-fuzzers each target runs over its committed corpus; with it, it is a libFuzzer program (scripts/fuzz.sh).
FUZZ_TARGETS = tests/fuzz/fuzz_message tests/fuzz/fuzz_members tests/fuzz/fuzz_command \
	tests/fuzz/fuzz_dump tests/fuzz/fuzz_frame tests/fuzz/fuzz_http_call tests/fuzz/fuzz_http_parse \
	tests/fuzz/fuzz_pairs tests/fuzz/fuzz_core tests/fuzz/fuzz_recording tests/fuzz/fuzz_deliver \
	tests/fuzz/fuzz_journal tests/fuzz/fuzz_datadir tests/fuzz/fuzz_options tests/fuzz/fuzz_linear \
	tests/fuzz/fuzz_http tests/fuzz/fuzz_head tests/fuzz/fuzz_dump_way tests/fuzz/fuzz_users \
	tests/fuzz/fuzz_etcd tests/fuzz/fuzz_etcd_codec
FUZZ_LIBS = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS)
EXTRA_DIST += tests/fuzz/corpus scripts/fuzz.sh scripts/cppcheck.cfg
if FUZZERS
noinst_PROGRAMS += $(FUZZ_TARGETS)
FUZZ_MAIN =
FUZZ_LINK = $(AM_LDFLAGS) $(FUZZ_LDFLAGS)
else
check_PROGRAMS += $(FUZZ_TARGETS)
FUZZ_MAIN = tests/fuzz/run_corpus.c
FUZZ_LINK = $(AM_LDFLAGS)
endif
tests_fuzz_fuzz_message_SOURCES = tests/fuzz/fuzz_message.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_message_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_message_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_members_SOURCES = tests/fuzz/fuzz_members.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_members_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_members_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_command_SOURCES = tests/fuzz/fuzz_command.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_command_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_command_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_dump_SOURCES = tests/fuzz/fuzz_dump.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_dump_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_dump_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_dump_way_SOURCES = tests/fuzz/fuzz_dump_way.c tests/fuzz/choices.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_dump_way_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_dump_way_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_frame_SOURCES = tests/fuzz/fuzz_frame.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_frame_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_frame_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_recording_SOURCES = tests/fuzz/fuzz_recording.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_recording_LDADD = libraft.a $(FUZZ_LIBS)
tests_fuzz_fuzz_recording_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_http_call_SOURCES = tests/fuzz/fuzz_http_call.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_http_call_LDADD = $(FUZZ_LIBS)
tests_fuzz_fuzz_http_call_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_http_parse_SOURCES = tests/fuzz/fuzz_http_parse.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_http_parse_LDADD = libhttp.a libwire.a libbase.a $(XXHASH_LIBS) $(JANSSON_LIBS)
tests_fuzz_fuzz_http_parse_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_head_SOURCES = tests/fuzz/fuzz_head.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_head_LDADD = libhttp.a libwire.a libbase.a $(XXHASH_LIBS) $(JANSSON_LIBS)
tests_fuzz_fuzz_head_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_users_SOURCES = tests/fuzz/fuzz_users.c tests/fuzz/scratch.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_users_LDADD = libhttp.a $(FUZZ_LIBS)
tests_fuzz_fuzz_users_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_pairs_SOURCES = tests/fuzz/fuzz_pairs.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_pairs_LDADD = libhttp.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS) $(JANSSON_LIBS)
tests_fuzz_fuzz_pairs_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_core_SOURCES = tests/fuzz/fuzz_core.c tests/fuzz/others.h tests/fuzz/choices.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_core_LDADD = libraft.a libbase.a $(XXHASH_LIBS)
tests_fuzz_fuzz_core_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_deliver_SOURCES = tests/fuzz/fuzz_deliver.c tests/fuzz/fake_disk.c tests/fuzz/fake_disk.h \
	tests/fuzz/others.h tests/fuzz/choices.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_deliver_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=8
tests_fuzz_fuzz_deliver_LDADD = libserver.a libwire.a libraft.a libbase.a $(XXHASH_LIBS)
tests_fuzz_fuzz_deliver_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_journal_SOURCES = tests/fuzz/fuzz_journal.c src/store/log_journal.c src/store/log_journal.h \
	tests/fuzz/choices.h tests/fuzz/scratch.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_journal_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=32 -DJOURNAL_HALF_SIZE=65536u -DJOURNAL_RECORD_MAX=32768u
tests_fuzz_fuzz_journal_LDADD = libstore.a libwire.a libbase.a $(LMDB_LIBS) $(XXHASH_LIBS)
tests_fuzz_fuzz_journal_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_datadir_SOURCES = tests/fuzz/fuzz_datadir.c tests/fuzz/scratch.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_datadir_LDADD = libstore.a libwire.a libbase.a $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)
tests_fuzz_fuzz_datadir_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_options_SOURCES = tests/fuzz/fuzz_options.c src/cmd/options.c src/cmd/options_complete.c src/cmd/options.h \
	tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_options_LDADD = libwire.a libbase.a $(XXHASH_LIBS)
tests_fuzz_fuzz_options_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_linear_SOURCES = tests/fuzz/fuzz_linear.c tests/fuzz/choices.h tests/linear.c tests/linear.h \
	tests/linear_orders.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_linear_LDADD = libbase.a $(XXHASH_LIBS)
tests_fuzz_fuzz_linear_LDFLAGS = $(FUZZ_LINK)
# The server itself, with a map in memory: it needs a millisecond an input.
tests_fuzz_fuzz_http_SOURCES = tests/fuzz/fuzz_http.c tests/http/fake_service.c tests/http/fake_service.h \
	src/server/service/service_json.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_http_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=1
tests_fuzz_fuzz_http_LDADD = libhttp.a libnet.a libwire.a libbase.a $(CIVETWEB_LIBS) $(NGHTTP2_LIBS) $(XXHASH_LIBS) \
	$(CRYPTO_LIBS) $(JANSSON_LIBS)
tests_fuzz_fuzz_http_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_etcd_SOURCES = tests/fuzz/fuzz_etcd.c tests/fuzz/choices.h tests/fuzz/scratch.h tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_etcd_CPPFLAGS = $(AM_CPPFLAGS) -DVARIED_MAX=8
tests_fuzz_fuzz_etcd_LDADD = $(raftd_LDADD)
tests_fuzz_fuzz_etcd_LDFLAGS = $(FUZZ_LINK)
tests_fuzz_fuzz_etcd_codec_SOURCES = tests/fuzz/fuzz_etcd_codec.c tests/fuzz/fuzz.h $(FUZZ_MAIN)
tests_fuzz_fuzz_etcd_codec_LDADD = libhttp.a $(FUZZ_LIBS) $(JANSSON_LIBS)
tests_fuzz_fuzz_etcd_codec_LDFLAGS = $(FUZZ_LINK)

# ---- tests: end to end ----

e2e_tests = \
	tests/e2e/etcd-patroni.sh \
	tests/e2e/etcd-faults.sh \
	tests/e2e/etcd-protocol.sh \
	tests/e2e/etcd-rights.sh \
	tests/e2e/etcd-ctl.sh \
	tests/e2e/etcd-python.sh \
	tests/e2e/etcd-manual.sh \
	tests/e2e/etcd-compare.sh \
	tests/e2e/upgrade.sh \
	tests/e2e/watch.sh \
	tests/e2e/recipes.sh \
	tests/e2e/ttl.sh \
	tests/e2e/txn.sh \
	tests/e2e/hung-store.sh \
	tests/e2e/walkthrough.sh \
	tests/e2e/restart.sh \
	tests/e2e/http.sh \
	tests/e2e/join-remove.sh \
	tests/e2e/membership.sh \
	tests/e2e/form-cluster.sh \
	tests/e2e/recover.sh \
	tests/e2e/backup.sh \
	tests/e2e/restore.sh \
	tests/e2e/bulk.sh \
	tests/e2e/kill-change.sh \
	tests/e2e/rolling-replacement.sh \
	tests/e2e/bad-input.sh \
	tests/e2e/page.sh \
	tests/e2e/full.sh \
	tests/e2e/full-cluster.sh \
	tests/e2e/hung-disk.sh \
	tests/e2e/dev.sh \
	tests/e2e/io-faults.sh \
	tests/e2e/stopped-receiver.sh \
	tests/e2e/secret.sh \
	tests/e2e/tls.sh \
	tests/e2e/users.sh \
	tests/e2e/metrics.sh \
	tests/e2e/raftctl.sh \
	tests/e2e/raftctl-faults.sh \
	tests/e2e/raftctl-access.sh \
	tests/e2e/hostile.sh \
	tests/e2e/install.sh \
	tests/e2e/package.sh \
	tests/e2e/integrity.sh \
	tests/e2e/slow-link.sh \
	tests/e2e/recipe-haproxy.sh tests/e2e/recipe-container.sh \
	tests/e2e/recipe-timer.sh tests/e2e/recipe-tofu.sh \
	tests/e2e/kill-leader.sh \
	tests/e2e/kill-all.sh \
	tests/e2e/record.sh \
	tests/e2e/power-cut.sh \
	tests/e2e/walkthrough-goraft.sh \
	tests/e2e/walkthrough-raftexample.sh \
	tests/e2e/walkthrough-raftexample-article.sh \
	tests/e2e/walkthrough-shaj13.sh \
	tests/e2e/walkthrough-balsa.sh \
	tests/e2e/profiles-mixed.sh \
	tests/nemesis/scenarios.sh
EXTRA_DIST += tests/e2e/recipe-lib.sh
EXTRA_DIST += $(e2e_tests) tests/e2e/lib.sh tests/e2e/watch.py tests/e2e/raftctl-lib.sh tests/e2e/profiles.sh
EXTRA_DIST += tests/etcd/README tests/etcd/lib.sh tests/unpack.sh tests/etcd/calls.py tests/etcd/cases.py \
	tests/etcd/client.py tests/etcd/compare.py tests/etcd/faults.py tests/etcd/libraries.py tests/etcd/rights.py \
	tests/etcd/limits.py tests/etcd/transports.py tests/etcd/watches.py
# What the sanitizer of threads learns from: each kind of transfer, and threads at their busiest.
e2e_threaded = \
	tests/e2e/etcd-protocol.sh \
	tests/e2e/etcd-faults.sh \
	tests/e2e/users.sh \
	tests/e2e/watch.sh \
	tests/e2e/ttl.sh \
	tests/e2e/txn.sh \
	tests/e2e/http.sh \
	tests/e2e/join-remove.sh \
	tests/e2e/backup.sh \
	tests/e2e/bulk.sh \
	tests/e2e/hostile.sh \
	tests/e2e/install.sh \
	tests/e2e/kill-all.sh \
	tests/nemesis/scenarios.sh
# What the other sanitizers learn from: each kind of request and of change, too.
e2e_sanitized = $(e2e_threaded) \
	tests/e2e/etcd-rights.sh \
	tests/e2e/bad-input.sh \
	tests/e2e/secret.sh \
	tests/e2e/tls.sh \
	tests/e2e/raftctl.sh \
	tests/e2e/raftctl-faults.sh \
	tests/e2e/raftctl-access.sh \
	tests/e2e/integrity.sh \
	tests/e2e/record.sh
# The programs whose tests have threads, for their sanitizer.
threaded_tests = tests/base/test_logger tests/base/test_notifier tests/base/test_eventcount tests/wire/test_entry \
	tests/store/test_kv_store tests/store/test_kv_recent tests/store/test_log_journal $(NET_TESTS) $(HTTP_TESTS) \
	tests/server/test_tasks tests/server/test_recorder tests/server/test_node tests/server/test_calls \
	tests/server/test_node_members

# What scripts/valgrind.sh memcheck runs: the quick ones.
memory_tests = $(BASE_TESTS) $(WIRE_TESTS) $(NET_TESTS) $(HTTP_TESTS) \
	tests/raft/test_paper tests/raft/test_config tests/raft/test_durability tests/raft/test_election tests/raft/test_reads \
	tests/raft/test_progress tests/raft/test_replication tests/raft/test_recovery tests/raft/test_input tests/raft/test_thrifty \
	tests/store/test_log_store tests/store/test_log_journal tests/store/test_datadir tests/store/test_kv_store tests/store/test_kv_recent \
	tests/store/test_dump tests/store/test_restore tests/store/test_integrity tests/store/test_verify \
	tests/server/test_tail tests/server/test_member_directory tests/server/test_request tests/server/test_deliver \
	tests/server/test_change tests/server/test_snapshotter tests/server/test_snapshot_transfer tests/server/test_integrity \
	tests/server/test_tasks tests/server/test_recorder tests/server/test_node tests/server/test_calls tests/server/test_node_members

# Programs of the scripts above.
tests/e2e/hostile.log: tests/e2e/attack$(EXEEXT)
tests/e2e/hung-disk.log tests/e2e/hung-store.log tests/e2e/io-faults.log tests/nemesis/scenarios.log: tests/e2e/iofault.so$(EXEEXT)
tests/e2e/integrity.log: tests/e2e/spoil_map$(EXEEXT)
tests/e2e/power-cut.log: $(POWER_DISK)
tests/e2e/secret.log tests/e2e/slow-link.log tests/e2e/stopped-receiver.log: tests/e2e/slow_link$(EXEEXT)
tests/nemesis/scenarios.log: $(nemesis_programs)

# Faults of disks, to be preloaded. (Not with sanitizers: their runtime must come first.)
EXTRA_PROGRAMS += tests/e2e/iofault.so
tests_e2e_iofault_so_SOURCES = tests/e2e/iofault.c
tests_e2e_iofault_so_CFLAGS = $(AM_CFLAGS) -fPIC
tests_e2e_iofault_so_LDFLAGS = -shared
tests_e2e_iofault_so_LDADD = -ldl

# Disks of which the power can be cut.
EXTRA_DIST += tests/e2e/power_disk.c
if FUSE
POWER_DISK = tests/e2e/power_disk$(EXEEXT)
EXTRA_PROGRAMS += tests/e2e/power_disk
tests_e2e_power_disk_SOURCES = tests/e2e/power_disk.c
tests_e2e_power_disk_CFLAGS = $(AM_CFLAGS) $(FUSE_CFLAGS)
tests_e2e_power_disk_LDADD = $(FUSE_LIBS) libbase.a $(XXHASH_LIBS)
endif

# Somebody who means no good.
EXTRA_PROGRAMS += tests/e2e/attack
tests_e2e_attack_LDADD = libnet.a libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS)

# A link of little bandwidth.
EXTRA_PROGRAMS += tests/e2e/slow_link
EXTRA_PROGRAMS += tests/e2e/spoil_map
tests_e2e_spoil_map_SOURCES = tests/e2e/spoil_map.c tests/store/spoil.c tests/store/spoil.h
tests_e2e_spoil_map_LDADD = libbase.a $(LMDB_LIBS) $(XXHASH_LIBS)

nemesis_programs = tests/nemesis/clock.so$(EXEEXT) tests/nemesis/check_history$(EXEEXT)

# Those that show the product at work, for the quick run.
e2e_quick = \
	tests/e2e/etcd-ctl.sh \
	tests/e2e/watch.sh \
	tests/e2e/ttl.sh \
	tests/e2e/txn.sh \
	tests/e2e/backup.sh \
	tests/e2e/walkthrough.sh \
	tests/e2e/restart.sh \
	tests/e2e/join-remove.sh \
	tests/e2e/http.sh \
	tests/e2e/kill-all.sh \
	tests/e2e/full.sh

# Not in the quick run, which has all else of make check: they take long, or test the tests.
long_tests = $(FUZZ_TARGETS) \
	tests/raft/explore.sh \
	tests/server/test_power_member \
	tests/sim/compilers.sh \
	tests/sim/mutants.sh \
	tests/sim/scripts.sh \
	tests/store/test_power

# make check-some SOME='TEST...' [BUT='TEST...']: builds only what these tests need, where make check builds all.
check-some: all
	@some=; for test in $(SOME); do \
		case ' $(BUT) ' in *" $$test "*) ;; *) some="$$some $$test" ;; esac; \
	done; \
	$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS="$$some" check_PROGRAMS= check_LIBRARIES= check_DATA=
.PHONY: check-some

# One after the other, for they measure times; with E2E_JOBS=2 two at once.
E2E_JOBS = 1
E2E_TESTS = $(e2e_tests)
check-e2e: all tests/e2e/iofault.so$(EXEEXT) tests/e2e/slow_link$(EXEEXT) tests/e2e/attack$(EXEEXT) tests/e2e/spoil_map$(EXEEXT) $(POWER_DISK) $(nemesis_programs)
	$(MAKE) $(AM_MAKEFLAGS) -j$(E2E_JOBS) check-TESTS TESTS='$(E2E_TESTS)'
.PHONY: check-e2e

# ---- tests: real members under several faults ----

EXTRA_PROGRAMS += tests/nemesis/clock.so tests/nemesis/check_history
tests_nemesis_clock_so_SOURCES = tests/nemesis/clock.c
tests_nemesis_clock_so_CFLAGS = $(AM_CFLAGS) -fPIC
tests_nemesis_clock_so_LDFLAGS = -shared
tests_nemesis_clock_so_LDADD = -ldl
tests_nemesis_check_history_SOURCES = tests/nemesis/check_history.c tests/linear.c tests/linear.h
tests_nemesis_check_history_LDADD = libbase.a $(XXHASH_LIBS)
nemesis: all tests/e2e/iofault.so$(EXEEXT) $(nemesis_programs) $(POWER_DISK)
.PHONY: nemesis
EXTRA_DIST += tests/nemesis/nemesis.py tests/nemesis/members.py tests/nemesis/links.py tests/nemesis/namespaces.py tests/nemesis/clients.py \
	tests/nemesis/faults.py tests/nemesis/operators.py \
	tests/nemesis/users.py tests/nemesis/revisions.py tests/nemesis/jepsen.py tests/nemesis/gateway.py \
	tests/nemesis/test_checkers.py

# ---- tests: benchmark ----

EXTRA_DIST += tests/bench/README tests/bench/fill.py tests/bench/paced.py
EXTRA_PROGRAMS += tests/bench/bare
tests_bench_bare_SOURCES = tests/bench/bare.c
tests_bench_bare_LDADD = $(CIVETWEB_LIBS)
EXTRA_PROGRAMS += tests/bench/load
check_DATA += tests/bench/load$(EXEEXT)
tests_bench_load_SOURCES = tests/bench/load.c tests/bench/report.c tests/bench/report.h
tests_bench_load_LDADD = libnet.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS)
# Its library is there once scripts/bench.sh -zookeeper has installed it; configure does not ask for it.
EXTRA_PROGRAMS += tests/bench/zookeeper
tests_bench_zookeeper_SOURCES = tests/bench/zookeeper.c tests/bench/report.c tests/bench/report.h
tests_bench_zookeeper_LDADD = libbase.a $(XXHASH_LIBS) -lzookeeper_st
EXTRA_PROGRAMS += tests/bench/make_dump
tests_bench_make_dump_SOURCES = tests/bench/make_dump.c
tests_bench_make_dump_LDADD = libwire.a libbase.a $(XXHASH_LIBS) $(CRYPTO_LIBS)
EXTRA_PROGRAMS += tests/bench/bench_store
tests_bench_bench_store_SOURCES = tests/bench/bench_store.c
tests_bench_bench_store_LDADD = libstore.a libwire.a libbase.a $(LMDB_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)

# ---- checks of the tree itself ----

dist_check_SCRIPTS += scripts/check-layers.sh scripts/check-purity.sh scripts/check-man.sh scripts/check-options.sh scripts/check-catalogue.sh
dist_check_SCRIPTS += scripts/check-alerts.sh
dist_pkgdata_DATA = scripts/alerts/raftd.rules.yml
EXTRA_DIST += scripts/alerts/test.yml

# ---- man pages, scripts, other files ----

dist_man_MANS = man/raftd.8 man/raftd-etcd.7 man/raftd-http.7 man/raftd-operations.7 man/raftd-profiles.7 \
	man/raftd-protocol.7
dist_doc_DATA = README LICENSE

# The walk-throughs of other systems call raftd by these names (raftd-profiles(7)).
profilenames = raftexample raft
profiledir = $(libexecdir)/raftd
walkthroughdir = $(pkgdatadir)/walkthrough
dist_walkthrough_DATA = scripts/walkthrough/Procfile
dist_walkthrough_SCRIPTS = \
	scripts/walkthrough/startn1.sh scripts/walkthrough/startn2.sh scripts/walkthrough/startn3.sh \
	scripts/walkthrough/pump.sh
install-exec-hook:
	$(MKDIR_P) '$(DESTDIR)$(profiledir)'
	for name in $(profilenames); do \
		rm -f '$(DESTDIR)$(profiledir)'/$$name && \
		ln -s '$(bindir)/raftd$(EXEEXT)' '$(DESTDIR)$(profiledir)'/$$name || exit 1; \
	done
uninstall-hook:
	for name in $(profilenames); do rm -f '$(DESTDIR)$(profiledir)'/$$name; done
	-rmdir '$(DESTDIR)$(profiledir)'

EXTRA_DIST += \
	src/README src/STYLE \
	.clang-format .clang-tidy .shellcheckrc .ci/run \
	scripts/lib.sh scripts/members.sh scripts/quickstart scripts/test \
	scripts/package.sh scripts/debian \
	scripts/bench.sh scripts/cluster.sh scripts/crash-loop.sh scripts/check-comments.sh scripts/install-bench.sh scripts/lint.sh scripts/soak.sh \
	scripts/power-hunt.sh scripts/scale-bench.sh scripts/start-bench.sh scripts/valgrind.sh scripts/walkthroughs.sh \
	tests/valgrind.h tests/valgrind.supp

lint:
	$(top_srcdir)/scripts/lint.sh
.PHONY: lint
