#!/usr/bin/env bash
# Runs all walk-throughs repeatedly, each round in another random order: the commands of a document
# must work whatever ran before. Ends at the first failure, prints the order, and keeps that test's
# output and directories.
#
#   scripts/soak/walkthroughs.sh [ROUNDS] [SEED]     (10, and a seed that is made up and printed)
set -eu
. "$(dirname "$0")/../lib/common.sh"
rounds=${1:-10}
seed=${2:-$(new_seed)}
log=$(mktemp "${TMPDIR:-/tmp}/raftd-walkthroughs.XXXXXX")

[ -x "$build/raftd" ] || (build_tree "$build")

# in_random_order SEED: shuffles the lines of stdin.
in_random_order() {
    awk -v seed="$1" 'BEGIN { srand(seed) } { printf "%.9f\t%s\n", rand(), $0 }' | sort -n | cut -f 2-
}

say "seed $seed, $rounds rounds"
ran=0
for ((round = 1; round <= rounds; round++)); do
    order=$(cd "$top/tests/e2e" && printf '%s\n' cmd/walkthrough.sh profiles/*.sh | grep -vE '/(lib|mixed)\.sh' |
        in_random_order $((seed + round)))
    for test in $order; do
        began=$SECONDS status=0
        top_srcdir=$top top_builddir=$build RAFTD_TEST_KEEP=failed bash "$top/tests/e2e/$test" >"$log" 2>&1 || status=$?
        [ $status -ne 77 ] || die "$test was skipped: $(grep '^SKIPPED' "$log")"
        if [ $status -ne 0 ]; then
            cat "$log"
            # shellcheck disable=SC2086 # words
            say "order of this round: "$order
            die "round $round of $rounds, seed $seed: $test failed (see above, and $log)"
        fi
        say "round $round: $test: $(grep ' ok,' "$log" | tail -n 1), $((SECONDS - began)) s"
        ran=$((ran + 1))
    done
done
rm -f "$log"
say "$ran of $ran walk-throughs passed, in $SECONDS s"
