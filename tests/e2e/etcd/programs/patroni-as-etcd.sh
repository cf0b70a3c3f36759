#!/usr/bin/env bash
# Patroni on three members that are set up as Pigsty sets up etcd: a configuration file, one
# certificate per member for both clients and peers, passwords, and no cluster secret.
. "$(dirname "$0")/../lib.sh"
need_programs patroni patronictl setpriv etcdctl
need_modules etcd
begin 17
cd "$dir" || exit 1
. "$top/tests/e2e/etcd/programs/patroni/pigsty.sh"

start_members() { # N...
    local n
    for n; do
        bin/etcd --config-file "etcd-$n.conf" >>"node.$n.log" 2>&1 </dev/null &
        pids[$n]=$!
    done
    for n; do eventually "member $n is ready" 20 responds "$n" /readyz; done
    [ $not_oks = 0 ] || finish
}

store_leader() {
    local n
    for n in "${!pids[@]}"; do
        responds "$n" /leader && echo "$n" && return 0
    done
    return 1
}

kill_store_leader() {
    killed=$(wait_for "$patience" store_leader) || abort "the store has a leader"
    kill9 "$killed"
}

start_members 1 2 3
matches "the peer port presents the member's certificate" 'subject=CN ?= ?etcd-2' \
    "$(timeout "$patience" openssl s_client -connect "127.0.0.1:$(peer_port 2)" -cert etcd-1.crt -key etcd-1.key </dev/null 2>&1)"
enable_authentication
matches "Patroni's certificate alone grants nothing" 'permission denied|user name is empty' \
    "$(etcdctl_as pg0 2 get /service/test/leader)"

start_patroni 0
eventually "pg0 creates a database" 20 is 0 primary
[ $not_oks = 0 ] || finish
start_patroni 1
replicates 0 1

kill_store_leader
eventually "pg0 renews its lock after kill -9 of the store's leader" 10 more_cycles_than $(($(cycles) + 2))
replicates 0 1
greps_nothing "it has not stepped down" -i demot node.pg0.log
start_members "$killed"

# As if one machine had held both. The majority now depends on the member that has restarted.
check "pg0 and its Patroni are killed" kill_server 0 KILL
kill_store_leader
eventually "pg1 takes over when the lease has expired" 30 is 1 primary
start_members "$killed"
start_patroni 0
replicates 1 0
finish
