#!/usr/bin/env bash
# A rebuild has the users and the leases of its moment, or is refused. Each moment is compared with
# the real backup that was taken then.
. "$(dirname "$0")/../etcd/lib.sh"
begin 13
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
RAFTCTL_SERVERS=$(at 1)
declare -A revisions=() times=()

# moment NAME: a write, and the real backup NAME.dump.
moment() {
    ctl put moment "$1"
    save "$1"
    revisions[$1]=$revision
}

# Only a time separates two changes of users. It must lie between their milliseconds.
time_between() { # NAME
    save "$1"
    pause 0.01
    times[$1]=@${EPOCHREALTIME/,/.}
    pause 0.01
}

is_archived() {
    eventually "the changes are archived" 10 has_archived "$(ctl status -json | grep -oPm 1 '"applied": ?\K\d+' | head -n 1)"
}

restart_member() {
    stop 1
    start 1
    eventually "the member is ready again" 10 ctl ready
}

watch_with() { # CURL-ARGUMENT...
    curl -sN -m 1 "$@" "$(at 1)/db/?watch&details&since=${revisions[empty]}"
}

start 1
eventually "the member is ready" 10 ctl ready
moment empty
start_archiver
eventually "the archive has a base" 10 has_bases 1

# ---- each change is recorded ----

ctl user add ops admin -out ops.token 2>/dev/null
moment first
for n in {1..6}; do
    ctl user add "user$n" "write:app$n/" -out "user$n.token" 2>/dev/null
    moment "added$n"
done
ctl user remove user2 >/dev/null
time_between removed
gateway auth/role/add '{"name":"team"}'
gateway auth/user/grant '{"user":"user3","role":"team"}'
time_between holder
gateway auth/role/delete '{"role":"team"}'
mapfile -t prefixes < <(printf "read:%0100d/\n" {1..60})
check "a user is too large for one checkpoint" ctl user add large "${prefixes[@]}" -out large.token
moment large
ctl user add intruder admin -out intruder.token 2>/dev/null
is_archived
end_archiver TERM
cp -r "$archive" cut
open=(cut/*-open.jsonl)
rm "${open[0]}"
touch "${open[0]%-r*}-r0000000000099999-open.jsonl"
gives 1 'nearest earlier moment' backup -archive cut none.dump
gives 0 saved backup -archive cut -before "${said##* }" nearest.dump
start_archiver -token-file ops.token
eventually "a new archiver takes a base after changes of users" 10 has_bases 2
export RAFTCTL_TOKEN_FILE=ops.token
check "authentication is enabled" ctl auth enable -yes
ctl user remove user4 >/dev/null
moment secured
ctl user remove user5 >/dev/null
save newest
is_archived
check "no other base was needed" has_bases 2
check "the newest moment has the last change of users" rebuilds newest
for name in "${!revisions[@]}"; do
    check "the revision '$name' has its users" rebuilds "$name" -revision "${revisions[$name]}"
done
for name in "${!times[@]}"; do
    check "the time '$name' has its users" rebuilds "$name" -before "${times[$name]}"
done
gives 0 saved backup -archive "$archive" -keys-only keys.dump
ctl backup -archive "$archive" rebuilt.dump >/dev/null
matches "a rebuilt backup restores its users" '6 users.*authentication is enabled' "$("$raftd" restore rebuilt.dump restored 2>&1)"
matches "one with only keys reaches no open cluster" 'ignore-backup-auth' "$("$raftd" restore keys.dump open 2>&1)"

matches "an administrator's watch has the changes on request" '"auth_change"' \
    "$(watch_with -H "Authorization: Bearer $(<ops.token)" -H 'Raftd-Users: included')"
equals "but not otherwise" 0 "$(watch_with -H "Authorization: Bearer $(<ops.token)" | grep -c 'auth_change\|auth_state')"
ctl user add reader read -out reader.token 2>/dev/null
said=$(watch_with -H "Authorization: Bearer $(<reader.token)" -H 'Raftd-Users: included')
equals "a reader gets only the keys" '1 0' "$(grep -c '"value":"secured"' <<<"$said") $(grep -c auth_ <<<"$said")"

# ---- a member forgets its changes of users, and the leases that have ended ----

is_archived
end_archiver TERM
moment known
ctl user remove user6 >/dev/null
moment unknown
ctl user remove user1 >/dev/null
as_ops() { # METHOD JSON
    curl -fsS -m "$patience" -o /dev/null -H "Authorization: Bearer $(<ops.token)" "$(at 1)/v3/$1" -d "$2"
}
as_ops lease/grant '{"ID":7,"TTL":86400}'
as_ops kv/put '{"key":"bGVhc2Vk","value":"dg==","lease":7}'
moment leased
as_ops lease/revoke '{"ID":7}'
restart_member
start_archiver
eventually "the gap causes a base" 10 has_bases 3
moment later
is_archived
gives 2 'has not recorded the users.*-keys-only' backup -archive "$archive" -revision "${revisions[unknown]}" none.dump
gives 2 'has not recorded the users' backup -archive "$archive" -revision "${revisions[unknown]}" -force none.dump
gives 0 saved backup -archive "$archive" -revision "${revisions[unknown]}" -keys-only keys.dump
equals "its keys are available" unknown "$(ctl get moment -from keys.dump)"
check "the moments before the gap are rebuilt" rebuilds secured -revision "${revisions[secured]}"
check "so is one that only changes of keys lead to" rebuilds known -revision "${revisions[known]}"
check "and those after the gap" rebuilds later
leased=(-archive "$archive" -revision "${revisions[leased]}" -keys-only)
gives 2 'lacks the TTL of 1 lease.*-force=incomplete' backup "${leased[@]}" none.dump
prints_nothing "a refusal leaves no file" find . -name 'none.dump*'
ctl backup "${leased[@]}" - >piped.dump 2>/dev/null
check "nor a valid backup on standard output" fails ctl get moment -from piped.dump
gives 0 'lacks the TTL of 1 lease.*saved' backup "${leased[@]}" -force=incomplete guessed.dump

# ---- a restart of the member loses nothing while the users stay the same ----

restart_member
moment restarted
is_archived
check "the archive goes on" rebuilds restarted
check "without a base" has_bases 3
end_archiver TERM

# ---- the next base shows when a missed user was added ----

as_ops lease/grant '{"ID":8,"TTL":86400}'
moment without
ctl user add late read -out late.token 2>/dev/null
moment with
moment beyond
restart_member
start_archiver
eventually "that gap causes a base too" 10 has_bases 4
is_archived
check "the moment before the user is rebuilt" rebuilds without -revision "${revisions[without]}"
gives 2 'has not recorded the users' backup -archive "$archive" -revision "${revisions[with]}" none.dump
end_archiver TERM

# ---- an archiver loses the admin permission ----

archive=$dir/demoted
ctl user grant intruder read >/dev/null
start_archiver -token-file intruder.token
eventually "another archive has a base" 10 has_bases 1
gives 2 'has not recorded the users.*its base with -revision' \
    backup -archive "$archive" -revision "${revisions[beyond]}" none.dump
check "its user is demoted" ctl user revoke intruder admin
eventually "the archiver says so" 10 archiver_said 'the base contains only keys'
end_archiver TERM

# ---- an archive of an earlier release does not show that authentication was enabled ----

archive=$dir/silent
lose_disk 1
unset RAFTCTL_TOKEN_FILE
start 1
eventually "a new cluster is ready" 10 ctl ready
start_archiver
eventually "its archive has a base" 10 has_bases 1
ctl user add root admin -out root.token 2>/dev/null
ctl user add watcher read -out watcher.token 2>/dev/null
end_archiver TERM
rm "$archive"/*.jsonl
export RAFTCTL_TOKEN_FILE=root.token
ctl auth enable -yes 2>/dev/null
ctl put secret 1
start_archiver -token-file watcher.token # which records no users either
is_archived
end_archiver TERM
gives 2 'has not recorded the users' backup -archive "$archive" none.dump
finish
