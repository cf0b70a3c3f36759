#!/usr/bin/env bash
# raftctl user passwd, sent to a follower. passwords.py tests its prompts.
. "$(dirname "$0")/../lib.sh"
begin 9
use_memory
. "$(dirname "$0")/lib.sh"

password=' hunter2 pä:ß "\€😀 '

# No check may prompt on the terminal of whoever runs the tests.
ctl() {
    timeout -k 5 $((30 * slow)) setsid -w "$raftctl" "$@"
}

etcd_call() { # PATH BODY
    answers POST 1 "/v3/auth/$1" 200 -u ":$(<ops.token)" -d "$2"
}

logs_in() { # NAME PASSWORD
    RAFTCTL_PASSWORD=$2 ctl -user "$1" status >/dev/null 2>&1
}

is_rejected() { # NAME PASSWORD
    RAFTCTL_PASSWORD=$2 says 'the user name or the password is wrong' -user "$1" get a
}

ctl token ops -out ops.token | sed 's/ - / admin /' >users
openssl rand -hex 32 >secret
chmod 600 users secret
export RAFTCTL_TOKEN_FILE=ops.token
for n in 1 2 3; do
    start $n -name kv$n -cluster "$RAFTCTL_SERVERS" -users users -secret secret -audit-log "$dir/audit.$n.log"
done
eventually "three members form a cluster" 20 is_whole
first_leader=$(ctl status | awk '$2 == "leader" { print substr($1, 3) }')
RAFTCTL_SERVERS=$(at $((first_leader % 3 + 1)))
printf '%s\r\n' "$password" >new

# ---- a user that has only a token ----

ctl user add web@shop read -out web.token
gives 0 '^$' user passwd web@shop -new-password-file new
eventually "raftctl logs in with the password" 10 logs_in web@shop "$password"
etcd_call authenticate '{"name":"web@shop","password":" hunter2 p\u00e4:\u00df \"\\\u20ac\ud83d\ude00 "}'
gives 0 '' -token-file web.token status
gives 0 '^\{"name":"web%40shop","password":true\}$' user passwd web@shop -json -new-password-file /dev/stdin <<<hunter2
eventually "the second password is accepted" 10 logs_in web@shop hunter2
check "the first password is rejected" is_rejected web@shop "$password"
RAFTCTL_PASSWORD=hunter2 gives 2 'admin' -user web@shop user passwd web@shop -new-password-file new
gives 0 '^$' user passwd web@shop -remove
eventually "the removed password is rejected" 10 is_rejected web@shop hunter2
check "so is an empty one" [ "$(curl -s -o /dev/null -w '%{http_code}' -u web@shop: "$(at "$first_leader")/status")" = 401 ]

# ---- an administrator's own password ----

ctl user add zoë admin >/dev/null
gives 0 '^$' user passwd zoë -new-password-file <(echo hunter2)
eventually "the administrator logs in" 10 logs_in zoë hunter2
RAFTCTL_PASSWORD=hunter2 gives 0 '^$' -user zoë user passwd zoë -new-password-file new
eventually "and with the new password" 10 logs_in zoë "$password"
gives 2 'lock you out.*-force=lockout' -user zoë -password-file new user passwd zoë -remove
check "the password remains" logs_in zoë "$password"
ctl backup all.backup
gives 0 '^$' -user zoë -password-file new user passwd zoë -remove -force=lockout

# ---- refusals ----

etcd_call user/add '{"name":"certified","options":{"no_password":true}}'
gives 2 'no-password, and cannot have a password' user passwd certified -new-password-file new
gives 2 'ops is defined in the users file, which has only tokens' user passwd ops -new-password-file new
gives 2 'no such user: nobody' user passwd nobody -new-password-file new
gives 64 'too many arguments' user passwd zoë hunter2
gives 64 'but no password' user passwd zoë:hunter2
gives 64 'no terminal.*use -new-password-file' user passwd zoë
gives 64 'cannot be combined' user passwd zoë -remove -new-password-file new
gives 64 'must be different' -user zoë -password-file /dev/stdin user passwd zoë -new-password-file /dev/stdin <new
gives 64 'is empty' user passwd zoë -new-password-file /dev/null
gives 64 'not UTF-8' user passwd zoë -new-password-file <(printf 'hunter2\xe9')
gives 64 'longer than 72 bytes' user passwd zoë -new-password-file <(printf 'hunter2%066d' 0)
gives 0 '^$' user passwd zoë -new-password-file <(printf 'hunter2%065d' 0)
gives 74 'file in -new-password-file: No such file' user passwd zoë -new-password-file hunter2

for n in 1 2 3; do stop $n; done
check "the audit log has the change" grep -q 'user_.*password.*web@shop' "audit.$first_leader.log"
greps_nothing "no log, data directory or backup has a password" -r hunter2 ./*.log node.[123] all.backup
finish
