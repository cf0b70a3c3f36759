#!/usr/bin/env bash
# The flight recorder (-record) with three real members under load that are killed, paused, replaced
# and restarted. raftd replay must reach the same states from each recording, bit by bit.
. "$(dirname "$0")/../lib.sh"
begin 29
unset RAFTD_ELECTION_TIMEOUT
rounds=4
[ -z "$short" ] || rounds=2

# The file of member 1 is small, so that it is rotated; the others contain everything since the last
# start.
recorded() {
    local n=$1 size=64MB
    shift
    [ "$n" != 1 ] || size=128KB
    start "$n" -record "$dir/flight.$n" -record-size $size "$@"
}

# replays N FILE: whether all states are as recorded; the report is in $dir/story.N.
replays() {
    "$raftd" replay "$2" >"$dir/story.$1" 2>&1 && return
    tail -n 5 "$dir/story.$1"
    return 1
}

inputs_of() {
    sed -n 's/.* as recorded: \([0-9]*\) inputs .*/\1/p' "$dir/story.$1"
}

check "raftd -check accepts a recording in a data directory that the start makes" \
    "$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" -record "$dir/new/flight" "$dir/new"
recorded 1
eventually "member 1 is ready" 60 ready 1
for n in 2 3; do
    recorded $n -join "localhost:$(port 1)"
    eventually "member $n is ready" 60 ready $n
done
eventually "all have a vote" 60 has_voters "$(port 1)" 3
start_writer a 1 2 3
start_writer b 3 1 2

for round in $(seq $rounds); do
    n=$((round % 3 + 1)) other=$(((round + 1) % 3 + 1))
    kill -STOP "${pids[$other]}"
    kill9 $n
    sleep 0.5
    kill -CONT "${pids[$other]}"
    recorded $n
    wait_for $((60 * slow)) ready $n || not_ok "round $round: member $n is not back"
    wait_for $((60 * slow)) has_leader || not_ok "round $round: no leader"
done
# More writes until the file is full.
fills() {
    put_many 1 many 1 500 >/dev/null
    [ -s "$dir/flight.1.1" ]
}
eventually "a full file is rotated" 120 fills
eventually "there was enough load" 20 more_acked_than 20
stop_writers
for n in 1 2 3; do
    stop $n
    equals "member $n stops in an orderly way" 0 "$exit_status"
done

for n in 1 2 3; do
    check "the recording of member $n is replayed to the same states" replays $n "$dir/flight.$n"
    check "with enough inputs: $(inputs_of $n)" [ "$(inputs_of $n)" -gt 100 ]
    [ $n = 1 ] || matches "the report has its elections" "entering (leader|follower) state" "$(cat "$dir/story.$n")"
done
check "the older file can be replayed alone" replays 1 "$dir/flight.1.1"
rm "$dir/flight.1.1"
check "and the newer one, too" replays 1 "$dir/flight.1"

truncate -s -100 "$dir/flight.2"
check "a truncated recording is replayed up to its end" replays 2 "$dir/flight.2"
matches "and the report mentions that" "not a complete block" "$(cat "$dir/story.2")"
"$raftd" replay "$0" >"$dir/answer" 2>&1
equals "another file is refused" 1 $?
"$raftd" -p "$(port 9)" -record "$0" "$dir/node.9" >"$dir/answer" 2>&1
equals "and is not written to" 1 $?
matches "with a reason" "is not a recording" "$(cat "$dir/answer")"
finish
