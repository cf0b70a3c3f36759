#!/usr/bin/env bash
# -max-request-memory with its least value: large requests of both APIs take turns or are refused,
# and small ones go on.
. "$(dirname "$0")/lib.sh"
need_modules grpc
begin 0
use_memory
export RAFTD_MAX_REQUEST_MEMORY=1M RAFTD_MAX_TXN_OPS=16000 RAFTD_ELECTION_TIMEOUT=10000 RAFTCTL=$build/raftctl
# With the thread sanitizer, a member cannot apply that many puts before the request times out.
! grep -q __tsan_init "$raftd" || RAFTD_MAX_TXN_OPS=2000

start_cluster 2
run_cases request_memory.py "$@"
finish
