#!/usr/bin/env bash
# With the default of -max-request-memory, many large requests at once take less than 400 MB,
# and slow uploads do not hold up ordinary requests.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
[ -z "$sanitized" ] || skip "a sanitizer keeps freed memory"
begin 0
export SLOW=$((slow * 3)) RAFTD_MAX_TXN_OPS=1000 RAFTD_ELECTION_TIMEOUT=10000 RAFTD_HISTORY_SIZE=16M

start_cluster 1
run_cases request_load.py "$@"
finish
