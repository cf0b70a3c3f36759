#!/usr/bin/env bash
# etcd's named health checks. store/integrity.sh covers a quarantined store.
. "$(dirname "$0")/../lib.sh"
begin 6
use_memory

# reports N PATH STATUS LINE...
reports() {
    http GET "$1" "$2"
    equals "port $1 reports on $2" "$3 $(printf '%s\n' "${@:4}")" "$status $body"
}

peer() { echo "http://localhost:$(peer_port "$1")"; }

start_as_etcd() { # N FLAG...
    "$raftd" etcd --name "m$1" --data-dir "$dir/node.$1" --listen-client-urls "http://localhost:$(port "$1")" \
        --listen-peer-urls "$(peer "$1")" "${@:2}" >>"$dir/node.$1.log" 2>&1 </dev/null &
    pids[$1]=$!
}

unset "${!ETCD@}"
RAFTD_ADMIN=$(port 3) start_as_etcd 1 --listen-metrics-urls "http://127.0.0.1:$(port 4)"
eventually "the member is ready" 20 ready 1
for n in 1 3 4; do
    reports $n /livez 200 alive
    reports $n /readyz 200 ready
    for path in /livez/serializable_read /readyz/{data_corruption,serializable_read,linearizable_read,non_learner}; do
        reports $n "$path" 200 ok
    done
    reports $n '/livez?verbose' 200 '[+]serializable_read ok' ok
    reports $n '/readyz?verbose&exclude=unknown' 200 \
        '[+]'{data_corruption,serializable_read,linearizable_read,non_learner,raftd_ready}' ok' ok
done
reports 1 '/livez?verbose&exclude=serializable_read' 200 ok
reports 1 '/readyz/non_learner?verbose&exclude=non_learner' 200 '[+]non_learner ok' ok
for path in /livez/linearizable_read /readyz/unknown /readyz/; do answers GET 1 $path 404; done
answers POST 1 /readyz/non_learner 405

answers POST 1 /v3/cluster/member/add 200 -d "{\"peerURLs\": [\"$(peer 2)\"]}"
RAFTD_LEARNER=1 start_as_etcd 2 --initial-cluster "m1=$(peer 1),m2=$(peer 2)" --initial-cluster-state existing
eventually "the learner is ready" 20 ready 2
reports 2 /readyz/non_learner 503 '[-]non_learner failed: not supported for learner'
reports 2 '/readyz?exclude=non_learner' 200 ok

kill9 1
answers GET 2 '/readyz?exclude=non_learner' 503
matches "only the linearizable read needs a quorum" 'serializable_read ok.*linearizable_read failed: [a-z_]+$' "$body"
reports 2 '/readyz?exclude=non_learner&exclude=linearizable_read' 200 ok
reports 2 /livez/serializable_read 200 ok

start 5 -join "localhost:$(port 1)"
eventually "a server waits to join" 20 look 5 /livez
for name in serializable_read non_learner raftd_ready; do answers GET 5 /readyz/$name 503; done
reports 5 '/livez?verbose' 200 alive # as in 0.4.0, since it was not started as etcd
finish
