#!/usr/bin/env bash
# An entry that needs several election timeouts to cross its link costs no election, and reaches a
# member that was killed in the middle of it.
. "$(dirname "$0")/../lib.sh"
begin 22
use_memory
export RAFTD_ELECTION_TIMEOUT=2000
megabytes=6 # and the link takes one a second

# lines PREFIX
lines() {
    local i
    for ((i = 0; i < megabytes; i++)); do
        noise 1000000 "$1$i" >"$dir/last-value"
        echo "{\"key\":\"$1$i\",\"value_base64\":\"$(base64 -w 0 "$dir/last-value")\"}"
    done
}

has_last_value() {
    curl -s -m "$patience" "127.0.0.3:$(port 2)/db/$1$((megabytes - 1))?stale" |
        cmp -s - "$dir/last-value"
}

has_received() {
    curl -s -m "$patience" "127.0.0.3:$(port 2)/metrics" |
        awk -v least="$1" '/^etcd_network_peer_received_bytes_total/ { sum += $NF } END { exit sum < least }'
}

link_to "$(peer_port 2)" 1000000
link_to "$(port 2)" 1e9
start 1
eventually "member 1 is ready" 10 ready 1
start 2 -bind 127.0.0.3 -join "localhost:$(port 1)"
eventually "both have a vote" 20 has_voters "$(port 1)" 2

term=$(term_of 1)
post_lines 1 /txn < <(lines a/)
matches "the transaction is taken" '^(200|504)$' "$status" # a busy machine may miss its deadline
eventually "the follower has it" 20 has_last_value a/
equals "and the leader is the same" "$term" "$(term_of 1)"

lines b/ >"$dir/second"
curl -s -m "$patience" -o /dev/null --data-binary @"$dir/second" "localhost:$(port 1)/txn" &
helpers+=($!)
eventually "a part of the next one has come" 20 has_received $(((megabytes + 1) * 1000000))
kill9 2
start 2 -bind 127.0.0.3
eventually "the member gets all of it after its restart" 30 has_last_value b/
finish
