#!/usr/bin/env bash
# Counters: POST /db/KEY?increment=N and raftctl increment. Increments as other clients see them,
# the expiry of a busy counter, and unique numbers while leaders are killed.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/../lib.sh"
begin 13
. "$top/tests/e2e/api/lib.sh"
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1),$(at 2),$(at 3)

adds() { # KEY?QUERY EXPECTED [CURL-OPTION...]
    http POST 1 "/db/$1" -L "${@:3}"
    equals "$1 gives $2" "200 $2" "$status $body"
}

refuses() { # KEY?QUERY CAUSE
    http POST 1 "/db/$1" -L
    equals "$1 is refused" "409 $2" "$status $(header Raftd-Cause)"
}

# count KEY?QUERY: until the file `enough` exists, 8 clients at each member send increments. Their
# numbers go to numbers.N, and curl's results to results.N. They reuse no connection, since curl
# repeats a request if such a connection breaks.
count() {
    local n
    rm -f enough numbers.* results.*
    counters=()
    for n in 1 2 3; do
        for ((round = 0; round < 100000; round++)); do
            [ ! -e enough ] || break
            curl -s -f -L -m "$patience" -X POST -Z --parallel-max 8 --parallel-immediate --no-progress-meter \
                -H 'Connection: close' -w '%{stderr}%{http_code} %{exitcode}\n' \
                "http://localhost:$(port $n)/db/$1&_=[1-200]"
        done >"numbers.$n" 2>"results.$n" &
        counters+=($!)
    done
    helpers+=("${counters[@]}")
}

stop_counting() {
    touch enough
    wait "${counters[@]}"
}

has_counted() { # COUNT
    [ "$(cat numbers.* | wc -l)" -ge "$1" ]
}

has_begun() { # TIMES
    [ "$(cat numbers.* | grep -cx 1)" -ge "$1" ]
}

start_cluster 3 -max-prefix-size full/=1K

# ---- requests ----

adds 'n?increment=5' 5
first=$(etag)
adds 'n?increment=-7' -2
adds 'n?increment=+10' 8
adds 'n?increment=%2B0' 8 -H "If-Match: \"$(etag)\""
answers POST 1 '/db/n?increment=1' 412 -L -H "If-Match: \"$first\""
for amount in '' one 1.5 --1 9223372036854775808 '1&increment=1' '1&ttl=0'; do
    answers POST 1 "/db/n?increment=$amount" 400 -L
done
answers POST 1 '/db/n?increment=1' 400 -L -d 5
answers PUT 1 '/db/n?increment=1' 400 -L
answers POST "$(followers | head -n 1)" '/db/n?increment=1' 307
refuses 'n?increment=9223372036854775807' overflow
for kind in text repetitive; do
    if [ $kind = text ]; then ctl put other hunter2; else ctl put other "$(sample $kind)"; fi
    refuses 'other?increment=1' not_a_number
    greps_nothing "the refusal does not show the value" hunter2 "$dir/body"
done
check "the refusals have changed nothing" test_value 1 n 8

gives 0 '^9$' increment n
gives 0 '^-1$' increment n -10
gives 0 '^\{"value":1,"etag":[0-9]+\}$' increment n 2 -json
gives 2 'not a 64-bit integer' increment other
gives 64 'takes a signed 64-bit integer' increment n 1.5
gives 2 'ttl takes a duration' increment n -ttl 1ms
echo 41 | ctl put echoed
gives 0 '^42$' increment echoed

adds 'full/n?increment=1' 1
for ((i = 0; i < 100; i++)); do
    http PUT 1 "/db/full/$i" -L -d "$(printf %0200d 0)"
    [ "$status" != 507 ] || break
done
answers POST 1 '/db/full/new?increment=1' 507 -L

# ---- an increment is an ordinary write ----

curl -s -m "$patience" -N "localhost:$(port 2)/db/?watch&prefix=echoed&since=$first" >watched &
helpers+=($!)
eventually "a watch shows the new value" 10 grep -q '"value":"42"' watched
body=$(curl -s -d "{\"key\":\"$(base64_of echoed)\"}" "localhost:$(port 3)/v3/kv/range")
matches "etcd's clients see a second version" "\"version\":\"2\",\"value\":\"$(base64_of 42)\"" "$body"
gives 0 '' undo "$(newest echoed)" -yes
gives 0 '^41$' get echoed

# ---- expiry ----

gives 0 '^1$' increment hour -ttl 1h
gives 0 '^2$' increment hour -ttl 1s
gives 0 '^(59m|1h)' ttl hour
gives 0 '^2$' increment n -ttl 1s
answers GET 1 /ttl/n 200 -L
lacks "a permanent counter gets no TTL" '"left_ms":[0-9]' echo "$body"

began=$(now_ms)
count 'busy?increment=1&ttl=1'
eventually "a busy counter expires, and begins again" 20 has_begun 3
stop_counting
check "never early" test "$(cat numbers.* | grep -cx 1)" -le $((($(now_ms) - began) / 1000 + 1))
greps_nothing "no increment has failed meanwhile" -v '^200 0$' results.1 results.2 results.3

# ---- leaders are killed ----

count 'serial?increment=1'
for kill in 1 2 3; do
    eventually "the clients count" 20 has_counted $(($(cat numbers.* 2>/dev/null | wc -l) + 500))
    victim=$(leader) || abort "there is a leader before kill $kill"
    kill9 "$victim"
    eventually "another member leads" 20 has_leader
    start "$victim" -max-prefix-size full/=1K
    eventually "member $victim is back" 20 ready "$victim"
done
stop_counting
equals "no number was given twice" '' "$(sort numbers.* | uniq -d | head)"
total=$(ctl get serial)
check "the counter has not gone back" test "$total" -ge "$(sort -n numbers.* | tail -n 1)"
# curl's status 7 is a refused connection.
check "no refused increment has counted" test "$total" -le "$(cat results.* | grep -cvE '^503 | 7$')"
eventually "the stores agree" 20 three_stores_agree

# ---- permissions ----

ctl user add ops admin -out ops.token 2>/dev/null
ctl user add writer write:n -out writer.token 2>/dev/null
ctl user add reader read:n -out reader.token 2>/dev/null
answers POST 1 /v3/auth/role/add 200 -d '{"name":"blind"}'
answers POST 1 /v3/auth/role/grant 200 -d "{\"name\":\"blind\",\"perm\":{\"permType\":\"WRITE\",\"key\":\"$(base64_of hour)\"}}"
answers POST 1 /v3/auth/user/grant 200 -d '{"user":"writer","role":"blind"}'
gives 0 '' auth enable -yes -token-file ops.token
gives 2 'may not' increment n -token-file reader.token
gives 0 '^3$' increment n -token-file writer.token
gives 2 'may not' increment hour -token-file writer.token # the response would reveal the value
gives 0 '' put hour 0 -token-file writer.token
finish
