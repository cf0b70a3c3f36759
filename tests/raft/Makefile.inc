# Unit tests of src/raft, and the search of its states.

raft_test_libs = libraft.a $(CHECK_LIBS)
EXTRA_DIST += tests/raft/world.h

check_PROGRAMS += tests/raft/test_config
tests_raft_test_config_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_durability
tests_raft_test_durability_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_election
tests_raft_test_election_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_input
tests_raft_test_input_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_paper
tests_raft_test_paper_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_progress
tests_raft_test_progress_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_quorum
tests_raft_test_quorum_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_random
tests_raft_test_random_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_reads
tests_raft_test_reads_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_recovery
tests_raft_test_recovery_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_replication
tests_raft_test_replication_LDADD = $(raft_test_libs)
check_PROGRAMS += tests/raft/test_thrifty
tests_raft_test_thrifty_LDADD = $(raft_test_libs)

# Every state within small bounds; libraft_mutant.a is in tests/sim/Makefile.inc.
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
