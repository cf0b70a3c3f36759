#!/usr/bin/env bash
# The manifests for Kubernetes, with the commands of raftd-containers(7), on a real node.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/node.sh"
begin_containers
start_kubernetes
sed -i 's|image: raftd:|image: localhost/raftd:|' scripts/containers/kubernetes*.yaml
domain='raftd-members.store.svc'

is_live() { # POD
    prints true field_of "$1" '.status.containerStatuses[0].started'
}

provide_volumes_of() { # POD
    provide_volume store "data-$1" && provide_volume store "backups-$1"
}

# evict POD: a dry run.
evict() {
    kubectl create --raw "/api/v1/namespaces/store/pods/$1/eviction?dryRun=All" -f - 2>&1 \
        <<<"{\"apiVersion\":\"policy/v1\",\"kind\":\"Eviction\",\"metadata\":{\"name\":\"$1\"}}"
}

eviction_says() { # POD TEXT
    pause 0.2
    [[ $(evict "$1") == *"$2"* ]]
}

clients_reach() { # prints the pods that the Service has for clients
    kubectl get endpointslices -l kubernetes.io/service-name=raftd \
        -o 'jsonpath={.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}' | xargs -n 1 | sort | xargs
}

# This file gets a line for each change of a pod: its name, its UID, whether it is ready, and
# the exit status of a container that has ended.
changes=node.changes.log
state='.status.containerStatuses[0]'
exits="{$state.state.terminated.exitCode}{$state.lastState.terminated.exitCode}"
start_part changes "$(type -P kubectl)" get pods --all-namespaces --watch \
    -o "jsonpath={.metadata.name} {.metadata.uid} {$state.ready} $exits{'\n'}"

# steps_since LINE: prints when each pod has stopped, and when its successor has become ready.
steps_since() {
    awk -v first="$1" '
        $3 == "true" && !ready[$2]++ && NR > first { print "ready", $1 }
        $4 != "" && !stopped[$2]++ && NR > first { print "stopped", $1 }' "$changes" | xargs
}

# ---- the first start, in the order 2, 0, 1 ----

{
    for pod in raftd-2 raftd-0; do
        provide_volumes_of $pod && wait_for "$patience" is_live $pod && echo $pod >>live
    done
    provide_volumes_of raftd-1
} </dev/null &
helpers+=($!)
type_example kubernetes
equals "each pod was live while it waited for the next" "raftd-2 raftd-0" "$(xargs <live)"

export RAFTCTL_SERVERS=raftd-0.$domain,raftd-1.$domain,raftd-2.$domain
export RAFTCTL_CA=$dir/raftd-cluster/ca.pem RAFTCTL_CERT=$dir/raftd-cluster/admin/cert.pem
await_cluster "three voters are ready"
eventually "a key is written through the Service" 10 kubectl exec raftd-0 -- raftctl -servers raftd.store.svc put first 1
eventually "the budget allows an eviction" 20 eviction_says raftd-0 '"code":201'
old_id=$(wait_for "$patience" id_of raftd-1)

# ---- a rolling restart under load, which gives each pod a new address ----

begin_load
line=$(wc -l <$changes)
type_example kubernetes-restart
eventually "a pod was stopped only when the one before it was ready" 10 \
    prints "$(echo {stopped,ready}\ raftd-2 {stopped,ready}\ raftd-1 {stopped,ready}\ raftd-0)" steps_since "$line"
await_cluster "all are ready after it"
end_load
eventually "the client's keys are deleted" 10 raftctl del -prefix load/ -yes

check "all pods are deleted at once" kubectl delete pods --all
await_pods raftd-{0,1,2}
await_cluster "they have found each other"
eventually "raftd-1 is the member that it was" 10 prints "$old_id" id_of raftd-1

# ---- a lost volume ----

type_example kubernetes-volume
eventually "the budget refuses the eviction of a second member" 20 eviction_says raftd-0 'disruption budget'
eventually "the Service has the two others" 20 prints "raftd-0 raftd-2" clients_reach
# Without "rollout restart", no new revision is left for the later steps.
type_example kubernetes-restart 's/ && kubectl rollout restart.*//; s/-timeout 1m/-timeout 10s/'
matches "with raftd-1 down, can-stop names it" 'raftd-2 cannot stop: .*raftd-1' "$typed"
equals "and the loop releases no pod" 3 \
    "$(kubectl get statefulset raftd -o 'jsonpath={.spec.updateStrategy.rollingUpdate.partition}')"
check "the partition is reset" partition 0
eventually "the two others take a write" 10 raftctl put second 2
check "a new volume is provided" provide_volume store data-raftd-1
await_pods raftd-1
eventually "as a new member" 10 has_new_id raftd-1 "$old_id"
await_cluster "and the third voter"
for key in first:1 second:2; do
    eventually "it has the key ${key%:*}" 10 prints "${key#*:}" raftctl -servers raftd-1.$domain get -stale "${key%:*}"
done

# ---- a new Secret ----

line=$(wc -l <$changes)
type_example kubernetes-secret
as_new_user() {
    pause 1
    raftctl -cert raftd-cluster/web/cert.pem "$@" 2>/dev/null
}
eventually "the new user may write" 20 as_new_user put session/1 open
prints_nothing "without a restart" steps_since "$line"

# ---- a StatefulSet from a backup ----

has_backup_with_keys() {
    pause 0.2
    backup=$(raftctl backup -list -json | grep -oP 'raftd-[^"]*-k3-raftd-0\.dump' | head -n 1) && [ -n "$backup" ]
}

# The next backup is due in an hour, or at a start that finds none.
check "raftd-0 loses its backups" on alpha 'rm /volumes/backups-raftd-0-*/*.dump'
check "and starts again" kubectl delete pod raftd-0
await_pods raftd-0
require "it has a backup of the three keys" 20 has_backup_with_keys
eventually "a later key is written" 10 raftctl put later 4
old_id=$(wait_for "$patience" id_of raftd-0)
type_example kubernetes-empty
for n in 0 1 2; do check "raftd-$n gets a new volume" provide_volume store data-raftd-$n; done
type_example kubernetes-backups
matches "the backup is named" "$backup: a whole dump of cluster [0-9]+: 3 keys" "$typed"
type_example kubernetes-restore "s/NAME/$backup/"
greps_nothing "the restore does not claim that its files belong to root" -w root <<<"$typed"
await_cluster "three voters have come of the backup"
eventually "as new members" 10 has_new_id raftd-0 "$old_id"
eventually "raftd-2 has its keys, and no other" 10 prints $'first\nsecond\nsession/1' raftctl -servers raftd-2.$domain ls -stale

check "the members are stopped" kubectl delete statefulset raftd --cascade=foreground
equals "all 15 containers have stopped in an orderly way" "15 0" \
    "$(awk '$4 != "" { print $2, $4 }' $changes | sort -u | cut -d ' ' -f 2 | sort | uniq -c | xargs)"

# ---- over the objects of the last release, whose selector and claims cannot change ----

if has_release "$last_release"; then
    check "a namespace is created" kubectl create namespace earlier
    check "it gets the manifest of $last_release" kubectl -n earlier apply -f - \
        < <(git -C "$top" show "${release_commits[$last_release]}:scripts/containers/kubernetes.yaml")
    check "the current manifest applies over it" kubectl -n earlier apply -f scripts/containers/kubernetes.yaml
    equals "and changes the image" "localhost/raftd:$version" \
        "$(kubectl -n earlier get statefulset raftd -o 'jsonpath={.spec.template.spec.containers[0].image}')"
else
    skip_part "the history lacks the manifest of $last_release"
fi
finish
