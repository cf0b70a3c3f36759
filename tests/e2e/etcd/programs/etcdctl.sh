#!/usr/bin/env bash
# Debian's etcdctl with three members: plain, and then with TLS and users.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl openssl
begin 13
cd "$dir" || exit 1

# ctl ARGUMENT...: its output in one line.
ctl() {
    timeout "$patience" etcdctl "$@" 2>ctl.err | xargs -d '\n' | tr -s ' '
    [ "${PIPESTATUS[0]}" = 0 ] || cat ctl.err
}

# spawn FILE ARGUMENT...: etcdctl in the background.
spawn() {
    : >"$1"
    etcdctl "${@:2}" >>"$1" &
    helpers+=($!)
}

put_revision() { # KEY VALUE
    etcdctl put "$@" -w fields | sed -n 's/^"Revision" : //p'
}

has_keys() { # PREFIX COUNT
    [ "$(etcdctl get --prefix --keys-only "$1" | grep -c .)" = "$2" ]
}

try_commands() {
    local lease revision first command
    equals "put" OK "$(ctl put /a/1 one)"
    revision=$(put_revision /a/2 two)
    spawn watched watch --prefix /a/ --rev "$revision"
    equals "get" "/a/2 two /a/1 one" "$(ctl get --prefix /a/ --order DESCEND)"
    printf '%s\n' 'value("/a/1") = "one"' '' 'put /a/1 uno' '' 'get /a/1' '' >request
    equals "txn that succeeds" "SUCCESS OK" "$(ctl txn <request)"
    equals "txn that fails" "FAILURE /a/1 uno" "$(ctl txn <request)"
    equals "del" "1 /a/2 two" "$(ctl del /a/2 --prev-kv)"
    eventually "watch has the deletion" 5 awk 'END { exit NR < 9 }' watched
    equals "and the puts" "PUT /a/2 two PUT /a/1 uno DELETE /a/2" "$(xargs <watched)"

    read -r _ lease _ < <(ctl lease grant 1000)
    equals "put with a lease" OK "$(ctl put /leased x --lease "$lease")"
    matches "lease timetolive" 'TTL\(1000s\).*keys\(\[/leased\]\)' "$(ctl lease timetolive --keys "$lease")"
    equals "lease keep-alive" "lease $lease keepalived with TTL(1000)" "$(ctl lease keep-alive --once "$lease")"
    equals "lease list" "found 1 leases $lease" "$(ctl lease list)"
    equals "lease revoke" "lease $lease revoked" "$(ctl lease revoke "$lease")"
    prints_nothing "deletes the key" timeout "$patience" etcdctl get /leased

    for command in "lock /lock" "elect /elect proposal"; do
        # shellcheck disable=SC2086 # a list of words
        set -- $command
        spawn first "$@"
        first=$!
        eventually "$1: the first one wins" 5 grep -q "^$2/" first
        spawn second "$@"
        eventually "the second one asks" 5 has_keys "$2/" 2
        prints_nothing "and waits" cat second
        kill -TERM $first
        eventually "until the first one has ended" 5 grep -q "^$2/" second
    done
    spawn observed elect --listen /elect
    eventually "elect --listen names the winner" 5 grep -qF "$(head -n 1 second)" observed

    equals "member list" "$(tr , '\n' <<<"$ETCDCTL_ENDPOINTS")" "$(etcdctl member list | awk -F ', ' '{ print $5 }' | sort)"
    equals "endpoint status has one leader" "false false true" \
        "$(etcdctl endpoint status --cluster | awk -F ', ' '{ print $5 }' | sort | xargs)"
    equals "endpoint health" 3 "$(etcdctl endpoint health --cluster 2>&1 | grep -c 'is healthy')"
    matches "endpoint hashkv is the same at all" '^ *3 [0-9]+$' \
        "$(etcdctl endpoint hashkv --cluster | awk -F ', ' '{ print $2 }' | uniq -c)"
    prints_nothing "alarm list" timeout "$patience" etcdctl alarm list
    stop_writers

    matches "snapshot save" 'Snapshot saved' "$(ETCDCTL_ENDPOINTS=${ETCDCTL_ENDPOINTS##*,} ctl snapshot save saved)"
    check "raftd verify takes that file" "$raftd" verify saved
    check "raftd restore, too" "$raftd" restore saved node.4
    if [ -n "${ETCDCTL_USER-}" ]; then
        matches "the snapshot records that credentials were required" ignore-backup-auth \
            "$(timeout "$patience" "$raftd" -p "$(port 4)" node.4 2>&1)"
    fi
    start 4 ${ETCDCTL_USER:+-ignore-backup-auth}
    eventually "the restored member is ready" 10 ready 4
    check "and has the keys" test_value 4 /a/1 uno
}

export ETCDCTL_ENDPOINTS
ETCDCTL_ENDPOINTS=$(endpoints http://)
start_cluster 3
try_commands
matches "member update needs a member" 'member not found' "$(ctl member update 1 --peer-urls http://localhost:1)"
revision=$(put_revision /a/1 'not in the backup')
for command in get watch; do
    matches "$command at a revision that the restore has undone" 'has been compacted' \
        "$(ETCDCTL_ENDPOINTS=localhost:$(port 4) ctl $command /a/1 --rev "$revision")"
done
equals "a password is ignored without -users" OK "$(ctl --user name:password put a b)"

spawn first lock /long --ttl 1000
eventually "a lock is held" 5 test -s first
spawn second lock /long --ttl 1000
eventually "another one waits for it" 5 has_watch
for n in 1 2 3; do
    stop $n
    start $n
    eventually "member $n is back" 10 ready $n
done
eventually "the watch is resumed" 10 has_watch
equals "the holder's key is deleted" 1 "$(ctl del "$(head -n 1 first)")"
eventually "the wait has outlasted a restart of each member" 10 grep -q ^/long/ second
stop_writers
for n in 1 2 3 4; do
    stop $n
    equals "member $n stops in an orderly way" 0 "$exit_status"
done
rm -rf node.? saved

check "openssl makes a certificate" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
    -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout key.pem -out cert.pem 2>openssl.out
add_user app write
add_user web write:/web/
form_cluster https -users users -tls-cert cert.pem -tls-key key.pem -tls-ca cert.pem
export ETCDCTL_CACERT=cert.pem
ETCDCTL_ENDPOINTS=$(endpoints https://)
ETCDCTL_USER=app:$(token app) try_commands
matches "without a user" 'Error: .*user name is empty' "$(ctl get /a/1)"
matches "with a wrong password" 'Error: .*authentication failed' "$(ctl --user app:wrong get /a/1)"
matches "without the permission" 'Error: .*permission denied' "$(ctl --user "web:$(token web)" get /a/1)"
equals "a lock needs only its prefix" held "$(ctl --user "web:$(token web)" lock /web/lock echo held)"
equals "endpoint health needs no permission" 3 "$(etcdctl --user "web:$(token web)" endpoint health 2>&1 | grep -c 'is healthy')"
matches "curl, which offers HTTP/2, reaches the gateway" '"value":"dW5v"' \
    "$(curl -s -m $((5 * slow)) --cacert cert.pem -H "Authorization: $(token app)" "https://localhost:$(port 2)/v3/kv/range" -d '{"key":"L2EvMQ=="}')"
finish
