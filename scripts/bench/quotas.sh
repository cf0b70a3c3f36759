#!/usr/bin/env bash
# Measures -max-prefix-size. Two clusters of three members have the same keys, and take writes in
# turn. One has ten prefix quotas that cover all keys. Then a prefix is filled at full speed, by
# puts and by bulk writes, to show the overshoot.
#
#   scripts/bench/quotas.sh [ROUNDS [KEYS [SECONDS [QUOTA-MIB]]]]
#
# The defaults are 6 rounds, 1000000 keys of 256 bytes, turns of 30 seconds, and a quota of 64 MiB.
# RAFTD_BENCH_BUILD names a build directory to use as it is; it needs tests/bench/load.
set -eu
. "$(dirname "$0")/lib.sh"

rounds=${1:-6} keys=${2:-1000000} seconds=${3:-30} quota=$((${4:-64} << 20))
routine_seconds=60 # more than the interval between routine scans of these keys
build=${RAFTD_BENCH_BUILD:-$build}
all=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-quotas.XXXXXX")
raftd=$build/raftd
. "$top/scripts/lib/members.sh"
export RAFTCTL_TIMEOUT=10m

use_cluster() { # without|with
    home=$all/$1 first_port=${RAFTD_BENCH_PORT:-4181}
    [ "$1" = without ] || first_port=$((first_port + 3))
    export RAFTCTL_SERVERS=localhost:$first_port
}

kill_member() {
    end_member "$1" KILL
}

remove_cluster() {
    use_cluster "$1"
    each_member kill_member
    rm -rf "$home"
}
trap 'remove_cluster without; remove_cluster with; rm -rf "$all"' EXIT

if [ -z "${RAFTD_BENCH_BUILD:-}" ]; then
    # shellcheck disable=SC2086 # a list of words
    install_to_build $packages_to_run
    build_tree "$build"
    quietly "make in tests/bench" make -C "$build" tests/bench/load
fi

lines() { # PREFIX COUNT
    seq -f "{\"key\":\"$1%.0f\",\"value\":\"$(printf %0256d 0)\"}" "$2"
}

# total NAME: the sum of that metric over all prefixes, at the first member.
total() {
    curl -s "localhost:$first_port/metrics" | awk -v name="$1{" 'index($1, name) == 1 { n += $2 } END { print n + 0 }'
}

# ---- throughput ----

take_turn() {
    local rate
    use_cluster "$1"
    rate=$("$build/tests/bench/load" "127.0.0.1:$first_port" 64 "$seconds" put "$keys")
    echo "${rate%% *}" >>"$all/$1.rate"
    sleep 2
}

# The tenth prefix covers the other nine, so each key is scanned twice.
use_cluster with
start_members 3 -election-timeout 2s -max-prefix-size "$(printf 'bench-%s=100G,' {1..9})bench-=100G" >/dev/null
use_cluster without
start_members 3 -election-timeout 2s >/dev/null
order=(without with)
for kind in "${order[@]}"; do
    use_cluster "$kind"
    lines bench- "$keys" | quietly "the import" "$build/raftctl" import -
done
for ((round = 0; round < rounds; round++)); do
    for kind in "${order[@]}"; do take_turn "$kind"; done
    order=("${order[1]}" "${order[0]}")
done
printf 'writes per second: %.0f without quotas, %.0f with ten; median of the ratios: %.3f\n' \
    "$(median <"$all/without.rate")" "$(median <"$all/with.rate")" \
    "$(paste "$all/with.rate" "$all/without.rate" | awk '{ print $1 / $2 }' | median)"
use_cluster with
sleep $routine_seconds # for the last writes
scans=$(total raftd_prefix_scans_total)
sleep $routine_seconds
echo "scans of a prefix: $scans in all, and $(($(total raftd_prefix_scans_total) - scans)) while idle"
remove_cluster without
remove_cluster with

# ---- overshoot ----

is_rejecting() {
    [ "$(total raftd_prefix_rejections_total)" -gt 0 ]
}

fill_by_puts() {
    "$build/tests/bench/load" "127.0.0.1:$first_port" 64 600 fill 1 &>/dev/null &
    wait_for 600 is_rejecting || die "the prefix does not fill"
    kill $! 2>/dev/null || true
    wait $! || true
}

fill_by_bulk_writes() {
    "$build/raftctl" import "$all/lines" &>/dev/null || true
    is_rejecting || die "the import has ended without a rejection"
}

lines fill- $(((quota + (256 << 20)) / 256)) >"$all/lines"
for way in puts bulk_writes; do
    for ((round = 0; round < rounds; round++)); do
        start_members 3 -election-timeout 2s -max-prefix-size "fill-=$quota" >/dev/null
        "fill_by_$way"
        bytes=$("$build/raftctl" du fill- -json | grep -oP '"max_bytes":\d+,"bytes":\K\d+')
        awk "BEGIN { print ($bytes - $quota) / 2 ^ 20 }" >>"$all/$way"
        remove_cluster with
    done
    printf 'overshoot of %d MiB by %s: median %.1f MiB, worst %.1f MiB\n' $((quota >> 20)) "${way/_/ }" \
        "$(median <"$all/$way")" "$(sort -g "$all/$way" | tail -n 1)"
done
report_steal
