#!/usr/bin/env bash
# raftctl for many keys (get and del by prefix, import, restore), and for an operator (ttl, compact,
# ready, info, members list).
. "$(dirname "$0")/../lib.sh"
begin 30
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
start_named -max-value-size 64k
follower=$(at "$(followers | head -n 1)")

# without_etags: lines of a listing, as they are the same after a copy.
without_etags() {
    sed 's/"etag":[0-9]*,//'
}

on_silent_terminal() {
    timeout $((30 * slow)) script -qec "$1" /dev/null
}

# ---- get and del by prefix ----

ctl put 'app/a b' $'two\nlines\e[2J'
printf '\xff\0' | ctl put app/binary
ctl put app/brief x -ttl 1h30m
ctl put apple 1
gives 0 . get -prefix app/
equals "a line for each key, with nothing that a terminal obeys" \
    $'app/a%20b "two\\nlines\\x1b[2J"\napp/binary "\\xff\\x00"\napp/brief "x"' "$said"
gives 0 'apple "1"$' get -all -stale
ctl get -prefix app/ -json >app.jsonl
gives 1 'no key begins with none/' get -prefix none/
TMPDIR=none gives 74 'temporary file in none' get -all
if without_tmp true; then
    equals "a listing needs no /tmp" 'apple "1"' "$(without_tmp "$raftctl" get -prefix apple)"
    matches "nor does a pipe" 'would import 3 keys' "$(without_tmp "$raftctl" import - -dry-run < <(cat app.jsonl))"
else
    skip_part "a read-only /tmp, which needs namespaces"
fi
for verb in get del; do
    gives 64 'write -all' $verb -prefix ''
    gives 64 'not both' $verb -prefix a -all
    gives 64 'does not take -prefix' $verb a -prefix b
done
gives 3 'delete 3 keys with the prefix app/.*-yes' del -prefix app/
gives 0 '^This will delete all keys in the cluster: 4 keys$' del -all -dry-run -yes
gives 0 "Deleted 3 keys. To take this back: RAFTCTL_SERVERS=$follower raftctl undo [0-9]+ -include-ttl$" \
    -servers "$follower" del -prefix app/ -yes
deletion=$(grep -oP 'undo \K[0-9]+' <<<"$said")
gives 0 '^apple$' ls
gives 1 'no key begins' del -prefix app/ -yes
gives 0 'app/brief "x"$' get -prefix app/ -at $((deletion - 1))

# ---- import ----

gives 0 '^This would import 3 keys.$' import app.jsonl -dry-run
gives 0 '^apple$' ls
gives 0 '^Imported 3 keys.$' -servers "$follower" import app.jsonl
equals "the keys are back, with their time to live" "$(without_etags <app.jsonl)" \
    "$(ctl get -prefix app/ -json | without_etags)"
gives 0 '^\{"keys":3\}$' import - -json < <(printf '\xef\xbb\xbf' && sed 's/$/\r\n/' app.jsonl)
printf '{"key":"early","value":"1"}\n\n{"key":"late"}\n' >wrong.jsonl
gives 2 'nothing was written: wrong.jsonl, line 3: ' import wrong.jsonl
gives 1 'no such key' get early
gives 0 '^Imported 3 keys.$' import <(iconv -t UTF-16 app.jsonl)
gives 2 'line 4: it is not UTF-8 text' import <(iconv -t UTF-16 app.jsonl && printf x)
# The value spans several pieces of the reader, and the first ends within a surrogate pair.
wide=$(printf 'x😀%.0s' {1..12000})
printf '{"key":"wide","value":"%s"}\n' "$wide" | iconv -f UTF-8 -t UTF-16 >wide.jsonl
gives 0 '^Imported 1 key.$' import wide.jsonl
check "UTF-16 is imported as UTF-8" cmp <(printf %s "$wide") <(ctl get wide)
gives 0 '' del wide
gives 1 'standard input has no keys' import -
gives 74 'No such file' import none.jsonl
gives 74 'Is a directory' import .

# endless COMMAND ARGUMENT...: raftctl reads that output, with little memory and room for files.
endless() {
    (ulimit -f 2000 && { [ -n "$sanitized" ] || ulimit -d 100000; } && $1 | ctl "${@:2}" - 2>&1)
}
for verb in import restore; do
    matches "$verb refuses an endless pipe at its first line" 'line 1: it is not a (JSON object|backup)' "$(endless yes $verb)"
    matches "and one of zeros" 'line 1: it is not a (JSON object|backup)' "$(endless 'cat /dev/zero' $verb)"
    gives 2 'line 1: it is not a (JSON object|backup)' $verb <(tar -c app.jsonl)
done
matches "or at a later line" 'line 4: it is not a JSON object' "$(endless 'cat app.jsonl /dev/zero' import)"

# These 9 MB are sent in three parts.
awk 'BEGIN { for (i = 0; i < 9000; i++) printf "{\"key\":\"big/%05d\",\"value\":\"%01000d\"}\n\n", i, i }' >big.jsonl
matches "a terminal shows the progress" 'importing: 0% of 9000 keys.*importing: 100% of 9000 keys.*Imported 9000 keys' \
    "$(on_silent_terminal "'$raftctl' import big.jsonl")"
check "all parts have arrived" cmp <(grep . big.jsonl) <(ctl get -prefix big/ -json | without_etags)
{ cat big.jsonl && printf '{"key":"long","value":"%070000d"}\n' 0; } >long.jsonl
gives 2 'nothing was written.*long.jsonl, from line (18000|18001) on: the value is longer' \
    import long.jsonl

# ---- backup and restore ----

ctl get -all -json | without_etags >before
matches "a backup shows its progress" 'saving: 100% of [0-9.]+ MiB' "$(on_silent_terminal "'$raftctl' backup all.dump")"
gives 0 '^$' backup all.jsonl -lines
matches "-lines makes lines of JSON" '^\{"raftd_backup":' "$(head -n 1 all.jsonl)"
for file in all.dump all.jsonl; do
    gives 2 'is a backup: use raftctl restore' import $file
    gives 2 'nothing was changed: standard input, ' restore - -yes < <(head -c 100000 $file)
done
gives 2 'truncated, so fetch it again' restore - -yes < <(head -c 100000 all.dump)
gives 2 'it is not a JSON object' import - < <(printf '\xe9,\x81\n\0')
gives 2 'raftctl import' restore app.jsonl -yes
ctl put later 1
gives 3 "keys with the backup's 9004 keys.*cannot be undone.*-yes" restore all.dump
gives 0 '"backup":\{"cluster":[0-9]+,"keys":9004\}' restore all.dump -dry-run -json
gives 0 '^1$' get later
matches "a terminal is asked, and shows the progress" 'Restore\?.*sending: 100% of .*Restored 9004 keys' \
    "$(on_terminal y "'$raftctl' -servers $follower restore all.dump")"
check "the keys are those of the backup" cmp before <(ctl get -all -json | without_etags)
gives 0 . del -all -yes
gives 0 'Restored 9004 keys' restore - -yes < <(cat all.jsonl)
check "also from lines in a pipe" cmp before <(ctl get -all -json | without_etags)

# ---- the time that is left ----

has_less_left() {
    [[ $(ctl ttl "$1" -json) =~ \"left_ms\":([0-9]+) ]] && [ "${BASH_REMATCH[1]}" -lt "$2" ]
}

gives 0 '^1h[0-9ms]+ left of 1h30m$' -servers "$follower" ttl app/brief
eventually "the time passes" 10 has_less_left app/brief 5399500
gives 0 '^does not expire$' ttl apple
gives 0 '^\{"key":"apple","etag":[0-9]+,"ttl":null,"left_ms":null\}$' ttl apple -json
gives 1 'no such key' ttl none
check "a lease is granted" curl -sf "$(at 1)/v3/lease/grant" -d '{"ID":255,"TTL":90000}' -o /dev/null
check "and gets a key" curl -sf "$(at 1)/v3/kv/put" -d '{"key":"bGVhc2Vk","lease":255}' -o /dev/null
gives 0 '^1d[0-9hms]+ left of 1d1h, by lease 00000000000000ff$' ttl leased

# ---- the compact revision ----

written=$(ctl put secret old -json | tr -cd 0-9)
replaced=$(ctl put secret new -json | tr -cd 0-9)
ctl put secret newer
gives 1 "raftctl undo -prefix PREFIX -to $((replaced - 1)) " undo "$replaced" -yes
gives 3 'will be discarded.*-yes' compact "$replaced"
gives 0 '^old$' get secret -at "$written"
gives 0 "begins with revision $replaced" -servers "$follower" compact "$replaced" -yes
gives 2 'only in backups' -servers "$follower" get secret -at "$written"
gives 0 "^\\{\"floor\":$replaced\\}$" -servers "$follower" compact "$written" -json
gives 2 future compact 999999999 -yes
gives 1 "the history begins. [^ ]+ raftctl history -revision $replaced -diff shows" undo "$replaced" -yes
gives 0 '-old.*\+new' history -revision "$replaced" -diff -show-secrets

# ---- members ----

gives 0 "cluster +[0-9]+.*format +9.*store +9006 keys, .*history .*from revision $replaced of" info "$follower"
gives 0 '^\{"status":\{.*"cluster":\{.*"members":' info -json
gives 0 $'\nraftd_has_leader 1\n' metrics "$(at 2)"
gives 0 "^$(at 1) is ready.$(at 2) is ready.$(at 3) is ready$" ready
gives 3 "$(at 4)" ready "$(at 1)" "$(at 4)" -timeout 1s
gives 64 'ready takes HOST:PORT' ready kv1:x
in_background waiting ready "$(at 4)" -timeout 10m
start 4 -name kv10 -join "$(at 1)"
ends "ready waits for a server that starts later" 0
start 5 -name a -join "$(at 1)"
gives 0 'is ready' ready "$(at 5)"
eventually "members list sorts by name" 10 says $'^a\t.*\nkv1\t.*\nkv2\t.*\nkv3\t.*\nkv10\t' members list
gives 0 '^\{"members":\[\{[^}]*"name":"a"' members list -json
eventually "all five have a vote" 20 says 'after this: 4 voters' members remove a -dry-run
gives 0 'after this: 4 voters' members remove a -dry-run
gives 2 . members move kv1 "$(at 6)" -yes
stop 4
eventually "a member that is down can be moved" 20 ctl members move kv10 "$(at 6)" "localhost:$(peer_port 6)" -yes
eventually "and has its new addresses" 10 says "kv10.follower.$(at 6).localhost:$(peer_port 6)" members list
finish
