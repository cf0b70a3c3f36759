#!/usr/bin/env bash
# etcdctl snapshot save and raftd convert on the bad day: without a quorum, and with a full disk.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl
begin 16
small_address_space
cd "$dir" || exit 1

value_in() { # FILE KEY
    "${raftd%/*}/raftctl" get -from "$1" "$2" 2>&1
}

saves() { # N FILE
    timeout "$patience" etcdctl --endpoints "$(url "$1")" snapshot save "$2" >save.out 2>&1
}

for n in 1 2 3; do as_etcd $n "$(listing_of 1 2 3)"; done
await 1 2 3
at 1 put k first >/dev/null
check "a member saves a snapshot" saves 2 with-quorum.db
equals "which has the acknowledged write" first "$(value_in with-quorum.db k)"
greps_nothing "and is not reported as outdated" 'without a quorum' node.2.log

kill9 1
kill9 3
check "the survivor saves a snapshot" saves 2 survivor.db
equals "with its data" first "$(value_in survivor.db k)"
eventually "and logs that it had no quorum" 5 logs 2 'snapshot taken without a quorum'
stop 2
as_etcd 2 "$(listing_of 1 2 3)"
eventually "the survivor saves a snapshot after a restart" 20 saves 2 restarted.db
equals "with the same data" first "$(value_in restarted.db k)"
stop 2
launch 2 "$raftd" -host 127.0.0.1 -port "$(port 2)" -peer-port "$(peer_port 2)" m2/raftd-data
eventually "the survivor starts under raftd's own name" 10 logs 2 'Listening at'
saves 2 native.db
matches "and then refuses a snapshot that may lack writes" 'no leader|timed out' "$(<save.out)"

# An empty snapshot would replace a good one in a backup job.
wipe 2
as_etcd 2 "$(listing_of 1 2 3)"
eventually "a wiped member listens" 10 curl -s -o /dev/null "$(url 2)/version"
timeout $((5 * slow)) etcdctl --endpoints "$(url 2)" snapshot save wiped.db >save.out 2>&1
check "but saves no snapshot" test ! -e wiped.db
wipe 2

# ---- full disks ----
may_mount || { skip_part "full disks need mounts" && finish; }
small_disk "$dir/m1" 128
as_etcd 1 "$(listing_of 1)"
await 1
for n in {1..12}; do noise 1000000 "$n" | at 1 put "large/$n"; done >/dev/null
check "a snapshot of 12 MB is saved" saves 1 large.db
ctl 1 backup large.dump >/dev/null
fallocate -l $(($(df --output=avail -B1 m1 | tail -n 1) - (14 << 20))) m1/filler
saves 1 full.db
check "a member without space for it saves no file" test ! -e full.db
matches "and reports an error" 'space' "$(cat save.out)"
rm m1/filler
check "it saves a snapshot when it has space again" saves 1 full.db

small_disk "$dir/small" 16
cp survivor.db small/out.db
matches "convert reports a full disk" 'small/out.db, which needs [0-9]+ bytes.*space.*status 1$' \
    "$("$raftd" convert large.dump small/out.db 2>&1; echo "status $?")"
check "and leaves the old snapshot" cmp survivor.db small/out.db
equals "and no other file" out.db "$(ls small)"
matches "on a terminal it shows its progress" $'writing the snapshot: [0-9]+%\r' \
    "$(script -qec "$(printf '%q ' "$raftd" convert large.dump out.db)" /dev/null)"
finish
