#!/usr/bin/env bash
# One user cannot take the workers or the connections from another, in either API.
# tests/front/test_worker_queue has the rules for workers.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 0
use_memory

add_user admin admin
add_user greedy write
add_user modest write
token admin >"$dir/admin.token"
# The descriptors leave 60 connections beside 11 workers.
(ulimit -n 194 && exec "$raftd" -p "$(port 1)" -peer-port "$(peer_port 1)" -threads 11 -users "$dir/users" \
    "$dir/node.1" >>"$dir/node.1.log" 2>&1 </dev/null) &
pids[1]=$!
eventually "the member is ready" 10 ready 1
ADMIN_TOKEN_FILE=$dir/admin.token RAFTCTL=$build/raftctl run_cases sharing.py "$@"
check "the log names the user and the address" grep -q 'WARN.* the user greedy has .* from 127.0.0.1' "$dir/node.1.log"
stop 1
equals "the member stops in an orderly way" 0 "$exit_status"
finish
