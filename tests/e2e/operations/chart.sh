#!/usr/bin/env bash
# The Helm chart without Kubernetes: helm lint, the files that derive from the chart, its values,
# and its refusals. ../machine/helm.sh installs it.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/kubernetes-helm/bin:$programs/usr/bin:$PATH
containers=$top/scripts/containers
chart=$containers/chart
need_programs helm jq
begin 6
build=$(realpath "$build")
raftd=$build/raftd
cd "$dir" || exit 1
unset "${!HELM_@}" "${!KUBE@}" "${!RAFTCTL_@}"
export HOME=$dir

echo "credentials: {source: existing}" >existing.yaml
render() { # HELM-OPTION...
    helm template prod "$chart" --namespace shop -f existing.yaml "$@"
}

save() { # FILE HELM-OPTION...
    render "${@:2}" >parser/objects && parse >"$1"
}

# parse: prints the YAML documents in parser/objects as a JSON array, with a second chart.
parse() {
    helm template parser | sed -n 's/^objects: //p'
}
mkdir -p parser/templates
printf '%s\n' 'apiVersion: v2' 'name: parser' 'version: 1.0.0' >parser/Chart.yaml
cat >parser/templates/objects.yaml <<'END'
{{- $all := list }}
{{- range splitList "\n---\n" (.Files.Get "objects") }}{{ $all = append $all (fromYaml .) }}{{ end }}
objects: {{ toJson $all }}
END

query() { # FILE KIND NAME FILTER
    jq -cr ".[] | select(.kind == \"$2\" and .metadata.name == \"$3\") | $4" "$1"
}

refused() { # EXTENDED-REGEX HELM-OPTION...
    local said
    if said=$(render "${@:2}" 2>&1); then not_ok "${*:2} is accepted"; else matches "${*:2} is refused" "$1" "$said"; fi
}

cat >all.yaml <<'END'
enabled: true
fullnameOverride: prod-raftd
commonLabels: {owner: ops, team: all}
image: {repository: example.org/raftd, tag: v1, pullPolicy: Always, pullSecrets: [login]}
replicas: 5
removedMembers: [prod-raftd-5]
credentials:
  {source: cert-manager, memberSecret: shared, adminSecret: boss, tlsSecret: servers, clusterDomain: k8s, hosts: [], offline: true}
service: {type: NodePort, annotations: {balancer: internal}}
serviceAccount: {create: true, name: kv, annotations: {role: store}, automount: true}
networkPolicy: {enabled: true, clients: [{ipBlock: {cidr: 192.0.2.0/24}}], scrapers: [{podSelector: {matchLabels: {app: scraper}}}]}
volumes: {data: {size: 1Gi, storageClass: fast}, backups: {size: 2Gi, storageClass: ""}}
options: {max-db-size: 8589934592, forward: true, rejoin: false, audit-reads: "a$(B), c", etcd-version: 3.6}
resources: {limits: {memory: 1Gi}}
extraEnv: [{name: TZ, value: Europe/Oslo}, {name: RAFTD_JOIN_TIMEOUT, value: 1h}]
extraEnvFrom: [{configMapRef: {name: tuning}}]
extraVolumeMounts: [{name: audit, mountPath: /audit}]
extraVolumes: [{name: audit, emptyDir: {}}]
extraContainers: [{name: shipper, image: ship}]
initContainers: [{name: first, image: prepare}]
affinity: {nodeAffinity: {}}
nodeSelector: {disk: ssd}
tolerations: [{key: store}]
topologySpreadConstraints: [{maxSkew: 1}]
priorityClassName: high
podLabels: {team: a}
podAnnotations: {note: b}
podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
monitoring: {serviceMonitor: true, rules: true, interval: 1m, labels: {release: prometheus}}
archiver:
  enabled: true
  keep: 7d
  every: 5s
  volume: {size: 3Gi, storageClass: slow}
  upload: {remote: "s3:b/r", secret: bucket-login, imageTag: ""}
  serviceAccountName: bucket
  resources: {limits: {memory: 2Gi}}
  extraEnv: [{name: HTTPS_PROXY, value: proxy}]
  extraEnvFrom: [{secretRef: {name: cloud}}]
  extraVolumeMounts: [{name: roots, mountPath: /roots}]
  extraVolumes: [{name: roots, configMap: {name: roots}}]
  extraContainers: [{name: tunnel, image: dig}]
  initContainers: [{name: before, image: wait}]
  affinity: {podAffinity: {}}
  nodeSelector: {site: far}
  tolerations: [{key: archive}]
  topologySpreadConstraints: [{maxSkew: 2}]
  priorityClassName: low
restorePod: false
END

# ---- one source ----

check "helm lint accepts the defaults" helm lint --strict --quiet "$chart" --set credentials.offline=true
check "and all features" helm lint --strict --quiet "$chart" -f all.yaml
version=$("$raftd" -version | awk '{ print $2; exit }')
equals "the chart has the version of raftd" "$version $version" "$(sed -n 's/^\(appV\|v\)ersion: //p' "$chart/Chart.yaml" | xargs)"
check "make-manifests.sh runs" "$containers/make-manifests.sh" made
for file in kubernetes.yaml kubernetes-restore.yaml chart/raftd.rules.yml; do
    check "$file is what make-manifests.sh writes" diff -u "$containers/$file" made/$file
done

if has_release "$last_release"; then
    fixed='[.[] | select(.kind == "StatefulSet") | .metadata.name, (.spec | del(.template, .replicas))]'
    save current.json --set fullnameOverride=raftd
    git -C "$top" show "${release_commits[$last_release]}:scripts/containers/kubernetes.yaml" >parser/objects
    parse >released.json
    matches "the StatefulSet of $last_release is parsed" volumeClaimTemplates "$(jq -c "$fixed" released.json)"
    equals "its immutable fields are unchanged" "$(jq -c "$fixed" released.json)" "$(jq -c "$fixed" current.json)"
else
    skip_part "the history lacks the manifest of $last_release"
fi

# ---- values ----

cp all.yaml parser/objects
equals "all.yaml sets each value of the schema" '[]' "$(parse | jq -c --slurpfile schema "$chart/values.schema.json" '
    def names: .properties // {} | to_entries[] | [.key], [.key] + (.value | names);
    [$schema[0] | names] - [.[0] | paths] - [["global"]]')"
check "all features render" save all.json -f all.yaml
members() { query all.json StatefulSet prod-raftd "$1"; }
archiver() { query all.json StatefulSet prod-raftd-archiver ".spec.template.spec | $1"; }
variable() { members ".spec.template.spec.containers[0].env[] | select(.name == \"$1\").value"; }
equals "the image" '["example.org/raftd:v1","Always","login"]' \
    "$(members '.spec.template.spec | [.containers[0].image, .containers[0].imagePullPolicy, .imagePullSecrets[].name]')"
equals "five replicas, which are all listed" "5 5" "$(members .spec.replicas) $(variable RAFTD_CLUSTER | tr , '\n' | sort -u | wc -l)"
equals "the volumes" '["fast","1Gi",null,"2Gi"]' \
    "$(members '[.spec.volumeClaimTemplates[].spec | .storageClassName, .resources.requests.storage]')"
# shellcheck disable=SC2016 # Kubernetes's syntax
equals "the options" '8589934592|1|0|a$$(B), c|1|3.6|' \
    "$(for name in MAX_DB_SIZE FORWARD REJOIN AUDIT_READS EXPECT_ARCHIVE ETCD_VERSION; do variable RAFTD_$name; done | tr '\n' '|')"
equals "the resources and the placement" '["1Gi",{"nodeAffinity":{}},"ssd","store",1,"high"]' \
    "$(members '.spec.template.spec | [.containers[0].resources.limits.memory, .affinity, .nodeSelector.disk,
        .tolerations[].key, .topologySpreadConstraints[].maxSkew, .priorityClassName]')"
equals "the pods' labels and annotations" '["ops","a","b"]["ops","a","b"]' \
    "$(jq -cj '.[].spec.template.metadata | values | [.labels.owner, .labels.team, .annotations.note]' all.json)"
additions='[.containers[0] | .env[-1].name, .envFrom[][].name, .volumeMounts[-1].name] + [.volumes[-1], .containers[1], .initContainers[] | .name]'
equals "further variables, volumes and containers" '["RAFTD_JOIN_TIMEOUT","tuning","audit","audit","shipper","first"]' \
    "$(members ".spec.template.spec | $additions")"
equals "a variable replaces the chart's option" 1h "$(variable RAFTD_JOIN_TIMEOUT)"
equals "only the clients' Service has the type and the annotations" '["prod-raftd","NodePort","internal"]["prod-raftd-members",null,null]' \
    "$(jq -cj '.[] | select(.kind == "Service") | [.metadata.name, .spec.type, .metadata.annotations.balancer]' all.json)"
equals "the service account" 'store ["kv",true]' \
    "$(query all.json ServiceAccount kv .metadata.annotations.role) $(members '.spec.template.spec | [.serviceAccountName, .automountServiceAccountToken]')"
rules() { query "$1" NetworkPolicy prod-raftd '[.spec.ingress[] | .ports[].port, (.from[][] | [.matchLabels[]?, .cidr | values] | add)]'; }
equals "the network policy" '[14001,"prod-raftd",4001,"prod-raftd","prod-raftd-archiver","192.0.2.0/24",4002,"scraper"]' "$(rules all.json)"
save closed.json -f all.yaml --set-json 'networkPolicy.clients=[],networkPolicy.scrapers=[]'
equals "its empty lists admit nobody" '[14001,"prod-raftd",4001,"prod-raftd","prod-raftd-archiver"]' "$(rules closed.json)"
equals "the platform can assign the IDs" '["fsGroupChangePolicy","runAsNonRoot","seccompProfile"]' \
    "$(members '.spec.template.spec.securityContext | keys')"
equals "the Secrets' names" '["shared","servers","boss","shared"]' \
    "$(members '.spec.template.spec.volumes | [.[].projected.sources[]?.secret.name]')"
equals "the archiver" '["example.org/raftd:v1-offsite","-keep=7d","-every=5s","2Gi","bucket","bucket-login"]' \
    "$(archiver '[.containers[0] | .image, .args[:2][], .resources.limits.memory] + [.serviceAccountName, .volumes[2].secret.secretName]')"
equals "its placement" '[{"podAffinity":{}},"far","archive",2,"low"]' \
    "$(archiver '[.affinity, .nodeSelector.site, .tolerations[].key, .topologySpreadConstraints[].maxSkew, .priorityClassName]')"
equals "its additions" '["HTTPS_PROXY","cloud","roots","roots","tunnel","before"]' "$(archiver "$additions")"
equals "its volume" '["slow","3Gi"]' \
    "$(query all.json StatefulSet prod-raftd-archiver '.spec.volumeClaimTemplates[].spec | [.storageClassName, .resources.requests.storage]')"
save plain.json --set archiver.enabled=true,serviceAccount.create=true,service.type=LoadBalancer
equals "by default, it shares the members' account" '"prod-raftd""prod-raftd""prod-raftd"' \
    "$(jq -j '.[] | (select(.kind == "ServiceAccount").metadata.name), .spec.template.spec.serviceAccountName | values | tojson' plain.json)"
equals "members behind a load balancer forward writes" 1 \
    "$(query plain.json StatefulSet prod-raftd '.spec.template.spec.containers[0].env[] | select(.name == "RAFTD_FORWARD").value')"
equals "without uploads, it needs neither their image nor their Secret" "[\"raftd:$version\",2,\"tmp\",\"admin\"]" \
    "$(query plain.json StatefulSet prod-raftd-archiver '.spec.template.spec | [.containers[0] | .image, (.args | length)] + [.volumes[].name]')"
save single.json --set replicas=1,options.rejoin=true
equals "a single member does not get -rejoin" '["RAFTD_JOIN_TIMEOUT"]' \
    "$(query single.json StatefulSet prod-raftd '[.spec.template.spec.containers[0].env[].name | select(test("JOIN"))]')"
equals "each selector has the release's name" '["prod-raftd","prod-raftd-archiver"]' \
    "$(jq -c '[.[].spec.selector | values | (.matchLabels // .)[]] | unique' all.json)"
save restore.json -f all.yaml --set restorePod=true
equals "the pod for a restore comes only with its claims" "backups-prod-raftd-0 data-prod-raftd-0 prod-raftd-restore" \
    "$(jq -r '.[].metadata.name' restore.json | sort | xargs)"
equals "it does not need an account that was uninstalled" null "$(query restore.json Pod prod-raftd-restore .spec.serviceAccountName)"
equals "a ResourceQuota admits that pod" 1Gi "$(query restore.json Pod prod-raftd-restore '.spec.containers[0].resources.limits.memory')"

save secrets.json -f all.yaml --set credentials.source=chart
equals "each kind of object has the namespace and the labels" '10 [["shop","ops"]]' \
    "$(jq -rs 'add | "\(map(.kind) | unique | length) \(map(.metadata | [.namespace, .labels.owner]) | unique)"' secrets.json restore.json)"

# ---- as a dependency ----

mkdir -p shop/charts && cp -r "$chart" shop/charts/raftd
printf '%s\n' 'apiVersion: v2' 'name: shop' 'version: 1.0.0' \
    'dependencies: [{name: raftd, version: "*", condition: raftd.enabled, tags: [store]}]' >shop/Chart.yaml
echo '{raftd: {credentials: {source: existing}}, global: {site: a}}' >shop/values.yaml
count_members() { helm template shop shop "$@" >objects && awk '/^kind: StatefulSet/ { n++ } END { print n + 0 }' objects; }
equals "a dependency is enabled by default" 1 "$(count_members)"
equals "and by its condition" 1 "$(count_members --set raftd.enabled=true)"
equals "which can also omit it" 0 "$(count_members --set raftd.enabled=false)"
equals "as can a tag" 0 "$(count_members --set tags.store=false)"

# ---- monitoring ----

port=$(query all.json ServiceMonitor prod-raftd '.spec.endpoints[0].port')
equals "the monitor's port is that of -metrics, in the headless Service alone" "prod-raftd-members $(variable RAFTD_METRICS)" \
    "$(jq -r ".[] | select(.kind == \"Service\") | \"\(.metadata.name) *:\(.spec.ports[] | select(.name == \"$port\").port)\"" all.json)"
equals "its interval and labels" '["1m","prometheus"]' \
    "$(query all.json ServiceMonitor prod-raftd '[.spec.endpoints[0].interval, .metadata.labels.release]')"
check "the labels can be null" render --set monitoring.rules=true,monitoring.labels=null
query all.json PrometheusRule prod-raftd .spec >rules.yml
equals "all alerts are there" "$(grep -c -- '- alert:' "$top/scripts/alerts/raftd.rules.yml")" \
    "$(jq '[.groups[].rules[].alert | values] | length' rules.yml)"
job=$(query all.json ServiceMonitor prod-raftd '.spec.endpoints[0].relabelings[] | select(.targetLabel == "job").replacement')
cat >alerts.yml <<END
rule_files: [rules.yml]
tests:
  - input_series: [{series: 'up{job="$job", instance="a"}', values: 0x5}]
    alert_rule_test:
      - eval_time: 3m
        alertname: RaftdDown
        exp_alerts:
          - {exp_labels: {job: "$job", instance: a, severity: warning}, exp_annotations: {summary: a is not responding}}
END
if command -v promtool >/dev/null; then
    check "they apply to the monitor's job, $job" promtool test rules alerts.yml
else
    skip_part "promtool is missing"
fi

# ---- the chart's credentials ----

check "credentials are created" save own.json --set 'credentials.source=chart,credentials.offline=true,credentials.hosts={kv.example.org,192.0.2.9}'
file_in() { query own.json Secret "$1" ".data[\"$2\"]" | base64 -d; }
umask 077
for file in ca.pem cert.pem secret users; do file_in prod-raftd $file | install -m 600 /dev/stdin $file; done
file_in prod-raftd-admin cert.pem >admin.pem
for host in prod-raftd prod-raftd.shop.svc prod-raftd-2.prod-raftd-members.shop.svc.cluster.local kv.example.org; do
    check "the certificate covers $host" openssl verify -CAfile ca.pem -purpose sslserver -verify_hostname $host cert.pem
done
check "and the address" openssl verify -CAfile ca.pem -verify_ip 192.0.2.9 cert.pem
equals "only the CA's Secret has its key" "$(file_in prod-raftd-ca tls.key | sha256sum)" \
    "$(jq -r '.[] | select(.kind == "Secret").data[]' own.json | while read -r data; do
        base64 -d <<<"$data" | grep -qF -e "$(file_in prod-raftd-ca tls.key | sed -n 2p)" && base64 -d <<<"$data"
    done | sha256sum)"
start 1 -secret secret -users users -tls-cert cert.pem -tls-ca ca.pem -tls-client-ca ca.pem
eventually "a member accepts them, and the administrator" 10 \
    "$build/raftctl" -servers "localhost:$(port 1)" -ca ca.pem -cert admin.pem user list

# ---- cert-manager's credentials, from an intermediate CA ----

# issue SECRET ISSUER NAME OPENSSL-OPTION...: writes the Secret's keys as cert-manager does.
issue() {
    mkdir "$1" && cp root.crt "$1/ca.crt" &&
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj "/CN=$3" -CA "$2/tls.crt" \
            -CAkey "$2/tls.key" -keyout "$1/tls.key" -out "$1/tls.crt" "${@:4}" 2>/dev/null &&
        { [ "$2" = root ] || cat "$2/tls.crt" >>"$1/tls.crt"; }
}

# project VOLUME: writes the files of the members' volume to a directory of that name.
project() {
    mkdir "$1" && members ".spec.template.spec.volumes[] | select(.name == \"$1\").projected.sources[].secret |
        .name as \$name | .items[] | \"\(\$name)/\(.key) $1/\(.path)\"" | xargs -n 2 cp
}

mkdir root shared
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=root -keyout root/tls.key -out root.crt 2>/dev/null
cp root.crt root/tls.crt
leaf=(-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost)
issue ours root ours && issue servers ours servers "${leaf[@]}" && issue boss ours admin "${leaf[@]}"
issue theirs root theirs && issue sibling theirs admin "${leaf[@]}"
cp secret users shared && cp ours/tls.crt shared/ca.pem
check "the members' volume is filled" project member
check "and the administrator's" project admin
mounted() { variable "$1" | sed 's|/etc/raftd/|member/|; s|/etc/raftctl/|admin/|'; }
start 2 -secret "$(mounted RAFTD_SECRET)" -users "$(mounted RAFTD_USERS)" -tls-cert "$(mounted RAFTD_TLS_CERT)" \
    -tls-key "$(mounted RAFTD_TLS_KEY)" -tls-ca "$(mounted RAFTD_TLS_CA)" -tls-client-ca "$(mounted RAFTD_TLS_CLIENT_CA)"
list_users() { "$build/raftctl" -servers "localhost:$(port 2)" -ca "$(mounted RAFTCTL_CA)" -cert "$1" -key "$2" user list; }
eventually "a member accepts the administrator" 10 list_users "$(mounted RAFTCTL_CERT)" "$(mounted RAFTCTL_KEY)"
check "but not the admin of another issuer under the same root" fails list_users sibling/tls.crt sibling/tls.key

cp "$containers/cert-manager.yaml" parser/objects && parse >example.json
equals "the example's CA keeps its key, and lasts ten years" '[true,"Never","87600h"]' \
    "$(query example.json Certificate raftd-ca '.spec | [.isCA, .privateKey.rotationPolicy, .duration]')"

# ---- refusals ----

refused 'For Argo CD, set credentials.source' --set credentials.source=chart
refused 'credentials.source' --set credentials.source=vault
refused 'replicas' --set replicas=2
refused 'replicaCount' --set replicaCount=5
refused 'size' --set volumes.data.size=10GB
refused 'max_db_size' --set options.max_db_size=1
refused 'options.cluster cannot be set' --set options.cluster=a
refused 'selects the members' --set 'podLabels.app\.kubernetes\.io/name=a'
refused 'selects the members' --set 'commonLabels.app\.kubernetes\.io/name=a'
refused 'extraEnv cannot set RAFTD_TLS_CLIENT_CA' --set 'extraEnv[0].name=RAFTD_TLS_CLIENT_CA'
refused 'name' --set 'extraVolumes[0].emptyDir.medium=Memory'
refused 'extraEnv cannot set DOMAIN' --set 'archiver.extraEnv[0].name=DOMAIN'
refused 'condition: raftd.enabled' --set enabled=false
refused 'service.type' --set service.type=ExternalName
refused 'needs serviceAccount.create' --set serviceAccount.annotations.role=a
refused 'needs archiver.enabled' --set archiver.upload.remote=s3:b
refused 'remote' --set archiver.enabled=true,archiver.upload.remote=/mnt
refused 'options.rejoin=false' --set 'removedMembers={prod-raftd-2}'
for value in replicas image.repository credentials.source volumes.data.size archiver.keep options; do
    refused "${value##*.}" --set $value=null
done
refused 'repository' --set image.repository=example.org:5000/raftd:v1
refused 'tag' --set image.tag=sha256:ab
refused 'set archiver.upload.imageTag' --set image.tag=v1@sha256:ab,archiver.enabled=true,archiver.upload.remote=s3:b
refused 'set fullnameOverride' --set "fullnameOverride=$(printf 'a%.0s' {1..44})"

# ---- the manual's procedures stop at a failure, before they delete a claim ----

# deletes_nothing EXAMPLE FAILING-WORD WHAT: its stand-ins fail if they get that word.
deletes_nothing() {
    : >calls
    PATH=$build:$PATH bash -c "stand_in() { echo \"\$*\" >>calls; [[ \" \$* \" != *' $2 '* ]]; }
        kubectl() { stand_in kubectl \"\$@\"; }; helm() { stand_in helm \"\$@\"; }; upgrade() { helm upgrade \"\$@\"; }
        $(named_example "$1")" &>/dev/null
    differs "$1 fails if $3" 0 $?
    greps_nothing "and deletes no claim" persistentvolumeclaim calls
}
deletes_nothing helm-shrink remove "a member is not removed"
deletes_nothing helm-shrink upgrade "the upgrade fails"
cp existing.yaml raftd-values.yaml
: >latest.dump
deletes_nothing helm-restore none "the backup is empty"
finish
