#!/usr/bin/env bash
# etcd's API while members hang, stop, die and hand over the lead; a short log, and a full store.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 11
use_memory

# restart N...
restart() {
    local n
    for n; do start "$n"; done
    for n in 1 2 3; do eventually "member $n is ready" 10 ready $n; done
}

hands_over() {
    local n
    n=$(leader) && http POST "$n" /cluster/leader && [ "$status" = 200 ]
}

start 4 -log-max-entries 200 -max-db-size $((16 << 20)) -idle-timeout 2000
eventually "a member alone is ready" 10 ready 4
run_cases faults.py a_watch_is_cancelled_below_the_compact_revision_and_not_below_the_log streams_outlast_the_idle_timeout \
    a_full_store_raises_an_alarm_until_keys_are_deleted
stop 4
equals "it stops in an orderly way" 0 "$exit_status"

start_cluster 3
run_cases faults.py a_new_cluster_is_watched_from_its_first_revision a_restore_brings_leases_back_and_cancels_watches \
    a_new_leader_gives_a_lease_its_full_time a_write_for_a_hanging_leader_is_unknown_and_not_repeated \
    a_member_without_a_leader_serves_only_what_needs_none
for name in an_orderly_stop_ends_the_streams calls_during_a_stop_fail_with_the_error_of_etcd; do
    n=$(wait_for "$patience" leader)
    run_cases faults.py $name
    eventually "member $n has stopped" 10 ended "$n"
    equals "in an orderly way" 0 "$exit_status"
    restart "$n"
done

run_cases faults.py keys_are_written_before_a_restart
for n in 1 2 3; do
    check "member $n has it" test_value $n leased x
done
for n in 1 2 3; do stop $n; done
export RAFTD_ELECTION_TIMEOUT=1000
restart 1 2 3
run_cases faults.py a_restart_keeps_leases_and_the_latest_change a_restart_keeps_the_changes_of_single_keys
n=$(wait_for "$patience" leader)
run_cases faults.py streams_that_need_a_leader_survive_a_short_election
kill9 "$n"
restart "$n"

start_cases faults.py writes_through_any_member_are_applied_at_most_once
rounds=4
[ -z "$short" ] || rounds=2
for ((round = 0; round < rounds; round++)); do
    for fault in hands_over kill9 hands_over stop; do
        eventually "writes are acknowledged" 10 more_acked_than $(($(acked) + 50))
        if [ $fault = hands_over ]; then
            eventually "the leader hands over" 10 hands_over
        else
            n=$(wait_for "$patience" leader)
            $fault "$n"
            restart "$n"
        fi
    done
done
touch "$dir/enough"
await_cases
finish
