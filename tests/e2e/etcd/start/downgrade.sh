#!/usr/bin/env bash
# Directories of release 0.5.0 open, and admit no more clients than before. The previous release
# shares a cluster and its directories with this one.
. "$(dirname "$0")/../servers.sh"
has_release 0.5.0 || skip "the git history has no release 0.5.0"
need_programs etcd etcdctl
begin 22
build_release 0.5.0
current=$raftd old=$(realpath "$build/released/0.5.0/raftd")
use_memory
cd "$dir" || exit 1
export ETCD_ELECTION_TIMEOUT=300 ETCD_HEARTBEAT_INTERVAL=30

serves() { # WHAT PROGRAM VALUE: and writes the value 1
    raftd=$2 as_etcd 1
    await 1
    equals "$1" "$3" "$(value_at 1 a)"
    at 1 put a 1 >/dev/null
    stop 1
}

begin_with_etcd() {
    wipe 1
    real_etcd 1
    eventually "etcd accepts a write" 20 at 1 put a etcd
    stop 1
}

serves "a new directory" "$old" ""
raftd=$old as_etcd 1
await 1
curl -sf -m "$patience" -o backup "$(url 1)/backup"
stop 1

begin_with_etcd
serves "a takeover by 0.5.0" "$old" etcd
serves "is upgraded" "$current" 1
check "without a marker" [ ! -e m1/member/snap/raftd-marker ]
rm -r m1/member
serves "and deleting member is no reset" "$current" 1

wipe 1
serves "a new directory of 0.5.0" "$old" ""
serves "is upgraded" "$current" 1
check "without a marker" [ ! -e m1/member ]

raftd=$old restore 1
serves "a restored directory of 0.5.0" "$old" 1
serves "is upgraded" "$current" 1
check "without a marker" [ ! -e m1/member ]

# ---- an upgrade admits no client whom 0.5.0 refused ----

use_peer_tls
peer_scheme=http peer_tls=()
cat >etcd.yml <<END
data-dir: m1
listen-client-urls: https://127.0.0.1:$(port 1),$(url 2)
listen-peer-urls: $(peer 1)
client-transport-security: {cert-file: peer.pem, key-file: peer.key}
trusted-ca-file: ca.pem
client-cert-auth: true
END
anonymous() { curl -sk -m "$patience" -o /dev/null -w '%{http_code}' "$@"; }
admits() { # WHAT PROGRAM STATUSES: of an anonymous client on the https and the http URL
    launch 1 "$2" etcd --config-file etcd.yml
    eventually "$1 is ready" 20 logs 1 'ready to serve'
    equals "it responds with $3" "$3" "$(anonymous "https://127.0.0.1:$(port 1)/db/") $(anonymous "$(url 2)/db/")"
}
wipe 1
admits "0.5.0 with top-level TLS settings" "$old" "000 401"
stop 1
launch 1 "$current" etcd --config-file etcd.yml
eventually "its upgraded member refuses them" 20 logs 1 'no longer applies at the top level'
eventually "and exits" 20 ended 1
sed -i '/^trusted-ca-file/,$d; s/key-file: peer.key/&, trusted-ca-file: ca.pem, client-cert-auth: true/' etcd.yml
admits "with the settings in the section, it" "$current" "000 401"
wipe 1
admits "a new member, which behaves like etcd," "$current" "000 200"

# ---- one cluster with the previous release ----

build_release "$last_release"
old=$(realpath "$build/released/$last_release/raftd")
leads() { ETCDCTL_ENDPOINTS=$(url 1),$(url 2),$(url 3) etcdctl move-leader "$(id_of "$1" "$1")" &>/dev/null; }
wipe 1
raftd=$old as_etcd 1 "$(listing_of 1 2 3)"
for n in 2 3; do as_etcd $n "$(listing_of 1 2 3)"; done
await 1 2 3
for n in 1 2; do
    eventually "member $n leads" 20 leads $n
    eventually "the other release forwards a write to member $n" 20 at $((3 - n)) put a $n
done
stop 3
raftd=$old as_etcd 3 "$(listing_of 1 2 3)"
await 3
equals "the previous release serves a directory of this one" 2 "$(value_at 3 a)"
finish
