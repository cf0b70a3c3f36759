#!/usr/bin/env bash
# A member behind a slow link that needs a snapshot, under load (CATALOGUE D5): it gets one, though
# it is killed during the transfer, and catches up; the leader stays.
. "$(dirname "$0")/../lib.sh"
begin 21
speed=${RAFTD_TEST_SPEED:-262144} # bytes a second
limits=(-log-max-entries 1000 -log-max-size 1M -election-timeout 1000) # so long that a busy machine loses no leader

times() {
    grep -c "$1" "$dir/node.3.log"
}
# fill LAST: writes a store of that many KB.
fill() {
    noise 1000 >"$dir/value"
    equals "$1 writes are taken" "$1" "$(put_many 1 fill 1 "$1" "$dir/value")"
}

link_to "$(peer_port 3)" "$speed"
link_to "$(port 3)" 1e9
start 1 "${limits[@]}"
eventually "member 1 is ready" 10 ready 1
start 2 "${limits[@]}" -join "localhost:$(port 1)"
eventually "member 2 is ready" 10 ready 2
start 3 "${limits[@]}" -bind 127.0.0.3 -join "localhost:$(port 1)"
eventually "member 3 is ready" 20 ready 3
eventually "all have a vote" 20 has_voters "$(port 1)" 3

last=$(applied_of 1)
kill9 3
fill 3000
eventually "the log does not reach back to what it has" 20 begins_behind 1 $((last + 1))
term=$(number_of 1 term)
link_helpers=("${helpers[@]}")
helpers=()
start_writer load 1
start 3 "${limits[@]}" -bind 127.0.0.3
eventually "it receives a snapshot" 30 has_incoming 3 1000000
kill9 3
start 3 "${limits[@]}" -bind 127.0.0.3
eventually "it has caught up with what was there then" 60 has_applied 3 "$(number_of 1 applied)"
stop_writers
eventually "and with all" 20 has_applied 3 "$(number_of 1 applied)"
leaders=$(($(number_of 1 term) - term)) # that came meanwhile, if the machine was very busy
check "it was sent one snapshot" [ "$(times "snapshot transfer begins: from")" -le $((1 + leaders)) ]
matches "and went on with it after its restart" "snapshot transfer continues: index=[0-9]+ bytes=[1-9][0-9]{5,} of" "$(cat "$dir/node.3.log")"
check "it caused at most one election: $leaders" [ "$leaders" -le 1 ]
every_acked_is_found_everywhere

# The leader is stopped during the transfer: the next leader's snapshot has another index, so a
# second one is sent, but no third.
kill_until_missed 3
for _ in 1 2 3 4; do fill 3000; done # more than the log keeps after a snapshot transfer
start 3 "${limits[@]}" -bind 127.0.0.3
eventually "it receives another snapshot" 30 has_incoming 3 500000
kill -STOP "${pids[1]}"
eventually "another leads" 20 leads "$(port 2)"
check "writes go on" write_until after-the-change yes 2
eventually "it has caught up with the new leader" 90 test_value 3 after-the-change yes
kill -CONT "${pids[1]}"
eventually "so has the old leader" 30 test_value 1 after-the-change yes
check "so has it all" test_value 3 after-the-change yes
leaders=$(($(number_of 1 term) - term))
received=$(times "snapshot transfer begins: from")
check "not more than one snapshot from each leader: $received" [ "$received" -le $((2 + leaders)) ]
helpers=("${link_helpers[@]}")
finish
