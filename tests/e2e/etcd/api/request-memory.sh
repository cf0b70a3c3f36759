#!/usr/bin/env bash
# -max-request-memory with its least value: large requests of both APIs take turns or are refused,
# and small ones go on.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 0
use_memory
export RAFTD_MAX_REQUEST_MEMORY=1M RAFTD_MAX_TXN_OPS=16000 RAFTD_ELECTION_TIMEOUT=10000 RAFTCTL=$build/raftctl

start_cluster 2
run_cases request_memory.py "$@"
finish
