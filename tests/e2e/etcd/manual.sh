#!/usr/bin/env bash
# The examples in shell of raftd-etcd(7), from the page, with the move from a real etcd. The others
# run in python.sh and patroni.sh.
. "$(dirname "$0")/lib.sh"
need_programs etcd etcdctl jq
begin 15
start_cluster 3
start_etcd

run_example() {
    timeout "$patience" bash -e -o pipefail -c "$(example "$1")" 2>"$dir/example.err" || cat "$dir/example.err"
}

at() { # N ARGUMENT...
    etcdctl --endpoints "127.0.0.1:$(port "$1")" "${@:2}"
}

pairs() { # N
    at "$1" get '' --prefix -w json | jq -c '.kvs[] | [.key, .value]'
}

for key in /service/a/config 'blank %41+?#&"' größe $'two\nlines' ../up//; do
    noise 3000 "$key" | at 9 put "$key"
done >/dev/null
at 9 put empty '' >/dev/null
pairs 9 >"$dir/expected"
equals "etcd has the keys" 6 "$(wc -l <"$dir/expected")"
read -r _ lease _ < <(at 9 lease grant 1000)
equals "and one with a lease" OK "$(at 9 put leased x --lease "$lease")"
answers POST 1 /cluster/leader 200 # so the example is redirected
run_example 'MOVING FROM ETCD'
check "the move copies exactly the keys without a lease" cmp "$dir/expected" <(pairs 3)

matches "etcdctl" $'^OK\nblueonly one at a time(\nlocalhost:[0-9]+, [0-9a-f]+, 3.5.13, [^\n]*){3}$' "$(run_example etcdctl)"
equals "the gateway with curl" blue "$(run_example 'The gateway with curl' | jq -r '.kvs[0].value | @base64d')"
finish
