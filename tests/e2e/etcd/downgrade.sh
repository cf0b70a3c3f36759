#!/usr/bin/env bash
# Release 0.5.0 starts on a directory with the marker, and its own directories keep their rules.
. "$(dirname "$0")/servers.sh"
has_release 0.5.0 || skip "the git history has no release 0.5.0"
need_programs etcd etcdctl
begin 22
build_release 0.5.0
current=$raftd old=$(realpath "$build/released/0.5.0/raftd")
use_memory
cd "$dir" || exit 1
export ETCD_ELECTION_TIMEOUT=300 ETCD_HEARTBEAT_INTERVAL=30

serves() { # WHAT PROGRAM VALUE: and writes the value 1
    raftd=$2 as_etcd 1
    await 1
    equals "$1" "$3" "$(value_at 1 a)"
    at 1 put a 1 >/dev/null
    stop 1
}

begin_with_etcd() {
    wipe 1
    real_etcd 1
    eventually "etcd accepts a write" 20 at 1 put a etcd
    stop 1
}

serves "a new directory" "$current" ""
serves "0.5.0 accepts its marker" "$old" 1
raftd=$old as_etcd 1
await 1
curl -sf -m "$patience" -o backup "$(url 1)/backup"
stop 1
serves "the data survives another upgrade" "$current" 1
rm -r m1/member
serves "after which the marker applies again" "$current" ""

begin_with_etcd
serves "a takeover" "$current" etcd
serves "0.5.0 accepts its marker" "$old" 1
rm -r m1/member
serves "member is deleted, as 0.5.0 advises" "$old" 1
serves "which is no reset after an upgrade" "$current" 1

begin_with_etcd
serves "a takeover by 0.5.0" "$old" etcd
serves "is upgraded" "$current" 1
check "without a marker" [ ! -e m1/member/snap/raftd-marker ]
rm -r m1/member
serves "and deleting member is no reset" "$current" 1

wipe 1
serves "a new directory of 0.5.0" "$old" ""
serves "is upgraded" "$current" 1
check "without a marker" [ ! -e m1/member ]

raftd=$old restore 1
serves "a restored directory of 0.5.0" "$old" 1
serves "is upgraded" "$current" 1
check "without a marker" [ ! -e m1/member ]
finish
