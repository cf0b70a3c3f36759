#!/usr/bin/env bash
# Compares tests/RUNS with the tree: each test has one line there, each line names a test, and every
# test runs in "plain", "soak", "arm64" or "machine". Run by make check.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"

runs="quick plain asan tsan arm64 machine memcheck helgrind soak"

# tests_in_tree: programs without their ".c", and scripts. Two checks belong to lint instead.
tests_in_tree() {
    find tests -name 'test_*.c' -o -name 'fuzz_*.c' | sed 's/\.c$//'
    find tests -name '*.sh' -not -name lib.sh -not -name machines.sh -not -name servers.sh -not -name pigsty.sh \
        -not -name node.sh -not -name timed.sh -not -name unpack.sh
    find scripts/check -name '*.sh' -not -name banned.sh -not -name comments.sh -not -name wording.sh
}

bad=0
wrong() {
    echo "tests/RUNS: $1"
    bad=1
}

declare -A exists=() listed=()
for test in $(tests_in_tree); do
    exists[$test]=yes
done

while read -r test its_runs; do
    [ -n "${exists[$test]:-}" ] || wrong "there is no test $test"
    [ -z "${listed[$test]:-}" ] || wrong "$test has two lines"
    listed[$test]=yes
    for run in ${its_runs%long}; do
        [[ " $runs " == *" $run "* ]] || wrong "$test: there is no run $run (only: $runs)"
    done
    [[ $its_runs =~ plain|soak|arm64|machine ]] || wrong "$test is not in plain, soak, arm64 or machine"
    [[ $test != *.sh || ! -e $test || -x $test ]] || wrong "$test is not executable"
done < <(grep -vE '^(#|$)' tests/RUNS | sed -E 's/\((plain|asan)\)/\1/g')

for test in "${!exists[@]}"; do
    [ -n "${listed[$test]:-}" ] || wrong "$test has no line"
done
exit $bad
