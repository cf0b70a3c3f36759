#!/usr/bin/env bash
# The previous release shares a cluster and its directories with this one.
. "$(dirname "$0")/../servers.sh"
has_release "$last_release" || skip "the git history has no release $last_release"
need_programs etcdctl
begin 22
build_release "$last_release"
old=$(realpath "$build/released/$last_release/raftd")
use_memory
cd "$dir" || exit 1
export ETCD_ELECTION_TIMEOUT=300 ETCD_HEARTBEAT_INTERVAL=30

leads() { ETCDCTL_ENDPOINTS=$(url 1),$(url 2),$(url 3) etcdctl move-leader "$(id_of "$1" "$1")" &>/dev/null; }
raftd=$old as_etcd 1 "$(listing_of 1 2 3)"
for n in 2 3; do as_etcd $n "$(listing_of 1 2 3)"; done
await 1 2 3
for n in 1 2; do
    eventually "member $n leads" 20 leads $n
    eventually "the other release forwards a write to member $n" 20 at $((3 - n)) put a $n
done
stop 3
raftd=$old as_etcd 3 "$(listing_of 1 2 3)"
await 3
equals "the previous release serves a directory of this one" 2 "$(value_at 3 a)"
finish
