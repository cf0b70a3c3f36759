#!/usr/bin/env bash
# Small writes with large responses: each client that reads gets its response, and those that do not
# read hold no more than -max-request-memory. RAFTD_TEST_MEGABYTES=256 is the full size.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 0
use_memory
export RAFTD_TEST_MEGABYTES=${RAFTD_TEST_MEGABYTES:-16} SANITIZED=$sanitized
export RAFTD_MAX_REQUEST_MEMORY=${RAFTD_TEST_MEGABYTES}M RAFTD_ELECTION_TIMEOUT=10000

start_cluster 2
run_cases write_responses.py "$@"
finish
