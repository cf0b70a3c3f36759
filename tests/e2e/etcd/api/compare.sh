#!/usr/bin/env bash
# A real etcd and three members get the same random requests, and must give the same answers and
# events, also of the past and after restarts. SEED=N chooses other requests. At the end, etcd
# restores a snapshot of raftd, and must have the same keys and values as before.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl $python
begin 14
use_memory
export RAFTD_ELECTION_TIMEOUT=1000 RAFTD_SNAPSHOT_FORMAT=etcd
start_cluster 3
start_etcd

all_answer_reads() {
    local n
    for n in 1 2 3; do
        ready "$n" && http GET "$n" /db/absent && [ "$status" = 404 ] || return
    done
}

rounds=20
[ -z "$short" ] || rounds=10
mkfifo "$dir/orders" "$dir/done"
timeout $((120 * slow)) $python "$top/tests/e2e/etcd/api/compare.py" "$SEED" $rounds "$(port 9)" "$(port 1)" "$(port 2)" \
    "$(port 3)" >"$dir/orders" <"$dir/done" &
helpers+=($!)
while read -r -u "$orders" how members; do
    for n in $members; do $how "$n"; done
    for n in $members; do start "$n"; done
    eventually "the cluster works after $how $members" 20 all_answer_reads
    echo >&"$done"
done {orders}<"$dir/orders" {done}>"$dir/done"
check "raftd answers as $(etcd --version | head -n 1) does, with SEED=$SEED" wait "${helpers[-1]}"

save_contents() { etcdctl --endpoints "127.0.0.1:$(port 9)" get --prefix '' >"$dir/$1"; } # FILE

check "etcd lists its keys and values" save_contents expected
check "which include the long values" test "$(wc -c <"$dir/expected")" -gt 500000
check "raftd saves a snapshot" etcdctl --endpoints "localhost:$(port 1)" snapshot save "$dir/snapshot.db"
stop_writers # ends etcd
rm -r "$dir/etcd"
peers=http://127.0.0.1:$(peer_port 9)
check "etcdctl restores it" etcdctl snapshot restore "$dir/snapshot.db" --data-dir "$dir/etcd" \
    --initial-advertise-peer-urls "$peers" --initial-cluster "default=$peers"
start_etcd
check "the restored etcd lists its keys and values" save_contents restored
check "they are the same" cmp "$dir/expected" "$dir/restored"
finish
