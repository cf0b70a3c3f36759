#!/usr/bin/env bash
# What raftctl status reports at each stage of the takeover of an etcd cluster.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl jq
begin 19
use_memory
cd "$dir" || exit 1

status_of() { "${raftd%/*}/raftctl" -servers "$1" status "${@:2}" 2>&1; } # SERVERS OPTION...
says() { [[ $(ctl 1 status) =~ $1 ]]; }
restart="restart m3 as raftd with its usual flags"

! may_mount || small_disk m1 300
for n in 1 2 3; do real_etcd $n "$(listing_of 1 2 3)" --election-timeout=500; done
eventually "etcd accepts a write" 20 at 1 put a etcd

kill9 1
as_etcd 1
eventually "the first member waits" 20 reports_condition 1 takeover_waiting
waiting='^m1 at [0-9.:]+ has not joined.*critical: m1: waiting until .*\[takeover_waiting\].*not taken over from etcd'
matches "status shows its condition" "$waiting" "$(ctl 1 status)"
matches "also among servers that run etcd" "$waiting" "$(status_of "$(url 2),$(url 1),$(url 3)")"
answers GET 1 /user 503 # etcd may have enabled authentication
native 4 -join "127.0.0.1:$(port 5)" -join-timeout 1h
eventually "another server waits to join" 20 curl -sf -m "$patience" "$(url 4)/livez"
equals "-json has both" '[false,["m4"],["m1","takeover_waiting"]]' "$(status_of "$(url 4),$(url 1)" -json |
    jq -c '[.writable, (.joining[].status | [.name, .conditions[].code])]')"

if may_mount; then
    fallocate -l $(($(df -m --output=avail m1 | tail -n 1) - 16))M m1/filler
    noise 1000000 >value
    put_value() { at 2 put "$1" <value; }
    for n in {1..8}; do eventually "etcd grows meanwhile" 20 put_value "large$n"; done
    check "and commits its database" at 2 defrag
fi
# A long message is truncated, so such a member comes first, whatever its ID.
names_first() { says "127.0.0.1:$(peer_port "$1") \(m$1\) is down or unreachable; [0-9.:]+ runs etcd"; }
kill9 3
eventually "the condition first names a member whose peer port is unreachable" 20 names_first 3
real_etcd 3 "$(listing_of 1 2 3)" --election-timeout=500
eventually "etcd has a quorum again" 20 at 3 put a etcd
kill9 2
eventually "also if that is the other member" 20 names_first 2
as_etcd 2
if may_mount; then
    eventually "the first member lacks space for the newer data" 20 says 'cannot take over: the data needs'
    eventually "so it does not count" 20 logs 2 'cannot take part'
    prints_nothing "and nobody fences etcd" find m?/member/snap -maxdepth 1 -name .touch
    rm m1/filler
fi
await 1 2
eventually "the member that still runs etcd needs a restart" 20 says "\[takeover_incomplete\].*$restart"
matches "a server that has not joined follows the members" 'MEMBER.*m4 at [0-9.:]+ has not joined.*can lose' \
    "$(status_of "$(url 3),$(url 4),$(url 1)")"
renamed=$(ctl 1 members -json | jq '.members[] | select(.name == "m2") | {id, name: "m3", client, peer}')
matches "its name is reserved" 'which has not joined yet' \
    "$(curl -sL -m "$patience" "$(url 1)/cluster/members" -H 'Content-Type: application/json' -d "$renamed")"
for n in 1 2 3 4; do kill9 $n; done
for n in 1 2; do as_etcd $n; done
await 1 2
eventually "also if it is stopped" 20 says "$restart"
check "which raises no condition" eval '! says takeover_incomplete'
as_etcd 3
eventually "the advice works" 20 says 'can lose 1 more member$'

kill9 3
eventually "a lost member is replaced" 20 ctl 1 members replace m3 "127.0.0.1:$(port 3)" -yes
eventually "which needs an empty directory" 20 says 'start m3 with an empty DATADIR.*--initial-cluster-state=existing'
rm -r m3
as_etcd 3 "$(listing_of 1 2 3)" --initial-cluster-state=existing
eventually "that advice works too" 20 says 'can lose 1 more member$'
finish
