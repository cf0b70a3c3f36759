#!/usr/bin/env bash
# Requests of both APIs in the log and in /metrics: a line for each with -trace, slow ones with
# where their time went, and who has deleted, undone, restored or compacted.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 16
real_clock
use_memory
shim=$build/tests/e2e/tools/iofault.so
[ -e "$shim" ] || skip "$shim is not built"
# A sanitizer's runtime and a preloaded library do not go together.
[ -z "$sanitized" ] || shim=

export RAFTD_TRACE=1 RAFTD_LOG_FORMAT=json RAFTD_MAX_VALUE_SIZE=16M
export RAFTD_ELECTION_TIMEOUT=10000 # the leader stays while the cases hold it or its followers up

start_shimmed() { # N PATH [OPTION...]
    : >"$dir/rules.$(port "$1")"
    LD_PRELOAD=$shim IOF_PATH=$2 IOF_RULES=$dir/rules.$(port "$1") start "$1" "${@:3}"
    ln -s "node.$1.log" "$dir/log.$(port "$1")"
}

start_shimmed 1 "$dir/node.1"
eventually "member 1 is ready" 10 ready 1
for n in 2 3; do
    start_shimmed $n "$dir/node.$n" -join "localhost:$(port 1)"
    eventually "member $n is ready" 10 ready $n
done
eventually "all have a vote" 10 has_voters "$(port 1)" 3

run_cases slow.py each_request_has_one_line_and_counts_once streams_and_other_calls_have_lines \
    a_frozen_majority_is_named a_slow_request_is_logged_and_a_wait_is_not a_client_that_gives_up_is_counted \
    a_leader_that_does_not_answer_is_named every_member_logs_who_deleted_undid_compacted_and_restored \
    a_deletion_is_logged_although_its_client_has_gone
[ -z "$shim" ] || run_cases slow.py a_hung_disk_is_named
for n in 1 2 3; do kill9 $n; done

add_user web write
start_shimmed 4 "$dir/node.4/kv" -threads 2 -slow-request 0 -users "$dir/users"
eventually "a member with users is ready" 10 ready 4
TOKEN=$(token web)
export TOKEN
run_cases slow.py a_slow_reader_is_named a_slow_sender_and_the_wait_for_a_thread_are_named \
    the_user_is_named_but_no_token_and_no_value
[ -z "$shim" ] || run_cases slow.py a_hung_store_is_named
greps_nothing "with -slow-request 0 none of this is logged as slow" 'slow request' "$dir/node.4.log"
finish
