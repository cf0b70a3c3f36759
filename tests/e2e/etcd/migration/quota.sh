#!/usr/bin/env bash
# Data that has filled the quota of a real etcd stays writable after a takeover with the same flags.
. "$(dirname "$0")/../lib.sh"
need_programs etcd
need_modules grpc
begin 18
use_memory

PROGRAM=$raftd PORT=$(port 1) PEER_PORT=$(peer_port 1) UNUSED_PORT=$(peer_port 2) SHORT=$short run_cases quota.py "$@"
finish
