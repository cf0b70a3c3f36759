#!/usr/bin/env bash
# An arm64 member, emulated in a small address space, shares a cluster and files with native ones.
. "$(dirname "$0")/../lib.sh"
qemu=$(command -v qemu-aarch64 qemu-aarch64-static | head -n 1)
[ -n "$qemu" ] || skip "qemu-user is not installed"
[ -x "$build-arm64/raftd" ] || skip "scripts/test arm64 builds raftd for it"
begin 9
cd "$dir" || exit 1
printf '#!/bin/bash\nexec %q -R 16G -L %q %q "$@"\n' "$qemu" "$build-arm64"/{root,raftd} >arm
chmod +x arm
export RAFTD_MAX_DB_SIZE=1G RAFTD_LOG_MAX_ENTRIES=100

start_cluster 2
equals "native members take writes" 500 "$(put_many 1 native 1 500)"
eventually "and compact their log" 10 begins_behind 1 10
raftd=./arm start 3 -name arm -join "localhost:$(port 1)"
eventually "an arm64 member joins by a snapshot" 30 has_voters "$(port 1)" 3
hand_over() { http POST 1 /cluster/leader -L -d arm && leads_now 3; }
eventually "it becomes the leader" 10 hand_over
equals "it takes writes" 200 "$(put_many 3 arm 1 200)"
stores_agree() { look 3 /cluster && [ "$(grep -o '"map_agrees":true' <<<"$body" | wc -l)" = 3 ]; }
eventually "all stores have the same hash" 20 stores_agree
curl -sf -o backup "localhost:$(port 1)/backup"
for n in 1 2 3; do kill9 $n; done

check "arm64 restores a native backup" ./arm restore backup node.4
check "arm64 recovers a native directory" ./arm recover -force-new-cluster node.1
check "the arm64 member's directory is valid here" "$raftd" verify node.3
for n in 1 4; do
    start $n
    eventually "a native member serves directory $n" 10 test_value $n arm-200 arm-200
done
finish
