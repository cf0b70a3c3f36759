# node.sh -- makes alpha the only node of a Kubernetes cluster. Source it after lib.sh. containerd,
# the kubelet, kube-proxy and the pods run in the machine. The control plane and CoreDNS run outside
# it at full speed, on a raftd of their own. Pods must satisfy the security standard "restricted".
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables of lib.sh, and for the tests
for part in kubernetes-server kubernetes-client kubernetes-node coredns; do PATH=$programs/conda/$part/bin:$PATH; done
need_programs kube-apiserver kube-controller-manager kube-scheduler kubectl kubelet kube-proxy coredns
unset "${!KUBE@}"
pod_network=198.51.100.0/24
service_network=203.0.113.0/24

# A warning fails a command, and no wait is endless.
kubectl() {
    timeout $((2 * patience)) kubectl --warnings-as-errors "$@"
}

start_part() { # NAME COMMAND...
    "${@:2}" >>"node.$1.log" 2>&1 </dev/null &
    helpers+=($!)
}

write_credentials() {
    local token=t$SRANDOM$SRANDOM$SRANDOM
    export KUBECONFIG=$dir/kubeconfig KUBECACHEDIR=$dir/cache
    openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=api -keyout api.key -out api.pem \
        -addext subjectAltName=IP:192.0.2.100 2>/dev/null
    echo "$token,admin,admin,system:masters" >tokens
    cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: admin}}]
clusters: [{name: test, cluster: {server: "https://192.0.2.100:6443", certificate-authority-data: $(base64 -w 0 api.pem)}}]
users: [{name: admin, user: {token: $token}}]
END
}

start_api_server() {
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
    require "the store of the API server is ready" 10 ready 1
    start_part api kube-apiserver --etcd-servers="http://127.0.0.1:$(port 1)" --advertise-address=192.0.2.100 \
        --tls-cert-file=api.pem --tls-private-key-file=api.key --token-auth-file=tokens \
        --service-cluster-ip-range=$service_network --service-account-issuer=https://localhost \
        --service-account-key-file=api.key --service-account-signing-key-file=api.key \
        --kubelet-preferred-address-types=InternalIP --admission-control-config-file=admission.yml
    require "the API server is ready" 20 prints ok kubectl get --raw /readyz 2>/dev/null
}

start_controllers() {
    local common=(--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false)
    start_part controllers kube-controller-manager "${common[@]}" --root-ca-file=api.pem \
        --service-account-private-key-file=api.key --node-monitor-grace-period=10m --pvclaimbinder-sync-period=2s \
        --flex-volume-plugin-dir=plugins
    start_part scheduler kube-scheduler "${common[@]}"
    cat >Corefile <<END
. {
    bind 192.0.2.100
    kubernetes cluster.local {
        kubeconfig kubeconfig test
    }
    template ANY ANY svc invalid {
        rcode NXDOMAIN
    }
}
END
    start_part dns coredns
}

# load_image NAME: from podman, into containerd.
load_image() {
    on alpha "podman save --quiet $1 | ctr --namespace k8s.io images import -" >/dev/null
}

start_kubelet() {
    send_program "$(type -P kubelet)" && send_program "$(type -P kube-proxy)" &&
        on alpha 'cat >/etc/kubeconfig' <kubeconfig && on alpha bash -e <<END
modprobe -a br_netfilter nf_conntrack overlay
sysctl -qw net.ipv4.ip_forward=1
cat >/etc/cni/net.d/pods.conflist <<FILE
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isDefaultGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "$pod_network"}}]}
FILE
cat >/etc/containerd/config.toml <<FILE
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:latest"
cni.bin_dir = "/usr/lib/cni"
containerd.runtimes.runc.runtime_type = "io.containerd.runc.v2"
containerd.runtimes.runc.options = {SystemdCgroup = true}
FILE
cat >/etc/kubelet.yaml <<FILE
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: systemd
runtimeRequestTimeout: 10m
clusterDNS: [192.0.2.100]
clusterDomain: cluster.local
evictionHard: {memory.available: 10Mi}
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
FILE
systemctl start containerd
tar -C /bin -c busybox | podman import --quiet --change 'CMD ["/busybox", "sleep", "inf"]' - localhost/pause >/dev/null
systemd-run --quiet --unit kubelet kubelet --config /etc/kubelet.yaml --kubeconfig /etc/kubeconfig --node-ip 192.0.2.1
systemd-run --quiet --unit kube-proxy kube-proxy --kubeconfig /etc/kubeconfig --cluster-cidr $pod_network
END
}

# start_kubernetes: after begin_containers. The node gets the image localhost/raftd:VERSION.
start_kubernetes() {
    write_credentials
    start_api_server
    start_controllers
    check "the kubelet starts" start_kubelet
    check "containerd gets the image for a pod's sandbox" load_image localhost/pause
    check "and that of raftd" load_image "localhost/raftd:$version"
    check "the test joins the pods' network" reach_containers $pod_network 192.0.2.100 cluster.local
    require "the node is ready" 20 prints True \
        kubectl get nodes -o 'jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'
}

# ---- pods in the manual's namespace, and their volumes ----

field_of() { # POD PATH
    kubectl -n store get pod "$1" -o "jsonpath={$2}" 2>/dev/null
}

await_pods() { # POD...
    local pod
    for pod; do require "$pod is ready" 30 prints true field_of "$pod" '.status.containerStatuses[0].ready'; done
}

# provide_volume NAMESPACE CLAIM: an empty directory in the node's /volumes, which belongs to root,
# as a new file system does. Until then, a pod with that claim is pending.
provide_volume() {
    local path
    path=$(on alpha "mkdir -p /volumes && cd \$(mktemp -d /volumes/$2-XXXX) && chmod 755 . && mkdir lost+found && pwd") &&
        kubectl create -f - >/dev/null <<END
apiVersion: v1
kind: PersistentVolume
metadata: {generateName: $2-}
spec:
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  claimRef: {namespace: $1, name: $2}
  local: {path: $path}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
}
