#!/usr/bin/env bash
# Started as etcd with addresses that are not loopback, in a network namespace of the test's own: a
# wrong MemberUpdate, a takeover with host names, and DNS rebinding.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl ip
if [ "${1:-}" != inside ]; then
    unshare -rnm true 2>/dev/null || skip "this machine allows no network namespaces"
    exec unshare -rnm "$BASH" "$0" inside
fi
printf '%s\n' 'link set lo up' 'address add 192.0.2.1/32 dev lo' | ip -batch -
begin 18
use_memory
cd "$dir" || exit 1
printf '%s\n' '127.0.0.1 localhost' '192.0.2.1 etcd.example' >hosts
mount --bind hosts /etc/hosts || abort "the test has its own host names"

peer() { echo "http://192.0.2.1:$(peer_port "$1")"; }
named() { echo "http://etcd.example:$(peer_port "$1")"; }
writes() { at "$1" put a b >/dev/null; }
quick=(--heartbeat-interval=50 --election-timeout=500)

# ---- a wrong MemberUpdate does not strand members that listen on all addresses ----

everywhere() { as_etcd "$1" "$(listing_of 1 2 3)" --listen-peer-urls="http://0.0.0.0:$(peer_port "$1")" "${quick[@]}"; }
for n in 1 2 3; do everywhere $n; done
eventually "a cluster forms" 20 writes 3
await 1 2 3
for n in 2 3; do
    ids[n]=$(id_of 1 $n)
    eventually "member $n is updated to a wrong host" 20 \
        at 1 member update "${ids[n]}" --peer-urls "http://192.0.2.99:$(peer_port $n)"
    eventually "and has learnt of that" 20 reports_condition $n peer_url_unused
done
for n in 2 3; do kill9 $n && everywhere $n; done
for n in 2 3; do eventually "member $n works after a restart" 20 writes $n; done
eventually "and the update can be corrected" 20 at 1 member update "${ids[2]}" --peer-urls "$(peer 2)"
wipe 1 2 3

# ---- etcd knows the members by host name, and their flags have addresses ----

listing="--initial-cluster=m1=$(named 1),m2=$(named 2)"
for n in 1 2; do real_etcd $n "$listing" --initial-advertise-peer-urls="$(named $n)" "${quick[@]}"; done
for n in 2 1; do eventually "etcd's member $n accepts a write" 20 writes $n; done
for n in 1 2; do kill9 $n && as_etcd $n "${quick[@]}"; done
await 1 2
matches "the takeover keeps the host names" "$(named 2)" "$(at 1 member list)"
wipe 1 2
for n in 1 2; do as_etcd $n "$listing" "${quick[@]}"; done
eventually "such flags also form a new cluster, as in etcd" 20 writes 1
wipe 1 2

# ---- a web page cannot use the http URL for local tools ----

use_peer_tls
peer_tls=()
as_etcd 1 --listen-client-urls="https://192.0.2.1:$(port 2),$(url 1)" --cert-file=peer.pem --key-file=peer.key \
    --trusted-ca-file=ca.pem --client-cert-auth
eventually "a local tool needs no certificate" 20 writes 1
from_page() { # HOST
    curl -s -m "$patience" -o /dev/null -w '%{http_code}' -H 'Accept-Language: en' -H "Host: $1" "$(url 1)/db/a"
}
equals "nor does a page of localhost" 200 "$(from_page localhost)"
equals "a page whose name was pointed at this machine is refused" 403 "$(from_page attacker.example)"
matches "and is told how to allow the name" RAFTD_ALLOWED_HOSTS \
    "$(curl -s -m "$patience" -H 'Accept-Language: en' -H 'Host: attacker.example' "$(url 1)/db/a")"
finish
