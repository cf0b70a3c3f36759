# pigsty.sh -- lib.sh, and the files of three members as Pigsty sets up etcd: a configuration file
# and one certificate for each. bin/etcd is raftd.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables are from lib.sh and ../lib.sh
. "$top/tests/e2e/etcd/programs/patroni/lib.sh"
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

responds() { # N PATH
    pause 0.1
    has_status 200 etcd-1 GET "$1" "$2"
}

as_root() {
    check "etcdctl $1 $2" etcdctl_as etcd-1 1 --user "root:root-$password" "$@"
}

enable_authentication() {
    as_root user add "root:root-$password"
    as_root auth enable
    as_root role add test
    as_root role grant-permission test --prefix readwrite /service/test/
    as_root user add "test:$password"
    as_root user grant-role test test
}

for name in etcd-{1,2,3} pg{0,1}; do issue "$name" ca "/CN=$name" subjectAltName=DNS:localhost,IP:127.0.0.1; done
for n in 1 2 3; do member_settings $n >etcd-$n.conf; done
for n in 0 1; do configure $n >$n.yml; done
chmod go+r ./?.yml ca.crt pg?.{crt,key}
