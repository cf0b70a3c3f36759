#!/usr/bin/env bash
# Started as etcd, a member gives probes, monitors and start scripts what etcd 3.5 gives them.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
begin 7
use_memory
cd "$dir" || abort "the test has a directory"
umask 077
token members >secret
export RAFTD_SECRET=$dir/secret

certificate() { # NAME [OPENSSL-OPTION...]
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$1.key" -out "$1.pem" -subj "/CN=$1" \
        "${@:2}" 2>/dev/null
}
certificate ca
certificate untrusted
for name in member root monitor secret-user; do
    certificate $name -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
done

url() { echo "https://127.0.0.1:$(port "$1")"; }
peer() { echo "http://127.0.0.1:$(peer_port "$1")"; }

start_as_etcd() { # N [FLAG...]
    : >"node.$1.log" # the background job may truncate it only after the test has searched it
    "$raftd" etcd --name "m$1" --data-dir "node.$1" --{listen,advertise}-client-urls="$(url "$1")" \
        --{listen,initial-advertise}-peer-urls="$(peer "$1")" --initial-cluster "$cluster" --quota-backend-bytes 8388608 \
        --cert-file member.pem --key-file member.key "${@:2}" >"node.$1.log" 2>&1 </dev/null &
    pids[$1]=$!
}
start_member() { start_as_etcd "$1" --trusted-ca-file ca.pem --client-cert-auth; }

ctl() { # NAME N ARGUMENT...
    etcdctl --endpoints "$(url "$2")" --cacert ca.pem --cert "$1.pem" --key "$1.key" "${@:3}" 2>&1
}
succeeds() { ctl "$@" >/dev/null; }

# fetch NAME N PATH: prints the status, and saves the body. The name - stands for no certificate.
fetch() {
    local identity=()
    [ "$1" = - ] || identity=(--cert "$1.pem" --key "$1.key")
    curl -s -m "$patience" -o body -w '%{http_code}' --cacert ca.pem "${identity[@]}" "$(url "$2")$3"
}
returns() { [ "$(fetch monitor "$2" "$3")" = "$1" ]; } # STATUS N PATH
grpc_health() { # N: prints the response in hexadecimal
    head -c 5 /dev/zero | curl -s -m "$patience" --http2-prior-knowledge --no-alpn --cacert ca.pem --cert monitor.pem \
        --key monitor.key -H 'Content-Type: application/grpc' --data-binary @- "$(url "$1")/grpc.health.v1.Health/Check" |
        od -An -tx1 | tr -d ' '
}

cluster=m1=$(peer 1),m2=$(peer 2),m3=$(peer 3)
liveness='/health?exclude=NOSPACE&serializable=true'
contact='established TCP streaming connection with remote peer'
removal='the member has been permanently removed from the cluster'

start_member 1
eventually "a member that waits for the others is live" 20 returns 200 1 "$liveness"
check "but not healthy" returns 503 1 /health
start_member 2
start_member 3
for n in 1 2 3; do eventually "member $n is healthy" 20 returns 200 $n /health; done

# ---- a certificate that names no user ----

for command in 'put secret-key value' 'user add root:password' 'user grant-role root root' 'user add secret-user:password' \
    'auth enable'; do
    # shellcheck disable=SC2086 # several words
    check "root runs $command" succeeds root 1 $command
done
for n in 1 2 3; do
    matches "a monitor cannot read keys at member $n" 'etcdserver: permission denied' "$(ctl monitor $n get secret-key)"
    check "it passes endpoint health" succeeds monitor $n endpoint health
    check "it gets the metrics" returns 200 $n /metrics
done
greps_nothing "they have no key or user name" 'secret-' body
for command in 'put secret-key other' defrag 'endpoint hashkv' 'snapshot save snapshot' 'lease grant 60' \
    'user list'; do
    # shellcheck disable=SC2086 # several words
    matches "it cannot run $command" 'permission denied' "$(ctl monitor 1 $command)"
done
for path in /status /cluster /db/secret-key; do check "it cannot get $path" returns 401 1 $path; done
eventually "the log has the reason" 10 logged 1 'request refused.*monitor.* is not a user'
equals "a client without a certificate gets no metrics" 000 "$(fetch - 1 /metrics)"
equals "nor does one with an untrusted certificate" 000 "$(fetch untrusted 1 /metrics)"

# ---- NOSPACE ----

for i in {1..40}; do
    noise 400000 "$i" | succeeds root 1 put "large/$i" || break
done
for n in 1 2 3; do
    eventually "member $n is unhealthy at the quota" 10 returns 503 $n /health
    matches "the reason is etcd's" '"health": ?"false".*"ALARM NOSPACE"' "$(<body)"
    matches "a monitor sees the alarm" 'NOSPACE' "$(ctl monitor $n alarm list)"
done
for path in '/health?serializable=true' '/health?exclude=CORRUPT'; do check "$path fails" returns 503 1 "$path"; done
for path in '/health?exclude=CORRUPT&exclude=NOSPACE' "$liveness" /livez /readyz; do
    check "$path passes" returns 200 1 "$path"
done
matches "a monitor cannot disarm it" 'permission denied' "$(ctl monitor 1 alarm disarm)"
check "the keys are deleted" succeeds root 1 del --prefix large/
for n in 1 2 3; do eventually "member $n is healthy again" 20 returns 200 $n /health; done

# ---- the log lines for which Bitnami's entry point waits ----

stop 3
start_member 3
eventually "a restarted member logs its contact with a peer" 20 logged 3 "$contact"
id=$(ctl root 1 member list | grep -w m3 | cut -d, -f1)
stop 3
remove_member() { succeeds root 1 member remove "$id" || succeeds root 2 member remove "$id"; }
eventually "it is removed while it is down" 20 remove_member
for start in first second; do
    start_member 3
    eventually "it logs its removal at the $start start" 20 logged 3 "$removal"
    wait "${pids[3]}"
    unset 'pids[3]'
    greps_nothing "and no contact" "$contact" node.3.log
done

# ---- no quorum ----

kill9 2
eventually "the survivor is unhealthy" 20 returns 503 1 /health
for path in '/health?exclude=NOSPACE' '/health?serializable=false' /readyz; do check "$path fails" returns 503 1 "$path"; done
for path in "$liveness" '/health?serializable=true' /livez /metrics; do check "$path passes" returns 200 1 "$path"; done
equals "the gRPC health check says SERVING" 00000000020801 "$(grpc_health 1)"
for name in monitor secret-user; do
    ETCDCTL_COMMAND_TIMEOUT=2s ctl $name 1 endpoint health >"$name.out" &
    helpers+=($!)
done
wait "${helpers[@]}"
helpers=()
for name in monitor secret-user; do matches "endpoint health fails for $name" 'is unhealthy' "$(<$name.out)"; done
stop 1

# ---- raftd's own options keep their meaning ----

cluster=m4=$(peer 4)
add_user root admin
RAFTD_USERS=users start_member 4
eventually "a member with a users file is healthy" 20 returns 200 4 /health
check "its metrics need a user" returns 401 4 /metrics
cluster=m5=$(peer 5)
RAFTD_TLS_CLIENT_CA=ca.pem start_as_etcd 5
eventually "a member with -tls-client-ca is healthy" 20 returns 200 5 /health
equals "its metrics need a certificate" 401 "$(fetch - 5 /metrics)"
finish
