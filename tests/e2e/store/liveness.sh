#!/usr/bin/env bash
# A member that needs a snapshot catches up without an operator once the obstacle is gone, and until
# then "raftctl status" names the obstacle and does not count the member. Each case is one obstacle.
# Each member has a small file system of its own, which needs root.
. "$(dirname "$0")/../lib.sh"
begin 13

export RAFTD_LOG_MAX_SIZE=4M RAFTD_HISTORY_SIZE=1M
keys=120 # of 250 KB: a snapshot has 29 MiB

ctl() {
    "$build/raftctl" -servers "localhost:$(port 1),localhost:$(port 2)" "$@" 2>&1
}
status_matches() {
    [[ $(ctl status) =~ $1 ]]
}

# leave_no_space_for_snapshot N: a snapshot needs 37 MiB. A log of 18 MiB has 2 MiB of entries or
# more, so the disk stays too full even if the log returns all of its free pages later.
leave_no_space_for_snapshot() {
    eventually "the log of member $1 has returned its free pages" 5 log_shrinks_to "$1" 18 20000
}

# Member 1 leads, and member 3 is down and needs a snapshot. The cluster is new, because stores that
# have free pages would return them to a full disk.
start_with_member_3_behind() {
    local n
    for n in 1 2 3; do
        start $n -name n$n -cluster "localhost:$(port 1),localhost:$(port 2),localhost:$(port 3)"
    done
    eventually "all have a vote" 20 has_voters "$(port 1)" 3
    ctl members lead n1 -yes >/dev/null
    eventually "member 1 leads" 10 leads_now 1
    kill_until_missed 3
    equals "the keys are written" $keys "$(put_many 1 key 1 $keys "$dir/value")"
    for n in 1 2; do
        eventually "member $n has compacted its log" 10 begins_behind $n 20
    done
}

remove_cluster() {
    local n
    for n in 1 2 3; do
        kill9 $n
        rm -r "$dir/node.$n"/*
    done
}

# expect_obstacle REGEX: starts member 3, which cannot catch up for that reason.
expect_obstacle() {
    start 3 -name n3
    eventually "status names the obstacle, and does not count member 3" 20 \
        status_matches "$1.*can lose 0 more members; n3 [a-z ]+, and does not count"
}

expect_repair() {
    eventually "status counts member 3 again" 30 status_matches 'can lose 1 more member$'
    answers PUT 1 /db/repaired 201 -L -d yes
    eventually "member 3 has caught up" 10 test_value 3 repaired yes
    eventually "no member reports a critical condition" 10 has_no_critical_condition
}
has_no_critical_condition() {
    local report
    report=$(ctl status) && [[ $report != *critical:* ]]
}

delete_most_keys() {
    seq -f "url = localhost:$(port 1)/db/key-%g" 21 "$keys" | curl -sfL -X DELETE -K - || not_ok "the keys are deleted"
}

only_the_leader_lacks_space() {
    leave_no_space_for_snapshot 1
    start 3 -name n3
    eventually "leadership goes to the member with space" 20 leads_now 2
}

no_up_to_date_voter_has_space() {
    local term
    leave_no_space_for_snapshot 1
    leave_no_space_for_snapshot 2
    term=$(term_of 1)
    expect_obstacle 'n3 cannot catch up, because .* lacks the 37 MiB of disk space.*snapshot_fails'
    matches "the last up-to-date follower cannot be removed" 'not a majority.*snapshot' "$(ctl members remove n2 -yes)"
    sleep 2 # time for a transfer that would not help
    equals "the leader stays" "$term" "$(term_of 1)"
    free_disk 2
}

the_receiver_gets_space() {
    fill_disk 3 25000
    expect_obstacle 'n3: no space on the disk for a snapshot'
    free_disk 3
}

the_file_fits_after_deletions() {
    fill_disk 3 30000
    expect_obstacle 'n3: no space on the disk for a snapshot'
    delete_most_keys
}

the_new_store_fits_after_deletions() {
    fill_disk 3 45000
    expect_obstacle 'n3: no space on the disk for a snapshot'
    delete_most_keys
}

noise 250000 >"$dir/value"
for n in 1 2 3; do small_disk "$dir/node.$n" 200; done
for obstacle in ${ONLY_CASE:-only_the_leader_lacks_space no_up_to_date_voter_has_space the_receiver_gets_space \
    the_file_fits_after_deletions the_new_store_fits_after_deletions}; do
    say "# $obstacle"
    start_with_member_3_behind
    $obstacle
    expect_repair
    remove_cluster
done
finish
