#!/usr/bin/env bash
# at= and /history in a cluster: the past of keys, who changed them, pages, the compact revision,
# and that all members have the same after a restart, a snapshot and a restore. Also the examples of
# the manual.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/../lib.sh"
begin 30
use_memory
export RAFTD_ELECTION_TIMEOUT=2000 RAFTD_LOG_MAX_ENTRIES=100

json=(-H 'Accept: application/json')
pairs=(-H 'Accept: application/x-ndjson')

put() { # KEY VALUE: prints the revision
    http PUT 1 "/db/$1" -L --data-binary "$2"
    etag
}
get() { # N PATH [CURL-OPTION...]: prints the body
    http GET "$@"
    echo "$body"
}
timeless() {
    sed -E 's/"time":"[0-9]{4}-[0-9-]{5}T[0-9:]{8}\.[0-9]{3}Z"/TIME/g'
}
changes() { # N PATH [CURL-OPTION...]: prints the lines without time and client
    get "$@" | timeless | sed 's/,TIME,"client":"127.0.0.1"//'
}
time_of() { # REVISION
    get 1 "/history/?revision=$1&summary" | sed -E 's/.*"time":"([^"]*)".*/\1/'
}
is_past() { # TIME
    [ "$(now_ms)" -gt "$(date -d "$1" +%s%3N)" ]
}
is_missing() { # KEY
    http GET 1 "/db/$1"
    [ "$status" = 404 ]
}
log_begins_after() { # INDEX
    [ "$(number_of 1 log_first)" -gt "$1" ]
}
# all_pages N PATH [CURL-OPTION...]: prints the lines of all pages, but those with "next".
all_pages() {
    local before='' pages
    for ((pages = 0; pages < 1000; pages++)); do
        http GET "$1" "$2$before" "${@:3}"
        grep -v '^{"next"' <<<"$body"
        [[ $body =~ \{\"next\":\"([0-9.]+)\"\}$ ]] || return 0
        before="&before=${BASH_REMATCH[1]}"
    done
}

start_cluster 3

# ---- keys as they were ----

created=$(put a/k one)
other=$(put a/other x)
eventually "a millisecond passes" 1 is_past "$(time_of "$other")"
changed=$(put a/k two)
eventually "and another" 1 is_past "$(time_of "$changed")"
answers DELETE 1 /db/a/k 204 -L
deleted=$(header Raftd-Index)
again=$(put a/k three)
answers PUT 1 /db/a/k 412 -L -H 'If-None-Match: *'
gap=$(header Raftd-Index)

for n in 1 2 3; do
    for expected in "$((created - 1)) 404 " "$created 200 $created one" "$other 200 $created one" \
        "$changed 200 $changed two" "$deleted 404 " "$again 200 $again three" "$gap 200 $again three"; do
        http GET $n "/db/a/k?at=${expected%% *}"
        [ "$status" = 200 ] && found="$(etag) $body" || found=
        equals "member $n reads a key at a revision" "$expected" "$(header Raftd-At) $status $found"
    done
done
equals "a listing has the ETags of then" "{\"key\":\"a/k\",\"etag\":$changed,\"value\":\"two\"}
{\"key\":\"a/other\",\"etag\":$other,\"value\":\"x\"}" "$(get 2 "/db/?prefix=a/&at=$changed&stale" "${pairs[@]}")"
equals "and lacks a key that was deleted then" a/other "$(get 3 "/db/?prefix=a/&at=$deleted")"

moment=$(time_of "$changed")
for at in "$moment" "${moment,,}" "$(TZ=XXX-5:45 date -d "$moment" +%FT%T.%N%:z)" \
    "$(TZ=XXX+8 date -d "$moment" '+%F+%T.%3N%%20%z')"; do
    http GET 2 "/db/a/k?at=$at"
    equals "the time $at means the last revision by then" "$changed two" "$(header Raftd-At) $body"
done
http GET 2 "/db/a/k?at=$(date -u -d "$moment - 0.001 seconds" +%FT%T.%3NZ)"
equals "a millisecond earlier it is the one before" "$other one" "$(header Raftd-At) $body"
http GET 3 "/db/?prefix=a/k&at=9999-01-01T00:00:00Z"
equals "a time to come is the present" "$again a/k" "$(header Raftd-At) $body"
for path in /db/a/k?at= /db/?stale\&at= /history/?revision=; do
    answers GET 2 "$path$((gap + 1000))" 400
    matches "and names the latest revision" "has not reached revision $((gap + 1000)): its latest is $again" "$body"
done

post_lines 1 /db/ < <(seq -f '{"key":"p/%03g","value":"old"}' 1 250)
then=$(get 1 /db/?prefix=p/ "${pairs[@]}")
at=$(header Raftd-Index)
after='' pages=''
for n in 1 2 3; do
    put "p/$((n * 100 - 99))" new >/dev/null
    answers DELETE 1 "/db/?prefix=p/$((n % 3))" 200 -L
    pages+=$(get $n "/db/?prefix=p/&at=$at&limit=100&after=$after" "${pairs[@]}")$'\n'
    after=p/${n}00
done
equals "pages of one revision are one listing, while the keys change" "$then"$'\n' "$pages"
equals "a page after the prefix is empty" '{"items":[]}' "$(get 1 "/db/?prefix=p/&at=$at&after=q" "${json[@]}")"

# ---- changes ----

of_key="{\"key\":\"a/k\",\"etag\":$again,\"value\":\"three\"}
{\"key\":\"a/k\",\"etag\":$deleted,\"deleted\":true}
{\"key\":\"a/k\",\"etag\":$changed,\"value\":\"two\"}
{\"key\":\"a/k\",\"etag\":$created,\"value\":\"one\"}"
equals "the changes of a key, the newest first" "$of_key" "$(changes 2 /history/a/k)"
equals "those before a revision" "$(tail -n 2 <<<"$of_key")" "$(changes 2 "/history/a/k?before=$deleted")"
equals "one by one" "$(get 1 /history/a/k)" "$(all_pages 3 '/history/a/k?limit=1')"
equals "that of one revision, with what it replaced" \
    "{\"key\":\"a/k\",\"etag\":$changed,\"previous\":{\"key\":\"a/k\",\"etag\":$created,\"value\":\"one\"},\"value\":\"two\"}" \
    "$(changes 3 "/history/?revision=$changed&previous")"
for path in /history/a "/history/?revision=$gap" "/history/?revision=$changed&prefix=p/"; do
    http GET 1 "$path"
    equals "$path has no changes" "200 " "$status $body"
done
equals "a page has 100 changes, and names the next" 101 "$(get 1 /history/?prefix=p/ | wc -l)"
all=$(get 1 '/history/?prefix=p/&limit=1000')
equals "pages end within revisions, and leave nothing out" "$all" "$(all_pages 2 '/history/?prefix=p/&limit=37')"
equals "likewise those of one revision" "$(grep "\"etag\":$at," <<<"$all")" "$(all_pages 2 "/history/?revision=$at&limit=99")"
equals "a summary counts the keys of its prefix" \
    "{\"revision\":$at,\"created\":51,\"changed\":0,\"deleted\":0,\"expired\":0,\"key\":\"p/200\"}" \
    "$(changes 1 "/history/?prefix=p/2&summary&before=$((at + 1))")"
equals "and has pages" "$(get 1 '/history/?summary')" "$(all_pages 1 '/history/?summary&limit=2')"

brief=$(put 'brief?ttl=1' up)
eventually "a key expires" 10 is_missing brief
matches "an expiry has a time, but no client" \
    '^\{"key":"brief","etag":[0-9]+,TIME,"deleted":true,"expired":true\}'$'\n''.*"etag":'"$brief"',"ttl":1,TIME,"client"' \
    "$(get 2 /history/brief | timeless)"

odd=%00%FF%0A%22/%2E%2E%2F%1B
printf '"}\n{"key":"forged"}\033[2J' >"$dir/text"
text=$(put $odd @"$dir/text")
noise 200000 >"$dir/noise"
binary=$(put $odd @"$dir/noise")
put $odd '' >/dev/null
equals "hostile text stays in its string" \
    '{"key":"%00%FF%0A%22%2F..%2F%1B","etag":'"$text"',"value":"\"}\n{\"key\":\"forged\"}\u001b[2J"}' \
    "$(changes 1 "/history/$odd?revision=$text")"
get 2 "/history/$odd?revision=$binary" | sed -E 's/.*"value_base64":"([^"]*)".*/\1/' | base64 -d >"$dir/decoded"
check "a long binary value is whole" cmp "$dir/noise" "$dir/decoded"
http GET 3 "/db/$odd?at=$binary"
check "also when it is read at its revision" cmp "$dir/noise" "$dir/body"
answers HEAD 1 /history/$odd 200

# ---- restarts and snapshots ----

everything='/history/?previous&limit=100000'
missed=$(number_of 1 log_last)
kill_until_missed 3
equals "writes pass the log of a member that is down" 300 "$(put_many 1 s 1 300)"
eventually "the leader compacts it" 20 log_begins_after $((missed + 1))
before=$(get 1 "$everything")
start 3
eventually "it is ready again" 20 ready 3
eventually "by a snapshot" 10 grep -q 'installed snapshot' "$dir/node.3.log"
check "which has the history" [ "$before" = "$(get 3 "$everything")" ]
for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do start $n; done
for n in 1 2 3; do
    eventually "member $n is ready after kill -9 of all" 20 ready $n
    check "and has the same history" [ "$before" = "$(get $n "$everything")" ]
    equals "and the same past" two "$(get $n "/db/a/k?at=$moment")"
done

# ---- the compact revision ----

http GET 1 /backup
cp "$dir/body" "$dir/backup"
put_backup 1 "$dir/backup"
restore=$(header Raftd-Index)
later=$(put a/k four)
for path in "/db/a/k?at=$((restore - 1))" "/db/?at=$moment" "/history/?revision=$restore" "/history/?before=$at.5"; do
    answers GET 2 "$path" 410 "${json[@]}"
    matches "a restore is the floor" "\"floor\":$restore,\"floor_time\":\"20[-0-9]+T[0-9:.]+Z\"" "$body"
done
equals "the compact revision itself can be read" three "$(get 3 "/db/a/k?at=$restore")"
equals "the history goes on after it" "{\"key\":\"a/k\",\"etag\":$later,\"value\":\"four\"}" "$(changes 3 /history/)"
for n in 1 2 3; do stop $n; done

# ---- users ----

for user in 'root admin' 'web read:c/,write:s/'; do
    echo "$user sha256:$(printf %s "${user% *}" | sha256sum | cut -c -64)"
done >"$dir/users"
start 4 -users "$dir/users" -admin "$(port 10)"
eventually "a member with users is ready" 10 ready 4
answers PUT 4 /db/s/1 201 -u :web -d 1
matches "a change names its user" '^\{"key":"s/1","etag":[0-9]+,TIME,"user":"web","client":"127.0.0.1","value":"1"\}$' \
    "$(get 4 /history/s/1 -u :web | timeless)"
answers POST 4 /txn 200 -u :root -d "$(printf '{"key":"%s","value":"v"}\n' a/secret c/1 d/secret e/secret s/2 z/secret)"
mixed=$(number revision)
equals "a revision shows a user only its keys" "s/2 c/1" \
    "$(all_pages 4 "/history/?revision=$mixed&limit=1" -u :web | cut -d '"' -f 4 | xargs)"
matches "it counts no others" '"created":2,.*"key":"c/1"' "$(get 4 "/history/?revision=$mixed&summary" -u :web)"
matches "nor does the number of a page" "\"next\":\"$mixed.1\"" "$(get 4 "/history/?revision=$mixed&limit=1" -u :web)"
matches "and no page is named for them" '"c/1"[^{]*$' "$(get 4 "/history/?revision=$mixed&limit=2" -u :web)"
matches "an administrator sees all" '"created":6,' "$(get 4 "/history/?revision=$mixed&summary" -u :root)"
answers GET 10 /history/s/1 404 -u :root
answers POST 10 "/undo?revision=$mixed" 404 -u :root

# ---- the examples of the manual, whose first write is revision 41 ----

start 5
eventually "a new member is ready" 10 ready 5
for ((i = 0; i < 40; i++)); do
    http PUT 5 /db/filler
    [ "$(etag)" -lt 40 ] || break
done
sed -n '/^\.Sh THE HISTORY/,/^\.Sh CONS/p' "$top/man/raftd-http.7" | sed -n '/^\.Bd/,/^\.Ed/p' | grep -v '^\.' >"$dir/examples"
sed -n "s/^\$ curl\(.*\)localhost:4001/curl -s\1localhost:$(port 5)/p" "$dir/examples" >"$dir/examples.sh"
matches "the manual has examples" '^1[0-9]$' "$(wc -l <"$dir/examples.sh")"
equals "and they give what it shows" "$(grep -v '^\$' "$dir/examples" | timeless | tr -d ' \n')" \
    "$(bash "$dir/examples.sh" | timeless | tr -d ' \n')"
finish
