#!/usr/bin/env bash
# A backup that is restored at each member, as for etcd, makes several clusters. Each refuses keys
# until the others have joined one of them. No foreign seed stops an established cluster.
. "$(dirname "$0")/../lib.sh"
begin 14
use_memory

list=localhost:$(port 1),localhost:$(port 2),localhost:$(port 3)

up() {
    start "$1" -name "n$1" -cluster "$list"
}

restore() {
    rm -rf "$dir/node.$1"
    "$raftd" restore -name "n$1" "$dir/backup" "$dir/node.$1" >/dev/null
}

# has N CODE VALUE: the metric of that condition.
has() {
    [ "$(metric_of "$1" "raftd_condition{code=\"$2\".*")" = "$3" ]
}

# refuses METHOD N PATH [CURL-OPTION...]
refuses() {
    http "$@"
    matches "member $2 refuses $1 $3" '^503 .*restored while another cluster is running' "$status $body"
}

start 1
eventually "a member is ready" 10 ready 1
answers PUT 1 /db/kept 201 -d 1
check "it gives a backup" curl -sf -m "$patience" -o "$dir/backup" "localhost:$(port 1)/backup"
stop 1

# ---- restored three times ----

for n in 1 2 3; do restore $n; done
up 1
eventually "a restored member serves while it reaches no other" 10 ready 1
answers PUT 1 /db/early 201 -d 1
for n in 2 3; do
    up $n
    eventually "member $n listens" 10 look $n /livez
    refuses PUT $n /db/first -d 1
done
eventually "the first finds the others, too" 10 has 1 restored_apart 1
check "and has both conditions" has 1 other_cluster 1
answers GET 1 /readyz 503
refuses GET 1 /db/kept
refuses GET 1 '/db/kept?stale'
refuses GET 1 /db/
refuses DELETE 1 /db/kept
refuses POST 1 /db/ -H 'Content-Type: application/x-ndjson' -d '{"key":"a","value":"1"}'
refuses POST 1 /v3/kv/put -d '{"key":"YQ=="}'
refuses POST 1 /v3/kv/range -d '{"key":"YQ==","serializable":true}'
said=$("$build/raftctl" -servers "$list" status 2>&1)
matches "raftctl status fails, and names the way out" '^3 .*nothing can be written: .*another cluster; keep the' "$? $said"

# ---- the way out ----

kill9 2
kill9 3
sleep 1.5 # it asks each of them again
check "silence of the others changes nothing" has 1 restored_apart 1
rm -rf "$dir/node.2"
up 2
eventually "a member joins it" 20 has_voters "$(port 1)" 2
eventually "and then it serves" 10 ready 1
check "what it had taken" test_value 2 early 1

# ---- a foreign seed beside an established cluster ----

stop 2
up 3
eventually "the third, which was not emptied, listens" 10 look 3 /livez
up 2
eventually "a member that starts reports it" 10 has 2 other_cluster 1
eventually "and is ready" 10 ready 2
check "and takes writes" write_until beside 1 1 2
refuses GET 3 /db/kept
kill9 3
rm -rf "$dir/node.3"
up 3
eventually "emptied, the third joins" 20 has_voters "$(port 1)" 3
for n in 1 2 3; do eventually "and member $n reports no other cluster" 10 has $n other_cluster 0; done

leader_has_foreign_seed() {
    local n
    for n in 1 2; do has "$n" other_cluster 1 && return; done
}
kill9 3
restore 3
up 3
eventually "the leader reports a member that was restored by itself" 10 leader_has_foreign_seed
check "and goes on" write_until still 1 1 2

# ---- a recovered member beside one of its former cluster ----

kill9 3
stop 1
check "the member that was restored is recovered" "$raftd" recover -force-new-cluster "$dir/node.1"
up 1
eventually "it reports the old member" 10 has 1 other_cluster 1
eventually "and is ready" 10 ready 1
answers PUT 1 /db/recovered 201 -d 1
finish
