#!/usr/bin/env bash
# POST /db/ with lines: a listing of one cluster is written into another, through a follower. A
# leader change and a full store in the middle are answered with the first line that was not
# written. After kill -9 of all members the written lines have no gaps.
. "$(dirname "$0")/../lib.sh"
begin 14
many=100000
[ -z "$short" ] || many=10000

# lines FIRST LAST [BYTES]: for keys k-00000000.., in that order.
lines() {
    awk -v first="$1" -v last="$2" -v fill="$(printf "%${3:-1}s" "" | tr ' ' x)" \
        'BEGIN { for (i = first; i <= last; i++) printf "{\"key\":\"k-%08d\",\"value\":\"%d%s\"}\n", i, i, fill }'
}

# bulk N [CURL-OPTION...]: writes the lines of stdin through member N; sets status, answer, written.
bulk() {
    local n=$1
    shift
    : >"$dir/answer"
    status=$(curl -s -m $((120 * slow)) -X POST -H 'Content-Type: application/x-ndjson' --expect100-timeout 60 -T - -o "$dir/answer" -D "$dir/answer.headers" \
        -w '%{http_code}' "$@" "http://localhost:$(port "$n")/db/" 2>/dev/null)
    answer=$(cat "$dir/answer")
    written=$(tr -d '\r' <"$dir/answer.headers" | sed -n 's/^Raftd-Written: //p' | tail -n 1)
}

# listing N [QUERY]: all pairs as lines, without the ETags, which differ between clusters.
listing() {
    curl -s -f -m $((60 * slow)) -H 'Accept: application/x-ndjson' "localhost:$(port "$1")/db/${2:-}" | sed 's/"etag":[0-9]*,//'
}

# hash_of N: the hash of its store.
hash_of() {
    curl -s -m "$patience" "localhost:$(port "$1")/status" | grep -oE '"map_hash":"[0-9a-f]+","map_index":[0-9]+'
}
hashes_agree() {
    [ "$(hash_of 1)" = "$(hash_of 2)" ] && [ "$(hash_of 2)" = "$(hash_of 3)" ]
}

start_cluster 3
read -r follower _ <<<"$(followers | tr '\n' ' ')"

# ---- a listing goes into another cluster ----

start 4
eventually "a cluster of one is ready" 10 ready 4
lines 1 $many >"$dir/lines"
printf '{"key":"%%FF","value_base64":"/w=="}\n' >>"$dir/lines"
bulk 4 <"$dir/lines"
equals "many keys are written by one request" "200 $((many + 1))" "$status $written"
listing 4 | cmp -s - "$dir/lines"
equals "and are what was sent" 0 $?
bulk "$follower" -L < <(curl -s -H 'Accept: application/x-ndjson' "localhost:$(port 4)/db/")
equals "their listing is written through a follower of another cluster" "200 $((many + 1))" "$status $written"
listing "$follower" | cmp -s - "$dir/lines"
equals "where it is the same" 0 $?
eventually "and the hashes of all members are equal" 10 hashes_agree
awk 'BEGIN { for (i = 0; i < 20000; i++) printf "{\"key\":\"m-%05d\",\"value\":\"%d\"}\n", i * 7919 % 10000, i }' >"$dir/mixed"
bulk 4 <"$dir/mixed"
equals "keys come in any order, and each of them twice" "200 20000" "$status $written"
listing 4 '?prefix=m-' | cmp -s - <(tail -n 10000 "$dir/mixed" | LC_ALL=C sort)
equals "the last one counts" 0 $?
curl -s -o "$dir/answer" -H 'Content-Type: application/x-ndjson' -d "@$dir/mixed" "localhost:$(port 4)/db/"
matches "lines sent with curl -d are refused with a hint" 'use --data-binary' "$(cat "$dir/answer")"
stop 4

# write_endlessly BYTES: sends a request that ends only when it fails; $dir/outcome has its status
# and Raftd-Written. It is sent again if there was no leader, or if the leader changed before
# anything was written.
write_endlessly() {
    rm -f "$dir/outcome"
    (
        written=0
        while [ "${written:-0}" = 0 ]; do bulk 1 -L < <(lines 1 1000000000 "$1"); done
        echo "$status $written" >"$dir/outcome"
    ) &
    writing=$!
    helpers+=("$writing")
    eventually "an endless request is being written" 60 has_value_of "$1"
}
# has_value_of BYTES: whether the first line of such a request was written.
has_value_of() {
    [ "$(curl -s -m "$patience" "localhost:$(port 1)/db/k-00000001?stale" | wc -c)" = $(($1 + 1)) ]
}
# Unless the leader has changed by itself, and the request has ended.
hands_over() {
    http POST 1 /cluster/leader -L
    [ "$status" = 200 ] || [ -e "$dir/outcome" ]
}

# ---- a change of leaders in the middle ----

write_endlessly 200
eventually "another member leads" 60 hands_over
wait "$writing"
read -r status written <"$dir/outcome"
matches "then it ends" '^50[34]$' "$status"
matches "and names the first line that was not written" "from line $((written + 1)) on: " "$(cat "$dir/answer")"
can_read() {
    curl -s -f -m "$patience" -o /dev/null "localhost:$(port 1)/db/k-00000001"
}
eventually "reads go on" 30 can_read
listing 1 '?prefix=k-' | head -n "$written" | cmp -s - <(lines 1 "$written" 200)
equals "those before it are there" 0 $?

# ---- kill -9 of all in the middle ----

write_endlessly 300
for n in 1 2 3; do kill9 $n; done
kill "$writing"
wait "$writing" 2>/dev/null
start 1
eventually "a member without the others answers" 30 look 1 /livez
id=$(curl -s -m "$patience" "localhost:$(port 1)/cluster" | grep -oE '"cluster":[0-9]+' | grep -oE '[0-9]+')
# waits_for_leader REQUEST...: whether it is refused without a leader, but not before the 5 seconds
# that each write waits.
waits_for_leader() {
    local began
    began=$(now_ms)
    "$@" && [ "$status" = 503 ] && [ $(($(now_ms) - began)) -ge 4900 ]
}
bulk_of_one() {
    bulk 1 < <(lines 1 1)
}
put_backup() {
    http PUT 1 /backup -H "If-Match: \"$id\"" -d '{"raftd_backup":1}'
}
check "and a bulk write waits for a leader" waits_for_leader bulk_of_one
check "and a backup" waits_for_leader put_backup
for n in 2 3; do start $n; done
for n in 1 2 3; do eventually "member $n is back" 30 ready $n; done
listing 1 '?prefix=k-' >"$dir/after"
changed=$(grep -c 'x\{300\}"}$' "$dir/after")
check "some of its $changed lines have outlived kill -9 of all members" [ "$changed" -gt 0 ]
head -n "$changed" "$dir/after" | cmp -s - <(lines 1 "$changed" 300)
equals "and there are no gaps between them" 0 $?
eventually "the hashes agree" 10 hashes_agree

# ---- no room ----

for n in 1 2 3; do stop $n; done
start 5 -max-db-size 16M
eventually "a member with a small store is ready" 10 ready 5
bulk 5 < <(lines 1 1000000 100)
equals "a request that does not fit is answered 507" 507 "$status"
matches "from that line on" "from line $((written + 1)) on: no space" "$answer"
check "after some that did" [ "$written" -gt 1000 ]
equals "and no other keys are there" "$written" "$(listing 5 | wc -l)"
answers DELETE 5 /db/k-00000001 204

# Such scattered keys change all pages of the store: if they do not fit together, each must fit
# alone.
start 6 -max-db-size 16M
eventually "another one is ready" 10 ready 6
bulk 6 < <(lines 1 60000 100)
equals "half of its space is used" 200 "$status"
bulk 6 < <(lines 1 60000 101 | shuf --random-source=<(noise 1000000))
matches "all keys are overwritten, or as many as fit" '^(200|507)$' "$status"
answers GET 6 /db/k-00000001 200
answers DELETE 6 /db/k-00000001 204
finish
