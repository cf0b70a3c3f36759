#!/usr/bin/env bash
# The users of the store through kill -9, backups of both kinds, raftd restore and raftd recover;
# the lines that say who has changed them; and that no secret is shown anywhere.
. "$(dirname "$0")/../lib.sh"
begin 17
. "$top/tests/e2e/ctl/lib.sh"
. "$top/tests/e2e/operations/lib.sh"
RAFTCTL_SERVERS=$(at 1)

as() { # USER
    export RAFTCTL_TOKEN_FILE=$dir/$1.token
}

bearer() { # USER
    echo "Authorization: Bearer $(<"$1.token")"
}

# admits N STATUS-OF-WEB STATUS-WITHOUT-CREDENTIALS
admits() {
    answers GET "$1" "/db/app/k?stale" "$2" -H "$(bearer web)"
    answers GET "$1" "/db/app/k?stale" "$3"
}

run() { # N [OPTION...]
    start "$@"
    eventually "member $1 is ready" 10 ready "$1"
}

does_not_start() { # N MESSAGE [OPTION...]
    : >"node.$1.log"
    start "$1" "${@:3}"
    wait_for $((5 * slow)) ended "$1" || abort "member $1 refuses to start"
    matches "member $1 fails, and says why" "^1 .*$2" "$exit_status $(tail -n 1 "node.$1.log")"
}

warns() { # N
    look "$1" /status && [[ $body == *restored_without_auth* ]]
}

# restores FILE [OPTION...]: as member 1, after all members have been stopped and emptied.
restores() {
    local n
    for n in "${!pids[@]}"; do stop "$n"; done
    rm -rf node.?
    said=$("$raftd" restore "${@:2}" "$1" node.1) || abort "$1 is restored"
}

run 1 -record recording
gives 0 '' user add ann admin -out ann.token
as ann
gives 0 '' user add web write:app/ read:config/ -out web.token
gives 0 '' user add reader read -out reader.token
gives 0 '' user limit web -watches 7
gives 0 '' put app/k old
gives 0 '' auth enable -yes
kill9 1
run 1 -record recording
admits 1 200 401

# ---- without -secret no server can join ----
does_not_start 4 'this server has none; if the members have no secret, stop them all' -join "$(at 1)"
run 5
gives 2 'no server can join.*the same -secret' members add "$(at 5)"
check "the server was not invited" ready 5
stop 5

# ---- backups ----
gives 0 '^$' backup all.dump
gives 0 'all.lines contains only keys' backup -lines all.lines
as reader
gives 0 'keys.dump contains only keys' backup keys.dump
answers HEAD 1 /backup 200 -H "$(bearer reader)"
equals "a header says so" left-out "$(header Raftd-Users)"
answers HEAD 1 /backup 200 -H "$(bearer ann)"
equals "and that an administrator gets more" included "$(header Raftd-Users)"
matches "verify counts them" 'it has 3 users, 0 roles, rate limits for 1 name; authentication is enabled$' "$("$raftd" verify all.dump)"
matches "and finds none in the other dump" ' 1 key as of entry [0-9]+ of term [0-9]+$' "$("$raftd" verify keys.dump)"
equals "which has the format of release 0.3.0" 4 "$(od -An -t u4 -j 8 -N 4 keys.dump | xargs)"
for file in all.dump keys.dump; do
    save_example list-backup "/^curl /d; s/all[.]dump/$file/"
    matches "the example in raftd-protocol(7) lists $file" "^b'app/k' [0-9]+ 3\$" "$(bash list-backup 2>&1)"
done

as ann
gives 0 '' user revoke web write:app/
gives 0 "users are not changed.*Restored 1 key" restore -yes all.dump
admits 1 403 401
gives 0 'Restored 1 key' restore -yes keys.dump
admits 1 403 401

# ---- what is logged and shown ----
for line in 'user added: user=[^ ]+ client=[^ ]+ index=[0-9]+ name="ann" role="root"' \
    'user added: .* name="web" access=readwrite prefix="app/" access=read prefix="config/"' \
    'limits set: .* name="web" watches=7' 'checks of clients switched on: ' \
    'rights revoked: user=ann client=[0-9a-f.:]+ index=[0-9]+ name="web" access=readwrite prefix="app/"'; do
    check "the log has: ${line:0:40}" grep -qE "$line" node.1.log
done
for path in /metrics /history /activity /status; do
    answers GET 1 $path 200 -H "$(bearer ann)"
    echo "$body" >>shown
done
stop 1
"$raftd" replay -trace recording >>shown 2>&1
for name in ann web reader; do
    token=$(<"$name.token")
    printf '%s\n' "$token" "$(printf %s "$token" | sha256sum | cut -c -16)"
done >secrets
greps_nothing "no token or hash is in log, metrics, history or recording" -lFf secrets shown node.1.log recording*

# ---- new clusters ----
matches "restore takes the users" 'Imported: 3 users, 0 roles, rate limits for 1 name; authentication is enabled' \
    "$("$raftd" restore all.dump node.2)"
run 2
admits 2 200 401
stop 2
for file in keys.dump all.lines; do
    rm -rf node.3
    matches "and says that $file has none" 'no users.*Start it: raftd -users FILE' "$("$raftd" restore $file node.3)"
    does_not_start 3 'with -users FILE, or with -ignore-backup-auth'
done
matches "recover keeps them" 'users +as of auth revision 6; authentication is enabled.*users that this member knew' \
    "$("$raftd" recover -force-new-cluster node.1)"
matches "in a sound directory" 'sound.*it has 3 users' "$("$raftd" verify node.1)"
run 1
admits 1 403 401

# ---- authentication by options survives a restart and a restore ----
umask 077
openssl rand -hex 32 >secret
echo "ann admin sha256:$(printf %s "$(<ann.token)" | sha256sum | cut -c -64)" >users
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost -keyout key -out cert 2>/dev/null
with_users=(-secret secret -users users)
with_ca=(-tls-cert cert -tls-key key -tls-client-ca cert)

# Whether the last scheduled backup, which becomes `scheduled`, is another than at the last call.
scheduled=
is_backed_up() {
    local before=$scheduled
    scheduled=$(compgen -G 'scheduled/*.dump' | sort -t n -k 2n | tail -n 1)
    [ "$scheduled" != "$before" ]
}

restores keys.dump -ignore-backup-auth
run 1 -backup-dir scheduled -backup-every 1s
gives 0 '' backup open.dump
eventually "there is a scheduled backup of the open cluster" 10 is_backed_up
stop 1
is_backed_up
run 1 "${with_users[@]}" -backup-dir scheduled -backup-every 1s
gives 0 '' backup file.dump
eventually "and one with the new options" 10 is_backed_up
answers GET 1 "/backups/${scheduled#*/}" 200 -H "$(bearer ann)" -H 'Accept: application/x-ndjson'
cp body scheduled.lines

# A member remembers that it has required credentials, and so do the copies of its data.
kill9 1
does_not_start 1 '-users FILE, or with -ignore-backup-auth'
does_not_start 1 '-users FILE' "${with_ca[@]}"
matches "convert knows it, too" 'had a users file.*-users FILE.*status 1' "$("$raftd" convert node.1 converted.db 2>&1 || echo "status $?")"
check "and writes nothing" [ ! -e converted.db ]
matches "without the file, etcd still needs credentials" 'authentication is enabled' \
    "$("$raftd" convert -ignore-backup-auth node.1 converted.db)"
run 1 "${with_users[@]}"
does_not_start 2 '-users FILE' -secret secret -join "$(at 1)"
does_not_start 2 '-users FILE' -secret secret -join "$(at 1)" -rejoin -name two
stop 1
run 1 -ignore-backup-auth
gives 0 '' put app/k open
for file in file.dump scheduled.lines converted.db; do
    gives 2 'required authentication by users.*-ignore-backup-auth' restore -yes $file
    look 1 /cluster
    answers PUT 1 /backup 409 -T $file -H "If-Match: \"$(grep -oE '"cluster":[0-9]+' <<<"$body" | cut -d : -f 2)\""
    matches "the server names the parameter" 'ignore-backup-auth=1' "$body"
done
gives 2 'required authentication by users' restore -yes -json -prefix app/ file.dump
gives 0 open get app/k
gives 0 '' restore -yes -prefix app/ -ignore-backup-auth file.dump
gives 0 'Restored 1 key' restore -yes -ignore-backup-auth file.dump
stop 1

# The first server of a list would bootstrap a cluster that the protected servers then join.
rm -rf node.?
start 2 "${with_users[@]}" -cluster "$(at 1),$(at 2)"
does_not_start 1 '-users FILE' -secret secret -cluster "$(at 1),$(at 2)"

for file in "$scheduled" scheduled.lines converted.db file.dump; do
    restores "$file"
    does_not_start 1 '-users FILE'
done
does_not_start 1 '-users FILE' "${with_ca[@]}"
matches "-check says so, too" '-users FILE' "$("$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" node.1 2>&1)"
run 1 "${with_users[@]}"
answers GET 1 /db/app/k 401
gives 0 old get app/k

does_not_start 2 '-users FILE' -secret secret -join "$(at 1)"
run 3 -secret secret
answers POST 1 /cluster/members 409 -H "$(bearer ann)" -d "{\"client\":\"$(at 3)\"}"
matches "an invited server needs the option, too" '-users FILE' "$body"
answers GET 1 /cluster/members 200 -H "$(bearer ann)"
equals "neither was added" 1 "$(grep -o '"name"' body | wc -l)"
run 2 "${with_users[@]}" -join "$(at 1)" -learner
stop 2
does_not_start 2 '-users FILE' -secret secret
check "member 2 is recovered" "$raftd" recover -force-new-cluster node.2
does_not_start 2 '-users FILE'
run 2 -ignore-backup-auth
stop 2
run 2
answers GET 2 /db/app/k 200

gives 0 '' auth enable -yes
stop 1
run 1
answers GET 1 /db/app/k 401

# A leader that is removed hands over first, and cannot authenticate to its successor.
restores open.dump -name one
run 1
run 2 -join "$(at 1)"
eventually "both have a vote" 10 has_voters "$(port 1)" 2
gives 0 '' user add eve admin -out eve.token
as eve
gives 0 '' auth enable -yes
answers DELETE 1 /cluster/members/one 409 -H "$(bearer eve)"
matches "the answer has the next step" 'no -secret: retry the request at the leader' "$body"

certified() { # PATH FILE
    curl -sf -m "$patience" --cacert cert --cert cert --key key -o "$2" "https://localhost:$(port 1)$1"
}
restores open.dump
run 1
greps_nothing "the backup of an open cluster causes no warning" Warning <<<"$said"
check "and no condition" lacks_condition 1 restored_without_auth
stop 1
start 1 "${with_ca[@]}"
eventually "a client with a certificate takes a backup" 10 certified /backup ca.dump
stop 1
does_not_start 1 '-tls-client-ca FILE'
for source in ca.dump node.1; do
    matches "convert does not drop the certificates of $source" '-ignore-backup-auth.*--client-cert-auth.*status 1' \
        "$("$raftd" convert $source ca.db 2>&1 || echo "status $?")"
done
check "unless it is told to" "$raftd" convert -ignore-backup-auth ca.dump ca.db
restores ca.dump
does_not_start 1 '-tls-client-ca FILE'
start 1 "${with_ca[@]}"
eventually "and reads from the restored cluster" 10 certified /db/app/k value

printf '{"raftd_backup":1}\n{"count":0}\n' >older.lines
restores older.lines
matches "restore warns of an older backup" 'Warning: .*authentication' "$said"
run 1
gives 0 restored_without_auth status
stop 1
run 1 -ignore-backup-auth
stop 1
run 1
check "until the operator confirms it" lacks_condition 1 restored_without_auth
finish
