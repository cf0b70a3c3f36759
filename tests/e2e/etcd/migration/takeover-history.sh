#!/usr/bin/env bash
# "raftd etcd" imports the uncompacted revisions of a real etcd. Arguments select cases of
# takeover_history.py. TAKEOVER_ETCD=PROGRAM tests another release of etcd.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl
need_modules grpc
begin 18
use_memory

if may_mount; then
    small_disk "$dir/small" 100
else
    skip_part "a small disk needs root and namespaces"
fi
PROGRAM=$raftd RAFTCTL=${raftd%/*}/raftctl PORT=$(port 1) PEER_PORT=$(peer_port 1) SECOND_PORT=$(port 2) \
    UNUSED_PORT=$(peer_port 2) SHORT=$short run_cases takeover_history.py "$@"
finish
