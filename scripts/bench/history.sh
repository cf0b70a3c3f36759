#!/usr/bin/env bash
# Measures what the history costs. Three members of this tree, whose history is full, take turns
# with three of a raftd that keeps none (release 0.2.0): rates and own memory. Then, of this tree
# alone: a page of 500 keys in the past, and a watch that catches up beside writers.
#
#   scripts/bench/history.sh OLD-RAFTD [ROUNDS [SECONDS]]     (6 rounds, 3 s each measurement)
set -eu
. "$(dirname "$0")/../lib/common.sh"

[ -x "${1:-}" ] || die "usage: bench/history.sh OLD-RAFTD [ROUNDS [SECONDS]]"
rounds=${2:-6} seconds=${3:-3}
keys=10000
all=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-history.XXXXXX")
declare -A programs=([old]=$1 [new]=$build/raftd)
declare -A ports=([old]=${RAFTD_BENCH_PORT:-4161} [new]=$((${RAFTD_BENCH_PORT:-4161} + 10)))
. "$top/scripts/lib/members.sh"

# use old|new: the cluster that the following commands mean. Its first member leads.
use() {
    home=$all/$1 raftd=${programs[$1]} first_port=${ports[$1]}
}

kill_member() {
    end_member "$1" KILL
}

clean_up() {
    local which
    for which in old new; do
        use $which
        each_member kill_member
    done
    rm -rf "$all"
}
trap clean_up EXIT

# load CONNECTIONS SECONDS WHAT: prints requests a second.
load() {
    local out
    out=$("$build/tests/bench/load" "127.0.0.1:$first_port" "$@" $keys)
    [ "${out##* }" = 0 ] || die "some requests have failed: $out"
    echo "${out%% *}"
}

# status NAME: a number of /status.
status() {
    curl -s "localhost:$first_port/status" | grep -oE "\"$1\":[0-9]+" | cut -d : -f 2
}

# So that no GET misses.
create_keys() {
    seq -f '{"key":"bench-%.0f","value":"v"}' $keys |
        curl -fsS -o /dev/null -H 'Content-Type: application/x-ndjson' --data-binary @- "localhost:$first_port/db/"
}

median() {
    sort -g | awk '{ v[NR] = $1 } END { print (v[int((NR + 1) / 2)] + v[int(NR / 2) + 1]) / 2 }'
}

# compare WHAT: the two take turns at going first.
compare() {
    local round which order=(old new)
    local -A rates
    for ((round = 0; round < rounds; round++)); do
        for which in "${order[@]}"; do
            use "$which"
            rates[$which]=$(load 64 "$seconds" "$1")
        done
        echo "${rates[old]} ${rates[new]}"
        order=("${order[1]}" "${order[0]}")
    done >"$all/rates"
    printf '%-6s old %6.0f/s, new %6.0f/s; median of the ratios %.2f\n' "$1" "$(cut -d ' ' -f 1 "$all/rates" | median)" \
        "$(cut -d ' ' -f 2 "$all/rates" | median)" "$(awk '{ print $2 / $1 }' "$all/rates" | median)"
}

own_megabytes() {
    awk '/^RssAnon/ { printf " %.1f", $2 / 1024 }' "/proc/$(pid_of "$1")/status"
}

# page_ms [PARAMETER]: of 200 requests on one connection.
page_ms() {
    curl -fs -w '%{stderr}%{time_total}\n' "localhost:$first_port/db/?limit=500&after=bench-[1-200]${1:+&$1}" 2>&1 >/dev/null |
        awk '{ print $1 * 1000 }' | median
}

# write_until INDEX CONNECTIONS: at least so far.
write_until() {
    while [ "$(status applied)" -lt "$1" ]; do load "$2" 1 put >/dev/null; done
}

compare_pages() {
    local revision
    revision=$(status applied)
    write_until $((revision + $1)) "$2"
    say "a page of 500 keys: $(page_ms) ms; $(($(status applied) - revision)) changes back: $(page_ms "at=$revision") ms"
}

catch_up() {
    local since began writer
    since=$(status applied)
    write_until $((since + 100000)) 64
    load 8 3 put >"$all/beside" &
    writer=$!
    began=${EPOCHREALTIME//[!0-9]/}
    grep -c -m 100000 '"key"' <(curl -sN -m 60 "localhost:$first_port/db/?watch&since=$since") >"$all/count"
    say "a watch has $(cat "$all/count") changes after $(((${EPOCHREALTIME//[!0-9]/} - began) / 1000)) ms"
    wait $writer
    say "8 writers meanwhile: $(cat "$all/beside")/s; alone: $(load 8 3 put)/s"
}

# shellcheck disable=SC2086 # lists of words
install_packages $packages_to_build $packages_to_run
build_tree "$build"
quietly "make load" make -C "$build" tests/bench/load

use new
start_members 3 -history-size 128M
create_keys
while [ "$(status floor)" -le 1 ]; do load 64 1 put >/dev/null; done
written=$(status applied)
use old
start_members 3
create_keys
write_until "$written" 64

say "$(nproc) CPUs, data on $(stat -f -c %T "$all"), $keys keys, values of 256 bytes, 64 requests at a time"
for what in put get mixed; do
    compare $what
done
for which in old new; do
    use $which
    say "own memory of the $which members, MB:$(each_member own_megabytes)"
done
compare_pages 1000 1
compare_pages 100000 64
catch_up
