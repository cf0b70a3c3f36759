#!/usr/bin/env bash
# The Helm chart, with the commands of raftd-containers(7), on a real node.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/node.sh"
PATH=$programs/conda/kubernetes-helm/bin:$programs/conda/minio-server/bin:$top/scripts/offsite:$PATH
need_programs helm minio etcdctl age rclone zstd
begin_containers
check "the last release has an image" load_last_release
check "the machine has the tools for uploads" load_offsite_stage
typed_in=as_operator type_example offsite-image
start_kubernetes
check "containerd gets the image for uploads" load_image "localhost/raftd:$version-offsite"
check "and that of the last release" load_image "localhost/raftd:$first_version"
check "the test can reach Services" ip route add $service_network via 192.0.2.1
start_bucket

unset "${!HELM_@}"
export HELM_CACHE_HOME=$dir/helm HELM_CONFIG_HOME=$dir/helm HELM_DATA_HOME=$dir/helm
chart=scripts/containers/chart
domain='raftd-members.store.svc'
local_image='s/REGISTRY/localhost/'
new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256) # RSA is slow under emulation

# Gives each new claim a volume.
provision_volumes() {
    local namespace claim uid
    local -A provided=()
    while read -r namespace claim uid; do
        [ -n "${provided[$uid]:-}" ] || provide_volume "$namespace" "$claim" </dev/null
        provided[$uid]=yes
    done < <(exec "$(type -P kubectl)" get persistentvolumeclaims --all-namespaces --watch \
        -o "jsonpath={.metadata.namespace} {.metadata.name} {.metadata.uid}{'\n'}")
}

file_in() { # SECRET KEY
    kubectl get secret "$1" -o "jsonpath={.data.${2//./\\.}}" | base64 -d
}

secret_versions() {
    kubectl get secrets raftd raftd-admin raftd-ca -o 'jsonpath={.items[*].metadata.resourceVersion}'
}

claims() {
    kubectl get persistentvolumeclaims -o 'jsonpath={range .items[*]}{.metadata.uid}{.metadata.deletionTimestamp} {end}'
}

# pods_with_key SECRET KEY: prints how many files in the pods' volumes have that private key.
pods_with_key() {
    local line
    line=$(file_in "$1" "$2" | grep -A 1 -m 1 'BEGIN.*PRIVATE KEY' | tail -n 1) && [ -n "$line" ] &&
        on alpha "grep -rlF -e '$line' /var/lib/kubelet/pods/*/volumes/kubernetes.io~{secret,projected} 2>/dev/null | wc -l"
}

await_voters() { # COUNT WHAT
    local -x RAFTCTL_SERVERS
    RAFTCTL_SERVERS=$(seq -f "raftd-%g.$domain" -s , 0 $(($1 - 1)))
    require "$2" 30 has_ready_voters "$1"
}

refused() { # WHAT EXTENDED-REGEX COMMAND...
    local said
    if said=$("${@:3}" 2>&1); then not_ok "$1: it succeeded"; else matches "$1" "$2" "$said"; fi
}

metric() { # POD NAME
    curl -sf -m "$patience" "http://$1.$domain:4002/metrics" | sed -n "s/^$2 //p"
}

is_uploaded() { # KEY
    pause 1
    RCLONE_CONFIG=rclone.conf raftd-offsite fetch -remote s3:backups/raftd -identity offsite.key probe.dump &>/dev/null &&
        raftctl get -from probe.dump "$1" &>/dev/null
}

# define_kind GROUP KIND: its operator does not run, but the API server stores the objects.
define_kind() {
    kubectl create -f - <<END && kubectl wait --for condition=Established "crd/${2,,}s.$1"
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ${2,,}s.$1}
spec:
  group: $1
  scope: Namespaced
  names: {kind: $2, plural: ${2,,}s}
  versions:
    - name: v1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
END
}

# save_issued SECRET CERTIFICATES KEY: writes the Secret as cert-manager does.
save_issued() {
    kubectl create secret generic "$1" --type kubernetes.io/tls --from-file "tls.crt=$2" --from-file "tls.key=$3" \
        --from-file ca.crt=root.crt --dry-run=client -o yaml | kubectl apply -f -
}

issue() { # SECRET SUBJECT EXTENSION...
    openssl req -x509 "${new_key[@]}" -noenc -CA issuer.crt -CAkey issuer.key -subj "$2" -keyout tls.key -out tls.crt \
        -addext basicConstraints=CA:FALSE "${@:3}" 2>/dev/null &&
        cat issuer.crt >>tls.crt && save_issued "$1" tls.crt tls.key
}

issue_to_members() {
    local names
    names=$(sed -n 's/.*dnsNames: \[\(.*\)\]/DNS:\1/p' scripts/containers/cert-manager.yaml | sed 's/"//g; s/, /,DNS:/g; s/store/other/g')
    issue raftd-tls / -addext "subjectAltName=critical,$names" -addext extendedKeyUsage=serverAuth
}

trust() { # JSON-VALUE
    kubectl patch secret raftd -p "{\"data\": {\"ca.pem\": $1}}"
}

presented_serial() { # HOST
    openssl s_client -connect "$1:4001" </dev/null 2>/dev/null | openssl x509 -noout -serial
}

# ---- the installation of the last release, and its notes ----

start_part volumes provision_volumes
type_example helm-install "s|REGISTRY/raftd|localhost/raftd,image.tag=$first_version|"
helm get notes raftd >notes.txt
equals "the notes have six commands" 6 "$(count_printed notes.txt)"
type_printed notes.txt
equals "the last one reads what the one before it wrote" $'app/colour\nblue' "$(<typed.out)"
equals "a client without credentials is refused" 401 \
    "$(curl -s -m "$patience" --cacert ca.pem -o /dev/null -w '%{http_code}' https://raftd.store.svc.cluster.local:4001/db/app/colour)"
file_in raftd cert.pem >member.pem
equals "and so is one with the members' certificate" 401 \
    "$(curl -s -m "$patience" --cacert ca.pem --cert member.pem -o /dev/null -w '%{http_code}' https://raftd.store.svc:4001/db/app/colour)"
equals "three pods have the members' key" 3 "$(pods_with_key raftd cert.pem)"
equals "and none has the CA's key" 0 "$(pods_with_key raftd-ca tls.key)"

(umask 077 && file_in raftd-admin cert.pem >admin.pem)
export RAFTCTL_SERVERS=raftd.store.svc RAFTCTL_CA=$dir/ca.pem RAFTCTL_CERT=$dir/admin.pem
await_voters 3 "three voters are ready"
equals "they run $first_version" 3 "$(members_on "$first_version")"

# ---- upgrades under load, through the Service ----

check "the users file is edited" kubectl patch secret raftd -p 'stringData: {users: "admin admin\nreport read\n"}'
versions=$(secret_versions)
old_pod=$(field_of raftd-0 .metadata.uid)
begin_load
for kind in ServiceMonitor PrometheusRule; do check "$kind is defined" define_kind monitoring.coreos.com $kind; done
type_example helm-upgrade "s/8GiB/&,monitoring.serviceMonitor=true,monitoring.rules=true,image.tag=/
    s/${patience}s/$((2 * patience))s/"
differs "the last pod has been replaced" "$old_pod" "$(field_of raftd-0 .metadata.uid)"
for pod in raftd-{0,1,2}; do
    eventually "$pod has the option, and serves metrics" 10 prints $((8 << 30)) metric "$pod" raftd_store_max_bytes
done
check "the objects for Prometheus exist" kubectl get servicemonitor/raftd prometheusrule/raftd
await_voters 3 "all are ready after the upgrade"
equals "they run $version" 3 "$(members_on "$version")"

# ---- a lost volume ----

old_id=$(wait_for "$patience" id_of raftd-1)
type_example kubernetes-volume
require "raftd-1 becomes a new member" 30 has_new_id raftd-1 "$old_id"
await_voters 3 "and the third voter"
eventually "it has the data" 10 prints blue raftctl -servers raftd-1.$domain get -stale app/colour

# ---- five members, and three again ----

type_example helm-grow
await_voters 5 "five voters are ready"
refused "three replicas are refused, with the steps" "remove raftd-3 -yes.*remove raftd-4 -yes.*removedMembers=.raftd-3,raftd-4" \
    upgrade --set replicas=3
equals "and the five remain" 5 "$(kubectl get statefulset raftd -o 'jsonpath={.spec.replicas}')"
type_example helm-shrink
await_voters 3 "three voters are ready again"
equals "the cluster has no other member" 3 "$(raftctl members list -json | grep -o '"name":' | wc -l)"

# ---- the archiver, which comes late because each upload is costly under emulation ----

type_example helm-archiver
eventually "the archiver reports" 20 prints 1 metric raftd-0 raftd_archives_reported
await_voters 3 "all are ready after that"
equals "the Secrets are untouched" "$versions" "$(secret_versions)"
end_load

# ---- uninstalling keeps the cluster ----

old_claims=$(claims)
old_id=$(wait_for "$patience" id_of raftd-1)
helm get values raftd -o yaml >kept.yaml
check "the release is uninstalled" helm uninstall raftd --wait --cascade foreground
prints_nothing "no pod is left" kubectl get pods -o name
equals "the seven claims remain" "7 $old_claims" "$(claims | wc -w) $(claims)"
refused "an installation with fewer members is refused" "would stop members" helm install raftd $chart -f kept.yaml --set replicas=1
check "the release is installed again" helm install raftd $chart -f kept.yaml --hide-notes --wait --timeout "${patience}s"
await_voters 3 "three voters are back"
eventually "as the same members" 10 prints "$old_id" id_of raftd-1
equals "with the same Secrets" "$versions" "$(secret_versions)"

# ---- a recovery from the archive ----

eventually "a last key is written" 10 raftctl put last 1
require "it reaches the bucket" 30 is_uploaded last
keys=$(wait_for "$patience" raftctl get -all -json)
matches "the image for uploads can rehearse a recovery" 'has the same keys now.*The check has passed' \
    "$(kubectl exec -i raftd-archiver-0 -- raftd-offsite check -identity /dev/stdin <offsite.key 2>&1)"
type_example helm-moment
equals "the archiver's volume has all keys" "$keys" "$(raftctl get -all -json -from latest.dump)"
rm latest.dump
type_example helm-fetch
type_example helm-values
type_example helm-restore
await_voters 3 "three voters have come of the bucket"
eventually "as new members" 10 has_new_id raftd-1 "$old_id"
eventually "with all keys" 10 prints "$keys" raftctl get -all -json
eventually "the application's token still works" 10 \
    env -u RAFTCTL_CERT raftctl -token-file app.token put app/recovered 1
require "and the new cluster's changes reach the bucket" 30 is_uploaded app/recovered

# ---- lost Secrets ----

refused "a new host name is not ignored" "never changes its certificate" upgrade --set 'credentials.hosts={kv.example.org}'

check "the administrator's Secret is deleted" kubectl delete secret raftd-admin
check "an upgrade creates it again" upgrade
(umask 077 && file_in raftd-admin cert.pem >new-admin.pem)
check "with a new certificate" fails cmp admin.pem new-admin.pem
eventually "that the members accept" 10 raftctl -cert new-admin.pem user list
check "the CA's Secret is deleted" kubectl delete secret raftd-ca
check "an upgrade does not need it" upgrade
check "the administrator's Secret is deleted too" kubectl delete secret raftd-admin
refused "no second CA is created" "raftd-admin is missing" upgrade
check "the release is uninstalled for good" helm uninstall raftd --wait

# ---- Secrets as from cert-manager, with an intermediate CA; one member, and three again ----

kubectl create namespace other && kubectl config set-context --current --namespace other
openssl req -x509 "${new_key[@]}" -noenc -subj /CN=root -keyout root.key -out root.crt 2>/dev/null
openssl req -x509 "${new_key[@]}" -noenc -subj /CN=issuer -CA root.crt -CAkey root.key -keyout issuer.key -out issuer.crt 2>/dev/null
for kind in Certificate Issuer; do check "$kind is defined" define_kind cert-manager.io $kind; done
check "the CA gets its Secret" save_issued raftd-ca issuer.crt issuer.key
check "the administrator gets a certificate" issue raftd-admin /CN=admin -addext extendedKeyUsage=clientAuth
(umask 077 && cat tls.crt tls.key >admin.pem)
check "and so do the members" issue_to_members
# No network plug-in enforces the policy, so the API server only validates it.
cat >usual.yaml <<END
commonLabels: {team: ops}
service: {type: NodePort}
serviceAccount: {create: true}
networkPolicy: {enabled: true}
extraEnv: [{name: RAFTD_AUDIT_LOG, value: /audit/log}]
extraVolumes: [{name: audit, emptyDir: {}}]
extraVolumeMounts: [{name: audit, mountPath: /audit}]
END
type_example helm-cert-manager "$local_image; s/--set /-f usual.yaml &/"
domain='raftd-members.other.svc' RAFTCTL_SERVERS=raftd.other.svc
await_voters 3 "three voters are ready with these Secrets"
for n in 0 1 2; do
    eventually "raftd-$n takes a write without a redirect" 10 prints 200 \
        curl -s -m "$patience" --cacert ca.pem --cert admin.pem -o /dev/null -w '%{http_code}' -d 1 "https://raftd-$n.$domain:4001/db/via-$n"
done
check "ca.pem is removed" trust null
refused "an upgrade asks for it" "needs the key ca.pem" upgrade
check "ca.pem becomes the root" trust "\"$(base64 -w 0 root.crt)\""
refused "an upgrade refuses that" "other issuers could create administrators" upgrade
check "ca.pem is the issuer again" trust "\"$(base64 -w 0 ca.pem)\""
check "the members' certificate is renewed" issue_to_members
eventually "a member presents the new one" 20 prints "$(openssl x509 -in tls.crt -noout -serial)" presented_serial raftd-0.$domain

smaller='s/raftd-4/raftd-2/; s/raftd-3/raftd-1/; s/{3,4}/{1,2}/; s/replicas=3/replicas=1/; s/replicas=5/replicas=3/'
type_example helm-shrink "$smaller"
await_voters 1 "one voter is left"
refused "the removed names are refused, with the steps" "raftd-1 is in removedMembers" upgrade --set replicas=3
type_example helm-regrow "$smaller"
await_voters 3 "they have joined again"
finish
