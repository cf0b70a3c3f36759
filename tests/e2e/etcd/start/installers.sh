#!/usr/bin/env bash
# The commands by which Debian's unit and kubeadm's static pod start etcd, run as plain processes.
# They use etcd's ports, so the test has a network namespace of its own.
. "$(dirname "$0")/../lib.sh"
PATH=$programs/conda/kubernetes-server/bin:$PATH
need_programs etcd etcdctl ip
if [ "${1:-}" != inside ]; then
    unshare --net true 2>/dev/null || skip "this machine allows no network namespaces"
    exec unshare --net "$BASH" "$0" inside
fi
printf '%s\n' 'link set lo up' 'address add 192.0.2.1/32 dev lo' 'route add default dev lo' | ip -batch -
begin 18
cd "$dir" || exit 1
mkdir bin && ln -s "$raftd" bin/etcd

serves() { # PROGRAM ARGUMENT...
    local log=node.$oks.log
    "$@" >"$log" 2>&1 </dev/null &
    pids[1]=$!
    eventually "the server is ready" 20 grep -qs 'ready to serve client requests' "$log"
}

# ---- Debian ----

# as_unit PROGRAM: becomes the unit's command, with its variables and those of /etc/default/etcd.
as_unit() {
    local root unit
    root=$(command -v etcd)
    root=${root%/bin/etcd} root=${root%/usr}
    unit=$(cat "$root"/{,usr/}lib/systemd/system/etcd.service 2>/dev/null)
    set -a
    eval "$(sed -n "s,%H,alpha,; s,/var/lib,$dir,; s/^Environment=//p" <<<"$unit")"
    # shellcheck source=/dev/null
    [ -z "$root" ] || . "$root/etc/default/etcd" # an installed file may name real data
    eval "exec $(sed -n "s,^ExecStart=/usr/bin/etcd,$1,p" <<<"$unit")"
}

serves as_unit etcd
eventually "etcd accepts a write" 20 etcdctl put a 1
kill9 1
serves as_unit bin/etcd
equals "raftd has taken over its data" 1 "$(etcdctl get a --print-value-only)"
matches "the member has etcd's default URLs" 'alpha, http://localhost:2380, http://localhost:2379' "$(etcdctl member list)"
stop 1
equals "it stops cleanly" 0 "$exit_status"

# ---- a container that advertises loopback ----

serves bin/etcd --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://127.0.0.1:2379 \
    --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://192.0.2.1:2380 --enable-v2
matches "the client URL has the peer URL's host" 'http://192.0.2.1:2379' "$(etcdctl member list)"
stop 1

# ---- kubeadm ----

if ! command -v kubeadm >/dev/null; then
    skip_part "kubeadm is missing: see tests/unpack.sh"
    finish
fi
cat >init.yaml <<END
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: alpha, criSocket: "unix:///none.sock"}
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: $(kubeadm version -o short)
$(example 'Reporting etcd 3.6')
END
for phase in 'certs all' 'etcd local'; do
    # shellcheck disable=SC2086 # two words
    check "kubeadm init phase $phase" kubeadm --rootfs "$dir" init phase $phase --config /init.yaml
done
mapfile -t flags < <(sed -n "s,=/,=$dir/,; s/^ *- --/--/p" etc/kubernetes/manifests/etcd.yaml)
pki=etc/kubernetes/pki
export ETCDCTL_ENDPOINTS=https://127.0.0.1:2379 ETCDCTL_CACERT=$pki/etcd/ca.crt
export ETCDCTL_CERT=$pki/apiserver-etcd-client.crt ETCDCTL_KEY=$pki/apiserver-etcd-client.key

serves etcd --data-dir var/lib/etcd --backend-batch-interval 1h
eventually "etcd has a write in its WAL" 20 curl -sfo /dev/null localhost:2379/v3/kv/put -d '{"key": "YQ==", "value": "MQ=="}'
kill9 1
serves bin/etcd "${flags[@]}"
equals "raftd has that write" 1 "$(etcdctl get a --print-value-only)"
for probe in livez readyz; do check "/$probe succeeds" curl -sfo /dev/null 127.0.0.1:2381/$probe; done
equals "the API server's certificate writes" OK "$(etcdctl put b 2)"
matches "the member has the manifest's name and URLs" 'alpha, https://192.0.2.1:2380, https://192.0.2.1:2379' \
    "$(etcdctl member list)"
kill9 1
variable=$(sed -n '/^ *env:/ { n; s/.*name: //; N; s/\n *value: "\(.*\)"/=\1/; p; }' etc/kubernetes/manifests/etcd.yaml)
serves env "$variable" bin/etcd "${flags[@]}"
matches "the manifest's variable selects etcd 3.6" ', 3\.6\.[0-9]+, ' "$(etcdctl endpoint status)"
equals "the key survives kill -9" 2 "$(ETCDCTL_ENDPOINTS=https://192.0.2.1:2379 etcdctl get b --print-value-only)"
finish
