#!/usr/bin/env bash
# raftd-security(7), THE NETWORK: what other machines may do, where a member with -trusted-network
# listens, and the upgrade of a cluster that the last release left open.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
has_release "$last_release" || skip "the git history has no release $last_release"
build_release "$last_release" || abort "release $last_release is built"
begin_machines
hosts=(alpha beta gamma)

on() { # MACHINE COMMAND...
    nsenter --net="/run/netns/$1" "${@:2}"
}

status_of() { # CURL-ARGUMENT...
    curl -s -m "$patience" -o /dev/null -w '%{http_code}' "$@"
}

# run_on NUMBER MACHINE OPTION...: starts a member with the data directory NUMBER.
run_on() {
    nsenter --net="/run/netns/$2" "$raftd" "${@:3}" "$dir/$1" 2>>"$dir/node.$1.log" &
    pids[$1]=$!
    eventually "member $1 is ready on $2" 20 on "$2" curl -sfk -m "$patience" -o /dev/null localhost:4001/readyz
}

# addresses_of MACHINE PORT: those on which it listens.
addresses_of() {
    on "$1" ss -Htln "sport = :$2" | awk '{ sub(/:[0-9]+$/, "", $4); print $4 }' | LC_ALL=C sort | xargs
}

# check_on MACHINE OPTION...: the output and the status of raftd -check.
check_on() {
    on "$1" "$raftd" -check "${@:2}" "$dir/none" 2>&1
    echo "status $?"
}

# ---- with a secret, and without authentication ----

(umask 077 && openssl rand -hex 32 >secret)
matches "an open peer port is refused" '-secret.*RAFTD_TRUSTED_NETWORK=1.*status 64' "$(check_on delta -host delta)"
run_on 1 delta -host delta -secret secret -admin 4002 -metrics '*:2381' -forward
check "its own machine writes, also by its name" on delta curl -sf -d private delta:4001/db/k
for path in 4001/db/k 4001/db/ 4001/db/?watch 4001/history/k 4001/status 4001/metrics 4001/backup 4002/backup; do
    equals "another machine gets no $path" 403 "$(status_of "delta:$path")"
done
equals "also over IPv6" 403 "$(status_of '[2001:db8::4]:4001/db/k')"
equals "or with a token" 403 "$(status_of -H 'Authorization: Bearer 00' delta:4001/db/k)"
equals "or with a header that claims loopback" 403 "$(status_of -H 'Host: localhost' delta:4001/db/k)"
equals "it cannot write" 403 "$(status_of -d x delta:4001/db/k)"
equals "nor remove a member" 401 "$(status_of -X DELETE delta:4001/cluster/members/1)"
matches "and learns why" 'serves only its own machine' "$(raftctl -servers delta members remove -yes delta 2>&1)"
for call in kv/range kv/put watch lease/keepalive cluster/member/list maintenance/snapshot auth/enable; do
    equals "the gateway refuses it $call" 403 "$(status_of -d '{}' "delta:4001/v3/$call")"
done
matches "so does gRPC" 'grpc-status: 7' "$(printf '\0\0\0\0\3\n\1k' | curl -si -m "$patience" --http2-prior-knowledge \
    -H 'Content-Type: application/grpc' --data-binary @- delta:4001/etcdserverpb.KV/Range | tr -d '\0')"
for path in 4001/livez 4001/readyz 4001/health 4001/leader 2381/metrics; do
    equals "the probe $path answers it" 200 "$(status_of "delta:$path")"
done
matches "raftctl names the way forward" 'raftd-security.*-trusted-network' "$(raftctl -servers delta get k 2>&1)"
matches "and status shows the refusal" 'network: .* refuses the clients of other' "$(on delta raftctl status)"

run_on 2 epsilon -host epsilon -secret secret -join delta -forward
check "a server with the secret has joined, and its own machine writes" on epsilon curl -sf -d 2 localhost:4001/db/k2
equals "a follower forwards nothing for another machine" 403 "$(status_of -d x epsilon:4001/db/k2)"

# ---- authentication is enabled, and disabled again ----

check "an administrator is added" on delta raftctl user add ops admin -out ops.token
check "and enables authentication" on delta raftctl -token-file ops.token auth enable -yes
equals "another machine reads with the token" private "$(raftctl -servers epsilon -token-file ops.token get k)"
equals "and is asked for it" 401 "$(status_of delta:4001/db/k)"
curl -sN -m "$patience" -H "Authorization: Bearer $(<ops.token)" 'delta:4001/db/?watch' >watched &
watcher=$!
eventually "it watches" 10 grep -q private watched
check "authentication is disabled" on delta raftctl -token-file ops.token auth disable -yes
check "a key is written" on delta raftctl put k later
wait $watcher
check "the watch has ended before its deadline" [ $? != 28 ]
greps_nothing "and without that key" later watched
stop 2
stop 1

# ---- where a member with -trusted-network listens ----

trusting=(-trusted-network -admin 4002)
run_on 3 delta -host delta "${trusting[@]}"
for port in 4001 4002 14001; do
    equals "port $port is open on -host and loopback" '127.0.0.1 192.0.2.4 [::1]' "$(addresses_of delta $port)"
done
check "another machine writes" raftctl -servers delta put k open
matches "status mentions the option" 'network: .* trusts every machine' "$(raftctl -servers delta status)"
stop 3
run_on 3 delta -host delta -bind '*' "${trusting[@]}"
equals "-bind opens the other addresses" 200 "$(status_of '[2001:db8::4]:4001/db/k')"
stop 3

printf '%s\n' '127.0.1.1 debian' '10.8.0.4 vpn' '203.0.113.4 public' >>/etc/hosts
run_on 4 delta -host debian "${trusting[@]}"
equals "127.0.1.1 stands for the only address" '127.0.0.1 127.0.1.1 192.0.2.4 [::1]' "$(addresses_of delta 4001)"
stop 4
run_on 5 delta -host public "${trusting[@]}"
equals "so does a public address" '127.0.0.1 192.0.2.4 [::1]' "$(addresses_of delta 4001)"
stop 5
matches "a private address may come later" 'not an address of this machine.*-bind.*status 1' \
    "$(check_on delta -host vpn "${trusting[@]}")"
on delta ip address add 10.8.0.4/24 dev eth0
matches "it is used once it is there" 'status 0' "$(check_on delta -host vpn "${trusting[@]}")"
for name in debian public; do
    matches "$name is ambiguous with two addresses" '-bind.*status 1' "$(check_on delta -host $name "${trusting[@]}")"
done

# ---- a profile whose original listens on all addresses ----

nsenter --net=/run/netns/delta "$raftd" --cluster http://127.0.0.1:9021 --port 4001 2>"$dir/node.6.log" &
pids[6]=$!
eventually "raftexample takes a local write" 20 on delta curl -sf -X PUT -d v localhost:4001/k
equals "and turns another machine away" 403 "$(status_of delta:4001/k)"
stop 6

# ---- the upgrade of an open cluster ----

raftd=$build/released/$last_release/raftd make_packages
for host in "${hosts[@]}"; do
    tar -c raftd*.deb | ssh "root@$host" 'tar -x && apt-get install -y ./raftd*.deb' >/dev/null
    printf '%s\n' "RAFTD_HOST=$host" RAFTD_CLUSTER=alpha,beta,gamma >>"$machines/$host/etc/default/raftd"
    sed -i "s/.* $host\$/127.0.1.1 $host/" "$machines/$host/etc/hosts"
    check "$host runs the last release" ssh "root@$host" systemctl enable --now raftd
done
export RAFTCTL_SERVERS=alpha,beta,gamma
await_cluster "they form a cluster"
check "it takes a write" raftctl put k old
type_example roll
check "the new packages are made" make_packages
type_line "$(example upgrade | sed '/^raftctl info/d')"
check "without the variable, the upgrade fails" [ $? != 0 ]
check "the first member names the variable" grep -q RAFTD_TRUSTED_NETWORK=1 node.gamma.log
eventually "and the others serve" 20 raftctl put k new
equals "with the last release" 2 "$(raftctl status | grep -c ":4001 *$last_release ")"
type_example trust
check "the first member starts" ssh root@gamma systemctl start raftd
rm before-upgrade.dump
type_example upgrade
await_cluster "with it, all are upgraded"
equals "all trust the network" 3 "$(raftctl status | grep -c 'trusts every machine')"
equals "the key is there" new "$(raftctl get k)"
finish_machines
