#!/usr/bin/env bash
# Two members on encrypted links of 1 Mbit/s. A frame that needs several election timeouts causes no
# election, in either direction. A member that waits for its first snapshot forwards writes.
. "$(dirname "$0")/../lib.sh"
begin 23
use_memory
(umask 077 && echo "the secret of this cluster" >"$dir/secret")
options=(-bind 127.0.0.3 -secret "$dir/secret" -log-max-entries 100)

follower_has() {
    curl -s -m "$patience" "localhost:$(port 2)/db/$1?stale" | cmp -s - "$dir/value"
}

# forward_put KEY: etcd's Put of standard input, at member 2.
forward_put() {
    echo "{\"key\":\"$(printf %s "$1" | base64)\",\"value\":\"$(base64 -w 0)\"}" >"$dir/request"
    http POST 2 /v3/kv/put --data-binary @"$dir/request"
}

for n in 1 2; do
    link_to "$(peer_port $n)" 125000
    link_to "$(port $n)" 1e9
done
noise 280000 >"$dir/value"
start 1 "${options[@]}"
eventually "member 1 is ready" 10 ready 1
answers PUT 1 /db/first 201 --data-binary @"$dir/value"
equals "more writes follow" 200 "$(put_many 1 small 1 200)"
eventually "the log is compacted" 10 begins_behind 1 10
term=$(term_of 1)

start 2 "${options[@]}" -join "localhost:$(port 1)"
eventually "member 2 receives a snapshot" 10 grep -qs "snapshot transfer begins" "$dir/node.2.log"
forward_put early <<<"before any configuration"
equals "and answers a forwarded write meanwhile" 200 "$status"
equals "without dropping the leader's connection" 0 "$(grep -c "connection dropped" "$dir/node.2.log")"
eventually "both have a vote" 20 has_voters "$(port 1)" 2
check "the snapshot has arrived" follower_has first

noise 800000 >"$dir/value" # it takes longer than the timeout of a request
answers PUT 1 /db/plain 201 --data-binary @"$dir/value"
eventually "the follower has it" 10 follower_has plain
equals "and the leader is the same" "$term" "$(term_of 1)"

noise 280000 >"$dir/value"
forward_put forwarded <"$dir/value"
eventually "a large value is forwarded and replicated" 10 follower_has forwarded
answers DELETE 1 /db/plain 204
equals "and the leader is the same" "$term" "$(term_of 1)"
finish
