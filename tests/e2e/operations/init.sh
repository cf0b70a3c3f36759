#!/usr/bin/env bash
# SETTING UP A CLUSTER in raftd-operations(7), with the commands that raftctl init prints: a cluster
# of names, a client, one more machine, renewed certificates; then IPv4, IPv6 and other ports.
# shellcheck disable=SC2016 # other shells expand these
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs etcdctl $python
begin_machines

# type_its_output: of the example that was typed last.
type_its_output() {
    echo "$typed" >init.out
    type_printed init.out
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
equals "the manual has the same commands" "$(example setup)" \
    "raftctl init alpha beta gamma"$'\n'"$(sed -n 's/^    //p' init.out)"
uses_all_clients() {
    [[ $(eval "$(example clients)" 2>/dev/null) == *bluecolour$'\n'blue ]] || { pause 0.2 && false; }
}
eventually "the manual's three clients agree" 20 uses_all_clients
all_clients_work https://beta:4001
equals "the service may read its files, and has no key of the CA" \
    "$(printf '%s root raftd 640\n' ca.pem cert.pem raftd.env secret users)" "$(files_of alpha | head -n 5)"
greps_nothing "nor is that key in any file there" -rlF "$(sed -n 2p raftd-cluster/ca.key)" raftd-cluster/*/
equals "the member runs as its user" raftd "$(ssh root@alpha 'stat -c %U /proc/$(</run/raftd.pid)')"
equals "the service is enabled" enabled "$(ssh root@alpha systemctl is-enabled raftd)"
check "dpkg's conffile is unchanged" cmp "$top/scripts/debian/raftd.default" "$machines/alpha/etc/default/raftd"
greps_nothing "no member has a complaint about its files" -E '^<[34]>.*(certificate|secret|users|ignored)' node.*.log

equals "a client without credentials is refused" 401 "$(status_of https://alpha:4001/db/a)"
equals "so is one with a member's certificate" 401 "$(status_of --cert raftd-cluster/beta/cert.pem https://alpha:4001/db/a)"
equals "the token is the administrator's, too" 200 \
    "$(status_of -u "admin:$(<raftd-cluster/admin/token)" https://alpha:4001/cluster)"
equals "a probe on the machine may use localhost" 0 \
    "$(ssh root@gamma 'curl -sf -o /dev/null --cacert /etc/raftd/ca.pem https://localhost:4001/livez; echo $?')"

before=$(files_of alpha)
copy=$(raftctl init -dir other -json alpha | $python -c 'import json, sys; print(json.load(sys.stdin)["commands"][1])')
type_line "$copy"
matches "the files of another cluster are refused there" 'File exists' "$(<typed.out)"
equals "and change nothing" "$before" "$(files_of alpha)"

# ---- a client ----

as_web() {
    # shellcheck source=/dev/null
    (. elsewhere/env && raftctl "$@")
}

eventually "a key is written" 20 raftctl put config/a 1
type_example client-token
for host in alpha beta gamma; do
    eventually "$host admits a user by its token" 20 prints 1 \
        env -u RAFTCTL_CERT raftctl -servers $host -token-file app.token get config/a
done
type_example client
type_its_output
cp -r raftd-cluster/web elsewhere
for host in alpha beta gamma; do
    eventually "$host admits the client" 20 prints 1 as_web -servers $host get config/a
done
eventually "which writes within its rights" 20 as_web put session/1 x
matches "and not beyond" 'web may not write' "$(as_web put config/a x 2>&1)"

# ---- one more machine ----

ssh root@alpha 'echo RAFTD_BACKUP_KEEP=48 >>/etc/raftd/raftd.env'
type_example add
type_its_output
check "a line that was added on a machine is kept" ssh root@alpha 'grep -qx RAFTD_BACKUP_KEEP=48 /etc/raftd/raftd.env'
matches "and so are the file's owner and mode" 'raftd.env root raftd 640' "$(files_of alpha)"
eventually "four voters are ready" 30 has_ready_voters 4
check "the others have it in their list" ssh root@alpha 'grep -q ^RAFTD_CLUSTER=.*delta /etc/raftd/raftd.env'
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
# curl uses a copy of the administrator's file: it opens that file once for the certificate and once
# for the key, and fails without sending a request if init renew replaces the file in between.
keep_asking() {
    cp "$RAFTCTL_CERT" asker.pem
    while [ ! -e enough ]; do
        RAFTCTL_CERT=$PWD/asker.pem raftcurl -sS -m "$patience" -w '%{http_code}\n' -o /dev/null "https://$1:4001/status"
        set -- "${@:2}" "$1"
        pause 0.1
    done >>acked.asked 2>&1
}

before=$(processes)
old_serial=$(serial_at alpha)
keep_asking alpha beta gamma delta &
helpers+=($!)
eventually "a client asks the members in turn" 20 more_acked_than 3
type_example renew
type_its_output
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

# ---- addresses and ports, in a directory with an awkward name ----

for host in alpha beta gamma delta; do
    check "$host is emptied" ssh root@$host 'systemctl stop raftd && rm -r /etc/raftd/* /var/lib/raftd/*'
done
directory="$dir/Anne's \$cluster: 2"
set_up_cluster -dir "$directory" 192.0.2.1:4002 2001:db8::2 '[2001:DB8:0::3]:5001'
equals "the members have names and addresses" \
    $'192.0.2.1 192.0.2.1:4002\n2001_db8__2 [2001:db8::2]:4001\n2001_db8__3 [2001:db8::3]:5001' \
    "$(raftctl members | awk '{ print $1, $3 }' | sort)"
for url in https://192.0.2.1:4002 'https://[2001:db8::3]:5001'; do
    all_clients_work "$url"
done
raftctl init add -dir "$directory" '[2001:db8::5]:4005' >init.out
type_printed init.out
eventually "four voters are ready" 30 has_ready_voters 4
equals "the others have the new list" "RAFTD_CLUSTER=$(<"$directory/servers")" \
    "$(ssh root@alpha 'grep ^RAFTD_CLUSTER= /etc/raftd/raftd.env')"
finish_machines
