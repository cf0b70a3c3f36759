#!/usr/bin/env bash
# An administrator lists and fetches the scheduled backups of all members, through any one of them.
. "$(dirname "$0")/../lib.sh"
begin 8
. "$top/tests/e2e/backups/lib.sh"

noise 32 | base64 >secret
{ ctl token boss -out boss.token && ctl token reader -out reader.token; } | grep sha256: |
    sed 's/^boss [^ ]*/boss admin/; s/^reader [^ ]*/reader read/' >users
chmod 600 secret users
options=(-cluster "$RAFTCTL_SERVERS" -secret secret -users users)
export RAFTCTL_TOKEN_FILE=$dir/boss.token TZ=UTC
as_boss=(-H "Authorization: Bearer $(<boss.token)")
as_reader=(-H "Authorization: Bearer $(<reader.token)")

start 1 -name kv1 "${options[@]}"
start 2 -name kv2 "${options[@]}" -backup-dir backups/2 -backup-every 1s
start 3 -name kv3 "${options[@]}" -backup-dir backups/3 -backup-every 1s
eventually "three members form a cluster" 20 is_whole
RAFTCTL_SERVERS=$(at 1) # which makes none

both_have() { # KEYS
    pause 0.1
    [ "$(files "-k$1-*" | sed 's/.*-//' | sort -u | xargs)" = "kv2.dump kv3.dump" ]
}

revision_of() { # KEYS
    files "-k$1-kv2" | sed -E 's/.*-r([0-9]+)-.*/\1/' | tail -n 1
}

for keys in 1 2 3; do
    ctl put "app/$keys" "value $keys"
    eventually "members 2 and 3 have a backup of $keys keys" 10 both_have $keys
done
second=$(revision_of 2)

row='20[0-9-]+ [0-9:]{8} +[0-9]+ +'
gives 0 "^TIME +REVISION +KEYS +SIZE  MEMBER(.${row}3 +[0-9]+ B  kv[23]){2}(.${row}2 .*kv[23]){2}" backup -list
name=$(files -k2-kv2)
gives 0 "\{\"name\":\"$name\",\"member\":\"kv2\",\"time\":\"[^\"]*Z\",\"revision\":$second,\"keys\":2,\"size\":$(stat -c %s "backups/2/$name")," \
    backup -list -json -revision "$second"
equals "there are two of that revision" 2 "$(wc -l <<<"$said")"

gives 0 "^saved the backup of 20.* UTC: revision $second, 2 keys, by kv[23]$" backup -before $((second + 1)) two.dump
matches "it is whole" '2 keys' "$("$raftd" verify two.dump)"
equals "and for its owner alone" 600 "$(stat -c %a two.dump)"
gives 0 ' 1 key, ' backup -before "$second" one.dump
gives 0 ' 2 keys, ' backup -revision "$second" -lines two.json
check "-lines gives lines" grep -q '"key":"app/2".*"value 2"' two.json
gives 0 ' 3 keys, ' backup -before "@$((EPOCHSECONDS + 60))" newest.dump

# The times of files that were made in one second say little, so these get others.
for file in backups/*/*; do
    keys=${file##*-k[0-9]-} && keys=${file%-"$keys"} && keys=${keys##*-k}
    [ "$keys" = 3 ] || mv "$file" "${file%%/raftd-*}/raftd-20260101T0${keys}0000Z-${file#*Z-}"
done
gives 0 ' 2 keys, ' backup -before '2026-01-01 02:00' x.dump
gives 0 ' 1 key, ' backup -before '2026-01-01 01:59:59' x.dump
TZ=CET-1 gives 0 '02:00:00 CET .* 1 key, ' backup -before '2026-01-01 02:30' x.dump
gives 1 'no such backup: raftctl backup -list shows' backup -before 2025-12-31 x.dump
check "the file stays as it was" cmp x.dump one.dump
gives 64 'takes a revision' backup -before lately x.dump
gives 64 'missing FILE' backup
gives 64 'does not take -list' backup -list x.dump

# ---- corruption, and a member that is down ----

# A later time has it tried first, whichever member has made more backups.
for file in backups/2/*-k2-*; do
    mv "$file" "${file/T020000Z/T020001Z}"
done
truncate -s -1 backups/2/*-k2-*
gives 0 'skipped: .*saved .* 2 keys, by kv3' backup -revision "$second" x.dump
stop 3
gives 3 'the backups of kv3 are not listed.*no matching backup could be downloaded completely' backup -revision "$second" y.dump
prints_nothing "no draft is left" find . -maxdepth 1 -name 'y.dump*'
stop 1
RAFTCTL_SERVERS=$(at 2)
gives 2 'there may be a newer one.*-force=incomplete' backup -before 1000000 y.dump
gives 0 ' 3 keys, by kv2' backup -before 1000000 x.dump -force=incomplete

# ---- the HTTP API ----

name=$(files -k3-kv2 | tail -n 1)
answers GET 2 "/backups?before=$second" 200 "${as_boss[@]}"
matches "with those before a revision" '"member":"kv2","scheduled":true,"of_other_clusters":0,"backups":\[\{"name":"[^"]*-k1-kv2.dump"' "$body"
answers GET 2 "/backups/$name" 200 "${as_boss[@]}"
check "with the bytes of the file" cmp body "backups/2/$name"
answers GET 2 '/backups?before=night' 400 "${as_boss[@]}"
answers GET 2 '/backups?befor=5' 400 "${as_boss[@]}"
ln -s "$dir/two.dump" "backups/2/${name/-n/-n9}"
for other in ../../secret "../3/$(files -k3-kv3 | tail -n 1)" "${name/-n/-n8}" "${name/-n/-n9}"; do
    answers GET 2 "/backups/$other" 404 "${as_boss[@]}"
done
for path in /backups "/backups/$name"; do
    answers GET 2 "$path" 403 "${as_reader[@]}"
    answers GET 2 "$path" 401
done
RAFTCTL_TOKEN_FILE=$dir/reader.token gives 2 admin backup -list

# ---- a shared directory, and a member without a leader that has missed a change of users ----

stop 2
rm -r node.? backups
unset RAFTCTL_TOKEN_FILE
RAFTCTL_SERVERS=$(at 1)
start_saving 1
start_saving 2 -join "$(at 1)" -learner
gives 0 '' user add ann admin -out ann.token
gives 0 '' user add bob admin -out bob.token
as_bob=(-H "Authorization: Bearer $(<bob.token)")
export RAFTCTL_TOKEN_FILE=$dir/ann.token

# misses ARGUMENT...: member 2 misses this command of raftctl, and then runs alone. Member 1 has
# made the backup `older` before it, and `newer` after it.
misses() {
    round=$((${round:-0} + 1))
    ctl put "key/$round" value
    eventually "member 1 has a backup" 10 has_any "-k$round-kv1"
    eventually "and so has member 2" 10 has_any "-k$round-kv2"
    older=$(files -kv1 | tail -n 1)
    stop 2
    gives 0 '' "$@"
    eventually "member 1 has another backup" 10 has_newer
    stop 1
    start 2 -backup-dir "$directory"
    eventually "member 2 listens" 10 look 2 /livez
}

has_newer() {
    newer=$(files -kv1 | tail -n 1)
    [ "$newer" != "$older" ]
}

withholds() { # CURL-OPTION...
    answers GET 2 "/backups/$newer" 503 "$@"
    answers GET 2 "/backups/$older" 200 "$@"
    answers GET 2 /backups 200 "$@"
    matches "it lists the older backup" "$older.*\"incomplete\":true" "$body"
    greps_nothing "but not the newer one" -F "$newer" body
}

misses auth enable -yes
withholds
stop 2
start_saving 1
start_saving 2
answers GET 2 "/backups/$newer" 200 "${as_bob[@]}"
misses user revoke bob admin
withholds "${as_bob[@]}"
gives 3 'kv2 is behind the newest backups.*-force=incomplete' -servers "$(at 2)" backup -list
finish
