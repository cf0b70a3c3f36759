#!/usr/bin/env bash
# Two servers of Vault, configured as in raftd-etcd(7), store secrets at deep paths through the
# death of raftd's leader and a rolling restart. Then the active server is killed.
. "$(dirname "$0")/../lib.sh"
PATH=$programs/conda/vault/bin:$PATH
need_programs vault jq
begin 20
cd "$dir" || exit 1
unset "${!VAULT@}"
export HOME=$dir DBUS_SESSION_BUS_ADDRESS=disabled: # or one of its libraries starts a dbus-daemon
vault version

# Server N, 0 or 1, has the port 10 + N, and 12 + N for the other one.
start_vault() {
    local api cluster
    api=127.0.0.1:$(port $((10 + $1))) cluster=127.0.0.1:$(port $((12 + $1)))
    example Vault >"$1.hcl"
    cat >>"$1.hcl" <<END
disable_mlock = true
api_addr = "http://$api"
cluster_addr = "https://$cluster"
listener "tcp" {
  address = "$api"
  cluster_address = "$cluster"
  tls_disable = true
}
END
    vault server -config "$1.hcl" >>"node.vault$1.log" 2>&1 </dev/null &
    helpers[$1]=$!
    eventually "server $1 listens" 20 port_is_taken "${api#*:}"
}

root_token=
at() { # N PATH [CURL-OPTION...]
    curl -sf -L -m "$patience" -H "X-Vault-Token: $root_token" "${@:3}" "http://127.0.0.1:$(port $((10 + $1)))/v1/$2"
}

is_active() { # N
    pause 0.2
    at "$1" sys/health -o /dev/null
}

unseal() { # N
    equals "server $1 is unsealed" false "$(at "$1" sys/unseal -d "{\"key\":\"$unseal_key\"}" | jq .sealed)"
}

# The engine encrypts each part of a path, which makes keys of more than 1000 bytes.
folder=$(printf 'department-%d/' {1..24})

store() { # N NAME
    pause 0.1
    at "$1" "secret/data/$folder$2" -o /dev/null -d "{\"data\":{\"word\":\"of $2\"}}"
}

has() { # N NAME
    [[ $(at "$1" "secret/data/$folder$2") == *"\"word\":\"of $2\""* ]]
}

# Through both servers in turn: the one that stands by forwards to the other.
write_secrets() {
    local i
    for ((i = 0; i < 5000; i++)); do
        [ ! -e enough ] || break
        ! store $((i % 2)) "s$i" || echo "s$i" >>acked.secrets
    done
}

has_all() { # N
    local name listed
    pause 0.2
    listed=$(at "$1" "secret/metadata/$folder?list=true") || return
    while read -r name; do
        [[ $listed == *"\"$name\""* ]] && has "$1" "$name" || return
    done <acked.secrets
}

use_certificates
add_client vault write:/vault/
start_certified_cluster
start_vault 0
read -r unseal_key root_token < <(at 0 sys/init -d '{"secret_shares":1,"secret_threshold":1}' | jq -r '.keys[0] + " " + .root_token')
unseal 0
eventually "server 0 is active" 20 is_active 0
[ $not_oks = 0 ] || finish
start_vault 1
unseal 1
check "an engine for secrets is mounted" at 0 sys/mounts/secret -d '{"type":"kv","options":{"version":"2"}}'
eventually "the other server takes a secret" 20 store 1 first
[ $not_oks = 0 ] || finish
longest=$(certified 1 '/db/?prefix=/vault/' | wc -L)
check "the longest key has $longest bytes" test "$longest" -gt 1000

write_secrets &
helpers[2]=$!
kill_leader_and_restart_all
touch enough
wait "${helpers[2]}"
for n in 0 1; do
    eventually "server $n lists and reads all $(acked) secrets" 20 has_all $n
done

active=0
is_active 0 || active=1
other=$((1 - active))
matches "server $other stands by" '"standby":true' "$(at $other 'sys/health?standbyok=true')"
{ kill_own "${helpers[active]}" && wait "${helpers[active]}"; } 2>/dev/null
eventually "it takes over when the lease of the killed one has expired" 30 is_active $other
eventually "and has all secrets" 20 has_all $other
check "and takes another" store $other last
finish
