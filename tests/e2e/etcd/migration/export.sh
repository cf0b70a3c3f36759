#!/usr/bin/env bash
# Snapshots in etcd's format: the way back to a real etcd by the manual's commands, and the way
# from there to raftd again. Arguments select cases of export.py.
# TAKEOVER_ETCD=PROGRAM tests another release of etcd, with the etcdutl beside it.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl
need_modules grpc
begin 17
use_memory

export PATH=${raftd%/*}:${TAKEOVER_ETCD:+${TAKEOVER_ETCD%/*}:}$PATH
export RETURN_CONVERT RETURN_RESTORE
RETURN_CONVERT=$(named_example return-convert)
RETURN_RESTORE=$(named_example return-restore)
command -v etcdutl >/dev/null || RETURN_RESTORE=${RETURN_RESTORE/etcdutl/etcdctl} # etcd 3.4
PROGRAM=$raftd PORT=$(port 1) PEER_PORT=$(peer_port 1) UNUSED_PORT=$(peer_port 2) SHORT=$short run_cases export.py "$@"
finish
