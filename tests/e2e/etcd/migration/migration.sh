#!/usr/bin/env bash
# A cluster of real etcd members becomes a raftd cluster by restarts. Arguments select cases of
# migration.py. TAKEOVER_ETCD=PROGRAM tests another release of etcd. STRIDE=N is the most file
# operations between two points at which a member is killed.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl
need_modules grpc
begin 17
use_memory
unset RAFTD_ELECTION_TIMEOUT
[ -z "$sanitized" ] || skip_part "kills between file operations need a build without sanitizers"

export PROGRAM=$raftd BASE_PORT=$base SHORT=$short SANITIZED=$sanitized IOFAULT=${raftd%/*}/tests/e2e/tools/iofault.so
ABANDON=$(example 'Abandoning a takeover') run_cases migration.py "$@"
finish
