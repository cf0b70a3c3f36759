# How tests are run, and the directories that have their rules. tests/README says how to add a test.

check_PROGRAMS =
check_LIBRARIES =
dist_check_SCRIPTS =
check_DATA =
TESTS = $(check_PROGRAMS) $(dist_check_SCRIPTS)
EXTRA_DIST += tests/README tests/CATALOGUE tests/RELEASED tests/RUNS tests/SEEDS tests/timed.sh tests/unpack.sh tests/valgrind.supp $(srcdir)/tests/*.h
EXTRA_DIST += tests/assets/README tests/assets/lib.sh tests/assets/make-asset $(srcdir)/tests/assets/*.tar.xz

# A test script is run as it is; its log is NAME.log.
TEST_EXTENSIONS = .sh
LOG_COMPILER = $(top_srcdir)/tests/timed.sh
SH_LOG_COMPILER = $(LOG_COMPILER)

# Where tests find the trees; under sanitizers libcheck runs its tests in one process (configure
# says CK_FORK=no); its limit for one test is only there to end a hang.
AM_TESTS_ENVIRONMENT = \
	top_srcdir='$(abs_top_srcdir)'; export top_srcdir; \
	top_builddir='$(abs_top_builddir)'; export top_builddir; \
	NM='$(NM)'; export NM; \
	CK_DEFAULT_TIMEOUT=$${CK_DEFAULT_TIMEOUT:-600}; export CK_DEFAULT_TIMEOUT; \
	CK_FORK='$(CK_FORK)'; export CK_FORK; $(YIELD_ENVIRONMENT)

# Threads that give way by chance (tests/yield.h): a test's log says by which.
if YIELDS
YIELD_ENVIRONMENT = \
	YIELD_SEED=$${YIELD_SEED:-1}; export YIELD_SEED; \
	echo "yields: YIELD_SEED=$$YIELD_SEED";
endif

# make check-some SOME='TEST...': builds only what these tests need, where make check builds all.
check-some: all
	@$(MAKE) $(AM_MAKEFLAGS) check-TESTS TESTS='$(SOME)' check_PROGRAMS= check_LIBRARIES= check_DATA=
.PHONY: check-some

# make check-run RUN=NAME: the tests that tests/RUNS gives to that run.
check-run:
	@some=$$($(srcdir)/scripts/lib/tests-of.sh '$(RUN)') && $(MAKE) $(AM_MAKEFLAGS) check-some SOME="$$(echo $$some)"
.PHONY: check-run

include tests/base/Makefile.inc
include tests/raft/Makefile.inc
include tests/wire/Makefile.inc
include tests/store/Makefile.inc
include tests/etcd_files/Makefile.inc
include tests/net/Makefile.inc
include tests/server/Makefile.inc
include tests/api/Makefile.inc
include tests/auth/Makefile.inc
include tests/front/Makefile.inc
include tests/etcd/Makefile.inc
include tests/cmd/Makefile.inc
include tests/dev/Makefile.inc
include tests/ctl/Makefile.inc
include tests/sim/Makefile.inc
include tests/fuzz/Makefile.inc
include tests/e2e/Makefile.inc
include tests/nemesis/Makefile.inc
include tests/bench/Makefile.inc

check_PROGRAMS += tests/test_linear
tests_test_linear_SOURCES = tests/test_linear.c tests/linear.c
tests_test_linear_LDADD = $(base_test_libs)

dist_check_SCRIPTS += tests/isolation.sh tests/seeds.sh
tests/seeds.log: tests/sim/raftsim$(EXEEXT)

# Checks of the tree itself.
dist_check_SCRIPTS += scripts/check/alerts.sh scripts/check/catalogue.sh scripts/check/layers.sh scripts/check/man.sh \
	scripts/check/conditions.sh scripts/check/options.sh scripts/check/purity.sh scripts/check/runs.sh
