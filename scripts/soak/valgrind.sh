#!/usr/bin/env bash
# Runs unit tests in valgrind, which finds reads of uninitialised memory, leaks, and data races.
#
#   scripts/soak/valgrind.sh memcheck|helgrind|drd [TEST...]
#
# Without names it runs the tests of "memcheck" or of "helgrind" in tests/RUNS.
set -eu
. "$(dirname "$0")/../lib/common.sh"

tool=${1:-}
tree=$build-valgrind
options="--tool=$tool --quiet --error-exitcode=99 --fair-sched=yes --suppressions=$top/tests/valgrind.supp"
case $tool in
memcheck) run=memcheck options+=" --leak-check=full" ;;
helgrind | drd) run=helgrind ;;
*) die "usage: scripts/soak/valgrind.sh memcheck|helgrind|drd [TEST...]" ;;
esac
shift
tests=${*:-$("$top/scripts/lib/tests-of.sh" $run | xargs)}

command -v valgrind >/dev/null || die "valgrind is missing: apt-get install valgrind"
build_tree "$tree" --disable-hardening CFLAGS="-g -O1" CPPFLAGS="-include $top/tests/valgrind.h"
export RAFTD_TEST_DEADLINE=${RAFTD_TEST_DEADLINE:-2h}
make -C "$tree" -k check-some SOME="$tests" CK_FORK=no LOG_FLAGS="valgrind $options"
