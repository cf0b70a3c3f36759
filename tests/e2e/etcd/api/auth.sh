#!/usr/bin/env bash
# etcd's service Auth with three members: the commands of installers with Debian's etcdctl, the
# cases of auth.py, and users of the store beside those of a file.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
need_modules grpc
begin 12
use_memory
cd "$dir" || exit 1

# ctl ARGUMENT...: its output in one line, or its error.
ctl() {
    timeout "$patience" etcdctl "$@" 2>ctl.err | xargs -d '\n' | tr -s ' \t' ' '
    [ "${PIPESTATUS[0]}" = 0 ] || grep ^Error ctl.err
}

as_root() {
    ctl --user "root:$password" "$@"
}

conditions() { # [OPTION...]
    "${raftd%/*}/raftctl" status "$@" 2>&1 | sed -nE '/disk_nearly_full/d; /^(warning|critical): /p'
}

export ETCDCTL_ENDPOINTS RAFTCTL_SERVERS RAFTD_TRACE=true RAFTD_SLOW_REQUEST=1
ETCDCTL_ENDPOINTS=$(endpoints http://) RAFTCTL_SERVERS=$(endpoints)
password='confidential: ä"1'

# ---- with passwords, as Bitnami's chart and Pigsty do, and without -secret ----

start_cluster 3
matches "auth enable needs root" 'root user does not exist' "$(ctl auth enable)"
equals "user add from the input" "User root created" "$(ctl user add root --interactive=false <<<"${password// /}")"
equals "a password is ignored until then" OK "$(ctl --user root:wrong put a 1)"
prints_nothing "nothing is amiss" conditions
equals "auth enable gives root its role" "Authentication Enabled" "$(ctl auth enable)"
matches "a call without a user" 'user name is empty' "$(ctl get a)"
equals "user passwd" "Password updated" \
    "$(ctl --user "root:${password// /}" user passwd root --interactive=false <<<confidential-2)"
matches "ends the old password" 'authentication failed' "$(ctl --user "root:${password// /}" get a)"
equals "user add NAME:PASSWORD" "User pg created" "$(ctl --user root:confidential-2 user add "pg:$password")"
pg=pg:$password password=confidential-2
equals "role add" "Role pg created" "$(as_root role add pg)"
equals "role grant-permission" "Role pg updated" "$(as_root role grant-permission pg --prefix readwrite /pg/main/)"
equals "user grant-role" "Role pg is granted to user pg" "$(as_root user grant-role pg pg)"
equals "user list" "pg root" "$(as_root user list)"
matches "user get of oneself" '^User: pg +Role pg KV Read: \[/pg/main/, /pg/main0\) \(prefix /pg/main/\) KV Write: ' \
    "$(ctl --user "$pg" user get pg --detail)"
equals "the user writes its keys" OK "$(ctl --user "$pg" put /pg/main/leader a)"
equals "and locks there" held "$(ctl --user "$pg" lock /pg/main/lock echo held)"
matches "but no others" 'permission denied' "$(ctl --user "$pg" get a)"
equals "endpoint health needs no permission" 3 "$(etcdctl --user "$pg" endpoint health 2>&1 | grep -c 'is healthy')"
token=$(curl -s -m "$patience" "localhost:$(port 2)/v3/auth/authenticate" -d '{"name":"root","password":"confidential-2"}' |
    sed 's/.*"token":"\([^"]*\)".*/\1/')
matches "status warns of the open peer port" '-secret.*\[open_peer_port\]' \
    "$(RAFTCTL_PASSWORD=confidential-2 conditions -user root)"

for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do start $n; done
for n in 1 2 3; do eventually "member $n is back after kill -9" 20 ready $n; done
equals "a token outlives that" a "$(curl -s -m "$patience" -H "Authorization: Bearer $token" "localhost:$(port 3)/db//pg/main/leader")"
run_cases auth.py
equals "auth disable" "Authentication Disabled" "$(as_root auth disable)"
equals "lets everybody in, and keeps the users" "User: pg Roles: pg" "$(ctl user get pg)"
prints_nothing "the warning has gone" conditions
check "the log names who has added a user" grep -q 'user added: user=root .*name="pg"' node.1.log
check "logins are among the slow requests" grep -q 'slow request.*Authenticate' node.?.log
greps_nothing "no log or file has a password or a token" -rlF -e confidential -e "$token" node.*
for n in 1 2 3; do stop $n; done
rm -rf node.?

# ---- the manual ----

start 1
eventually "a new member is ready" 10 ready 1
matches "the example of the manual" 'Authentication Enabled.OK$' \
    "$(ETCDCTL_ENDPOINTS=localhost:$(port 1) ROOT_PASSWORD=a WEB_PASSWORD=b bash -ec "$(example 'USERS AND ROLES')" 2>ctl.err)"
stop 1
rm -rf node.1

# ---- with certificates alone, as Kamaji and Cilium do, and a file of -users beside ----

use_certificates
for name in root tenant; do
    check "$name gets a certificate" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
        -subj /CN=$name -CA raftd-cluster/ca.pem -CAkey raftd-cluster/ca.key -addext basicConstraints=CA:false \
        -keyout $name.pem -out $name.pem 2>openssl.out
done
users_file=$RAFTD_USERS
unset RAFTD_USERS
start_certified_cluster
ETCDCTL_ENDPOINTS=$(endpoints https://)
export ETCDCTL_CACERT=raftd-cluster/ca.pem

by() { # NAME ARGUMENT...
    ctl --cert "$1.pem" --key "$1.pem" "${@:2}"
}

while read -r -a words; do
    check "${words[*]}" etcdctl --cert root.pem --key root.pem "${words[@]}" >/dev/null </dev/null
done <<'END'
user add --no-password=true root
role add root
user grant-role root root
auth enable
user add --no-password=true tenant
role add tenant
role grant-permission tenant --prefix readwrite /tenant/
user grant-role tenant tenant
END
equals "the common name is the user" OK "$(by tenant put /tenant/a 1)"
matches "with its rights" 'permission denied' "$(by tenant get /other/a)"
equals "a permission from the empty key on" "Role tenant updated" "$(by root role grant-permission --from-key tenant read '')"
equals "is for all keys" "/tenant/a 1" "$(by tenant get --from-key '')"
matches "a user without a password cannot log in" 'authentication failed' "$(by tenant --user tenant:x get /tenant/a)"
equals "auth disable" "Authentication Disabled" "$(by root auth disable)"

for n in 1 2 3; do stop $n; done
RAFTD_USERS=$users_file start_certified_cluster
matches "a file has clients checked" 'permission denied' "$(by tenant put /other/a 1)"
equals "its users are listed" "admin kube-apiserver root tenant" "$(by root user list)"
equals "its admin is the role root" "User: admin Roles: root" "$(by root user get admin)"
for command in "add admin:x" "delete admin" "grant-role admin tenant" "revoke-role admin root" "passwd admin --interactive=false"; do
    # shellcheck disable=SC2086 # a list of words
    matches "user $command names the file" 'FailedPrecondition.*in the users file' "$(by root user $command <<<x)"
done
matches "auth disable names it, too" 'FailedPrecondition.*a users file is in use' "$(by root auth disable)"
finish
