#!/usr/bin/env bash
# Twelve attacks by hostile clients on the ports for clients and for members. Each gets the right
# answer, the members keep contact, the leader stays, and clients are served as soon as the attack
# is over (CATALOGUE H2 to H11). The election timeout is long, so that a busy machine causes no
# leader change either.
. "$(dirname "$0")/../lib.sh"
begin 25
attack=$build/tests/e2e/tools/attack
[ -x "$attack" ] || skip "$attack is not built"

election=10000
seconds=1.5
(umask 077 && echo 0123456789-hostile >"$dir/secret")
admin_port() {
    echo $((base + 10 + $1))
}
for n in 1 2 3; do
    join=()
    [ $n = 1 ] || join=(-join "localhost:$(port 1)")
    start $n -election-timeout $election -secret "$dir/secret" -admin "$(admin_port $n)" "${join[@]}"
    eventually "member $n is ready" 30 ready $n
done
eventually "all have a vote" 30 has_voters "$(port 1)" 3
lead=$(leader)
term=$(term_of "$lead")
mapfile -t others < <(followers)

# contact: the longest time since the leader last heard from a follower, in ms.
contact() {
    curl -s -m "$patience" "localhost:$(admin_port "$lead")/cluster" | grep -oE '"last_contact_ms": *[0-9]+' | grep -oE '[0-9]+$' |
        sort -n | tail -n 1
}
: >"$dir/contacts"
sample_while() { # PID: until that process has ended
    while runs "$1"; do
        contact >>"$dir/contacts"
        sleep 0.02
    done
}
term_at_admin() {
    curl -s -m "$patience" "localhost:$(admin_port "$1")/status" | grep -oE '"term": *[0-9]+' | grep -oE '[0-9]+$'
}
still_leads() { # WHAT
    equals "$1: the leader stays" "$term" "$(term_at_admin "$lead")"
    check "$1: then clients are served" write_until after "$1" "$lead"
}
# under WHAT PORT ARGUMENT...: runs that attack during the following checks.
under() {
    local what=$1 at=$2 pid
    shift 2
    "$attack" "$at" $seconds "$@" >"$dir/attack.out" &
    pid=$!
    helpers+=("$pid")
    sample_while "$pid"
    check "$what ($(cat "$dir/attack.out") connections)" [ "$(cat "$dir/attack.out")" -gt 0 ]
    still_leads "$what"
}
# raw WHAT STATUSES TEXT: the statuses with which the leader answers these bytes.
raw() {
    matches "$1 answers $2" "^($2)\$" "$(printf '%b' "$3" | "$attack" "$(port "$lead")" 30 ask)"
}

# ---- clients ----

head -c 200000 /dev/zero | tr '\0' v >"$dir/large"
answers PUT "$lead" /db/large 201 --data-binary "@$dir/large"
client=$(port "$lead")
# Thousands of silent connections, which nobody has to wait for. They come while the member stands
# still, as on a busy machine.
kill -STOP "${pids[$lead]}"
"$attack" "$client" 600 crowd 4000 '' >"$dir/attack.out" &
crowd=$!
helpers+=("$crowd")
sleep 1.5
kill -CONT "${pids[$lead]}"
are_open() {
    contact >>"$dir/contacts"
    [ "$(curl -s -m "$patience" "localhost:$(admin_port "$lead")/metrics" | sed -n 's/^raftd_http_clients //p')" -gt 4000 ]
}
is_served() {
    contact >>"$dir/contacts"
    [ "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' "localhost:$client/livez")" = 200 ]
}
eventually "4000 silent connections are open" 60 are_open
check "and a client that sends a request is served" is_served
kill -TERM "$crowd" 2>/dev/null
still_leads "thousands of connections"
under "slow headers" "$client" crowd 500 'GET /livez HTTP/1.1\r\nHost: x\r\nX: ' y
under "slow bodies" "$client" crowd 500 'PUT /db/slow HTTP/1.1\r\nHost: x\r\nContent-Length: 1000\r\n\r\n' y
under "readers that do not read" "$client" crowd 500 'GET /db/large HTTP/1.1\r\nHost: x\r\n\r\n'

next='GET /livez HTTP/1.1\r\nHost: x\r\n\r\n' # a second request that nobody may take for one
put='PUT /db/smuggled HTTP/1.1\r\nHost: x\r\n'
raw "a length and chunks" '400 end' "${put}Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n$next"
raw "two lengths" '400 end' "${put}Content-Length: 0\r\nContent-Length: 34\r\n\r\n$next"
raw "a folded line" '400 end' "${put}X: a\r\n b\r\nContent-Length: 34\r\n\r\n$next"
raw "a length that is none" '400 end' "${put}Content-Length: 5xyz\r\n\r\nabcde$next"
raw "a blank before the colon" '400 end' "${put}Content-Length : 34\r\n\r\n$next"
raw "lines without CR" '400 end' "PUT /db/smuggled HTTP/1.1\nHost: x\n\n$next"
raw "no Host" '400 end' "GET /db/smuggled HTTP/1.1\r\n\r\n$next"
raw "65 headers" '431 end' "${put}$(printf 'X-%d: y\\r\\n' $(seq 63))Content-Length: 34\r\n\r\n$next"
raw "a line of 100 KB" '(400|414|431) end|end' "GET /db/$(head -c 100000 /dev/zero | tr '\0' k) HTTP/1.1\r\nHost: x\r\n\r\n"
raw "a value beyond all bounds" '413 end' "${put}Content-Length: 999999999999\r\n\r\n"
raw "a page of another site" '403 end' "${put}Sec-Fetch-Site: cross-site\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
raw "another server's URI" '421 end' "GET http://elsewhere:1/livez HTTP/1.1\r\nHost: x\r\n\r\n"
raw "no path at all" '204 open' "OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n"
answers GET "$lead" /db/smuggled 404

keys=(.. %00 a%2Fb a//b a/./b %FF k. a%5Cb)
for key in "${keys[@]}" "$(head -c 4096 /dev/zero | tr '\0' k)"; do
    answers PUT "$lead" "/db/$key" 201 --data-binary "is ${key:0:9}"
done
for key in "${keys[@]}"; do
    http GET "$lead" "/db/$key"
    equals "key $key has its value" "is $key" "$body"
done
answers PUT "$lead" "/db/$(head -c 4097 /dev/zero | tr '\0' k)" 414 -d v
answers PUT "$lead" /db/%zz 400 -d v
still_leads "odd requests and keys"

# ---- members ----

peer=$(peer_port "$lead")
under "nonsense at the port for members" "$peer" storm

# While many connections with half a hello fill the leader's accept queue, a follower that was
# killed comes back.
back=${others[0]}
kill9 "$back"
"$attack" "$peer" 60 crowd 1500 'RFD1\x01' >"$dir/attack.out" &
crowd=$!
helpers+=("$crowd")
queue_is_full() {
    [ "$(find "/proc/${pids[$lead]}/fd" -mindepth 1 2>/dev/null | wc -l)" -gt 250 ]
}
eventually "many connections fill the accept queue" 30 queue_is_full
sleep 1
start "$back" -election-timeout $election -secret "$dir/secret" -admin "$(admin_port "$back")"
acknowledged_by_all() {
    local lags
    lags=$(curl -s -m "$patience" "localhost:$(admin_port "$lead")/cluster" | grep -oE '"lag": *[0-9]+' | grep -oE '[0-9]+$')
    [ "$(grep -c . <<<"$lags")" -ge 2 ] && ! grep -q '[1-9]' <<<"$lags"
}
eventually "a member returns although the accept queue is full" 40 ready "$back"
check "it gets what is written" write_until crowd passed "$lead"
eventually "and acknowledges the entries" 40 acknowledged_by_all
kill -TERM "$crowd" 2>/dev/null
still_leads "a full accept queue"

# An attacker that knows all ids, but not the secret.
http GET "$lead" /cluster
cluster=$(number cluster)
id_of() {
    curl -s "localhost:$(admin_port "$1")/status" | grep -oE '"id": *[0-9]+' | grep -oE '[0-9]+$'
}
matches "a forged greeting is refused" '-secret' \
    "$("$attack" "$peer" 30 forge "$cluster" "$(id_of "${others[1]}")" "$(id_of "$lead")")"
still_leads "a forgery"

# Without a secret any client can send messages as a member, but an absurd term is refused.
start 4 -election-timeout $election
eventually "member 4 is ready" 30 ready 4
http GET 4 /status
own_term=$(number term)
matches "another cluster's member is refused" 'not cluster' "$("$attack" "$(peer_port 4)" 30 forge 5 6 "$(number id)")"
http GET 4 /status
matches "a hello of a client without a secret is accepted" 'let in' "$("$attack" "$(peer_port 4)" 30 forge "$(number cluster)" 6 "$(number id)")"
eventually "and the log reports its absurd term" 30 grep -q 'term beyond reason' "$dir/node.4.log"
equals "the term stays" "$own_term" "$(term_of 4)"
answers PUT 4 /db/after 201 -d v

# In the end: the 99th percentile of the time since the leader last heard from a follower.
p99=$(sort -n "$dir/contacts" | awk '{ v[NR] = $1 } END { print v[int((NR * 99 + 99) / 100)] }')
check "followers were heard within half an election timeout, p99 of $(wc -l <"$dir/contacts") looks: $p99 ms" \
    [ "${p99:-$election}" -lt $((election / 2)) ]
finish
