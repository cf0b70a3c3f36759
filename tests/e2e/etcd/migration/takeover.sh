#!/usr/bin/env bash
# "raftd etcd" takes over the data directory of a real etcd. Arguments select cases of takeover.py.
# TAKEOVER_ETCD=PROGRAM tests another release of etcd.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl
need_modules grpc
begin 17
small_address_space
use_memory

PROGRAM=$raftd PORT=$(port 1) PEER_PORT=$(peer_port 1) UNUSED_PORT=$(peer_port 2) SHORT=$short run_cases takeover.py "$@"
finish
