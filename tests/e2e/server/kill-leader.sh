#!/usr/bin/env bash
# kill -9 of the leader, again and again, under load: the others do not wait for their election
# timeout, no acknowledged write is lost, and the killed member returns without deposing the new
# leader. scripts/bench/scale.sh failover measures how long it takes.
. "$(dirname "$0")/../lib.sh"
begin 2
rounds=20
[ -z "$short" ] || rounds=4

# So long that no machine is slow enough to need it for an election.
export RAFTD_ELECTION_TIMEOUT=10000
start_cluster 3
start_writer a 1 2 3
start_writer b 3 2 1

waited=0 times=
for round in $(seq $rounds); do
    wait_for "$patience" more_acked_than $(($(acked) + 1)) || not_ok "round $round: no load"
    wait_for "$patience" has_leader || not_ok "round $round: no leader"
    killed=$(leader) || break
    survivors=()
    for n in 1 2 3; do
        [ $n = "$killed" ] || survivors+=("$n")
    done
    kill9 "$killed"
    killed_at=$(now_ms)
    write_until "round-$round" "$round" "${survivors[@]}" || not_ok "round $round: no write in time"
    took=$(($(now_ms) - killed_at))
    times="$times $took"
    [ $took -lt $((RAFTD_ELECTION_TIMEOUT - 1000)) ] || waited=$((waited + 1))
    term=$(term_of "${survivors[0]}")
    start "$killed"
    wait_for "$patience" ready "$killed" || not_ok "round $round: member $killed is not back"
    [ "$term" = "$(term_of "${survivors[0]}")" ] || not_ok "round $round: the returning member $killed changed the term"
done
# A follower that learns late of the closed connection refuses its vote, which may cost a timeout.
check "few failovers waited for the election timeout (ms:$times)" [ $waited -le $((rounds / 4)) ]
stop_writers

for n in 1 2 3; do
    eventually "member $n is ready" 10 ready $n
done
for round in $(seq $rounds); do
    found=$(curl -sS "localhost:$(port 1)/db/round-$round")
    [ "$found" = "$round" ] || not_ok "the write of round $round is lost: '$found'"
done
every_acked_is_found_everywhere

for n in 1 2 3; do kill9 $n; done
start 1 -election-timeout 300
gives_a_lower_bound() {
    http GET 1 /db/round-1 -H 'Accept: application/json'
    [[ $(header Raftd-Reason) == '1 of 3 voters'*' for at least '[1-9]* && $body == *'null,"unheard_ms":'[1-9]* ]]
}
eventually "a member that cannot date a failure gives a lower bound" 10 gives_a_lower_bound
finish
