# The simulator and its tests (tests/sim/README).

# The roles as they are; the fakes take the place of store, net and logger by being found first.
# So little room that lists of changes lack previous records, as they do with large values.
# So short a scan that reads of an old value follow the key's chain.
SIM_LIMITS = -DKV_PREVIOUS_BYTES_MAX=100 -DKV_CHANGE_SCAN_ROWS=1u

check_LIBRARIES += libsim.a
libsim_a_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_LIMITS)
libsim_a_SOURCES = \
	tests/sim/check_bounds.c \
	tests/sim/check_keys.c \
	tests/sim/check_linear.c \
	tests/sim/check_safety.c \
	tests/sim/check_time.c \
	tests/sim/client.c tests/sim/client_many.c tests/sim/client_txn.c tests/sim/client_watch.c \
	tests/sim/client_history.c \
	tests/sim/fake_dump.c \
	tests/sim/fake_history.c \
	tests/sim/fake_kv_store.c \
	tests/sim/fake_link.c \
	tests/sim/fake_log_store.c \
	tests/sim/fake_logger.c \
	tests/sim/fault.c \
	tests/sim/machine.c \
	tests/sim/model.c \
	tests/sim/net.c \
	tests/sim/operator.c \
	tests/sim/places.c \
	tests/sim/run.c tests/sim/run.h \
	tests/sim/script.c \
	tests/sim/shrink.c \
	tests/sim/sim.c tests/sim/sim.h \
	tests/sim/trace.c \
	tests/sim/users.c \
	tests/sim/values.c \
	tests/linear.c tests/linear.h \
	src/store/kv/kv_command.c src/store/kv/kv_command.h \
	src/store/kv/kv_applying.c src/store/kv/kv_applying.h src/store/kv/kv_tables.h src/store/kv/kv_txn.c src/store/kv/kv_txn.h \
	src/store/kv/kv_auth.c src/store/kv/kv_auth.h src/store/kv/kv_decide.c \
	src/store/kv/history/kv_compact.c src/store/kv/history/kv_compact.h src/store/kv/history/kv_history.h src/store/kv/history/kv_past.c src/store/kv/history/kv_past.h \
	src/store/kv/history/kv_next_change.c src/store/kv/history/kv_next_change.h \
	src/store/kv/kv_count.c src/store/kv/kv_count.h src/store/kv/history/kv_times.c src/store/kv/history/kv_top_writer.c \
	src/store/kv/history/kv_replay.c src/store/kv/history/kv_undo.c src/store/kv/history/kv_undo.h \
	src/store/kv/auth_mirror.c src/store/kv/auth_mirror.h \
	src/store/kv/history/kv_walk.c src/store/kv/history/kv_walk.h src/store/kv/history/key_notes.c src/store/kv/history/key_notes.h \
	src/store/kv/kv_recent.c src/store/kv/kv_recent.h src/store/kv/kv_overlay.c src/store/kv/kv_overlay.h \
	src/store/kv/history/kv_catch_up.c src/store/kv/history/kv_catch_up.h \
	src/api_common/feed.c src/api_common/feed.h src/api_common/feed_memory.c src/api_common/feed_store.c \
	src/api_common/feed_values.c
SIM_BELOW = libsim.a libserver.a libsim.a libwire.a libbase.a
SIM_ADD = $(SIM_BELOW) libraft.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)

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
	src/server/state/reconfig.c src/server/state/rejoin.c \
	src/server/state/deliver.c \
	src/server/state/membership.c \
	src/server/event.c \
	src/server/state/request.c src/server/state/format_upgrade.c src/server/state/envelopes.c \
	src/server/state/countdowns.c src/server/state/change_lists.c src/server/tasks/expirer.c \
	src/server/state/elapsed.c src/server/state/revision_bump.c src/server/state/request_times.c \
	src/server/state/commit_pace.c src/server/tasks/commit_policy.c src/server/tasks/log_apply.c src/server/state/availability.c \
	src/server/state/conditions.c src/server/state/seeds.c src/server/state/stall.c src/server/state/surveys.c \
	src/server/state/successor.c src/server/state/timeline.c src/server/state/split_brain.c \
	src/server/state/join_policy.c src/server/state/bootstrap.c \
	src/server/tasks/audit.c src/server/tasks/sender.c \
	src/server/incoming.c \
	src/server/start.c \
	src/server/state/peers.c src/server/state/priority.c src/server/state/voter_links.c \
	src/server/state/shared.c src/server/state/quotas.c src/server/state/erasure.c \
	src/server/state/space.c src/server/state/retention.c src/server/state/clocks.c src/server/tasks/retainer.c \
	src/server/tasks/snapshotter.c \
	src/server/state/tail.c \
	src/server/tasks/housekeeping.c \
	src/server/tasks/timer.c \
	src/server/state/snapshot_transfer.c \
	src/server/tasks/writer.c
tests_sim_raftsim_mutant_SOURCES = tests/sim/raftsim.c tests/mutants.h \
	src/store/kv/history/kv_compact.c src/store/kv/history/kv_past.c src/store/kv/history/kv_replay.c src/store/kv/history/kv_undo.c \
	src/store/kv/kv_applying.c src/store/kv/kv_command.c src/store/kv/kv_decide.c src/store/kv/kv_overlay.c src/store/kv/kv_txn.c \
	src/store/kv/kv_auth.c src/store/kv/history/kv_catch_up.c src/api_common/feed.c src/api_common/feed_store.c
tests_sim_raftsim_mutant_CPPFLAGS = $(AM_CPPFLAGS) $(SIM_LIMITS) $(RAFT_MUTANT) $(SERVER_MUTANT)
tests_sim_raftsim_mutant_LDADD = libsim.a libtasks_mutant.a libsim.a libwire.a libbase.a libraft_mutant.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS)

sim_test_libs = $(SIM_ADD) $(CHECK_LIBS)
check_PROGRAMS += tests/sim/test_checkers
tests_sim_test_checkers_LDADD = $(sim_test_libs)
check_PROGRAMS += tests/sim/test_membership
tests_sim_test_membership_LDADD = $(sim_test_libs)
check_PROGRAMS += tests/sim/test_replay
tests_sim_test_replay_LDADD = $(SIM_BELOW) libwire.a libraft.a libbase.a $(LZ4_LIBS) $(XXHASH_LIBS) $(CRYPTO_LIBS) $(CHECK_LIBS)
check_PROGRAMS += tests/sim/test_peer_review
tests_sim_test_peer_review_LDADD = $(sim_test_libs)
check_PROGRAMS += tests/sim/test_scenario
tests_sim_test_scenario_LDADD = $(sim_test_libs)
check_PROGRAMS += tests/sim/test_slow_links
tests_sim_test_slow_links_LDADD = $(sim_test_libs)
tests_sim_test_slow_links_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=raft_contact
check_PROGRAMS += tests/sim/test_story
tests_sim_test_story_LDADD = $(sim_test_libs)

dist_check_SCRIPTS += tests/sim/chaos.sh tests/sim/compilers.sh tests/sim/mutants.sh tests/sim/scripts.sh
EXTRA_DIST += tests/sim/healthy.h tests/sim/README tests/sim/scripts scripts/soak/sim-hunt.sh

# Every file that is compiled into raftsim, for tests/sim/compilers.sh.
.PHONY: sim-limits sim-sources
sim-limits:
	@echo $(SIM_LIMITS)
sim-sources:
	@echo $(tests_sim_raftsim_SOURCES) $(libsim_a_SOURCES) $(SIM_TASKS) $(libwire_a_SOURCES) $(libbase_a_SOURCES) \
		$(libraft_a_SOURCES)
