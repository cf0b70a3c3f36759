#!/usr/bin/env bash
# -tls-client-ca in the other profiles, whose members form one cluster with the secret alone.
. "$(dirname "$0")/../etcd/lib.sh"
. "$(dirname "$0")/lib.sh"
begin 29
raft=$(program raft)
raftexample=$(program raftexample)
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"
issue app ca
options=("${with_certificates[@]}" -secret secret)

# guards N PATH: of a key with the value blue.
guards() {
    eventually "member $1 answers a certificate" 20 has_status 200 app GET "$1" "$2"
    matches "with the value" blue "$body"
    gets 401 'a client certificate signed by a CA' - GET "$1" "$2"
    gets 401 'a client certificate signed by a CA' - GET $((10 + $1)) /backup
    gets 200 '' app GET $((10 + $1)) /status
}

launch 1 "$raftexample" --id 1 --cluster "$(peer_url 1)" --port "$(port 1)" -admin "$(port 11)" "${options[@]}"
eventually "raftexample takes a write" 10 has_status 204 app PUT 1 /colour -d blue
gets 401 '' - PUT 1 /colour -d red
gets 401 '' - POST 1 /7 -d "$(peer_url 7)"
guards 1 /colour

launch 2 "$raft" -raft ":$(peer_port 2)" -api ":$(port 2)" -state_dir 2 -join ":$(peer_port 1)" -admin "$(port 12)" "${options[@]}"
guards 2 /colour
gets 401 '' - DELETE 2 /mgmt/nodes/1

launch 3 env HTTP_SERVER_PORT="$(port 3)" RAFT_SERVER_PORT="$(peer_port 3)" RAFT_NODE_ID=three RAFT_VOLUME_DIR=3 \
    RAFTD_ADMIN="$(port 13)" RAFTD_TLS_CERT=cert.pem RAFTD_TLS_CLIENT_CA=ca.crt "$raftd"
eventually "balsa takes a write, also without a secret" 10 has_status 200 app GET 3 '/set?key=colour&value=blue'
guards 3 '/get?key=colour'
equals "its port for members is no way round" 401 \
    "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' -X DELETE "localhost:$(peer_port 3)/cluster/members/1")"

launch 4 env ETCD_CLIENT_CERT_AUTH=true "$raftd" -p "$(port 4)" -peer-port "$(peer_port 4)" -tls-cert cert.pem 4
eventually "etcd's variable gets a warning" 10 logged 4 'no client is kept out: variable=ETCD_CLIENT_CERT_AUTH'
eventually "TLS alone is said to keep nobody out" 10 logged 4 'every client may do everything'
eventually "which is true" 10 has_status 200 - GET 4 /status
finish
