#!/usr/bin/env bash
# The manifests for Kubernetes, with the commands of raftd-containers(7). A real API server takes
# them, real controllers make and replace the pods, and kubelet.py runs those.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/kubernetes-server/bin:$programs/conda/kubernetes-client/bin:$PATH
need_programs kube-apiserver kube-controller-manager kubectl
unset "${!KUBE@}"
begin_containers

# ---- the control plane, on a raftd of its own ----

server=https://localhost:$(port 10)
export ADMIN_TOKEN=t$SRANDOM$SRANDOM$SRANDOM KUBECONFIG=$dir/kubeconfig KUBECACHEDIR=$dir/cache

start_part() { # NAME COMMAND...
    "${@:2}" >>"node.$1.log" 2>&1 </dev/null &
    helpers+=($!)
}

# api PATH [CURL-OPTION...]: much cheaper than kubectl.
api() {
    pause 0.3
    curl -s -m "$patience" --cacert api.pem -H "Authorization: Bearer $ADMIN_TOKEN" "$server$1" "${@:2}"
}

is_serving() { # PROCESS
    runs "$1" || { not_ok "the API server runs" && finish; }
    api /readyz -f -o /dev/null
}

# kubectl exec needs a real kubelet. A warning fails a command, and no wait is endless.
kubectl() {
    if [ "$1" = exec ]; then
        $python "$operations/engine.py" exec "$2" "${@:4}"
    else
        timeout $((2 * patience)) kubectl --warnings-as-errors "$@"
    fi
}

openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=api -keyout api.key -out api.pem \
    -addext subjectAltName=DNS:localhost 2>/dev/null
echo "$ADMIN_TOKEN,admin,admin,system:masters" >tokens
cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "$server", certificate-authority: api.pem}}]
users: [{name: admin, user: {token: $ADMIN_TOKEN}}]
END
cat >admission.yml <<END
apiVersion: apiserver.config.k8s.io/v1
kind: AdmissionConfiguration
plugins:
  - name: PodSecurity
    configuration:
      apiVersion: pod-security.admission.config.k8s.io/v1
      kind: PodSecurityConfiguration
      defaults: {enforce: restricted, warn: restricted}
END
start_part store raftd -p "$(port 1)" /run/store
eventually "the store of the API server is ready" 10 ready 1
start_part api kube-apiserver --etcd-servers="http://127.0.0.1:$(port 1)" --secure-port="$(port 10)" \
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none \
    --tls-cert-file=api.pem --tls-private-key-file=api.key --token-auth-file=tokens \
    --service-cluster-ip-range=10.96.0.0/24 --service-account-issuer=https://localhost \
    --service-account-key-file=api.key --service-account-signing-key-file=api.key \
    --admission-control-config-file=admission.yml
eventually "the API server is ready" 60 is_serving "${helpers[-1]}"
[ $not_oks = 0 ] || finish
start_part controllers kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false \
    --controllers=statefulset,serviceaccount,endpointslice,disruption,pvc-protection
check "there is a node" api /api/v1/nodes -f -o /dev/null --json '{"metadata":{"name":"node"}}'
mkdir held && touch steps held/raftd-{0,1}
start_part kubelet $python "$operations/kubelet.py" "$server"

has_come_to() { # STEP POD
    pause 0.2
    grep -qx "$1 $2" steps
}

eviction() { # POD: prints the status of a dry run
    api "/api/v1/namespaces/store/pods/$1/eviction?dryRun=All" -o /dev/null -w '%{http_code}' \
        --json "{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"$1\"}}"
}

clients_reach() { # prints the pods that the Service has for clients
    kubectl get endpointslices -l kubernetes.io/service-name=raftd \
        -o 'jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}' | xargs -n 1 | sort | xargs
}

# ---- the first start, in the order 2, 0, 1 ----

{
    wait_for $((2 * patience)) has_come_to live raftd-2 && rm held/raftd-0 &&
        wait_for "$patience" has_come_to live raftd-0 && rm held/raftd-1
} &
helpers+=($!)
type_example kubernetes
equals "each pod was live while it waited for the next" \
    "started raftd-2,live raftd-2,started raftd-0,live raftd-0,started raftd-1" "$(head -n 5 steps | paste -sd ,)"

# From here on the administrator is in a pod.
raftctl() {
    if [ "$1" = init ]; then command raftctl "$@"; else kubectl exec raftd-0 -- raftctl "$@"; fi
}

await_cluster "three voters are ready"
eventually "a key is written through the Service" 10 raftctl -servers raftd.store.svc put first 1
eventually "the budget allows an eviction" 20 prints 201 eviction raftd-0
old_id=$(wait_for "$patience" id_of raftd-1)

# ---- a rolling restart, which gives each pod a new address ----

: >steps
type_example kubernetes-restart
eventually "the last pod is ready" 20 has_come_to ready raftd-0
equals "a pod was stopped only when the one before it was ready" "$(echo {stopped,ready}\ raftd-2 {stopped,ready}\ raftd-1 {stopped,ready}\ raftd-0)" \
    "$(grep -E '^(stopped|ready)' steps | uniq | xargs)"
await_cluster "all are ready after it"

: >steps
check "all pods are deleted at once" kubectl delete pods --all
for n in 0 1 2; do eventually "raftd-$n is ready at its new address" 30 has_come_to ready raftd-$n; done
await_cluster "they have found each other"
eventually "raftd-1 is the member that it was" 10 prints "$old_id" id_of raftd-1

# ---- a lost volume ----

: >steps
touch held/raftd-1
type_example kubernetes-volume
eventually "the budget refuses the eviction of a second member" 20 prints 429 eviction raftd-0
eventually "the Service has the two others" 20 prints "raftd-0 raftd-2" clients_reach
generation=$(kubectl get statefulset raftd -o 'jsonpath={.metadata.generation}')
type_line "$(example kubernetes-restart | sed 's/rollout status/& --timeout 10s/')"
equals "with raftd-1 down, the rolling restart does not begin" "$generation" \
    "$(kubectl get statefulset raftd -o 'jsonpath={.metadata.generation}')"
eventually "which take a write" 10 raftctl put second 2
rm held/raftd-1
eventually "the new pod gets ready" 60 has_come_to ready raftd-1
eventually "as a new member" 10 has_new_id raftd-1 "$old_id"
await_cluster "and the third voter"
for key in first:1 second:2; do
    eventually "it has the key ${key%:*}" 10 \
        prints "${key#*:}" raftctl -servers raftd-1.raftd-members.store.svc get -stale "${key%:*}"
done

# ---- a new Secret ----

type_example kubernetes-secret
touch pass-secrets-on
install -m 644 raftd-cluster/web/cert.pem /run/engine/images/*/tmp/
eventually "the new user may write, without a restart" 20 raftctl -cert /tmp/cert.pem put session/1 open

# ---- a StatefulSet from a backup ----

has_backup_with_keys() {
    pause 0.2
    backup=$(raftctl backup -list -json | grep -oP 'raftd-[^"]*-k3-raftd-0\.dump' | head -n 1) && [ -n "$backup" ]
}

# The next backup is due in an hour, or at a start that finds none.
rm /run/engine/volumes/*/*-raftd-0.dump
: >steps
check "raftd-0 starts again" kubectl delete pod raftd-0
eventually "and is ready" 30 has_come_to ready raftd-0
eventually "it has a backup of the three keys" 20 has_backup_with_keys
eventually "a later key is written" 10 raftctl put later 4
old_id=$(wait_for "$patience" id_of raftd-0)
type_example kubernetes-empty
type_example kubernetes-backups
matches "the backup is named" "$backup: a whole dump of cluster [0-9]+: 3 keys" "$typed"
: >steps
type_example kubernetes-restore "s/NAME/$backup/"
for n in 0 1 2; do eventually "raftd-$n is ready" 30 has_come_to ready raftd-$n; done
await_cluster "three voters have come of the backup"
eventually "as new members" 10 has_new_id raftd-0 "$old_id"
eventually "raftd-2 has its keys, and no other" 10 \
    prints $'first\nsecond\nsession/1' raftctl -servers raftd-2.raftd-members.store.svc ls -stale

: >steps
check "the members are stopped" kubectl scale statefulset raftd --replicas=0
for n in 0 1 2; do eventually "raftd-$n has stopped" 30 has_come_to stopped raftd-$n; done
finish_containers
