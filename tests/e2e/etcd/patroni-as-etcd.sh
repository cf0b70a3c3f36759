#!/usr/bin/env bash
# Patroni on three members that are set up as Pigsty sets up etcd: a configuration file, one
# certificate per member for both clients and peers, passwords, and no cluster secret.
. "$(dirname "$0")/lib.sh"
need_programs patroni patronictl setpriv etcdctl
need_modules etcd
begin 17
cd "$dir" || exit 1
. "$top/tests/e2e/etcd/patroni/lib.sh"
. "$top/tests/e2e/front/lib.sh"
mkdir bin && ln -s "$raftd" bin/etcd
unset RAFTD_ELECTION_TIMEOUT

url() { echo "https://127.0.0.1:$(port "$1")"; }
peer() { echo "https://127.0.0.1:$(peer_port "$1")"; }

member_settings() { # N
    local side
    cat <<END
name: etcd-$1
data-dir: $dir/node.$1
listen-peer-urls: "$(peer "$1")"
listen-client-urls: "$(url "$1")"
advertise-client-urls: "$(url "$1")"
initial-advertise-peer-urls: "$(peer "$1")"
initial-cluster: etcd-1=$(peer 1),etcd-2=$(peer 2),etcd-3=$(peer 3)
initial-cluster-token: etcd
initial-cluster-state: new
election-timeout: 1000
heartbeat-interval: 100
quota-backend-bytes: 17179869184
auto-compaction-mode: periodic
auto-compaction-retention: "24h"
logger: zap
log-level: info
log-format: json
log-outputs:
  - "$dir/etcd-$1.log"
enable-log-rotation: true
log-rotation-config-json: '{"maxsize": 10, "compress": true}'
END
    for side in client peer; do
        cat <<END
$side-transport-security:
  cert-file: $dir/etcd-$1.crt
  key-file: $dir/etcd-$1.key
  trusted-ca-file: $dir/ca.crt
END
    done
}

store_settings() { # N
    cat <<END
etcd3:
  hosts: 127.0.0.1:$(port 1),127.0.0.1:$(port 2),127.0.0.1:$(port 3)
  protocol: https
  cacert: $dir/ca.crt
  cert: $dir/pg$1.crt
  key: $dir/pg$1.key
  username: test
  password: $password
END
}

start_members() { # N...
    local n
    for n; do
        bin/etcd --config-file "etcd-$n.conf" >>"node.$n.log" 2>&1 </dev/null &
        pids[$n]=$!
    done
    for n; do eventually "member $n is ready" 20 responds "$n" /readyz; done
    [ $not_oks = 0 ] || finish
}

responds() { # N PATH
    pause 0.1
    has_status 200 etcd-1 GET "$1" "$2"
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

as_root() {
    check "etcdctl $1 $2" etcdctl_as etcd-1 1 --user "root:root-$password" "$@"
}

for name in etcd-{1,2,3} pg{0,1}; do issue "$name" ca "/CN=$name" subjectAltName=DNS:localhost,IP:127.0.0.1; done
for n in 1 2 3; do member_settings $n >etcd-$n.conf; done
for n in 0 1; do configure $n >$n.yml; done
chmod go+r ./?.yml ca.crt pg?.{crt,key}

start_members 1 2 3
matches "the peer port presents the member's certificate" 'subject=CN ?= ?etcd-2' \
    "$(timeout "$patience" openssl s_client -connect "127.0.0.1:$(peer_port 2)" -cert etcd-1.crt -key etcd-1.key </dev/null 2>&1)"
as_root user add "root:root-$password"
as_root auth enable
as_root role add test
as_root role grant-permission test --prefix readwrite /service/test/
as_root user add "test:$password"
as_root user grant-role test test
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
equals "it has not stepped down" "" "$(grep -i demot node.pg0.log)"
start_members "$killed"

# As if one machine had held both. The majority now depends on the member that has restarted.
check "pg0 and its Patroni are killed" kill_server 0 KILL
kill_store_leader
eventually "pg1 takes over when the lease has expired" 30 is 1 primary
start_members "$killed"
start_patroni 0
replicates 1 0
finish
