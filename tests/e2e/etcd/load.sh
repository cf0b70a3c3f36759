#!/usr/bin/env bash
# The loads of scripts/bench/etcd.sh, small and on one member. Their generator checks each answer,
# so this also tests lists at one revision beside updates, and watches with previous values.
. "$(dirname "$0")/lib.sh"
begin 34
use_memory
start_cluster 1

# errors_of MODE [OPTION...]
errors_of() {
    "${raftd%/*}/tests/bench/etcd_load" "$(port 1)" "$1" keys=3000 value=600 calls=8 seconds=1 "${@:2}" | cut -d ' ' -f 6
}

matches "a read of a key that is missing is an error" '^[1-9]' "$(errors_of get)"
equals "the keys are written" 0 "$(errors_of fill)"
equals "and read" 0 "$(errors_of get)"
matches "a page with another count is an error" '^[1-9]' "$(errors_of list keys=3001)"

errors_of update watches=64 >"$dir/errors" &
helpers+=($!)
equals "each page of a list beside updates has its keys and its count" 0 "$(errors_of list calls=2)"
wait $!
equals "each update holds, and has one event" 0 "$(<"$dir/errors")"
equals "keys are written under a lease" 0 "$(errors_of put lease=1)"
matches "the baseline without a server makes writes" '^[1-9][0-9]*\.[0-9]* .* 0$' \
    "$("${raftd%/*}/tests/bench/bare_write" "$dir" 1)"
finish
