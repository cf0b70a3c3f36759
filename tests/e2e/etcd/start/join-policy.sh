#!/usr/bin/env bash
# Who may join a cluster that was started as etcd, and when a new cluster begins to serve.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl
begin 22
use_memory
cd "$dir" || exit 1

waits() { # WHAT N
    eventually "$1 waits" 20 logs "$2" 'no member was added with the peer address'
    lacks "and is no member" "$(peer "$2")," at 1 member list
}

remove() { # N
    eventually "member $1 is removed" 20 at 1 member remove "$(id_of 1 "$1")"
    wipe "$1"
}

# ---- a bootstrap is all or nothing ----

list=$(url 1),$(url 2),$(url 3)
for n in 1 2; do native $n -cluster "$list"; done
native 3 -cluster "$list" -name m1
eventually "a member with a duplicate name exits" 20 ended 3
eventually "the second has joined" 20 logs 2 joined:
kill9 1
native 1 -cluster "$list"
eventually "the first responds after a restart" 20 look 1 /livez
answers PUT 1 /db/a 503 -d 1
eventually "it reports the cause" 20 reports_condition 1 bootstrap_incomplete
answers GET 2 /readyz 503
native 3 -cluster "$list"
await 1 2 3
check "the complete cluster accepts writes" write_until a 1 1
wipe 1 2 3

# ---- a majority suffices on request, and as etcd ----

export RAFTD_BOOTSTRAP=majority
for n in 1 2 3; do native $n -cluster "$list" -name m1; done
for n in 2 3; do eventually "member $n exits with a duplicate name" 20 ended $n; done
eventually "the first member reports that it is alone" 20 reports_condition 1 bootstrap_incomplete
answers PUT 1 /db/a 503 -d 1
native 2 -cluster "$list"
check "two of three accept writes" write_until a 1 1
kill9 2
wipe 1
native 2 -cluster "$list"
eventually "the second restarts" 20 look 2 /livez
native 1 -cluster "$list"
eventually "the wiped first member finds its cluster" 20 logs 1 'Attempting to join'
for n in 1 2; do kill9 $n; done
native 1 -cluster "$list"
eventually "a majority no longer suffices for it" 20 logs 1 '3 of the 3 listed members must be running'
wipe 1 2 3
unset RAFTD_BOOTSTRAP

RAFTD_BOOTSTRAP=all as_etcd 1 "$(listing_of 1 2 3)"
eventually "as etcd, a server can wait for all members" 20 logs 1 '3 of the 3 listed members must be running'
wipe 1

as_etcd 2 "$(listing_of 1 2 3)"
eventually "a member says that it needs the first" 20 logs 2 "must be running, including 127.0.0.1:$(peer_port 1)"
as_etcd 1 "$(listing_of 1 2 3)"
await 1 2
equals "a majority serves without the pending member" OK "$(at 2 put a 1)"
matches "raftctl status names that member" "start the server .*:$(peer_port 3)" "$(ctl 1 status)"
id=$(id_of 1 3)
as_etcd 3 "$(listing_of 1 2 3)"
await 3
equals "it joins later under the listed ID, and gets the data" "$id 1" "$(id_of 3 3) $(value_at 3 a)"
wipe 1 2 3

# ---- client URLs on loopback, as in k0s ----

# raftd takes this spelling of 127.0.0.1 for another machine.
remote() { echo "http://0x7f.0.0.1:$(peer_port "$1")"; }
for n in 1 2; do
    as_etcd $n --initial-advertise-peer-urls "$(remote $n)" --initial-cluster "m1=$(remote 1),m2=$(remote 2)" \
        --election-timeout 2000
done
await 1 2
equals "a follower accepts a write through the etcd API" OK "$(at 2 put a 1)"
http PUT 2 /db/a -d 1
equals "and redirects no client to loopback" "503 loopback_leader" "$status $(header Raftd-Cause)"
check "raftctl has that follower forward its write" "$build/raftctl" -servers "localhost:$(port 2)" put a 2
wipe 1 2

for n in 1 2; do
    as_etcd $n --advertise-client-urls "http://127.0.0.1:$(port $((n + 10)))" --election-timeout 2000 \
        --initial-cluster "m1=http://127.0.0.1:$(peer_port 1),m2=http://127.0.0.1:$(peer_port 2)"
done
await 1 2
check "raftctl writes although the leader's advertised port is closed" \
    "$build/raftctl" -servers "localhost:$(port 2)" put a 3
wipe 1 2

# ---- with a cluster secret ----

(umask 077 && token members >secret)
export RAFTD_SECRET=secret
for n in 1 2; do as_etcd $n "$(listing_of 1 2)" --advertise-client-urls "$(url 9)"; done
await 1 2
as_etcd 3 "$(listing_of 1 3)" --advertise-client-urls "$(url 9)"
eventually "a server with the secret adds itself" 20 ready 3
equals "members can share a client URL" 3 "$(at 1 member list | grep -c "$(url 9)")"
wipe 3
is_replaced() {
    http POST "$(leader)" /cluster/members -d "{\"replaces\": \"m3\", \"client\": \"$(url 9)\"}"
    [[ $status = 20? ]]
}
eventually "one of them is replaced by that URL" 20 is_replaced
as_etcd 3 "$(listing_of 1 3)" --initial-cluster-state=existing
eventually "and its place is kept" 20 ready 3
remove 2
as_etcd 2 "$(listing_of 1 2)"
waits "a removed member" 2
wipe 1 2 3
unset RAFTD_SECRET

# ---- with peer certificates ----

use_peer_tls
certified=(-peer-cert peer.pem -peer-key peer.key -peer-ca ca.pem)
for n in 1 2 3; do as_etcd $n "$(listing_of 1 2 3)" --election-timeout 2000; done
await 1 2 3
as_etcd 4 "$(listing_of 2 4)"
waits "a server that merely lists a member" 4
equals "gRPC clients use the other servers" 0 "$(failed_puts 1 2 3 4)"
answers GET 4 /livez 200
check "it is added" at 1 member add m4 --peer-urls "$(peer 4)"
await 4
equals "and then serves gRPC" OK "$(at 4 put a 1)"
remove 4
remove 3
as_etcd 3 "$(listing_of 1 2 3)"
waits "a removed founder" 3
native 5 -join "$(url 1)" "${certified[@]}"
eventually "-join works without authentication" 20 ready 5
remove 5

{ at 1 user add root:password && at 1 auth enable; } >/dev/null
export ETCDCTL_USER=root:password
native 6 -join "$(url 1)" "${certified[@]}"
waits "with authentication, a server with -join" 6
native 7 "${certified[@]}"
await 7
answers POST 1 /cluster/members 201 --location-trusted -u root:password -d "{\"client\": \"$(url 7)\"}"
matches "an invited server joins" . "$(id_of 1 7)"

# ---- the documented restore, with authentication ----

check "a snapshot is saved" at 1 snapshot save backup
for peer_scheme in https http; do
    [ $peer_scheme = https ] || peer_tls=()
    wipe 1 2 3 6 7
    restore 2
    for n in 1 2; do as_etcd $n "$(listing_of 1 2 3)"; done
    as_etcd 3 "$(listing_of 1 2 3)" --initial-cluster-state=existing
    await 1 2 3
    equals "$peer_scheme: listed servers join a restored member" 1 "$(at 3 get a --print-value-only)"
done
finish
