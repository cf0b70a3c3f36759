#!/usr/bin/env bash
# raftctl backup -now makes every member with -backup-dir write and upload a backup, and reports
# only what has happened.
. "$(dirname "$0")/../lib.sh"
begin 9
. "$top/tests/e2e/backups/lib.sh"

cat >upload <<'END'
#!/bin/bash
for _ in {1..2400}; do [ "$(<mode)" = hold ] && touch holding && sleep 0.05 || break; done
[ "$(<mode)" != fail ] || { printf 'first line\naccess denied \xff\n'; exit 3; }
echo "$1" >>taken
END
chmod +x upload
echo work >mode
taken() {
    grep -soP -- '-n\K[0-9]+(?=-r)' taken | xargs
}

noise 32 | base64 >secret
{ ctl token boss -out boss.token && ctl token reader -out reader.token; } | grep sha256: |
    sed 's/^boss [^ ]*/boss admin/; s/^reader [^ ]*/reader read/' >users
chmod 600 secret users
options=(-cluster "$RAFTCTL_SERVERS" -secret secret -users users)
export RAFTCTL_TOKEN_FILE=$dir/boss.token
as_boss=(-H "Authorization: Bearer $(<boss.token)")

start_uploading() {
    start 2 -name kv2 "${options[@]}" -backup-dir backups/2 -backup-command "$dir/upload"
}
start 1 -name kv1 "${options[@]}"
start_uploading
start 3 -name kv3 "${options[@]}" -backup-dir backups/3
eventually "three members form a cluster" 20 is_whole
eventually "two of which have an empty backup" 10 has "1:0 1:0"
RAFTCTL_SERVERS=$(at 1) # which makes none

# ---- success ----

gives 0 'kv2: revision [0-9]+, 0 keys, uploaded' backup -now
equals "only the requested empty backup is uploaded" 2 "$(taken)"
ctl put a 1
gives 0 'kv3: revision [0-9]+, 1 key, not uploaded: it has no -backup-command' backup -now
gives 0 '\{"member":"kv2","name":"raftd-[^"]*","time":"[^"]*","revision":[0-9]+,"keys":1,"uploaded":true\}' \
    -json backup -now
gives 0 'kv2: ' backup -now
equals "repeats for an unchanged store take one place" "3:1 5:1" "$(summary -k1-kv3)"
matches "the newest is uploaded" "$(files -kv2 | tail -n 1)\$" "$(<taken)"

RAFTCTL_TOKEN_FILE=$dir/reader.token gives 2 '' backup -now
answers POST 2 /backups 403 -H "Authorization: Bearer $(<reader.token)"
answers GET 2 /backups/requests/1 403 -H "Authorization: Bearer $(<reader.token)"
answers POST 1 /backups 409 "${as_boss[@]}"
answers GET 2 /backups/requests/x 400 "${as_boss[@]}"

# ---- failures ----

echo fail >mode
for key in b c; do
    ctl put $key 1
    gives 3 'kv2: revision [0-9]+, [23] keys, not uploaded(.|$)' backup -now
    matches "and explains" 'the backup of kv2 has failed: .*exited with status 3: access denied' "$said"
done
echo work >mode
: >taken
gives 0 '3 keys, uploaded' backup -now
matches "the requested file precedes the backlog" "$(files -kv2 | tail -n 1)\$" "$(head -n 1 taken)"
eventually "which follows without a pause" 10 grep -q -- -k2- taken

mv backups/3 backups/away && touch backups/3
gives 3 'kv2: .*, uploaded' backup -now
matches "and explains" 'the backup of kv3 has failed: .*backups/3' "$said"
rm backups/3

# ---- a restart during the upload, and members that are down ----

echo hold >mode
ctl -timeout "${patience}s" backup -now >out &
waiting=$!
helpers+=("$waiting")
eventually "the upload has begun" 10 [ -e holding ]
kill9 2
echo work >mode
start_uploading
check "the request is repeated after a restart" wait "$waiting"
check "and succeeds" grep -q 'kv2: .*, uploaded' out

stop 3
gives 3 'kv2: .*, uploaded.*-force=incomplete' -timeout 2s backup -now
gives 0 'kv2: .*, uploaded' -timeout 2s backup -now -force=incomplete
matches "and explains" 'no backup of kv3 is confirmed' "$said"

start 3 -name kv3 "${options[@]}"
stop 2
start 2 -name kv2 "${options[@]}"
gives 2 '' backup -now
matches "and explains" 'restart the members with -backup-dir' "$said"
finish
