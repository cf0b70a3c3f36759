#!/usr/bin/env bash
# A real etcd and three members get the same random requests, and must give the same answers and
# events. SEED=N chooses other requests.
. "$(dirname "$0")/lib.sh"
need_programs etcd $python
begin 14
use_memory
start_cluster 3
start_etcd

count=3000
[ -z "$short" ] || count=1000
check "raftd answers as $(etcd --version | head -n 1) does, with SEED=$SEED" timeout $((60 * slow)) \
    $python "$top/tests/e2e/etcd/compare.py" "$SEED" $count "$(port 9)" "$(port 1)" "$(port 2)" "$(port 3)"
finish
