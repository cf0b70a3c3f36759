#!/usr/bin/env bash
# A control plane of Kubernetes without a kubelet, set up as in raftd-kubernetes(7). It begins on a
# real etcd, moves to raftd, and works through the death of the leader and a rolling restart. Then
# come an undo, the API server's compaction, a recovery from an archive after the loss of all
# members, and a move back to etcd. control_plane.py has the cases.
. "$(dirname "$0")/../lib.sh"
PATH=$programs/conda/kubernetes-server/bin:$PATH
need_programs kube-apiserver kube-controller-manager kube-scheduler kubeadm etcd etcdctl
begin 18
cd "$dir" || exit 1
unset "${!KUBE@}" "${!RAFTCTL@}"
kube-apiserver --version

# One API server answers from its cache. The other has none, so its lists and watches are raftd's.
export CACHED_PORT DIRECT_PORT ADMIN_TOKEN=t$SRANDOM$SRANDOM$SRANDOM
CACHED_PORT=$(port 10) DIRECT_PORT=$(port 11)
declare -A parts=()

start_part() { # NAME COMMAND...
    "${@:2}" >>"node.$1.log" 2>&1 </dev/null &
    parts[$1]=$!
    helpers+=($!)
}

kill_parts() { # NAME...
    local name
    for name; do
        kill_own "${parts[$name]}"
        wait "${parts[$name]}"
        unset "parts[$name]"
    done
} 2>/dev/null

start_api_server() { # NAME PORT OPTION...
    start_part "$1" kube-apiserver --secure-port="$2" --bind-address=127.0.0.1 --advertise-address=127.0.0.1 \
        --endpoint-reconciler-type=none --tls-cert-file="$RAFTD_TLS_CERT" --tls-private-key-file="$RAFTD_TLS_CERT" \
        --token-auth-file=tokens --authorization-mode=RBAC --service-cluster-ip-range=10.96.0.0/24 \
        --service-account-issuer=https://localhost --service-account-key-file=accounts.key \
        --service-account-signing-key-file=accounts.key --disable-admission-plugins=TaintNodesByCondition \
        --event-ttl=$((5 * slow))s "${@:3}"
}

is_serving() { # NAME PORT
    pause 0.5
    runs "${parts[$1]}" || { not_ok "the API server $1 runs" && finish; }
    curl -sf -m "$patience" -o /dev/null --cacert "$RAFTD_TLS_CA" -H "Authorization: Bearer $ADMIN_TOKEN" "https://localhost:$2/readyz"
}

await_api_server() { # NAME PORT
    eventually "the API server $1 is ready" 60 is_serving "$@"
    [ $not_oks = 0 ] || finish
}

start_controllers() { # OPTION...
    start_part controllers kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 \
        --controllers=deployment,replicaset,serviceaccount "$@"
    start_part scheduler kube-scheduler --kubeconfig=kubeconfig --secure-port=0 "$@"
}

use_certificates
openssl genrsa -out accounts.key 2048
echo "$ADMIN_TOKEN,admin,admin,system:masters" >tokens
cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://localhost:$CACHED_PORT", certificate-authority: raftd-cluster/ca.pem}}]
users: [{name: admin, user: {token: $ADMIN_TOKEN}}]
END

mapfile -t store < <(example 'The API server')

# ---- kubeadm ----
# It only writes a file. It refuses a loopback address for that, and without a version or a socket
# it would look for them.
example kubeadm >kubeadm.yml
cat >>kubeadm.yml <<END
kubernetesVersion: $(kubeadm version -o short)
certificatesDir: $dir/pki
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: localhost, criSocket: "unix://$dir/none"}
END
KUBEADM_INIT_DRYRUN_DIR=$dir kubeadm init phase control-plane apiserver --dry-run --config kubeadm.yml
equals "kubeadm gives the API server the options of the manual" "$(printf '%s\n' "${store[@]}" | sort)" \
    "$(grep -o -e '--etcd-.*' kube-apiserver.yaml | sed 's|/etc/kubernetes/pki/raftd/|raftd-cluster/kube-apiserver/|' | sort)"

# ---- on etcd ----
start_etcd
parts[etcd]=${helpers[-1]}
start_api_server cached "$CACHED_PORT" --etcd-servers="http://127.0.0.1:$(port 9)"
await_api_server cached "$CACHED_PORT"
start_controllers --leader-elect=false
run_cases control_plane.py a_cluster_is_filled
kill_parts controllers scheduler cached
check "etcd saves a snapshot" etcdctl --endpoints "127.0.0.1:$(port 9)" snapshot save snapshot
kill_parts etcd

# ---- the move ----
matches "raftd restores it, with the leases of events" ' keys and [1-9][0-9]* leases? ' "$("$raftd" restore snapshot node.1 2>&1)"
start 1
eventually "member 1 is ready" 20 is_certified_ready 1
check "it has the event" certified 1 /db//registry/events/shop/from-etcd -o /dev/null
[ $not_oks = 0 ] || finish
for n in 2 3; do
    start $n -join "https://localhost:$(port 1)"
    eventually "member $n is ready" 20 is_certified_ready $n
done
has_three_voters() {
    answer=$(certified 1 /cluster) && answer_has 3 '"voter":true'
}
eventually "all have a vote" 20 has_three_voters
equals "a client without a certificate is kept out" 401 \
    "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' --cacert "$RAFTD_TLS_CA" "https://localhost:$(port 1)/db/?prefix=/registry/")"

start_api_server cached "$CACHED_PORT" "${store[@]}"
start_api_server direct "$DIRECT_PORT" "${store[@]}" --watch-cache=false
await_api_server cached "$CACHED_PORT"
await_api_server direct "$DIRECT_PORT"
start_controllers --leader-elect-lease-duration=$((15 * slow))s --leader-elect-renew-deadline=$((10 * slow))s
run_cases control_plane.py the_objects_are_those_of_etcd a_list_from_before_the_move_has_expired the_largest_objects_fit

# ---- faults ----
start_cases control_plane.py pods_watches_and_pages_outlast_the_faults
kill_leader_and_restart_all
touch enough
await_cases
for name in "${!parts[@]}"; do
    check "the process '$name' still runs" runs "${parts[$name]}"
done
run_cases control_plane.py the_event_from_etcd_expires

# ---- undo and compaction ----
undo() { # REVISION
    PATH=${raftd%/*}:$PATH timeout "$patience" bash -c "$(example Undo | sed "s/-to 10m/-to $1 -yes/")" 2>&1
}

run_cases control_plane.py all_config_maps_are_deleted
matches "the manual's undo brings them back" 'Done: [1-9][0-9]+ restored, 0 deleted' "$(undo "$(<before-deletion)")"
run_cases control_plane.py the_undo_reaches_lists_and_watches

kill_parts direct
start_api_server direct "$DIRECT_PORT" "${store[@]}" --watch-cache=false --etcd-compaction-interval=1s
await_api_server direct "$DIRECT_PORT"
run_cases control_plane.py compaction_ends_old_lists_and_watches
matches "and the undo to that revision" 'history has been compacted' "$(undo "$(<before-deletion)")"

# ---- the archive ----
is_compacted() { # REVISION
    [ "$(certified 1 "/db/?limit=1&at=$1" -o /dev/null -w '%{http_code}')" = 410 ]
}

deletion='^\{"key":"/registry/configmaps/shop/.*"deleted":true'
start_part archiver bash -c ". raftd-cluster/admin/env; exec '${raftd%/*}/raftctl' archive raftd-archive"
eventually "the archive gets a base" 20 grep -q 'saved a base' node.archiver.log
run_cases control_plane.py an_object_is_changed_after_the_base
pause 1.1 # so that a whole second lies before the deletion
run_cases control_plane.py all_config_maps_are_deleted
eventually "the state before the deletion is compacted" 30 is_compacted "$(<before-deletion)"
eventually "the archive has the deletion" 10 grep -qsE "$deletion" -r raftd-archive --include='*.jsonl'
kill_parts controllers scheduler cached direct
for n in 1 2 3; do lose_disk $n; done
kill_parts archiver
deleted=$(grep -hE "$deletion" raftd-archive/*.jsonl | grep -oP -m 1 '"time":"\K[^.]+')
check "the second of the deletion is rebuilt, without the members" \
    "${raftd%/*}/raftctl" backup -archive raftd-archive -before "${deleted}Z" moment.dump
check "raftd restores that moment" "$raftd" restore moment.dump node.1
start 1
eventually "member 1 is ready after the loss of all members" 20 is_certified_ready 1
for n in 2 3; do start $n -join "https://localhost:$(port 1)"; done
eventually "the recovered cluster has three voters" 20 has_three_voters
start_api_server direct "$DIRECT_PORT" "${store[@]}" --watch-cache=false
await_api_server direct "$DIRECT_PORT"
run_cases control_plane.py the_deleted_objects_are_back

# ---- back to etcd, and to raftd once more ----
# has_moved: a new API server has the objects of the last one, and writes.
has_moved() {
    start_api_server direct "$DIRECT_PORT" "${store[@]}" --watch-cache=false
    await_api_server direct "$DIRECT_PORT"
    run_cases control_plane.py the_objects_have_moved the_objects_are_ready_to_move
    kill_parts direct
}

run_cases control_plane.py the_objects_are_ready_to_move
kill_parts direct
check "the manual converts a backup" env PATH="${raftd%/*}:$PATH" bash -ec \
    ". raftd-cluster/admin/env; $(named_example return-convert | sed "s|convert|& -users $RAFTD_USERS|")"
for n in 1 2 3; do stop $n; done
rm -rf etcd node.{1,2,3}
restore=$(named_example return-restore)
command -v etcdutl >/dev/null || restore=${restore/etcdutl/etcdctl} # etcd 3.4
peers=http://127.0.0.1:$(peer_port 9)
check "etcd restores it" env ETCD_DATA_DIR=etcd ETCD_NAME=default ETCD_INITIAL_CLUSTER="default=$peers" \
    ETCD_INITIAL_ADVERTISE_PEER_URLS="$peers" bash -ec "$restore"
clients=https://localhost:$(port 1)
start_part etcd etcd --data-dir etcd --{listen,advertise}-client-urls="$clients" --listen-peer-urls "$peers" \
    --{cert,key}-file="$RAFTD_TLS_CERT" --client-cert-auth --trusted-ca-file "$RAFTD_TLS_CA"
store[0]=--etcd-servers=$clients
has_moved
check "etcd saves another snapshot for the administrator" etcdctl --endpoints "$clients" --cacert "$RAFTD_TLS_CA" \
    --{cert,key}=raftd-cluster/admin/cert.pem snapshot save snapshot
kill_parts etcd
check "raftd restores that, too" "$raftd" restore snapshot node.1
start 1
eventually "member 1 is ready" 20 is_certified_ready 1
has_moved
finish
