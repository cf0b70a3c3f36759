#!/usr/bin/env bash
# POST /undo in a cluster: of a revision and of a prefix, what it skips and refuses, what watches
# see of it, and a large deletion. UNDO_KEYS is the number of its keys.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/../lib.sh"
begin 31
use_memory
export RAFTD_ELECTION_TIMEOUT=2000 # the leader stays, also on a busy machine

put() { # KEY VALUE: prints the revision
    http PUT 1 "/db/$1" -L --data-binary "$2"
    etag
}
undo() { # QUERY STATUS: through a follower
    answers POST 2 "/undo?$1" "$2" -L -H 'Accept: application/json'
}
counts() {
    echo "$(number restored) $(number deleted) $(number skipped)"
}
values() { # N PREFIX: prints the keys without their ETags
    listing "$@" | sed -E 's/,"etag":[0-9]+//'
}
has_line() { # FILE LINE
    grep -qxF "$2" "$dir/$1"
}

start_cluster 3

# ---- a revision ----

post_lines 1 /txn '{"key":"r/changed","value":"old"}' '{"key":"r/deleted%00%FF","value_base64":"/wA="}'
before=$(values 1 r/)
post_lines 1 /txn '{"key":"r/changed","value":"new"}' '{"key":"r/deleted%00%FF","delete":true}' \
    '{"key":"r/created","value":""}'
mistake=$(number revision)
after=$(values 1 r/)
newer=$(put other newer)
curl -sN -m "$patience" "localhost:$(port 3)/db/?prefix=r/&watch&since=$newer" >"$dir/watch" &
helpers+=($!)

answers POST 2 "/undo?revision=$mistake" 307
undo "revision=$mistake&dry-run" 200
equals "a dry run names the keys" "{\"revision\":$newer,\"restored\":2,\"deleted\":1,\"skipped\":0,\
\"restored_keys\":[\"r/changed\",\"r/deleted%00%FF\"],\"deleted_keys\":[\"r/created\"],\"skipped_keys\":[]}" "$body"
equals "and changes none" "$after" "$(values 1 r/)"

undo "revision=$mistake" 200
undone=$(number revision)
equals "the undo counts them" "2 1 0 $undone" "$(counts) $(header Raftd-Index)"
for n in 1 2 3; do equals "member $n has them as before" "$before" "$(values $n r/)"; done
equals "with the new revision as their ETag" 2 "$(listing 3 r/ | grep -c "\"etag\":$undone,")"
check "another key keeps its newer value" test_value 3 other newer
eventually "a watch sees the undo" 10 has_line watch "{\"revision\":$undone}"
equals "as one revision" "{\"key\":\"r/changed\",\"etag\":$undone,\"value\":\"old\"}
{\"key\":\"r/created\",\"etag\":$undone,\"deleted\":true}
{\"key\":\"r/deleted%00%FF\",\"etag\":$undone,\"value_base64\":\"/wA=\"}" "$(grep key "$dir/watch" | sort)"
stop_writers

undo "revision=$mistake" 409
equals "it cannot be repeated" 3 "$(number changed)"
undo "revision=$undone" 200
redone=$(number revision)
equals "but it can be undone" "$after" "$(values 3 r/)"

answers DELETE 1 /db/r/created 204 -L
undo "revision=$redone" 409
matches "409 names the key that has changed since" '"changed":1,"changed_keys":\["r/created"\]' "$body"
check "and the others stay" test_value 1 r/changed new

answers DELETE 1 /db/none 404 -L
undo "revision=$(header Raftd-Index)" 200
equals "an entry without changes has nothing to undo" "0 0 0" "$(counts)"
undo revision=999999 400

# ---- a prefix ----

for key in p/same p/back p/changed p/deleted p/timed-later q; do put $key old >/dev/null; done
put 'p/timed?ttl=1h' old >/dev/null
answers POST 1 /v3/lease/grant 200 -d '{"ID":7,"TTL":3600}'
answers POST 1 /v3/kv/put 200 -d "{\"key\":\"$(printf p/leased | base64)\",\"lease\":7}"
http GET 1 /db/?prefix=p/same "-HAccept: application/x-ndjson"
then=$(header Raftd-Index) same=$body
for key in p/back p/changed p/created 'p/timed-later?ttl=1h' q; do put "$key" new >/dev/null; done
for key in p/deleted p/timed p/leased; do answers DELETE 1 /db/$key 204 -L; done
put p/back old >/dev/null

undo "prefix=p/&to=$then" 409
matches "keys with a TTL or a lease stop the undo" '"error":"has_ttl".*"skipped":3,' "$body"
undo "prefix=p/&to=$then&dry-run" 409
undo "prefix=p/&to=$then&skip-ttl&dry-run" 200
seen=$(number revision)
put p/changed newest >/dev/null
undo "prefix=p/&to=$then&skip-ttl&seen=$seen" 409
matches "seen= notices a change after the dry run" '"changed_keys":\["p/changed"\]' "$body"
undo "prefix=p/&to=$then&skip-ttl&seen=999999" 400
undo "prefix=p/&to=$then&skip-ttl&dry-run" 200
seen=$(number revision)
put 'p/timed-later?ttl=1h' new >/dev/null
put q new >/dev/null
undo "prefix=p/&to=$then&skip-ttl&seen=$seen" 200
equals "but none of keys that it leaves alone" "2 1 3 $then" "$(counts) $(number to)"
equals "keys with a time or a lease are named" "p/leased p/timed p/timed-later" \
    "$(grep -o 'p/[a-z-]*' <<<"$body" | sort | xargs)"
equals "and stay as they are" '{"key":"p/back","value":"old"}
{"key":"p/changed","value":"old"}
{"key":"p/deleted","value":"old"}
{"key":"p/same","value":"old"}
{"key":"p/timed-later","ttl":3600,"value":"new"}' "$(values 3 p/)"
equals "an unchanged key keeps its ETag" "$same" "$(listing 3 p/same)"
check "a key beside the prefix keeps its value" test_value 3 q new
undo "prefix=p/&to=$then&include-ttl" 409
matches "include-ttl cannot restore a lease" '"skipped_keys":\["p/leased"\]' "$body"
undo "prefix=p/&to=$then&include-ttl&skip-ttl&seen=$seen" 409
matches "and notices a change of a key with a TTL" '"changed_keys":.*"p/timed-later"' "$body"
undo "prefix=p/&to=$then&include-ttl&skip-ttl" 200
included=$(number revision)
equals "it restores the others" "2 0 1 $then" "$(counts) $(number to)"
equals "with their former TTLs" '{"key":"p/timed","ttl":3600,"value":"old"}
{"key":"p/timed-later","value":"old"}' "$(values 3 p/timed)"
undo "revision=$included&include-ttl" 200
equals "and can be undone" '{"key":"p/timed-later","ttl":3600,"value":"new"}' "$(values 3 p/timed)"
undo "all&to=9999-01-01T00:00:00Z" 200
equals "the present has nothing to undo" "0 0 0" "$(counts)"

# ---- a large deletion ----

keys=${UNDO_KEYS:-50000}
[ -z "$short" ] || keys=5000
post_lines 1 /db/ < <(seq -f '{"key":"big/%07.0f","value":"a value of some forty bytes, as many are"}' "$keys")
equals "$keys keys are written" "200 $keys" "$status $(number written)"
sum=$(values 1 big/ | cksum)
term=$(term_of 1)
start_writer w 1
began=$(now_ms)
answers DELETE 1 /db/?prefix=big/ 200 -L
deletion=$(number revision) deleted=$(now_ms)
answers GET 3 '/history/?prefix=big/&summary&limit=1' 200
found=$(now_ms)
matches "the history tells of their deletion" "^\{\"revision\":$deletion,\"time\":.*\"deleted\":$keys," "$body"
undo "revision=$deletion" 200
echo "# $keys keys: deleted in $((deleted - began)) ms, found in $((found - deleted)), undone in $(($(now_ms) - found))"
equals "the undo restores them" "$keys 0 0" "$(counts)"
stop_writers
equals "under the same leader" "$term" "$(term_of 1)"
kill9 3
start 3
eventually "a follower that is killed after it is ready again" 60 ready 3
for n in 1 2 3; do equals "member $n has them all" "$sum" "$(values $n big/ | cksum)"; done
every_acked_is_found_everywhere

# ---- the compact revision ----

http GET 1 /backup
cp "$dir/body" "$dir/backup"
put_backup 1 "$dir/backup"
restore=$(header Raftd-Index)
undo "revision=$restore" 410
undo "prefix=big/&to=$deletion" 410
equals "a restore is the floor" "$restore" "$(number floor)"
put q after >/dev/null
undo "prefix=q&to=$restore&seen=$deletion" 410
undo "prefix=q&to=$restore" 200
check "to which an undo can go back" test_value 1 q new
for n in 1 2 3; do stop $n; done

# ---- users ----

for user in 'root admin' 'web read:c/,write:s/'; do
    echo "$user sha256:$(printf %s "${user% *}" | sha256sum | cut -c -64)"
done >"$dir/users"
start 4 -users "$dir/users"
eventually "a member with users is ready" 10 ready 4
answers POST 4 /txn 200 -u :root -d "$(printf '{"key":"%s","value":"v"}\n' s/1 secret)"
mixed=$(number revision)
answers PUT 4 /db/secret 204 -u :root -d changed
answers POST 4 "/undo?revision=$mixed" 403 -u :web
equals "the refusal names no key" 'raftd: web may not write every key that this would undo, only "s/"' "$body"
answers DELETE 4 /db/s/1 204 -u :root
answers POST 4 "/undo?revision=$(header Raftd-Index)" 200 -u :web
answers GET 4 /history/s/1?limit=1 200 -u :web
matches "the history names who has undone" '"user":"web","client":"127.0.0.1","value":"v"' "$body"

# ---- space ----

start 5 -max-db-size 16M
eventually "a small member is ready" 10 ready 5
noise 500000 >"$dir/value"
for key in 1 2 3 4; do answers PUT 5 /db/gone/$key 201 --data-binary @"$dir/value"; done
answers DELETE 5 /db/?prefix=gone/ 200
deletion=$(number revision)
# Other data grows only until the undo does not fit. With more, the history would give way.
fits() {
    http POST 5 "/undo?revision=$deletion&dry-run"
    [ "$status" = 200 ]
}
for ((key = 0; key < 40; key++)); do
    fits || break
    http PUT 5 /db/filler/$key --data-binary @"$dir/value"
    filler=$(etag)
done
equals "a dry run tells that the keys do not fit" 507 "$status"
answers POST 5 "/undo?revision=$deletion" 507
prints_nothing "and none is restored" listing 5 gone/
answers POST 5 "/undo?revision=$filler" 200
equals "an undo that only deletes needs no space" "0 1 0" "$(counts)"
finish
