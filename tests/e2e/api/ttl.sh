#!/usr/bin/env bash
# Keys with a time to live, and PATCH: no key goes early and each one goes, through a change of
# leader, a restart of all members, and backups. A busy machine makes expiry late, so only the lower
# bound of a time is checked closely.
. "$(dirname "$0")/../lib.sh"
begin 2
many=5000
[ -z "$short" ] || many=2500

# has_none N PREFIX
has_none() {
    look "$1" "/db/?prefix=$2&limit=1" && [[ $body == 'HTTP/1.1 200 '*$'\r\n\r\n' ]]
}

# expires N PREFIX EARLIEST: these keys go, and not before that time of now_ms.
expires() {
    eventually "$2 expires at member $1" 6 has_none "$1" "$2"
    check "not early" test "$(now_ms)" -ge "$3"
}

# in_time KEY PAUSE METHOD QUERY: gives the key a second, and after the pause sends that request, at
# the time `sent`. Fails if the key was gone by then.
in_time() {
    http PUT 1 "/db/$1?ttl=1" -L -d 1
    local tag
    tag=$(header ETag)
    pause "$2"
    sent=$(now_ms)
    http "$3" 1 "/db/$1$4" -L -H "If-Match: $tag"
    [ "$status" = 204 ]
}

# kill_under KEY N...: kills these members when half of the key's two seconds is over. `earliest` is
# its full time from then, unless the machine was so slow that it may have expired before.
kill_under() {
    local n
    earliest=$(($(now_ms) + 2000))
    answers PUT "$2" "/db/$1?ttl=2s" 201 -L -d 1
    pause 1
    sent=$(now_ms)
    for n in "${@:2}"; do kill9 "$n"; done
    [ "$(now_ms)" -ge $earliest ] || earliest=$((sent + 2000))
}

start_cluster 3

# ---- times ----

for time in 0 999ms '' -1 1,5s 1h30 s 9000000001 99999999999999999999h '5&ttl=6'; do
    answers PUT 1 "/db/refused?ttl=$time" 400 -L -d 1
done
answers PUT 1 '/db/refused?TTL=5' 400 -L -d 1
matches "the right name is given" 'ttl' "$body"
answers GET 1 /db/refused 404
for time in 3600 3600s 3600000ms 60m 1h; do
    answers POST 1 "/db/long?ttl=$time" 200 -L -d 1
    tag=$(etag)
    equals "a listing has it in seconds" "{\"key\":\"long\",\"etag\":$tag,\"ttl\":3600,\"value\":\"1\"}" "$(listing 2 long)"
done
answers PUT "$(followers | head -n 1)" '/db/long?ttl=1h' 307 -d 1
matches "a redirection keeps the time" '/db/long\?ttl=1h$' "$(header Location)"

# ---- PATCH ----

answers PUT 1 '/db/minute?ttl=60s' 201 -L -d 1
answers PATCH 2 /db/long 204 -L
equals "the ETag stays" "$tag" "$(etag)"
answers PATCH 3 /db/long 204 -L -H "If-Match: \"$tag\""
# takes_no_entry: the leader may log its time meanwhile, but not in each try.
takes_no_entry() {
    local applied
    applied=$(applied_of "$(leader)")
    http PATCH 2 /db/minute -L
    [ "$status" = 204 ] && [ "$applied" = "$(applied_of "$(leader)")" ]
}
eventually "the renewal of a short time takes no entry" 5 takes_no_entry
answers PATCH 1 /db/long 412 -L -H "If-Match: \"$((tag - 1))\""
answers PATCH 1 /db/long 400 -L -d body
answers PATCH 1 '/db/long?ttl=5' 400 -L
answers PATCH 1 /db/none 404 -L
answers PROPFIND 1 /db/long 405
matches "Allow has PATCH" PATCH "$(header Allow)"

eventually "a key is written again without ttl" 5 in_time stays 0 PUT ''
answers PATCH 1 /db/stays 409 -L
eventually "another with a longer one" 5 in_time extended 0 PUT '?ttl=1h'
eventually "a third is deleted" 5 in_time again 0 DELETE ''
answers PUT 1 /db/again 201 -L -d 1
eventually "a fourth is renewed" 5 in_time renewed 0.5 PATCH ''
expires 2 renewed $((sent + 1000))
answers PATCH 1 /db/renewed 404 -L

# ---- many keys, and a lock ----

post_lines 1 /db/ < <(seq -f '{"key":"many/%g","value":"","ttl":1}' $many)
equals "a bulk write takes times" "200 $many" "$status $(number written)"
post_lines 1 /txn '{"key":"many/txn","value":"","ttl":1}'
equals "a transaction, too" 200 "$status"
answers PUT 1 '/db/lock?ttl=1h' 201 -L -d a -H 'If-None-Match: *'
answers PUT 1 '/db/lock?ttl=1' 412 -L -d b -H 'If-None-Match: *'
sent=$(now_ms)
answers PUT 1 '/db/lock?ttl=1' 204 -L -d a
token=$(etag)
answers GET 3 '/db/lock?wait=1m' 404 -H "If-None-Match: \"$token\""
check "the wait ends when the shorter time is over" test "$(now_ms)" -ge $((sent + 1000))
answers PUT 1 '/db/lock?ttl=1h' 201 -L -d b -H 'If-None-Match: *'
check "the next holder has a greater token" test "$(etag)" -gt "$token"
answers PATCH 1 /db/lock 412 -L -H "If-Match: \"$token\""
answers DELETE 1 /db/lock 412 -L -H "If-Match: \"$token\""
for n in 1 2 3; do eventually "all $many expire at member $n" 6 has_none $n many/; done

# ---- a new leader, and a restart of all ----

post_lines 1 /db/ < <(seq -f '{"key":"many/%g","value":"","ttl":3}' $many)
equals "many keys are left to the next leader" 200 "$status"
old=$(leader)
other=$((old % 3 + 1))
kill_under failover "$old"
expires $other failover $earliest
answers PATCH $other /db/long 204 -L -H "If-Match: \"$tag\""
start "$old"
eventually "the next leader has found them all" 10 has_none "$old" many/

kill_under restart 1 2 3
for n in 1 2 3; do start $n; done
expires 1 restart $earliest
answers PATCH 1 /db/long 204 -L -H "If-Match: \"$tag\""
for key in stays extended again lock; do answers GET 2 /db/$key 200; done

# ---- backups: members 4 and 5 by raftd restore, 6 and 7 by PUT /backup ----

take_backups() {
    http PUT 1 '/db/brief?ttl=1' -L -d 1
    curl -s -m "$patience" -o "$dir/backup.4" "localhost:$(port 1)/backup" &&
        curl -s -m "$patience" -o "$dir/backup.5" -H 'Accept: application/x-ndjson' "localhost:$(port 1)/backup" &&
        grep -q brief "$dir/backup.5"
}
eventually "both forms of a backup have a key that is about to expire" 5 take_backups

# Meanwhile the leader, without its majority, is asked to renew a key.
lone=$(leader)
for n in $(followers); do kill9 "$n"; done
curl -s -m "$patience" -o /dev/null -w '%{http_code}' -X PATCH "localhost:$(port "$lone")/db/long" >"$dir/lone" &
renewal=$!

for n in 4 5; do
    check "raftd restore makes member $n" "$raftd" restore "$dir/backup.$n" "$dir/node.$n"
    start $((n + 2))
    eventually "member $((n + 2)) is ready" 10 ready $((n + 2))
    answers PUT $((n + 2)) '/db/brief?ttl=1h' 201 -d replaced
    sent=$(now_ms)
    start $n
    put_backup $((n + 2)) "$dir/backup.$n"
    equals "it takes the backup" 200 "$status"
    expires $n brief $((sent + 1000))
    expires $((n + 2)) brief $((sent + 1000))
    answers PATCH $n /db/long 204 -H "If-Match: \"$tag\""
    answers PATCH $((n + 2)) /db/long 204
done
for n in 4 5 6 7; do
    matches "member $n has the full time" '"ttl":3600,' "$(listing $n long)"
    answers PATCH $n /db/stays 409
done
wait $renewal
equals "there is no renewal without a majority" 503 "$(<"$dir/lone")"
for n in "$lone" 4 7; do
    stop "$n"
    check "the directory of member $n is sound" "$raftd" verify "$dir/node.$n"
done
finish
