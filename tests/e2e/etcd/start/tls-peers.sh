#!/usr/bin/env bash
# Clusters with etcd's less common TLS flags: generated certificates, revocation lists, a separate
# certificate for outgoing peer connections, and a client CA beside plain peers.
# TAKEOVER_ETCD=PROGRAM tests another release of etcd.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
begin 19
use_memory
cd "$dir" || exit 1
[ -z "${TAKEOVER_ETCD:-}" ] || PATH=${TAKEOVER_ETCD%/*}:$PATH

holds() { [ "$(value_at "$1" a)" = "$2" ]; }
all_hold() { holds 1 "$1" && holds 2 "$1" && holds 3 "$1"; }
warns_root() { curl -s -m "$patience" -u root:password "$(url 1)/status" | grep -q open_peer_port; }
peer_call() { curl -sk -m "$patience" -o /dev/null -w '%{http_code}' "${@:3}" "$(peer "$1")$2"; } # N PATH OPTION...

issue() { # NAME EXTENSION...
    local extension options=()
    for extension in "${@:2}"; do options+=(-addext "$extension"); done
    (umask 077 && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj "/CN=$1" \
        -keyout "$1.key" -out "$1.pem" -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE "${options[@]}") 2>/dev/null
}

revoke() { # NAME...: replaces the file crl
    local name ca=(openssl ca -config ca.cnf -cert ca.pem -keyfile ca.key)
    printf '%s\n' '[ca]' default_ca=a '[a]' database=index default_md=sha256 >ca.cnf
    : >index
    for name; do "${ca[@]}" -revoke "$name.pem"; done 2>/dev/null
    "${ca[@]}" -gencrl -crldays 1 -out crl.new 2>/dev/null && mv crl.new crl
}

# take_over WHAT: a cluster of etcd members becomes raftd, one member at a time.
take_over() {
    local n
    for n in 1 2 3; do real_etcd $n "$(listing_of 1 2 3)" --election-timeout=500; done
    eventually "etcd with $1 accepts a write" 20 at 1 put a etcd
    eventually "all its members have that" 20 all_hold etcd
    kill9 1
    as_etcd 1
    eventually "the first member finds that its peers run etcd" 20 logs 1 'runs etcd;.* runs etcd;'
    for n in 2 3; do kill9 $n && as_etcd $n; done
    eventually "raftd takes over with $1" 30 all_hold etcd
}

# ---- --peer-auto-tls encrypts, and authenticates nobody ----

peer_scheme=https
peer_tls=(--peer-auto-tls)
take_over --peer-auto-tls
equals "the peer port refuses plain text" 426 "$(peer_scheme=http peer_call 1 /cluster/identity)"
check "without authentication, no condition is raised" lacks_condition 1 open_peer_port
{ at 1 user add root:password && at 1 auth enable; } >/dev/null
export ETCDCTL_USER=root:password
eventually "with it, the peer port counts as open" 20 warns_root
equals "and an anonymous TLS client cannot remove a member" 401 "$(peer_call 1 /cluster/members/m3 -L -X DELETE)"
eventually "a member is added" 20 at 1 member add m4 --peer-urls "$(peer 4)"
as_etcd 4 "$(listing_of 1 2 3 4)" --initial-cluster-state=existing
eventually "and joins" 20 holds 4 etcd
unset ETCDCTL_USER
wipe 1 2 3 4

# ---- --peer-client-cert-file, which etcd 3.4 lacks ----

use_peer_tls
issue server subjectAltName=IP:127.0.0.1 extendedKeyUsage=serverAuth
issue caller extendedKeyUsage=clientAuth
peer_tls=(--peer-cert-file=server.pem --peer-key-file=server.key --peer-trusted-ca-file=ca.pem --peer-client-cert-auth)
real_etcd 2 "$(listing_of 1 2)"
peer_tls+=(--peer-client-cert-file=caller.pem --peer-client-key-file=caller.key)
as_etcd 1 "$(listing_of 1 2)"
eventually "etcd accepts the client certificate" 20 logs 1 'a peer runs etcd'
wipe 1 2
if etcd --help 2>&1 | grep -q peer-client-cert-file; then
    take_over --peer-client-cert-file
else
    for n in 1 2 3; do as_etcd $n "$(listing_of 1 2 3)"; done
    eventually "a cluster forms with --peer-client-cert-file" 20 at 3 put a 1
fi
equals "a certificate for clients does not open the peer port" 000 \
    "$(peer_call 1 /cluster/identity --cert caller.pem --key caller.key)"
wipe 1 2 3

# ---- --peer-crl-file ----

issue third subjectAltName=IP:127.0.0.1
revoke caller
peer_tls=(--peer-cert-file=peer.pem --peer-key-file=peer.key --peer-trusted-ca-file=ca.pem --peer-crl-file=crl)
third=(--peer-cert-file=third.pem --peer-key-file=third.key)
for n in 1 2; do as_etcd $n "$(listing_of 1 2 3)"; done
as_etcd 3 "$(listing_of 1 2 3)" "${third[@]}"
eventually "a cluster forms with --peer-crl-file" 20 at 3 put a 1
await 1 2 3
eventually "member 3 has applied the write" 20 at 3 get a
# A hash waits for the store's commit, without which the write would not be there after kill -9.
eventually "member 3 has stored the write" 20 at 3 endpoint hashkv
equals "the peer port accepts a member's certificate" 200 "$(peer_call 1 /cluster/identity --cert third.pem --key third.key)"
kill9 3
mv peer.key away.key
revoke third
rejects_third() { [ "$(peer_call 1 /cluster/identity --cert third.pem --key third.key)" = 000 ]; }
eventually "a new list applies although a key is missing" 20 rejects_third
mv away.key peer.key
for n in 1 2; do eventually "member $n reads all files" 20 logs $n 'peer certificates reloaded'; done
check "and still rejects that certificate" rejects_third
eventually "the others accept a write" 20 at 1 put a 2
as_etcd 3 "${third[@]}"
eventually "the revoked member reports it" 20 reports_condition 3 peer_certificate_unsuitable
eventually "its peers say why they reject it" 20 grep -q 'listed in --peer-crl-file' node.1.log node.2.log
equals "it has not received the write" 1 "$(at 3 get a --consistency=s --print-value-only)"
issue third subjectAltName=IP:127.0.0.1
eventually "a new certificate lets it catch up, without a restart" 20 holds 3 2
eventually "and ends the condition" 20 lacks_condition 3 peer_certificate_unsuitable
revoke peer third
eventually "a member reads a list that revokes itself" 20 reports_condition 1 peer_certificate_unsuitable
equals "and applies its other entries" 000 "$(peer_call 1 /cluster/identity --cert third.pem --key third.key)"
wipe 1 2 3

# ---- a client CA beside plain peers, and --client-crl-file ----

url() { echo "https://127.0.0.1:$(port "$1")"; }
peer_scheme=http
peer_tls=(--cert-file=peer.pem --key-file=peer.key --trusted-ca-file=ca.pem --client-crl-file=crl)
export ETCDCTL_CACERT=ca.pem ETCDCTL_CERT=server.pem ETCDCTL_KEY=server.key
issue server
take_over "a client CA and plain peers"
wipe 1 2 3
for n in 1 2 3; do as_etcd $n "$(listing_of 1 2 3)"; done
eventually "a cluster with a client CA forms over plain peer URLs" 20 at 3 put a 1
eventually "a member is added" 20 at 2 member add m4 --peer-urls "$(peer 4)"
as_etcd 4 "$(listing_of 1 2 3 4)" --initial-cluster-state=existing
eventually "and joins" 20 holds 4 1
id=$(id_of 1 4)
for n in 1 2 3; do
    matches "member $n can change the membership" 'updated in cluster' "$(at $n member update "$id" --peer-urls "$(peer 4)")"
done
eventually "and it is removed" 20 at 2 member remove "$id"

curl -sN --cacert ca.pem --cert caller.pem --key caller.key "$(url 1)/v3/watch" -d '{"create_request": {"key": "YQ=="}}' >watch &
watcher=$!
helpers+=($!)
eventually "a client watches" 20 grep -qs created watch
mv peer.key away.key
revoke caller
eventually "its revocation ends the connection, although a key is missing" 20 is_gone $watcher
check "and refuses a new one" fails curl -s --cacert ca.pem --cert caller.pem --key caller.key "$(url 1)/health"
check "other clients are not affected" holds 1 1
mv away.key peer.key
echo corrupt >crl
eventually "a corrupt list is reported" 20 logs 1 'old certificates stay in use.*revocation list'
check "and the old list stays in force" fails curl -s --cacert ca.pem --cert caller.pem --key caller.key "$(url 1)/health"
wipe 1 2 3 4

# ---- unfinished handshakes, for which etcd waited without a limit (GHSA-6vch-q96h-7gc3) ----

# is_closed PORT OPENING DRIP: whether the server closes a connection that sends OPENING, and then
# DRIP five times a second.
is_closed() {
    local socket round status
    exec {socket}<>"/dev/tcp/127.0.0.1/$1" || return
    printf %b "$2" >&"$socket"
    for ((round = 0; round < 5 * patience; round++)); do
        status=0
        read -r -t 0.2 -u "$socket" _ 2>/dev/null || status=$?
        [ "$status" != 1 ] || break
        (printf %b "$3" >&"$socket") 2>/dev/null
    done
    exec {socket}>&-
    [ "$status" = 1 ]
}

record='\x16\x03\x01\x3f\x00' # the header of a handshake record of 16128 bytes
peer_scheme=https
peer_tls=(--{,peer-}cert-file=peer.pem --{,peer-}key-file=peer.key --{,peer-}trusted-ca-file=ca.pem)
RAFTD_IDLE_TIMEOUT=1000 as_etcd 1 --listen-metrics-urls="$(url 2)"
eventually "a member serves clients, metrics and peers over TLS" 20 at 1 put a 1
for listener in "client:$(port 1)" "metrics:$(port 2)" "peer:$(peer_port 1)"; do
    check "its ${listener%:*} port closes a silent connection" is_closed "${listener#*:}" '' ''
    check "and a handshake that arrives byte by byte" is_closed "${listener#*:}" "$record" '\x01'
done
wipe 1
peer_scheme=http

# ---- --auto-tls keeps etcd's certificate ----

peer_tls=(--auto-tls)
pinned=m1/fixtures/client/cert.pem
export ETCDCTL_CACERT=pinned.pem
unset ETCDCTL_CERT ETCDCTL_KEY
set_flags 1
check "a check passes before the certificate exists" env RAFTD_CHECK=1 "$raftd" etcd "${flags[@]}"
check "and creates nothing" [ ! -e m1 ]
real_etcd 1 "$(listing_of 1)"
eventually "etcd generates a certificate" 20 logs 1 'ready to serve'
cp $pinned pinned.pem
eventually "a client pins it" 20 at 1 put a etcd
kill9 1
as_etcd 1
eventually "and still works after the takeover" 20 holds 1 etcd
kill9 1
openssl x509 -in pinned.pem -signkey m1/fixtures/client/key.pem -days -1 -out $pinned 2>/dev/null
as_etcd 1
eventually "an expired certificate is replaced" 20 logs 1 'generated a self-signed'
cp $pinned pinned.pem
eventually "by one that clients can pin" 20 holds 1 etcd
equals "its key is private" 600 "$(stat -c %a m1/fixtures/client/key.pem)"
at 1 snapshot save backup >/dev/null
wipe 1
restore 1
as_etcd 1
eventually "a restored directory gets a certificate" 20 logs 1 'ready to serve'
kill9 1
as_etcd 1
cp $pinned pinned.pem
eventually "and keeps it at a restart" 20 holds 1 etcd
finish
