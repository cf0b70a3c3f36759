#!/usr/bin/env bash
# A part of a backup: raftctl restore -prefix, get and ls with -from, and the commands that an undo
# below the floor names.
. "$(dirname "$0")/../lib.sh"
begin 32
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
RAFTCTL_SERVERS=$(at 1)
start_cluster 1

# etcd PATH JSON: a call of the gateway.
etcd() {
    http POST 1 "/v3/$1" -d "$2"
    equals "$1 succeeds" 200 "$status"
}

ctl put ap before
ctl put app/color blue
ctl put app/gone 'two
lines'
ctl put app/same 1
noise 3000 | ctl put app/%FF%00
ctl put app/session me -ttl 1h
etcd lease/grant '{"ID":7,"TTL":7200}'
etcd kv/put "{\"key\":\"$(printf app/leased | base64)\",\"value\":\"eA==\",\"lease\":7}"
ctl put app0 after
ctl backup old.dump
ctl backup old.jsonl -lines
sed '1s/^/\xef\xbb\xbf/; s/$/\r/' old.jsonl >windows.jsonl
# As etcd's clients save a snapshot.
cp old.dump sealed.dump
truncate -s %512 sealed.dump
openssl dgst -sha256 -binary sealed.dump >seal
cat seal >>sealed.dump
backups=(old.dump old.jsonl windows.jsonl sealed.dump)

# ---- -from prints what the cluster has printed, and needs none ----

for read in 'get app/gone' 'get app/%FF%00 -json' 'get -prefix app/' 'get -all -json' ls 'ls app/ -json' 'ls none -json'; do
    # shellcheck disable=SC2086 # a list of words
    ctl $read >expected
    for file in "${backups[@]}"; do
        # shellcheck disable=SC2086
        check "$read -from $file" cmp expected <(RAFTCTL_SERVERS=$(at 9) RAFTCTL_TOKEN_FILE=none ctl $read -from "$file")
    done
done
equals "from a pipe" blue "$(ctl get app/color -from - < <(cat old.dump))"
gives 1 'no such key in old.dump' get app/col -from old.dump
gives 1 'no key in old.dump begins with b' get -prefix b -from old.dump
gives 64 'neither -at nor -stale' ls -from old.dump -at 5
gives 74 'none.dump: No such file' ls -from none.dump
head -c -1 old.dump >cut.dump
gives 2 '^raftctl: [^'$'\n'']*cut.dump, at byte [^'$'\n'']*$' get ap -from cut.dump
gives 2 '^raftctl: cut.dump, at byte ' ls -from cut.dump
gives 0 '^app/color "blue"$' get -p app/c # as release 0.3.0 takes it

# ---- restore -prefix ----

ctl get -prefix app/ | grep -vE '^app/(session|leased)' >wanted
ctl del app/gone
ctl del app/session
ctl del app/leased
ctl put app/color red
ctl put app/%FF%00 text
ctl put app/new 1
ctl put app/lock me -ttl 1h
ctl put ap later
ctl put app0 later
ctl get -all >damaged
same=$(ctl get app/same -json)

gives 3 'The backup has 6 keys with the prefix app/, as of revision.*change app/color
    -red
    \+blue
  create app/gone "two\\nlines"
  skip app/leased: it has a time to live or a lease
  skip app/lock: .*
  delete app/new "1"
  skip app/session: .*
  change app/%FF%00: from 4 to 3000 bytes
This will create 1 key, change 2 and delete 1: 1 unchanged, 3 skipped.*give -yes' restore -prefix app/ old.dump
gives 2 'cut.dump, at byte' restore -prefix app/ cut.dump -yes
gives 1 'old.dump has no such keys' restore -prefix app/new old.dump -yes
gives 64 'the prefix is empty' restore -prefix '' old.dump -yes
check "these change nothing" cmp damaged <(ctl get -all)

for file in "${backups[@]}" -; do
    gives 0 'To take this back: raftctl undo [0-9]+$' restore -prefix app/ "$file" -yes < <(cat old.dump)
    check "the keys are as they were" cmp wanted <(ctl get -prefix app/ | grep -v ^app/lock)
    equals "other keys keep their values" later/later/me "$(ctl get ap)/$(ctl get app0)/$(ctl get app/lock)"
    equals "and an equal one its revision" "$same" "$(ctl get app/same -json)"
    gives 0 Done undo "${said##* }" -yes
    check "the undo takes it back" cmp damaged <(ctl get -all)
done
gives 0 'change 4 and delete 1' restore -all old.dump -dry-run

# ---- an undo below the floor ----

ctl del -prefix app/ -yes >deleted
deletion=$(sed -n 's/.*raftctl undo //p' deleted)
for value in 1 2; do ctl put other $value; done
ctl compact "$(ctl history -limit 1 2>/dev/null | awk 'NR == 2 { print $1 }')" -yes >/dev/null
file=before-$deletion.dump
gives 2 "
  raftctl backup -before $deletion $file -servers 127.0.0.1:$(port 1)
  raftctl restore -prefix app/ $file -servers 127.0.0.1:$(port 1)\$" \
    undo -prefix app/ -to $((deletion - 1)) -servers "127.0.0.1:$(port 1)"
gives 2 "backup -before $deletion $file
  raftctl restore -prefix PREFIX $file
" undo "$deletion"
gives 2 "restore -prefix '~%24%28x%29%27' " undo -prefix "~\$(x)'" -to 2

# ---- rights ----

stop 1
for user in owner:read:app/,write:app/ reader:read:app/ narrow:read:app/,write:app/color; do
    ctl token "${user%%:*}" -out "${user%%:*}.token" | sed "s| - | ${user#*:} |" >>users
done
chmod 600 users
start 1 -users users
eventually "the member checks users" 10 ready 1
gives 2 'reader.*write' restore -prefix app/ old.dump -yes -token-file reader.token
gives 2 'narrow.*write' restore -prefix app/ old.dump -yes -token-file narrow.token
gives 2 'owner.*read' restore -prefix ap old.dump -yes -token-file owner.token
equals "these write no key" "" "$(ctl ls app/ -token-file owner.token)"
gives 0 'create 4 keys.*Done' restore -prefix app/ old.dump -yes -token-file owner.token
check "the rights to the prefix are enough" cmp wanted <(ctl get -prefix app/ -token-file owner.token)
finish
