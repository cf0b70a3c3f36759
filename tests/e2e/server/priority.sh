#!/usr/bin/env bash
# -leader-priority under load. tests/sim/test_peer_review.c has the timing and a flapping member.
. "$(dirname "$0")/../lib.sh"
begin 22
use_memory

start 1 -leader-priority 0
eventually "the only voter leads with priority 0" 10 ready 1
start_writer a 1 2 3
start 2 -join "localhost:$(port 1)"
eventually "a voter with the default priority takes over" 20 leads_now 2
look 1 /events
matches "the event names the cause" '"cause":"priority"' "$body"

answers POST 2 /cluster/leader 200 -d "$(number_of 2 id)"
start 3 -join "localhost:$(port 2)" -leader-priority 100
eventually "the preferred member is ready" 10 ready 3
sleep 8
check "a leader that the operator has confirmed stays" leads_now 2
look 2 /cluster
matches "the leader lists priorities and round trips" \
    '"leader_priority":0,.*"round_trip_us":[1-9].*"leader_priority":50,.*"leader_priority":100,' "$body"
stop 2
eventually "a stopping leader hands over to the preferred member" 10 leads_now 3
equals "leadership has not passed through member 1" 1 "$(grep -c 'entering leader state' "$dir/node.1.log")"

start 2
answers POST 3 /cluster/leader 200 -d "$(number_of 1 id)"
sleep 8
check "a leader that the operator has chosen stays" leads_now 1
kill9 1
eventually "priorities apply again after the next election" 20 leads_now 3

start 1 -leader-priority 0
eventually "member 1 is back" 10 ready 1
shows_wait() {
    if leads_now 3; then
        stop 3
        start 3 -leader-priority 100
    fi
    [[ $("$build/raftctl" -servers "localhost:$(port 2)" status) = *" 100 (leads in "[1-5]" s)"* ]]
}
eventually "status shows the wait of the preferred member after its restart" 30 shows_wait
stop_writers
every_acked_is_found_everywhere
finish
