#!/usr/bin/env bash
# -peer-cert: who is accepted on the peer port, renewal and CA rotation under writes, snapshot
# transfer, and membership changes with authentication enabled.
. "$(dirname "$0")/../lib.sh"
begin 12
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"
export RAFTD_REJOIN_AFTER=1000

certify() { # NAME CA [HOST [USAGE]]
    openssl req -new "${new_key[@]}" -subj "/CN=$1" -addext "subjectAltName=DNS:${3:-localhost}" \
        -addext "extendedKeyUsage=${4:-serverAuth}" -keyout "$1.key" -out request 2>>openssl.out
    sign "$1" "$2"
}

member() { # N OPTION...
    start "$1" -name "m$1" -peer-cert "m$1.crt" -peer-key "m$1.key" -peer-ca peers.pem -log-max-entries 100 "${@:2}"
}

ctl() { "$build/raftctl" -servers "localhost:$(port "$1")" "${@:2}" 2>&1; }
has_condition() { look "$1" /status && [[ $body == *"$2"* ]]; }
logs() { eventually "member $1 logs: $2" 20 grep -qsE "$2" "node.$1.log"; }
reloads() { grep -c 'peer certificates reloaded' "node.$1.log"; }
has_reloaded() { [ "$(reloads "$1")" -gt "$2" ]; }

reload_all() {
    local n before
    for n in "${!pids[@]}"; do
        before=$(reloads "$n")
        kill -HUP "${pids[$n]}"
        eventually "member $n reloads on SIGHUP" 10 has_reloaded "$n" "$before"
    done
}

# ---- the server's own certificate ----

make_ca next
cp ca.crt peers.pem
for n in 1 2 3 4; do certify m$n ca; done
certify client ca localhost clientAuth
certify foreign next
certify elsewhere ca other.test
to='1 minute ago' certify expired ca
issue user ca /CN=localhost

for case in 'client not valid for servers' 'foreign unknown CA' {elsewhere,user}' does not name its host'; do
    own=(-peer-cert "${case%% *}.crt" -peer-key "${case%% *}.key" -peer-ca ca.crt)
    for mode in -check -check=false; do
        matches "$mode rejects the certificate ${case%% *}" "${case#* }.*status 1$" \
            "$(timeout "$patience" "$raftd" $mode -p "$(port 9)" -peer-port "$(peer_port 9)" "${own[@]}" unused 2>&1; echo "status $?")"
    done
done
to='1 minute ago' certify m9 ca
member 9
eventually "an expired certificate starts, with a condition" 10 has_condition 9 peer_certificate_invalid
stop 9

# ---- the peer port; "member" 21 is that of member 1 ----

three=localhost:$(port 1),localhost:$(port 2),localhost:$(port 3)
for n in 1 2 3; do member $n -cluster "$three"; done
eventually "-cluster forms a cluster from client ports" 20 has_voters "$(port 1)" 3
http POST 1 /v3/cluster/member/list -d '{}'
matches "peer URLs use https" "https://localhost:$(peer_port 2)" "$body"

gets 200 '"name":"m1"' m2 GET 21 /cluster/identity
for name in - client foreign expired user; do gets 000 '' $name GET 21 /cluster/identity; done
for reason in 'no certificate' 'not valid for servers' 'unknown CA' 'has expired' 'does not name'; do
    logs 1 "peer connection rejected.*$reason"
done
gets 000 '' m2 GET 21 /cluster/identity --tls-max 1.2
answers GET 21 /cluster/identity 426
gets 404 'peer port' m2 GET 21 /db/a
gets 403 'names no member' elsewhere DELETE 21 /cluster/members/m2
for path in members claim; do
    gets 403 'does not name localhost' elsewhere POST 21 /cluster/$path \
        -d "{\"id\":7,\"name\":\"x\",\"client\":\"localhost:$(port 9)\",\"peer\":\"localhost:$(peer_port 9)\"}"
done
gets 403 'does not name localhost' elsewhere POST 21 /cluster/invitation \
    -d "{\"cluster\":7,\"leader\":\"localhost:$(peer_port 9)\"}"

start 7 -join "localhost:$(port 1)"
eventually "a server without a certificate cannot join" 20 ended 7
logs 7 '409.*start every member with -peer-cert'
certify m8 next
cat ca.crt next.crt >both.pem
member 8 -join "localhost:$(port 1)" -peer-ca both.pem
logs 8 "does not trust this server's CA"
stop 8

stop 3
start 3 -secret secret
logs 3 'refused us.*requires TLS with a peer certificate'
logs 3 'this member has no -peer-cert'
stop 3
member 3

# ---- renewal and CA rotation ----

start_writer w 1 2 3
certify m1 next
eventually "a certificate from an untrusted CA is rejected" 10 has_condition 1 'unknown CA'
matches "raftctl status shows that" 'would prevent the next start' "$(ctl 1 status)"
to='1 minute ago' certify m1 ca
eventually "so is an expired certificate" 10 has_condition 1 'has expired'
from=tomorrow certify m1 ca
eventually "and one that is not yet valid" 10 has_condition 1 'not valid before'
gets 200 '' m2 GET 21 /cluster/identity
to=tomorrow certify m1 ca
eventually "a renewed certificate is loaded without a signal" 10 has_condition 1 peer_certificate_expires
check "which ends the rejection" status_lacks 1 peer_files_rejected

cp both.pem peers.pem
reload_all
for n in 1 2 3; do certify m$n next; done
reload_all
gets 200 '' m4 GET 21 /cluster/identity --cacert next.crt
cp next.crt peers.pem
reload_all
eventually "the old CA is no longer accepted" 10 has_status 000 m4 GET 21 /cluster/identity --cacert next.crt
eventually "no condition remains" 10 status_lacks 1 '"code":"peer_'
eventually "writes continue" 10 more_acked_than "$(acked)"

# ---- a snapshot over new connections ----

kill_until_missed 3
behind=$(applied_of "$(leader)")
noise 10000 >value
equals "the others accept writes" 400 "$(put_many 1 filler 1 400 value)"
for n in 1 2; do eventually "member $n compacts its log" 20 begins_behind $n "$((behind + 1))"; done
member 3
eventually "member 3 catches up from a snapshot" 20 begins_behind 3 "$((behind + 1))"
stop_writers
every_acked_is_found_everywhere

# ---- membership changes with authentication ----

has_members() { [ "$(ctl "$1" members | grep -cE 'leader|follower')" = "$2" ]; }

ctl 1 user add ops admin -out ops.token >/dev/null
export RAFTCTL_TOKEN_FILE=ops.token
check "authentication is enabled" ctl 1 auth enable -yes
lacks "the peer port does not count as open" 'peer port' ctl 1 status
for n in 4 5 6; do certify m$n next; done
member 4 -join "localhost:$(port 3)"
member 5 -join "localhost:$(peer_port 3)"
eventually "servers join through a client port and a peer port" 20 has_members 1 5
member 6
eventually "another server is ready" 10 ready 6
check "raftctl members add invites it" ctl 1 members add "localhost:$(port 6)" -yes
eventually "it becomes a voter" 20 has_members 1 6
start 7 -join "localhost:$(port 1)"
eventually "a server without a certificate still cannot join" 20 ended 7
logs 7 '426.*-peer-cert'
eventually "member 6 becomes the leader" 20 ctl 1 members lead m6 -yes
check "the leader asks its successor to remove it" ctl 1 members remove m6 -yes
eventually "and stops" 20 ended 6
check "the request is logged" grep -q 'request of a server.*DELETE' node.{1..5}.log

kill9 4
rm -r node.4
member 4 -join "localhost:$(port 1)" -rejoin
eventually "-rejoin replaces a member that has lost its data" 40 ready 4
finish
