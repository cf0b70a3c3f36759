#!/usr/bin/env bash
# The services Lock and Election: beside a real etcd, against etcdctl, and while members go.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl
need_modules grpc
begin 35
use_memory
start_cluster 3
start_etcd
REAL_ETCD=$(port 9) ETCDCTL_ENDPOINTS=$(endpoints)
export REAL_ETCD ETCDCTL_ENDPOINTS

run_cases locks.py answers_and_errors_are_those_of_etcd waiters_at_all_members_win_in_their_order no_two_hold_a_lock \
    the_services_and_etcdctl_exclude_each_other a_waiter_that_leaves_or_runs_out_of_time_is_withdrawn \
    a_waiter_fails_when_its_lease_expires the_history_names_the_client waits_outlast_a_restore
run_cases locks.py hundreds_wait_without_a_thread

n=$(wait_for "$patience" leader)
run_cases locks.py waits_and_calls_outlast_the_death_of_the_leader
kill9 "$n"
start "$n"
eventually "member $n is back" 10 ready "$n"

run_cases locks.py a_member_that_stops_ends_its_waits_and_their_keys_keep_their_places
for n in 1 2 3; do
    stop $n
    equals "member $n stops in an orderly way" 0 "$exit_status"
done
finish
