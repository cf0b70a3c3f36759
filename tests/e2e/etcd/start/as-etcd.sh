#!/usr/bin/env bash
# raftd started as etcd: flags, variables, the configuration file, TLS, and a cluster of three.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl jq
begin 18
cd "$dir" || exit 1
mkdir bin && ln -s "$raftd" bin/etcd

url() { echo "${scheme:-http}://127.0.0.1:$(port "$1")"; }
peer() { echo "${peer_scheme:-http}://127.0.0.1:$(peer_port "$1")"; }
at() { etcdctl --endpoints "$(url "$1")" "${@:2}"; }
holds() { [ "$(at "$1" get a --print-value-only)" = "$2" ]; }

launch() { # N COMMAND...
    [ ! -e "node.$1.log" ] || mv "node.$1.log" "earlier.$oks.$1.log"
    "${@:2}" >"node.$1.log" 2>&1 </dev/null &
    pids[$1]=$!
}

member() { # N FLAG...
    launch "$1" bin/etcd --name "m$1" --listen-client-urls "$(url "$1")" --advertise-client-urls="$(url "$1")" \
        -listen-peer-urls "$(peer "$1")" --initial-advertise-peer-urls "$(peer "$1")" --election-timeout 2000 "${@:2}"
}

await() { # N...
    local n
    for n; do eventually "member $n logs that it is ready" 20 grep -qs 'ready to serve client requests' "node.$n.log"; done
}

refuses() { # PATTERN FLAG...
    matches "refused: ${*:2}" "$1.*"$'\n64$' "$(RAFTD_CHECK=1 bin/etcd "${@:2}" 2>&1; echo $?)"
}

lists() { # N EXPECTED
    [ "$(at "$1" member list | cut -d , -f 3- | tr -d , | sort | xargs)" = "$2" ] || { pause 0.2 && false; }
}

# ---- without a server ----

matches "--version names both programs" $'^etcd Version: 3\\.5\\.[0-9]+\n.*raftd' "$(ETCD_VERSION=v3.6.1 bin/etcd --version)"
matches "--version follows RAFTD_ETCD_VERSION" $'^etcd Version: 3\\.6\\.[0-9]+\n' "$(RAFTD_ETCD_VERSION=3.6 bin/etcd --version)"
matches "and ignores an invalid one" '^etcd Version: 3\.5\.' "$(RAFTD_ETCD_VERSION=3.7 bin/etcd --version)"
RAFTD_ETCD_VERSION=3.6.14 refuses 'RAFTD_ETCD_VERSION must be 3.5 or 3.6' --name a
matches "raftd etcd -h lists the flags" '--cert-file +-tls-cert.*--snapshot-count' "$("$raftd" etcd -h)"
matches "--client-cert-file is listed as supported" '--client-cert-file.*have no effect' "$("$raftd" etcd -h)"
ETCD_PROXY=on refuses 'load balancer'
for command in grpc-proxy gateway; do
    matches "etcd $command is refused" "$command. is not offered" "$("$raftd" etcd $command start 2>&1)"
done
refuses 'did you mean --data-dir' --datadir x
refuses 'requires a value' --name
refuses 'unexpected argument "false"' --client-cert-auth false
refuses 'expected http://HOST:PORT' --listen-client-urls unix://socket:0
refuses 'expected http://HOST:PORT' --listen-client-urls ,
refuses '--election-timeout must be a number' --election-timeout soon
refuses 'does not list this member' --initial-cluster "other=$(peer 1)"
refuses 'lists no other member' --initial-cluster-state existing
refuses 'https peer URL requires --peer-cert-file' --initial-cluster "default=$(peer 1),b=https://127.0.0.1:1"
RAFTD_PEER_CERT=cert.pem refuses 'RAFTD_PEER_CERT requires https' --name a
refuses 'not supported for a new member' --discovery-srv example.org
refuses 'cannot read --config-file' --config-file missing.yml
refuses ':2: invalid YAML' --config-file <(printf 'name: a\n b: c\n')
refuses 'larger than 1048576 bytes' --config-file /dev/zero
refuses 'more than 10000 keys' --config-file <(seq -f 'k%g: a' 20000)
refuses 'TAG directives' --config-file <(printf '%%TAG ! %02000d\n--- {}' 0)
refuses 'TAG directives' --config-file <(printf '%%TAG ! %02000d\n--- {}' 0 | iconv -t UTF-16)
refuses ':1: expected YAML' --config-file <(echo ETCD_NAME=a)
RAFTD_BACKUP_DIR=data/backups refuses 'is inside DATADIR' --data-dir data
RAFTD_TLS_CERT=cert.pem refuses 'RAFTD_TLS_CERT requires an https' --name a
matches "raftd's own settings keep etcd as a directory name" '^etcd: a start' \
    "$(RAFTD_CHECK=1 RAFTD_PORT=$(port 1) RAFTD_PEER_PORT=$(peer_port 1) "$raftd" etcd -name a 2>/dev/null)"
equals "none of this has created a directory" bin "$(echo */ | tr -d /)"

# ---- a single member ----

member 1 --listen-client-urls "$(url 1),http://127.0.0.2:$(port 1)" --listen-metrics-urls "$(url 2)" --auto-tls=false \
    --host-whitelist=127.0.0.1,127.0.0.2 --client-cert-file=unused.pem \
    --snapshot-count=5 --experimental-initial-corrupt-check --max-request-bytes 2000 --watch-progress-notify-interval=1h
await 1
equals "etcdctl writes" OK "$(at 1 put a 1)"
equals "the second URL serves the HTTP API, too" 1 "$(curl -s "127.0.0.2:$(port 1)/db/a")"
check "other addresses are not served" fails curl -s "127.0.0.3:$(port 1)/livez"
for path in /db/a /v3/kv/range; do
    curl -so /dev/null -H 'Host: other.example' -d '{}' "$(url 1)$path"
    eventually "a denial of $path by --host-whitelist is logged" 20 \
        grep -q "request refused: .*status=421 reason=.*--host-whitelist.* path=$path" node.1.log
done
check "the metrics URL serves probes" curl -sfo /dev/null "$(url 2)/livez"
check "but no keys" fails curl -sf "$(url 2)/db/a"
check "--max-request-bytes limits values" fails at 1 put b "$(printf %03000d 0)"
check "ignored flags share one log line" grep -q 'without effect.*"initial-corrupt-check snapshot-count client-cert-file"' node.1.log
check "the data directory is named after the member" [ -e m1.etcd/raftd-data/raftd ]
curl -so backup.dump "$(url 1)/backup"
kill9 1

ETCD_NAME=m1 ETCD_LISTEN_CLIENT_URLS=$(url 1)$'\r' ETCD_LISTEN_PEER_URLS=$(peer 1) ETCD_PASSWORD=hunter2 \
    ETCD_DISCOVERY_SRV=example.org ETCD_INITIAL_CLUSTER=nonsense ETCD_INITIAL_CLUSTER_STATE=existing launch 1 "$raftd" etcd
await 1
equals "variables work, and a member with data ignores the initial cluster" 1 "$(at 1 get a --print-value-only)"
check "an unknown variable is named without its value" grep -q 'names="ETCD_PASSWORD"' node.1.log
stop 1

"$raftd" restore backup.dump restored >/dev/null
sed 's/$/\r/' <<END | iconv -t UTF-16 >etcd.yml
data-dir: 'restored' # a comment
wal-dir:
listen-client-urls: $(url 1)
listen-peer-urls: [$(peer 1)]
quota-backend-bytes: 0
proxy: 'off'
discovery: ~
auto-compaction-retention: "1"
experimental-watch-progress-notify-interval: 100000000
peer-transport-security:
  cert-file:
  auto-tls: false
END
ETCD_DATA_DIR=wrong RAFTD_PROGRESS_NOTIFY=1h RAFTD_BACKUP_DIR=backups launch 1 bin/etcd --config-file etcd.yml
await 1
equals "a file replaces the variables, and a restored directory starts" 1 "$(at 1 get a --print-value-only)"
equals "an idle watch is notified at the interval" 20 "$(curl -sN -m "$patience" "$(url 1)/v3/watch" \
    -d '{"create_request": {"key": "YQ==", "progress_notify": true}}' | head -n 20 | grep -c revision)"
eventually "RAFTD_* variables apply" 20 compgen -G 'backups/*.dump'
stop 1

member 1 --data-dir numbers --max-txn-ops 0x2 --quota-backend-bytes 1.073741824e+09 --max-request-bytes 0_100 \
    --listen-client-urls http://127.0.0.1:0 --advertise-client-urls http://127.0.0.1:0
await 1
free=$(sed -n 's/.*Listening at: \(http[^ "]*\).*/\1/p' node.1.log)
matches "port 0 is a free port, and a float is a number" 'quota_backend_bytes 10[0-7][0-9]{7}\s' "$(curl -s "$free/metrics")"
check "a leading zero means octal" etcdctl --endpoints "$free" put a "$(printf %064d 0)"
check "as in Go" fails etcdctl --endpoints "$free" put a "$(printf %065d 0)"
stop 1

# ---- under its own name ----

ETCD_NAME=wrong ETCD_AUTO_TLS=true launch 1 "$raftd" etcd -p "$(port 1)" -peer-port "$(peer_port 1)"
eventually "with raftd's options, etcd is the name of a directory" 20 ready 1
greps_nothing "and ETCD_* variables have no effect" wrong etcd/raftd
at 1 put own 1 >/dev/null
stop 1
RAFTD_PORT=$(port 1) RAFTD_PEER_PORT=$(peer_port 1) launch 1 "$raftd" etcd
eventually "raftd etcd starts that directory again" 20 ready 1
equals "with its data" 1 "$(at 1 get own --print-value-only)"
stop 1
rm -r etcd m1.etcd

# ---- three members, and a fourth that joins ----

three="m3=$(peer 3),m1=$(peer 1),m2=$(peer 2)"
for n in 1 2 3; do member $n --initial-cluster "$three" --initial-cluster-state new; done
await 1 2 3
at 1 member add m4 --peer-urls "$(peer 4)" >/dev/null
member 4 --initial-cluster "m4=$(peer 4),$three" --initial-cluster-state existing
await 4
voters=$(for n in 1 2 3 4; do echo "m$n $(peer $n) $(url $n) false"; done | xargs)
eventually "four voters have their names and URLs" 20 lists 2 "$voters"
kill9 2
eventually "the others accept a write" 20 at 3 put a 2
member 2 --initial-cluster "m2=$(peer 2)"
await 2
eventually "a member that is listed alone stays in its cluster" 20 lists 2 "$voters"
eventually "and receives the write" 20 holds 2 2
member 5 --initial-cluster "m5=$(peer 5),m1=$(peer 1)" --initial-cluster-token staging
eventually "a new member notices another cluster's token" 20 grep -qs 'token mismatch' node.5.log
check "and does not join it" lists 2 "$voters"
for n in 1 2 3 4 5; do stop $n; done
rm -r m?.etcd

is_split() { curl -s "$(url "$1")/status" | grep -q restored_apart; }
for n in 1 2; do
    "$raftd" restore -name m$n backup.dump m$n.etcd >/dev/null
    member $n --initial-cluster "$three" --initial-cluster-token restored
done
for n in 1 2; do eventually "member $n detects that it was restored separately" 20 is_split $n; done
stop 2
rm -r m2.etcd
for n in 2 3; do member $n --initial-cluster "$three" --initial-cluster-token restored; done
await 2 3
eventually "empty members join the restored member" 20 holds 3 1
for n in 1 2 3; do stop $n; done
rm -r m?.etcd

# ---- TLS ----

for name in ours theirs; do
    "${raftd%/*}/raftctl" init -dir $name alpha >/dev/null
    "${raftd%/*}/raftctl" init client -dir $name root >/dev/null
done
scheme=https
tls=(--cert-file ours/alpha/cert.pem --key-file ours/alpha/cert.pem --trusted-ca-file ours/ca.pem)
peer_tls=(--peer-{cert,key}-file=ours/alpha/cert.pem --peer-trusted-ca-file ours/ca.pem --peer-client-cert-auth)
export ETCDCTL_CACERT=ours/ca.pem ETCDCTL_CERT=ours/root/cert.pem ETCDCTL_KEY=ours/root/cert.pem

status_with() { # CURL-OPTION...
    curl -s -m "$patience" -o /dev/null -w '%{http_code}' --cacert ours/ca.pem "$(url 1)/db/a" "$@"
}

peer_scheme=https member 1 "${tls[@]}" "${peer_tls[@]}" --cipher-suites TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_AES_128_GCM_SHA256
await 1
equals "a client with a certificate writes" OK "$(at 1 put a 1)"
check "the peer URL is reported as given" lists 1 "m1 $(peer_scheme=https peer 1) $(url 1) false"
old=(--cert "$ETCDCTL_CERT" --tls-max 1.2 --ciphers)
equals "a client without a certificate is rejected" 000 "$(status_with)"
equals "a listed cipher suite works" 200 "$(status_with "${old[@]}" ECDHE-ECDSA-CHACHA20-POLY1305)"
equals "another does not" 000 "$(status_with "${old[@]}" ECDHE-ECDSA-AES128-GCM-SHA256)"
{ at 1 user add root:password && at 1 auth enable; } >/dev/null
equals "without --client-cert-auth a certificate names no user" 401 "$(status_with --cert "$ETCDCTL_CERT")"
matches "which etcd's error says" 'user name is empty' "$(at 1 get a 2>&1)"
equals "so a password is needed as well" OK "$(at 1 --user root:password put a 1)"
stop 1
member 1 "${tls[@]}" --client-cert-auth --tls-min-version TLS1.3
await 1
equals "with that flag the certificate is enough" 200 "$(status_with --cert "$ETCDCTL_CERT")"
equals "a password does not replace it" 000 "$(status_with -u root:password)"
equals "nor does another CA's certificate" 000 "$(status_with -u root:password --cert theirs/root/cert.pem)"
equals "--tls-min-version applies" 000 "$(status_with --cert "$ETCDCTL_CERT" --tls-max 1.2)"
stop 1
rm -r m1.etcd

for n in 1 2 3; do RAFTD_SECRET=ours/alpha/secret member $n "${tls[@]}" --client-cert-auth --peer-auto-tls --initial-cluster "$three"; done
await 1 2 3
eventually "a secured cluster forms with RAFTD_SECRET" 20 at 3 put a 1
for n in 1 2 3; do stop $n; done

# ---- peer certificates ----

peer_scheme=https
three=${three//http/https}
tls+=(--client-cert-auth "${peer_tls[@]}" --peer-cert-allowed-hostname alpha)
for n in 1 2 3; do member $n "${tls[@]}"; done
eventually "the cluster switches from the secret to certificates" 20 holds 2 1
for n in 1 2 3; do stop $n; done
rm -r m?.etcd

member 1 "${tls[@]}" --peer-cert-allowed-cn other
eventually "a member whose peers would reject it says why" 20 grep -qs 'unsuitable.*certificate is not allowed' node.1.log
kill9 1
rm -r m1.etcd
for n in 1 2 3; do member $n "${tls[@]}" --initial-cluster "$three"; done
await 1 2 3
{ at 1 user add root:password && at 1 auth enable; } >/dev/null
id=$(at 2 member add m4 --peer-urls "$(peer 4)" | awk '/^Member/ { print $2 }')
equals "the user list expects no report from a member that has not started" null \
    "$(curl -s --cacert ours/ca.pem --cert "$ETCDCTL_CERT" "$(url 2)/users" | jq --arg name $((16#$id)) '.unheard | arrays | index($name)')"
member 4 "${tls[@]}" --initial-cluster "m4=$(peer 4),$three" --initial-cluster-state existing
eventually "a cluster forms, and grows with authentication enabled" 20 lists 2 "${voters//http/https}"
matches "a follower forwards a removal" 'removed from cluster' "$(at 3 member remove "$id")"
eventually "and the removed member stops" 20 ended 4
finish
