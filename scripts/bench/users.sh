#!/usr/bin/env bash
# Measures what users cost, through gRPC on three members: the rates with checks on and off, and the
# p99 of one user beside another who floods beyond its limit. Each round measures both sides in
# turn; the table has medians. tests/bench/README has the results.
#
#   scripts/bench/users.sh [-rounds N] [-seconds N]        by default 7 rounds of 2 seconds
set -eu
. "$(dirname "$0")/lib.sh"
. "$top/scripts/bench/users-cluster.sh"

rounds=7 seconds=2
take_options "$@"

# generate TOKEN MODE [OPTION...]: prints the line of etcd_load.
generate() {
    chrt -b 0 "$build/tests/bench/etcd_load" "$port" "$2" seconds="$seconds" token="$1" "${@:3}"
}

with_checks_off_and_on() { # LOAD...
    quietly "raftctl auth disable" raftctl auth disable -yes
    generate '' "$@"
    quietly "raftctl auth enable" raftctl auth enable -yes
    generate "$web" "$@"
}

alone_and_beside_a_flood() { # FLOOD LOAD...
    generate "$web" "${@:2}"
    generate "$noisy" "$1" calls=64 seconds=$((seconds + 1)) >/dev/null 2>&1 &
    generate "$web" "${@:2}"
    wait
}

median_of() { # of an expression of awk over the rounds: one side has $1 to $6, the other $7 to $12
    awk "{ print $1 }" "$scratch/results" | median
}

measure_round() { # COMMAND...
    local sides side
    mapfile -t sides < <("$@")
    for side in "${sides[@]}"; do note_report "$side"; done
    echo "${sides[*]}" >>"$scratch/results"
}

# shellcheck disable=SC2016 # expressions of awk
print_line() { # NAME COMMAND...
    : >"$scratch/results"
    for ((round = 1; round <= rounds; round++)); do
        repeat_if_disturbed "$scratch/results" measure_round "${@:2}"
    done
    awk 'NF != 12 || $6 + $12 > 0 { exit 1 }' "$scratch/results" || die "calls have failed in the line '$1'"
    printf '%-34s %7.0f %7.0f %6.2f %7.2f %7.2f %6.2f\n' "$1" "$(median_of '$1')" "$(median_of '$7')" "$(median_of '$7 / $1')" \
        "$(median_of '$3')" "$(median_of '$9')" "$(median_of '$9 / $3')"
}

prepare_build
quietly "make in tests/bench" make -C "$build" tests/bench/etcd_load
# shellcheck disable=SC2119 # no options
start_with_administrator
[[ $(generate '' fill calls=4) == *' 0' ]] || die "raftd has not taken all keys"
web=$(raftctl user add web write:/registry/ read:config/ 2>/dev/null)
noisy=$(raftctl user add noisy write:/registry/ 2>/dev/null)
quietly "raftctl user limit" raftctl user limit noisy -requests 100

say "$("$raftd" -version | head -n 1); $rounds x $seconds s each; $(nproc) processors"
say "                                       calls a second             p99 ms"
say "                                   without    with  ratio without    with  ratio"
print_line "auth: Put" with_checks_off_and_on put
print_line "auth: Range" with_checks_off_and_on get
print_line "a flood of Puts: 8 Puts" alone_and_beside_a_flood put put calls=8
print_line "a flood of Puts: a lone Range" alone_and_beside_a_flood put get calls=1
print_line "a flood of Ranges: 8 Ranges" alone_and_beside_a_flood get get calls=8
report_steal
