#!/usr/bin/env bash
# A member's own memory stays below 128 MB while many keys are deleted, revoked, undone or restored
# under watches, and while it answers with many keys. RAFTD_TEST_MEGABYTES=1000 is the full size.
# Arguments choose among the cases of memory.py.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
[ -z "$sanitized" ] || skip "a sanitizer keeps freed memory"
begin 17
export RAFTD_TEST_MEGABYTES=${RAFTD_TEST_MEGABYTES:-100}
export SLOW=$((slow * (1 + RAFTD_TEST_MEGABYTES / 200)))
export RAFTD_ELECTION_TIMEOUT=10000 RAFTD_HISTORY_SIZE=$((8 * RAFTD_TEST_MEGABYTES))M

start_cluster 2
run_cases memory.py "$@"
finish
