#!/usr/bin/env bash
# The stored directories of members that were started as etcd (tests/assets) open. Those of release
# 0.5.0 get no marker, and admit no more clients than before.
. "$(dirname "$0")/../servers.sh"
. "$top/tests/assets/lib.sh"
need_programs etcdctl
has_stored_lmdb || skip "the stored directories need LMDB 0.9"
begin 22
use_memory
cd "$dir" || exit 1
export ETCD_ELECTION_TIMEOUT=300 ETCD_HEARTBEAT_INTERVAL=30

serves() { # WHAT KEYS-AND-VALUES
    as_etcd 1
    await 1
    equals "$1" "$2" "$(at 1 get '' --prefix | xargs)"
    stop 1
}

upgrades() { # NAME KEYS-AND-VALUES
    wipe 1
    mv "$asset/etcd-$1" m1
    serves "etcd-$1 is upgraded" "$2"
}

for version in $(stored_releases); do
    unpack_asset "$version"
    [ "$format" -ge 7 ] || continue
    upgrades takeover "etcd etcd raftd takeover"
    upgrades new "raftd new"
    upgrades restored "etcd etcd raftd restored"
done

# ---- 0.5.0 wrote no marker ----

unpack_asset 0.5.0
upgrades takeover "etcd etcd raftd takeover"
check "without a marker" [ ! -e m1/member/snap/raftd-marker ]
rm -r m1/member
serves "and deleting member is no reset" "etcd etcd raftd takeover"
upgrades new "raftd new"
check "without a marker" [ ! -e m1/member ]
upgrades restored "etcd etcd raftd restored"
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
admits() { # WHAT STATUSES: of an anonymous client on the https and the http URL
    launch 1 "$raftd" etcd --config-file etcd.yml
    eventually "$1 is ready" 20 logs 1 'ready to serve'
    equals "it responds with $2" "$2" "$(anonymous "https://127.0.0.1:$(port 1)/db/") $(anonymous "$(url 2)/db/")"
}
wipe 1
mv "$asset/etcd-tls" m1
launch 1 "$raftd" etcd --config-file etcd.yml
eventually "its upgraded member refuses them" 20 logs 1 'no longer applies at the top level'
eventually "and exits" 20 ended 1
sed -i '/^trusted-ca-file/,$d; s/key-file: peer.key/&, trusted-ca-file: ca.pem, client-cert-auth: true/' etcd.yml
admits "with the settings in the section, it" "000 401"
wipe 1
admits "a new member, which behaves like etcd," "000 200"
finish
