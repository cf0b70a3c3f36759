#!/usr/bin/env bash
# The commands that raftctl init prints, typed as they are: a cluster of names with its clients, one
# more machine and renewed certificates; then one of IPv4, IPv6 and other ports.
# shellcheck disable=SC2016 # other shells expand these
. "$(dirname "$0")/machines.sh"
command -v etcdctl >/dev/null || skip "etcdctl is missing: see tests/unpack.sh"
begin_machines

# init ARGUMENT...: types it, and what it prints.
init() {
    raftctl init "$@" >init.out
    equals "raftctl init $* succeeds" 0 $?
    type_printed init.out
}

# prints TEXT COMMAND...: for `eventually`, since any request may meet an election.
prints() {
    [ "$("${@:2}" 2>>commands.err)" = "$1" ] || { pause 0.2 && false; }
}

status_of() { # CURL-ARGUMENT...
    curl -s -m "$patience" -o /dev/null -w '%{http_code}' --cacert "$RAFTCTL_CA" "$@"
}

# all_clients_work URL: raftctl, curl and etcdctl each read what another has written.
all_clients_work() {
    eventually "raftctl writes" 20 raftctl put a "$1"
    eventually "curl reads" 20 prints "$1" raftcurl -s -m "$patience" "$1/db/a"
    eventually "curl writes" 20 raftcurl -sf -m "$patience" -X PUT -d "$1" "$1/db/b"
    eventually "etcdctl reads" 20 prints "$1" etcdctl get --print-value-only b
    eventually "etcdctl writes" 20 prints OK etcdctl put c "$1"
    eventually "raftctl reads" 20 prints "$1" raftctl get c
}

files_of() { # MACHINE
    ssh "root@$1" 'cd /etc/raftd && stat -c "%n %U %G %a" $(ls -A) && sha256sum $(ls -A)'
}

# ---- five commands ----

set_up_cluster alpha beta gamma
equals "it prints four commands" 4 "$(grep -c '^    [^ ]' init.out)"
all_clients_work https://beta:4001
equals "the service may read its files, and has no key of the authority" \
    "$(printf '%s root raftd 640\n' ca.pem cert.pem raftd.env secret users)" "$(files_of alpha | head -n 5)"
equals "nor is that key in any file there" "" "$(grep -rlF "$(sed -n 2p raftd-cluster/ca.key)" raftd-cluster/*/)"
equals "the member runs as its user" raftd "$(ssh root@alpha 'stat -c %U /proc/$(</run/raftd.pid)')"
equals "the service is enabled" enabled "$(ssh root@alpha systemctl is-enabled raftd)"
equals "dpkg's conffile is unchanged" "" "$(ssh root@alpha dpkg --verify raftd)"
equals "no member has a complaint about its files" "" \
    "$(grep -hE '^<[34]>.*(certificate|secret|users|ignored)' node.*.log)"

equals "a client without credentials is refused" 401 "$(status_of https://alpha:4001/db/a)"
equals "so is one with a member's certificate" 401 "$(status_of --cert raftd-cluster/beta/cert.pem https://alpha:4001/db/a)"
equals "the token is the administrator's, too" 200 \
    "$(status_of -u "admin:$(<raftd-cluster/admin/token)" https://alpha:4001/cluster)"
equals "a probe on the machine may use localhost" 0 \
    "$(ssh root@gamma 'curl -sf -o /dev/null --cacert /etc/raftd/ca.pem https://localhost:4001/livez; echo $?')"

before=$(files_of alpha)
copy=$(raftctl init -dir other -json alpha | python3 -c 'import json, sys; print(json.load(sys.stdin)["commands"][1])')
type_line "$copy"
matches "the files of another cluster are refused there" 'File exists' "$(<typed.out)"
equals "and change nothing" "$before" "$(files_of alpha)"

# ---- a client ----

as_web() {
    # shellcheck source=/dev/null
    (. elsewhere/env && raftctl "$@")
}

init client web read:a,write:session/
cp -r raftd-cluster/web elsewhere
for host in alpha beta gamma; do
    eventually "$host admits the client" 20 prints https://beta:4001 as_web -servers $host get a
done
eventually "which writes within its rights" 20 as_web put session/1 x
matches "and not beyond" 'web may not write' "$(as_web put a x 2>&1)"

# ---- one more machine ----

init add delta
eventually "four voters are ready" 30 has_ready_voters 4
matches "the administrator's shell knows it" 'https://delta:4001$' "$RAFTCTL_SERVERS"
eventually "it admits the client" 20 prints x as_web -servers delta get session/1

# ---- renewed certificates ----

serial_at() { # HOST
    timeout "$patience" openssl s_client -connect "$1:4001" </dev/null 2>/dev/null | openssl x509 -noout -serial
}

processes() {
    cat "$machines"/{alpha,beta,gamma,delta}/run/raftd.pid
}

# It needs no leader, so only a member that is away, or a refused certificate, can fail it.
keep_asking() {
    while [ ! -e enough ]; do
        raftcurl -sS -m "$patience" -w '%{http_code}\n' -o /dev/null "https://$1:4001/status"
        set -- "${@:2}" "$1"
        pause 0.1
    done >>acked.asked 2>&1
}

before=$(processes)
old_serial=$(serial_at alpha)
keep_asking alpha beta gamma delta &
helpers+=($!)
eventually "a client asks the members in turn" 20 more_acked_than 3
init renew -ttl 730d
for host in alpha beta gamma delta; do
    eventually "$host shows its new certificate" 20 \
        prints "$(openssl x509 -in raftd-cluster/$host/cert.pem -noout -serial)" serial_at $host
done
check "which is another one" [ "$(serial_at alpha)" != "$old_serial" ]
eventually "the client goes on" 20 more_acked_than $(($(acked) + 4))
touch enough
wait "${helpers[-1]}"
equals "none of its requests has failed" 200 "$(sort -u acked.asked)"
equals "and no member was restarted" "$before" "$(processes)"
all_clients_work https://delta:4001
eventually "a client with its old certificate goes on" 20 prints x as_web get session/1
check "a member starts with the new files" ssh root@beta systemctl restart raftd
eventually "and is back" 30 has_ready_voters 4

# ---- addresses and ports, in a folder with an awkward name ----

for host in alpha beta gamma delta; do
    check "$host is emptied" ssh root@$host 'systemctl stop raftd && rm -r /etc/raftd/* /var/lib/raftd/*'
done
folder="$dir/Anne's \$cluster: 2"
set_up_cluster -dir "$folder" 192.0.2.1:4002 2001:db8::2 '[2001:DB8:0::3]:5001'
equals "the members have names and addresses" \
    $'192.0.2.1 192.0.2.1:4002\n2001_db8__2 [2001:db8::2]:4001\n2001_db8__3 [2001:db8::3]:5001' \
    "$(raftctl members | awk '{ print $1, $3 }' | sort)"
for url in https://192.0.2.1:4002 'https://[2001:db8::3]:5001'; do
    all_clients_work "$url"
done
init add -dir "$folder" '[2001:db8::5]:4005'
eventually "four voters are ready" 30 has_ready_voters 4
finish_machines
