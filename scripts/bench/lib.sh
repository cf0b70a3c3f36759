# lib.sh -- what the benchmarks share. Sourced by bash instead of common.sh, never run.
# shellcheck shell=bash

. "$(dirname "${BASH_SOURCE[0]}")/../lib/common.sh"
. "$top/scripts/bench/steal.sh"

# usage STATUS: prints the comment at the head of the benchmark, and ends it.
usage() {
    sed -n '2,/^set/{/^#/s/^# \{0,1\}//p}' "$0"
    exit "$1"
}

# median: of the numbers on standard input, one on each line. Without numbers it prints nothing.
median() {
    sort -g | awk '{ all[NR] = $1 } END { if (NR) print (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2 }'
}
