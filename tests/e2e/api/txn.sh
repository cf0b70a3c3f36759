#!/usr/bin/env bash
# POST /txn and DELETE /db/?prefix=: all or nothing, at one revision, and what they refuse.
. "$(dirname "$0")/../lib.sh"
begin 3
slow_clock

# txn WHAT STATUS [LINE...]
txn() {
    post_lines 2 /txn "${@:3}"
    equals "$1: $2" "$2" "$status"
}

# keys PREFIX: prints them on one line.
keys() {
    http GET 3 "/db/?prefix=$1"
    echo "${body//$'\n'/ }"
    [ "$status" = 200 ]
}

start_cluster 3

# ---- sets, deletes and checks ----

txn "three sets" 200 '{"key":"t/a","value":"1","etag":0}' '{"key":"t/b","value":"2","ttl":3600}' \
    '{"key":"t/c%FF","value_base64":"/wA="}'
first=$(number revision)
equals "the answer is the revision" "{\"revision\":$first}" "$body"
a="{\"key\":\"t/a\",\"etag\":$first,\"value\":\"1\"}"
b="{\"key\":\"t/b\",\"etag\":$first,\"ttl\":3600,\"value\":\"2\"}"
c="{\"key\":\"t/c%FF\",\"etag\":$first,\"value_base64\":\"/wA=\"}"
all=$a$'\n'$b$'\n'$c
for n in 1 2 3; do equals "member $n has them at that revision" "$all" "$(listing $n t/)"; done

txn "conditions that fail" 412 '{"key":"t/new","value":"x"}' "{\"key\":\"t/a\",\"etag\":$first,\"delete\":true}" \
    '{"key":"t/b","etag":0,"value":"x"}' '{"key":"t/none","etag":1}' '{"key":"t/c%FF","etag":1,"delete":true}'
equals "the answer has those keys as they are" "$b"$'\n{"key":"t/none","etag":0}\n'"$c" "$body"
txn "checks alone" 200 "{\"key\":\"t/a\",\"etag\":$first}" '{"key":"t/none","etag":0}'
equals "neither has changed a key" "$all" "$(listing 3 t/)"

txn "a listing is sent back" 200 "$all"
second=$(number revision)
equals "with its values and times" "${all//\"etag\":$first/\"etag\":$second}" "$(listing 3 t/)"
txn "but only once" 412 "$all"
post_lines 1 /db/ "$b"
matches "POST /db/ takes the time of a listing, too" '^200 .*"ttl":3600' "$status $(listing 3 t/b)"
txn "deletes, also of no key, and a set without ttl" 200 "{\"key\":\"t/a\",\"etag\":$second,\"delete\":true}" \
    '{"key":"t/c%FF","delete":true}' '{"key":"t/none","delete":true}' '{"key":"t/b","value":""}'
equals "one key is left, without a time" "{\"key\":\"t/b\",\"etag\":$(number revision),\"value\":\"\"}" "$(listing 3 t/)"

once=('{"key":"once","value":"1"}' '{"key":"done/7","etag":0,"value":"","ttl":3600}')
txn "a write with a marker" 200 "${once[@]}"
txn "its repetition" 412 "${once[@]}"
matches "names the marker" '^\{"key":"done/7",[^}]*\}$' "$body"

# ---- what is refused, and the limits ----

good='{"key":"no/a","value":"1"}'
for line in "$good" '{"key":"no/%61","etag":0}' '{"key":"k"}' '{"key":"k","delete":false}' '{"value":"1"}' \
    '{"key":"","value":"1"}' '{"key":"k","value":1}' '{"key":"k","value":"1","delete":true}' \
    '{"key":"k","delete":"true"}' '{"key":"k","etag":0,"ttl":5}' 'text' \
    '{"key":"k","value":"",'{'"ETag":0','"version":1','"etag":"0"','"etag":null','"etag":-1','"etag":0,"etag":1'}'}' \
    '{"key":"k","value":"","ttl":'{0,1.5,'"5"','"null"'}'}'; do
    post_lines 1 /txn "$good" "$line"
    matches "$line is refused" '^400 .*line 2' "$status $body"
done
txn "no line" 400 </dev/null
answers POST 1 /txn 400 -L -d "$good" -H 'If-Match: "1"'
answers POST 1 /txn 400 -L -d "$good" -H 'If-None-Match: *'
answers POST 1 '/txn?dryrun' 400 -L -d "$good"
answers GET 1 /txn 405
txn "a key that comes again much later" 400 < <(seq -f '{"key":"no/%g","value":""}' 5000 && echo '{"key":"no/7","etag":0}')
matches "names that line" 'line 5001: duplicate key' "$body"
txn "10001 times to live" 400 < <(seq -f '{"key":"no/%g","value":"","ttl":3600}' 10001)
txn "a value above -max-value-size" 413 < <(printf '{"key":"no/a","value":"%1572865s"}' '')

# large PREFIX BYTES: 8 lines of that length, for a prefix of three bytes.
large() {
    local i
    for i in {1..8}; do printf '{"key":"%s","etag":0,"value":"%*s"}\n' "$1$i" $(($2 - 35)) ''; done
}
prints_nothing "nothing that was refused is written" keys no/
post_lines 2 /txn < <(large xl/ 1048576)
equals "8 MiB: 200" 200 "$status"
equals "exactly" 8388608 "$(wc -c <"$dir/lines")"
equals "all of its keys are written" "$(echo xl/{1..8})" "$(keys xl/ | xargs)"
txn "a long body whose conditions fail" 412 < <(large xl/ 20000)
mv "$dir/body" "$dir/failed"
check "gets the whole values" cmp "$dir/failed" <(listing 3 xl/)
txn "three keys" 200 '{"key":"m/'{64,65,128}'","value":""}'
txn "128 conditions" 412 < <(seq -f '{"key":"m/%g","etag":0}' 128)
equals "of which those three fail" "m/64 m/65 m/128" "$(cut -d '"' -f 4 <<<"$body" | xargs)"
txn "128 sets" 200 < <(seq -f '{"key":"m/%g","value":"","ttl":3600}' 128)

# ---- more steps than 16 bits can skip ----

wide() {
    seq -f '{"key":"wide/%06g","etag":0,"value":"v"}' "$@"
}
txn "one key" 200 < <(wide 33333 33333)
txn "35000 keys, of which that one exists" 412 < <(wide 35000)
matches "it is named" '^\{"key":"wide/033333",[^}]*\}$' "$body"
equals "and none of the others is written" wide/033333 "$(keys wide/)"

# ---- the condition on a prefix ----

txn "a key" 200 '{"key":"p/a","value":"1"}'
seen=$(number revision)
txn "another with a time, and one outside" 200 '{"key":"p/lock","value":"","ttl":3600}' '{"key":"p0","value":""}'
post_lines 2 "/txn?prefix=p/&seen=$seen" '{"key":"p/b","value":"1"}'
equals "these do not count for seen" 200 "$status"
post_lines 2 "/txn?prefix=p/&seen=$seen" '{"key":"p/c","value":"1"}'
matches "but a new key of the prefix does" "^409 .*since revision $seen" "$status $body"
equals "and nothing is written then" "p/a p/b p/lock" "$(keys p/ | xargs)"
for query in prefix=p/ "seen=$seen" 'prefix=p/&seen=0' 'prefix=p/&seen=x'; do
    answers POST 1 "/txn?$query" 400 -L -d "$good"
done
answers POST 1 /txn 200 -L -H 'Transfer-Encoding: chunked' -H 'Expect: 100-continue' -d '{"key":"p/d","value":"in chunks"}'
check "a body in chunks is written" test_value 1 p/d 'in chunks'

# ---- clients that compete ----

# append N: adds an x to both keys of pair/, five times. Fails if it sees them differ.
append() {
    local dir=$dir/client.$1 count=0 tries lines
    mkdir "$dir"
    for ((tries = 0; tries < 15 && count < 5; tries++)); do # it loses only to the 10 of the others
        mapfile -t lines < <(listing "$1" pair/)
        [ "${lines[0]#*,}" = "${lines[1]#*,}" ] || return 1
        post_lines "$1" /txn "${lines[@]/%\"\}/x\"\}}"
        [ "$status" != 200 ] || count=$((count + 1))
    done
    [ $count = 5 ]
}
txn "a pair" 200 '{"key":"pair/'{a,b}'","value":""}'
for n in 1 2 3; do
    append $n &
    helpers+=($!)
done
for pid in "${helpers[@]}"; do check "a client always sees both keys at one revision" wait "$pid"; done
helpers=()
check "no update is lost" test_value 3 pair/b xxxxxxxxxxxxxxx

# ---- delete by prefix ----

# deletes QUERY COUNT
deletes() {
    http DELETE 2 "/db/?$1" -L
    matches "DELETE /db/?$1 counts $2" "^200 \{\"deleted\":$2,\"revision\":[0-9]+[,}]" "$status $body"
}
txn "keys at the ends of ranges" 200 '{"key":"'{d,d.,d/,d/a,d/%FF,d0,d%FF,d%FF%FF,e,%FF,%FF%FF}'","value":""}'
before=$(keys '')
for query in '' prefix= prefix all=0 all=false all=no all=maybe dry-run prefix=%z 'prefix=d&'{recursive,limit=1,dry-run=2,prefix=e,dryrun}; do
    answers DELETE 1 "/db/?$query" 400 -L
done
matches "the right name is given" dry-run "$body"
answers DELETE 1 '/db/?prefix=d' 400 -L -d dry-run
answers DELETE 1 '/db/?prefix=d' 400 -L -H 'If-Match: "1"'
for flag in dry-run dry-run={,1,true,yes}; do deletes "prefix=d/&$flag" 3; done
deletes 'all&dry-run' "$(wc -w <<<"$before")"
deletes prefix=none 0
equals "all keys are still there" "$before" "$(keys '')"
deletes 'prefix=d/&dry-run=no' 3
deletes prefix=d%FF 2
deletes prefix=%FF 2
equals "the neighbours stay" "d d. d0 done/7 e" "$(keys d) $(keys e)"
applied=$(applied_of "$(leader)")
deletes prefix=m/ 128
equals "at one revision" $((applied + 1)) "$(number revision)"
answers PATCH 1 /db/m/1 404 -L

before=$(listing 1 '' | cksum)
for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do start $n; done
for n in 1 2 3; do
    eventually "member $n is ready after kill -9 of all" 10 ready $n
    equals "with the same keys" "$before" "$(listing $n '' | cksum)"
done
deletes all "$(keys '' | wc -w)"
prints_nothing "no key is left" keys ''
stop 3
check "the directory is sound" "$raftd" verify "$dir/node.3"
finish
