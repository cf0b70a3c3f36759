#!/usr/bin/env bash
# A wiped or restored first member yields to its old cluster. An established cluster does not.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl
begin 20
use_memory
cd "$dir" || exit 1
(umask 077 && token members >secret)
export RAFTD_SECRET=secret RAFTD_ELECTION_TIMEOUT=1000

refuses() { # METHOD PATH [CURL-OPTION...]
    http "$1" 1 "${@:2}"
    matches "it refuses $1 $2" '^503 .*started without data' "$status $body"
}

began=$(now_ms)
native 1
await 1
check "a new cluster listens before it serves" [ $(($(now_ms) - began)) -ge 500 ]
stop 1
cp -a m1 copy
native 1
for n in 2 3; do native $n -join "$(url 1)"; done
await 2 3
check "the cluster accepts a write" write_until old 1 1
curl -sf -m "$patience" -o backup "$(url 1)/backup"

# ---- a copy from the time when the first member was alone ----

wipe 1
check "the others continue" write_until new 1 2 3
mv copy m1
native 1
eventually "an old copy of the only voter exits" 20 ended 1
check "and names the cause" logs 1 'is an older copy'

# ---- a call during the listening period ----

wipe 1
as_etcd 1 --election-timeout=60000
eventually "the wiped member responds" 20 look 1 /livez
refuses PUT /db/a -d 1
for path in /db/old '/db/old?stale' /db/ '/db/?watch' /backup /readyz; do refuses GET "$path"; done
for call in kv/put kv/range; do refuses POST "/v3/$call" -d '{"key":"YQ=="}'; done
refuses POST /v3/cluster/member/list -d '{}'
matches "raftctl status says how to rejoin" "nothing can be written: .*member remove $(id_of 2 1) " "$(ctl 1 status)"
equals "gRPC clients use the other members" 0 "$(failed_puts 1 2 3)"
native 4 -join "$(url 1)"
eventually "no server can join it" 20 logs 4 'started without data'
wipe 4
kill9 1
as_etcd 1
eventually "it is fenced again after a restart" 20 reports_condition 1 fenced
for n in 1 2 3; do kill9 $n; done
as_etcd 1
eventually "but without data it serves once the calls have ended" 20 ready 1
wipe 1

# ---- a late call ----

native 1
await 1
answers PUT 1 /db/apart 201 -d 1
kill9 1
native 1
await 1
etcdctl --endpoints "$(url 1)" watch --rev 3 apart >watched 2>&1 &
helpers+=($!)
eventually "a client watches it" 20 grep -q apart watched
native 2
eventually "a single old member fences it, even after a restart" 20 reports_condition 1 fenced
refuses GET /db/old
has_no_watch() { [ "$(metric_of 1 raftd_watches)" = 0 ]; }
eventually "and the watch ends" 20 has_no_watch
stop_writers
advice=$(ctl 1 status | grep -o 'raftctl -servers [^,]* replace [^,]*' | tail -n 1)
kill9 2
stop 1
native 1
eventually "the fence outlasts the calls and a restart" 20 reports_condition 1 fenced
stop 1
for n in 2 3; do native $n; done
await 2 3
matches "recovery lifts it, with a warning" 'was fenced.*other ports' "$("$raftd" recover -force-new-cluster m1)"
native 1
eventually "a recovered member only reports the calls" 20 reports_condition 1 other_cluster
check "and has kept its data" test_value 1 apart 1
wipe 1
check "the advice works" env PATH="${raftd%/*}:$PATH" bash -c "$advice -yes"
native 1 -join "$(url 2)"
await 1
check "the member has the cluster's data again" test_value 1 new 1

# ---- a restore ----

wipe 1
restore 1
native 1
eventually "a restored member yields to a leader" 20 reports_condition 1 restored_apart
native 4 -join "$(url 1)"
eventually "and cannot be joined meanwhile" 20 logs 4 'restored while another'
wipe 3 4
kill9 2
stop 1
native 2
native 1
eventually "it only reports a member without a quorum" 20 reports_condition 1 other_cluster
answers PUT 1 /db/restored 201 -d 1
wipe 2

# ---- a mistyped address ----

native 4
await 4
for command in status 'status -json' ready; do
    # shellcheck disable=SC2086 # two words
    matches "raftctl $command warns of two clusters" "warning.*$(port 1) and .*$(port 4) belong to different clusters.*succeeds" \
        "$("${raftd%/*}/raftctl" -servers "$(url 1),$(url 4)" $command 2>&1 && echo succeeds)"
done
check "another cluster adds its address" at 1 member add typo --peer-urls "$(peer 4)"
eventually "a cluster of one reports that" 20 reports_condition 4 other_cluster
stop 4
native 4
eventually "also after a restart" 20 reports_condition 4 other_cluster
answers PUT 4 /db/a 201 -d 1
finish
