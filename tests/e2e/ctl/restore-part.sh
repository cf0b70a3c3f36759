#!/usr/bin/env bash
# A part of a backup: raftctl restore -prefix, get and ls with -from, and the commands that an undo
# below the compact revision names.
# shellcheck disable=SC2088 # a tilde in a key must stay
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
gives 64 'cannot be combined with -at or -stale' ls -from old.dump -at 5
gives 74 'none.dump: No such file' ls -from none.dump
head -c -1 old.dump >cut.dump
gives 2 '^raftctl: [^'$'\n'']*cut.dump, at byte [^'$'\n'']*$' get ap -from cut.dump
gives 2 '^raftctl: cut.dump, at byte ' ls -from cut.dump
gives 0 '^app/color "blue"$' get -prefix app/c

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
ctl get -all >after-mistake
same=$(ctl get app/same -json)

gives 3 'The backup has 6 keys with the prefix app/, as of revision.*change app/color: from 3 to 4 bytes
  create app/gone: 9 bytes
  skip app/leased: it has a TTL or a lease
  skip app/lock: .*
  delete app/new: 1 byte
  skip app/session: .*
  change app/%FF%00: from 4 to 3000 bytes
This will create 1 key, change 2 and delete 1: 1 unchanged, 3 skipped.*give -yes' restore -prefix app/ old.dump -skip-ttl
gives 2 'TTL or a lease: app/leased, app/lock, app/session' restore -prefix app/ old.dump -yes -force
gives 2 'cut.dump, at byte' restore -prefix app/ cut.dump -yes
gives 1 'old.dump has no such keys' restore -prefix app/new old.dump -yes
gives 64 'the prefix is empty' restore -prefix '' old.dump -yes
check "these change nothing" cmp after-mistake <(ctl get -all)

for file in "${backups[@]}" -; do
    gives 0 'To take this back: RAFTCTL_SERVERS=[^ ]+ raftctl undo [0-9]+$' restore -prefix app/ "$file" -yes -skip-ttl < <(cat old.dump)
    check "the keys are as they were" cmp wanted <(ctl get -prefix app/ | grep -v ^app/lock)
    equals "other keys keep their values" later/later/me "$(ctl get ap)/$(ctl get app0)/$(ctl get app/lock)"
    equals "and an equal one its revision" "$same" "$(ctl get app/same -json)"
    gives 0 Done undo "${said##* }" -yes
    check "the undo takes it back" cmp after-mistake <(ctl get -all)
done
gives 0 'change 4 and delete 1' restore -all old.dump -dry-run -skip-ttl
gives 0 'undo [0-9]+ -include-ttl$' restore -prefix app/ old.dump -yes -include-ttl -force
equals "-include-ttl restores each TTL, and that of a lease" 'leased 7200 session 3600' \
    "$(ctl get -prefix app/ -json | sed -En 's|.*"app/([a-z]+)".*"ttl":([0-9]+).*|\1 \2|p' | xargs)"
# shellcheck disable=SC2086 # a list of words
gives 0 Done undo ${said##* undo } -yes
check "that undo takes it back, too" cmp after-mistake <(ctl get -all)

# ---- a prefix that is being written ----

for key in hot/{lost,same,clock} hot-dev/x; do ctl put "$key" old; done
ctl backup hot.dump
ctl del hot/lost
ctl put hot/clock 0
ctl put hot/extra 0

# restore_while_written VALUE OPTION...: writes keys between the preview and the confirmation.
restore_while_written() {
    : >screen
    # shellcheck disable=SC2094 # the answer waits for the question
    {
        wait_for $((20 * slow)) grep -q 'y/N' screen
        for key in clock extra; do ctl put hot/$key "$1"; done
        ctl put hot/same old
        echo y
    } | timeout $((30 * slow)) script -qec "$raftctl restore -prefix hot/ hot.dump ${*:2}" /dev/null >screen
}

restore_while_written 1
matches "a conflict names both options" 'nothing was changed.*-force.*-missing' "$(<screen)"
restore_while_written 2 -missing
equals "-missing restores the deleted key only" "hot/clock 2 hot/extra 2 hot/lost old hot/same old" \
    "$(ctl get -prefix hot/ | xargs)"
restore_while_written 3 -force
equals "-force overwrites and deletes" "hot/clock old hot/lost old hot/same old" "$(ctl get -prefix hot/ | xargs)"
ctl del hot/clock
restore_while_written 4 -missing -force
equals "-missing does not overwrite a key that was just created" 4 "$(ctl get hot/clock)"

# ---- siblings of a prefix ----

gives 0 'change hot/clock' restore -prefix hot hot.dump -dry-run # hot-dev/ does not differ
set_key hot-dev/x old
ctl put hot-dev/x new
ctl put job1 1
ctl put job2 1
ctl get -all >before
gives 2 'prefix hot also includes hot-dev/x: end it with a slash.* or add -force=prefix' restore -prefix hot hot.dump -yes -force
gives 2 'prefix hot also includes hot-dev/x' del -prefix hot -yes
gives 2 'prefix hot also includes hot-dev/x' undo -prefix hot -to "$revision" -yes
gives 2 'prefix hot-d also includes hot-dev/x' del -prefix hot-d -yes -json
gives 64 'takes only one -prefix' del -prefix hot/ -prefix job -yes
check "these change nothing" cmp before <(ctl get -all)
for prefix in hot/ hot-dev hot- job 'hot -force=prefix'; do
    # shellcheck disable=SC2086 # a list of words
    gives 0 '^This will delete [^:]*$' del -prefix $prefix -dry-run
done
gives 0 'delete 2 keys' undo -prefix job -to "$revision" -dry-run
gives 0 'restore 1 key' undo -prefix hot -prefix hot-dev/ -to "$revision" -dry-run
gives 0 'Done' restore -prefix hot hot.dump -yes -force=prefix
set_key mark 1
seq -f '{"key":"hot/%g","value":""}' 150 | ctl import - >/dev/null
gives 0 'delete 150 keys' undo -prefix hot -to "$revision" -dry-run # hot-dev/ does not change
ctl del hot-dev/x
gives 2 'prefix hot also includes hot-dev/x' undo -prefix hot -to "$revision" -dry-run

# ---- a second, empty cluster ----

start 2
eventually "a second cluster is ready" 10 ready 2
ctl backup empty.dump -servers "$(at 2)"
gives 2 'the backup is empty.*-force=empty' restore empty.dump -yes
gives 0 'cannot be undone' restore empty.dump -dry-run -force=empty
ctl user add -- -web >/dev/null 2>&1
ctl backup 'with users.dump'
gives 0 "raftd restore -name NAME 'with users.dump' DATADIR" restore 'with users.dump' -dry-run -servers "$(at 2)"
gives 0 "raftd restore -name NAME 'with users.dump' DATADIR" restore -all 'with users.dump' -dry-run -skip-ttl -servers "$(at 2)"

# paste_offer ARGUMENT...: runs the command at the end of `said`.
# shellcheck disable=SC2120 # check passes arguments
paste_offer() {
    PATH=$build:$PATH bash -c "${said##*: } $*"
}

ctl put '~/a' 1 -servers "$(at 2)"
gives 0 Deleted del -all -yes -servers "$(at 2)"
check "the offered undo runs" paste_offer -yes
equals "in the cluster of -servers" 1 "$(ctl get '~/a' -servers "$(at 2)")"
RAFTCTL_SERVERS=$(at 2) gives 0 Deleted del -all -yes
check "the offered undo runs" paste_offer -yes
equals "in the cluster of a variable for one command" 1 "$(ctl get '~/a' -servers "$(at 2)")"
ctl put '~/a' 2 -ttl 1h -servers "$(at 2)"
gives 0 'undo [0-9]+ -include-ttl$' del -prefix '~/' -yes -servers "$(at 2)"
check "the offered undo of a key with a TTL runs" paste_offer -yes
answers POST 2 /v3/lease/grant 200 -d '{"ID":7,"TTL":7200}'
answers POST 2 /v3/kv/put 200 -d "{\"key\":\"$(printf '~/a' | base64)\",\"value\":\"Mg==\",\"lease\":7}"
gives 0 'what they were' del -prefix '~/' -yes -servers "$(at 2)"
equals "an offered prefix is quoted" '~/a "2"' "$(paste_offer)"
gives 0 'is valid until you run' user rotate -- -web
check "an offered name may begin with a dash" paste_offer
stop 2

# ---- an undo below the compact revision ----

ctl del -prefix app/ -yes >deleted
deletion=$(sed -En 's/.*raftctl undo ([0-9]+).*/\1/p' deleted)
for value in 1 2; do ctl put other $value; done
ctl compact "$(ctl history -limit 1 2>/dev/null | awk 'NR == 2 { print $1 }')" -yes >/dev/null
file=before-$deletion.dump
gives 2 "
  RAFTCTL_SERVERS=127.0.0.1:$(port 1) raftctl backup -before $deletion $file
  RAFTCTL_SERVERS=127.0.0.1:$(port 1) raftctl restore -prefix app/ $file\$" \
    undo -prefix app/ -to $((deletion - 1)) -servers "127.0.0.1:$(port 1)"
gives 2 "backup -before $deletion $file
  RAFTCTL_SERVERS=$(at 1) raftctl restore -prefix PREFIX $file
" undo "$deletion"
gives 2 "restore -prefix '~%24%28x%29%27' " undo -prefix "~\$(x)'" -to 2

# ---- permissions ----

stop 1
for user in owner:read:app/,write:app/ reader:read:app/ narrow:read:app/,write:app/color; do
    ctl token "${user%%:*}" -out "${user%%:*}.token" | sed "s| - | ${user#*:} |" >>users
done
chmod 600 users
start 1 -users users
eventually "the member checks users" 10 ready 1
gives 2 'reader.*write' restore -prefix app/ old.dump -yes -skip-ttl -token-file reader.token
gives 2 'narrow.*write' restore -prefix app/ old.dump -yes -skip-ttl -token-file narrow.token
gives 2 'owner.*read' restore -prefix ap old.dump -yes -skip-ttl -token-file owner.token
prints_nothing "these write no key" ctl ls app/ -token-file owner.token
gives 0 'create 4 keys.*Done' restore -prefix app/ old.dump -yes -skip-ttl -token-file owner.token
check "the permissions to the prefix are enough" cmp wanted <(ctl get -prefix app/ -token-file owner.token)
finish
