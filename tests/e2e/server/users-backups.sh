#!/usr/bin/env bash
# The users of the store through kill -9, backups of both kinds, raftd restore and raftd recover;
# the lines that say who has changed them; and that no secret is shown anywhere.
. "$(dirname "$0")/../lib.sh"
begin 17
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1)

as() { # USER
    export RAFTCTL_TOKEN_FILE=$dir/$1.token
}

bearer() { # USER
    echo "Authorization: Bearer $(<"$1.token")"
}

# admits N STATUS-OF-WEB STATUS-OF-A-STRANGER
admits() {
    answers GET "$1" "/db/app/k?stale" "$2" -H "$(bearer web)"
    answers GET "$1" "/db/app/k?stale" "$3"
}

run() { # N [OPTION...]
    start "$@"
    eventually "member $1 is ready" 10 ready "$1"
}

run 1 -record recording
gives 0 '' user add ann admin -out ann.token
as ann
gives 0 '' user add web write:app/ read:config/ -out web.token
gives 0 '' user add reader read -out reader.token
gives 0 '' user limit web -watches 7
gives 0 '' put app/k old
gives 0 '' user checks on -yes
kill9 1
run 1 -record recording
admits 1 200 401

# ---- backups ----
gives 0 '^$' backup all.dump
gives 0 'all.lines has the keys alone' backup -lines all.lines
as reader
gives 0 'keys.dump has the keys alone' backup keys.dump
answers HEAD 1 /backup 200 -H "$(bearer reader)"
equals "a header says so" left-out "$(header Raftd-Users)"
answers HEAD 1 /backup 200 -H "$(bearer ann)"
equals "and that an administrator gets more" included "$(header Raftd-Users)"
matches "verify counts them" 'it has 3 users, 0 roles, limits for 1 name; checks are on$' "$("$raftd" verify all.dump)"
matches "and finds none in the other dump" ' 1 key as of entry [0-9]+ of term [0-9]+$' "$("$raftd" verify keys.dump)"
equals "which has the format of release 0.3.0" 4 "$(od -An -t u4 -j 8 -N 4 keys.dump | xargs)"

as ann
gives 0 '' user revoke web write:app/
gives 0 "users stay as they are.*Restored 1 key" restore -yes all.dump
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
equals "no token or hash is in log, metrics, history or recording" "" "$(grep -laFf secrets shown node.1.log recording*)"

# ---- new clusters ----
matches "restore takes the users" 'Taken over: 3 users, 0 roles, limits for 1 name; checks are on' \
    "$("$raftd" restore all.dump node.2)"
run 2
admits 2 200 401
stop 2
matches "and says if there are none" 'no users, so everybody is let in' "$("$raftd" restore keys.dump node.3)"
matches "recover keeps them" 'users +as of auth revision 6; checks are on.*users that this member knew' \
    "$("$raftd" recover -force-new-cluster node.1)"
matches "in a sound directory" 'sound.*it has 3 users' "$("$raftd" verify node.1)"
run 1
admits 1 403 401
finish
