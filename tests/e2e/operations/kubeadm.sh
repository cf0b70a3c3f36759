#!/usr/bin/env bash
# kubeadm's stacked etcd with the image of raftd-containers(7): init, the migration from etcd in
# raftd-kubernetes(7), reset and join. kubeadm and one API server are real. There is no kubelet:
# this script starts each manifest's command in the root of its image, and creates the mirror pods.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/kubernetes-server/bin:$programs/conda/kubernetes-client/bin:$PATH
need_programs kubeadm kube-apiserver kubectl etcd etcdctl jq dpkg-query hostname
unset "${!KUBE@}"
begin_machines
umask 022

declare -A addresses=([alpha]=192.0.2.1 [beta]=192.0.2.2 [gamma]=192.0.2.3 [delta]=192.0.2.4)
manifests=etc/kubernetes/manifests
registry='s/REGISTRY/registry.invalid/'
tools_registry='s/REGISTRY/tools.invalid/'
export KUBECONFIG=$machines/alpha/etc/kubernetes/super-admin.conf KUBECACHEDIR=$dir/cache
export ETCDCTL_CACERT=$machines/alpha/etc/kubernetes/pki/etcd/ca.crt
export ETCDCTL_CERT=${ETCDCTL_CACERT%/*}/healthcheck-client.crt ETCDCTL_KEY=${ETCDCTL_CACERT%/*}/healthcheck-client.key

# Each step depends on the previous ones, so the first failure ends the test.
must() { # WHAT COMMAND...
    check "$@"
    [ $not_oks = 0 ] || finish
}

await() { # WHAT COMMAND...
    must "$1" wait_for $((2 * patience)) "${@:2}"
}

# ---- nodes ----

prepare_node() { # NODE
    local root=$machines/$1 tool
    mkdir -p "$root"/{etc/kubernetes,var/lib/kubelet}
    echo 'containerRuntimeEndpoint: unix:///run/absent.sock' >"$root/var/lib/kubelet/instance-config.yaml"
    for tool in kubeadm kube-apiserver kubectl etcdctl; do
        touch "$root/usr/local/bin/$tool" &&
            mount --bind -o ro "$(command -v "$tool")" "$root/usr/local/bin/$tool" || return
    done
    ip -netns "$1" route add default via 192.0.2.100
}

on() { # NODE SCRIPT
    timeout $((3 * patience)) unshare --uts ssh "root@$1" "set -e; hostname $1; $2" >>node.commands.log 2>&1 </dev/null
}

# configure NODE: reads the etcd part of the configuration from standard input.
configure() {
    {
        printf '%s\n' 'apiVersion: kubeadm.k8s.io/v1beta4' 'kind: ClusterConfiguration' \
            "kubernetesVersion: $(kubeadm version -o short)" "controlPlaneEndpoint: ${addresses[alpha]}:6443"
        cat
    } >"$machines/$1/root/kubeadm.yaml"
}

init_phases() { # NODE PHASE...
    local phase
    for phase in "${@:2}"; do
        must "$1: kubeadm init phase $phase" on "$1" "kubeadm init phase $phase --config kubeadm.yaml"
    done
}

# ---- static pods ----

mirror_pod() { # NODE COMPONENT
    kubectl patch --local -o json -f "$machines/$1/$manifests/$2.yaml" \
        -p "metadata: {name: $2-$1, annotations: {kubernetes.io/config.mirror: test}}"$'\n'"spec: {nodeName: $1}"
}

# describe_pod NODE: sets `pod` to a command that becomes its further arguments, in a container of
# the manifest's image and volumes, and `pod_command` to the manifest's command.
describe_pod() {
    local json words
    json=$(mirror_pod "$1" etcd) || return
    mapfile -t pod_command < <(jq -r '.spec.containers[0].command[]' <<<"$json")
    mapfile -t words < <(jq -r --arg root "$machines/$1" '.spec | .volumes as $volumes | .containers[0] | .image,
        (.volumeMounts[] | . as $mount | $volumes[] | select(.name == $mount.name) |
            "\($root)\(.hostPath.path):\($mount.mountPath)")' <<<"$json")
    pod=(nsenter --net="/run/netns/$1" "$stand_ins/container" "${words[@]}" --)
}

start_pod() { # NODE
    must "$1: the manifest is read" describe_pod "$1"
    "${pod[@]}" "${pod_command[@]}" >>"node.$1.log" 2>&1 </dev/null &
    pids[$1]=$!
}

stop_pod() { # NODE
    stop "$1"
    must "$1: the pod stops" [ "$exit_status" != "still running" ]
}

in_pod() { # NODE COMMAND...
    describe_pod "$1" && "${pod[@]}" "${@:2}"
}

await_probes() { # NODE
    local probe
    for probe in livez readyz; do
        await "$1: /$probe succeeds" on "$1" "sleep 0.2; curl -sf -o /dev/null 127.0.0.1:2381/$probe"
    done
}

apply() {
    kubectl apply --request-timeout "${patience}s" --validate=false -f - >/dev/null
}

# An old mirror pod stays until now: a kubelet cannot delete it while its API server has no store.
register() { # NODE
    kubectl -n kube-system delete --force --ignore-not-found pod "etcd-$1" &>/dev/null
    apply <<<"{\"apiVersion\": \"v1\", \"kind\": \"Node\", \"metadata\": {\"name\": \"$1\"}}" &&
        mirror_pod "$1" etcd | apply && mirror_pod "$1" kube-apiserver | apply
}

# ---- members and objects ----

etcdctl_at() { # NODE ARGUMENT...
    etcdctl --endpoints "https://${addresses[$1]}:2379" "${@:2}"
}

members() {
    etcdctl_at alpha member list | cut -d , -f 2- | sort
}

member_id() { # NODE
    etcdctl_at alpha member list | awk -F ', ' -v name="$1" '$3 == name { print $1 }'
}

await_voters() { # NODE...
    local node expected
    expected=$(for node; do
        echo " started, $node, https://${addresses[$node]}:2380, https://${addresses[$node]}:2379, false"
    done)
    await "the voters are $*" prints "$expected" members
}

move_leader() { # NODE
    local all=https://${addresses[alpha]}:2379,https://${addresses[beta]}:2379,https://${addresses[gamma]}:2379
    [ "$(etcdctl_at "$1" endpoint status | cut -d , -f 5)" = ' true' ] ||
        etcdctl --endpoints "$all" move-leader "$(member_id "$1")"
}

create_object() { # NAME
    kubectl create configmap "$1" --dry-run=client -o json | apply
}

stored_objects() { # NODE
    etcdctl_at "$1" get --consistency s --keys-only --prefix /registry/configmaps/default/ | grep -c .
}

objects=0
write_and_verify() { # NODE...
    local node
    objects=$((objects + 1))
    await "the API server creates object $objects" create_object "object-$objects"
    for node; do await "$node has all objects" prints $objects stored_objects "$node"; done
}

has_manifest() { # NODE KUBEADM-PID
    runs "$2" || abort "$1: kubeadm waits for the new member"
    [ -s "$machines/$1/$manifests/etcd.yaml" ]
}

join() { # NODE
    local kubeadm
    on "$1" "$(example kubeadm-join | sed "s/ADDRESS/${addresses[$1]}/; s/NAME/$1/")" &
    kubeadm=$!
    await "$1: kubeadm adds a member and writes its manifest" has_manifest "$1" $kubeadm
    write_and_verify alpha
    start_pod "$1"
    must "$1: kubeadm promotes it" wait $kubeadm
    await "$1 is registered" register "$1"
}

# ---- the images ----

ln -s "$top/scripts" scripts
type_example etcd-image "$registry; /push/d"
raftd_image=$(cd $images && echo */etcd:*)
use_etcd_archive
publish_etcd_tools
type_example etcd-tools-image "$tools_registry"
etcd_tag=$(etcd --version | awk '{ print $3 "-0"; exit }')
etcd_image=original.invalid/etcd:$etcd_tag
must "etcd has an image too" scripts/containers/make-root.sh "$images/$etcd_image" "$(command -v etcd)"
for node in "${!addresses[@]}"; do must "$node has kubeadm" prepare_node "$node"; done

# ---- a new cluster ----

example kubeadm-image | sed "$registry" | configure delta
init_phases delta 'certs all' 'etcd local' 'control-plane apiserver'
check "the API server does not compact the history" \
    grep -q -e '--etcd-compaction-interval=0$' "$machines/delta/$manifests/kube-apiserver.yaml"
start_pod delta
await_probes delta
await "raftctl needs no options in the pod" in_pod delta raftctl put colour blue
check "and saves a backup" in_pod delta raftctl backup /var/lib/etcd/backup.dump
matches "the program also has etcd's path" '^etcd Version' "$(in_pod delta /usr/local/bin/etcd --version)"
check "the image has time zones" [ -s "$images/$raftd_image/usr/share/zoneinfo/Europe/Berlin" ]
stop_pod delta
equals "the pod exits cleanly" 0 "$exit_status"

# ---- three nodes with etcd ----

for node in alpha beta gamma; do
    configure $node <<<"etcd: {local: {imageRepository: original.invalid, imageTag: $etcd_tag}}"
done
init_phases alpha 'certs all' 'kubeconfig all' 'etcd local' 'control-plane apiserver'
start_pod alpha
# shellcheck disable=SC2029 # the manifest is read on this side
ssh root@alpha exec "$(kubectl patch --local -p '{}' -f "$machines/alpha/$manifests/kube-apiserver.yaml" \
    -o 'jsonpath={.spec.containers[0].command[*]}')" >node.api.log 2>&1 </dev/null &
helpers+=($!)
await "the API server is ready" prints ok kubectl get --raw /readyz 2>/dev/null
init_phases alpha 'upload-config all' bootstrap-token
await "alpha is registered" register alpha
for node in beta gamma; do
    tar -C "$machines/alpha/etc/kubernetes" -c admin.conf pki/sa.{key,pub} pki/{,etcd/,front-proxy-}ca.{crt,key} |
        tar -C "$machines/$node/etc/kubernetes" -x
    init_phases $node 'certs all' 'kubeconfig kubelet' 'control-plane apiserver'
    join $node
done
await_voters alpha beta gamma

# ---- the migration ----

switch_image() { # NODE SED-SCRIPT
    must "$1: the image is changed" on "$1" "$(example kubeadm-switch | sed "$2")"
    stop_pod "$1"
    start_pod "$1"
}

version_of_first() {
    kubectl get configmap object-1 -o 'jsonpath={.metadata.resourceVersion}'
}

version=$(wait_for "$patience" version_of_first)
await "etcd saves a snapshot" on alpha "$(example kubeadm-snapshot)"
await "the configuration names the new image" on alpha "export KUBECONFIG=/etc/kubernetes/admin.conf
    export KUBE_EDITOR='sed -i -e s/original.invalid/${raftd_image%/*}/ -e s/$etcd_tag/${raftd_image#*:}/'
    $(example kubeadm-edit)"
switch_image gamma "$registry"
await "gamma is alive while it waits" on gamma "sleep 0.2; curl -sf -o /dev/null 127.0.0.1:2381/livez"
write_and_verify alpha beta
switch_image alpha "$tools_registry"
await_probes alpha
write_and_verify alpha gamma
switch_image beta "$registry"
for node in beta gamma; do
    await_probes $node
    await "$node runs raftd" in_pod $node raftctl ready
    await "$node is registered" register $node
done
await_voters alpha beta gamma
write_and_verify alpha beta gamma
await "an object has kept its resource version" prints "$version" version_of_first
await "raftctl status reports no problem" in_pod alpha raftctl status
await "etcd's backup job runs in the pod" eval "$(example etcd-tools-job | sed 's/^kubectl .* etcd-alpha --/in_pod alpha/')"
check "and leaves a snapshot that etcd's tools read" etcdctl snapshot status "$machines/alpha/var/lib/etcd/snapshot.db"

# ---- reset and join ----

reset_and_join() { # NODE REMAINING-NODE...
    local old_id
    old_id=$(member_id "$1")
    must "$1: kubeadm reset removes the member" on "$1" 'kubeadm reset phase remove-etcd-member'
    await_voters "${@:2}"
    await "$1: the removed member exits" ended "$1"
    prints_nothing "its data directory stays empty" ls -A "$machines/$1/var/lib/etcd"
    rm "$machines/$1/$manifests/etcd.yaml"
    join "$1"
    await_voters alpha beta gamma
    check "$1 has a new ID" [ "$(member_id "$1")" != "$old_id" ]
    write_and_verify alpha beta gamma
}

await "gamma is the leader" move_leader gamma
reset_and_join gamma alpha beta
await "beta is a follower" move_leader alpha
reset_and_join beta alpha gamma

finish
