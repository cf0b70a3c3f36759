#!/usr/bin/env bash
# A follower forwards HTTP writes on request: responses, users, limits, the audit log, large bodies,
# and a leader that hangs or is missing.
. "$(dirname "$0")/../lib.sh"
begin 39
use_memory
cd "$dir" || exit 1

(umask 077 && echo the-secret-of-the-cluster >secret)
token=
forwarded() { # METHOD PATH STATUS [CURL-OPTION...]
    answers "$1" 2 "$2" "$3" -H 'Raftd-Forward: 1' ${token:+-u ":$token"} --interface 127.0.0.9 "${@:4}"
}
repeated_headers() { cut -d: -f1 headers | sort | uniq -d; }
new_token() { sed -n 's/.*"token": *"\([0-9a-f]*\)".*/\1/p' <<<"$body"; }
lines=(-H 'Content-Type: application/x-ndjson')

export RAFTD_SECRET=secret RAFTD_ELECTION_TIMEOUT=$((500 * slow))
start 1 -audit-log audit.1
eventually "member 1 is ready" 10 ready 1
start 2 -join "localhost:$(port 1)" -audit-log audit.2 -cors http://app.example
start 3 -join "localhost:$(port 1)" -forward
eventually "member 2 is ready" 10 ready 2
eventually "member 3 is ready" 10 ready 3

# ---- the leader's responses ----

answers PUT 2 /db/k 307 -d v
answers PUT 2 /db/k 400 -d v -H 'Raftd-Forward: perhaps'
answers PUT 3 /db/k 201 -d 'by the option'
forwarded PUT '/db/k?ttl=1h' 204 -d 'by the header' -H "If-Match: \"$(etag)\"" -H 'Origin: http://app.example'
equals "the follower adds its CORS headers" http://app.example "$(header Access-Control-Allow-Origin)"
prints_nothing "no header is repeated" repeated_headers
lacks_header "the connection stays open" Connection
check "the forwarded value is stored" test_value 1 k 'by the header'
forwarded PUT /db/k 412 -H 'If-None-Match: *' -H 'Accept: application/json'
matches "an error has the requested format" '"error":"condition_failed"' "$body"
forwarded PATCH /db/k 204
forwarded GET /ttl/k 200
forwarded HEAD /ttl/k 200
lacks_header "the connection stays open after a forwarded HEAD" Connection
forwarded PUT '/db/k?unknown' 400
for version in --http1.0 --http1.1; do
    forwarded POST /txn 412 -d '{"key":"k","etag":0}' $version
    matches "a streamed response arrives with $version" '^\{"key":"k".*"by the header"\}$' "$body"
done
lacks_header "a streamed response keeps the connection, too" Connection
forwarded POST /db/k 200 -d permanent
forwarded DELETE '/db/?prefix=k' 200
forwarded POST "/undo?revision=$(number revision)" 200
check "the undo has restored the key" test_value 1 k permanent
forwarded DELETE /cluster/members/absent 307

# ---- bodies ----

exec {stalled}<>"/dev/tcp/127.0.0.1/$(port 3)"
printf '%s\r\n' 'PUT /db/slow HTTP/1.1' 'Host: localhost' 'Transfer-Encoding: chunked' 'Expect: 100-continue' '' >&"$stalled"
read -r -t "$patience" -u "$stalled" _
equals "a chunked body claims memory only as it arrives" 0 "$(metric_of 3 raftd_request_memory_bytes)"
exec {stalled}>&-
noise 1500000 >value
forwarded PUT /db/large 201 -T - <value
answers GET 1 /db/large 200
check "a chunked body arrives whole" cmp value body
seq -f "{\"key\":\"bulk/%g\",\"value\":\"$(printf %010000d 0)\"}" 500 >bulk
forwarded POST /db/ 200 "${lines[@]}" --data-binary @bulk
equals "a body may exceed the limit of the etcd API" 500 "$(header Raftd-Written)"
forwarded PUT /db/large 413 -T bulk
truncate -s 65M huge
forwarded POST /txn 413 -T huge
matches "a body above the limit gets advice" 'send this to the leader' "$body"

# ---- -forward redirects what is too large to forward ----

# White space makes the body large, although the change is small.
for n in {1..65}; do
    printf '{"key":"padded/%d",%1048576s"value":"v"}\n' "$n" ''
done >padded
for path in /txn /db/; do
    http POST 3 $path -L "${lines[@]}" --data-binary @padded
    equals "curl -L posts 65 MiB to $path despite -forward" 200 "$status"
done
http POST 3 /txn -L -H 'Transfer-Encoding: chunked' -T padded
equals "curl -L posts 65 MiB in chunks despite -forward" 200 "$status"
http PUT 3 /backup -H "If-Match: \"$(cluster_id 1)\"" -T huge
equals "a restore of 65 MiB is redirected despite -forward" 307 "$status"
http POST 3 /txn -H 'Raftd-Forward: 1' -T huge
equals "a client that asks to forward 65 MiB is not redirected" 413 "$status"
rm padded

check "18 large values are written" curl -sf -X PUT --data-binary @value "localhost:$(port 1)/db/long/[1-18]"
seq -f '{"key":"long/%g","etag":0}' 18 >conditions
for version in --http1.0 --http1.1; do
    equals "a 412 of 36 MB arrives whole with $version despite -forward" 18 \
        "$(curl -sL $version --data-binary @conditions "localhost:$(port 3)/txn" | wc -l)"
done
forwarded DELETE '/db/?prefix=long/' 200
equals "an undo's diff that reaches its limit is forwarded whole" '}]}' \
    "$(curl -s -X POST "localhost:$(port 3)/undo?revision=$(number revision)&dry-run&diff" | tail -c 4)"

# JSON needs six bytes for each control character. The first key almost fills the diff.
put_escaped() { # CHARACTER
    for size in 1390000 1500000; do
        head -c $size /dev/zero | tr '\0' "$1" >escaped
        answers POST 1 /db/escaped/$size 200 --data-binary @escaped
    done
}
put_escaped '\1'
before=$(etag)
put_escaped '\2'
http POST 3 "/undo?prefix=escaped/&to=$before&dry-run&diff"
equals "an undo's diff of 35 MB is redirected despite -forward" 307 "$status"

# ---- transfers of leadership only delay writes ----

writers=()
for n in 1 2 3; do
    while [ ! -e transferred ]; do
        curl -s -m "$patience" -H 'Raftd-Forward: 1' -w '%{http_code}\n' -d v "localhost:$(port $n)/db/t[1-50]"
    done >"statuses.$n" &
    writers+=($!)
    eventually "member $n takes writes" 10 has_lines "statuses.$n" 1
done
for n in 3 2 1; do
    http GET $n /livez
    forwarded POST /cluster/leader 200 -d "{\"name\":\"$(header Raftd-Node)\"}"
done
touch transferred
wait "${writers[@]}"
equals "no write fails during the transfers" 200 "$(sort -u statuses.*)"

# ---- users ----

forwarded POST /users/add 200 -d '{"name":"ops","rights":["admin"]}'
ops=$(new_token)
forwarded POST /users/add 200 -d '{"name":"web","rights":["write:app/"]}'
web=$(new_token)
token=$ops
forwarded POST /users/checks 200 -d '{"on":true}'
token='' forwarded PUT /db/app/k 401
token=$web forwarded PUT /db/app/k 201
token=$web forwarded PUT /db/other 403
forwarded GET /history/app/k 200
matches "the history has the user and the client" '"user":"web","client":"127.0.0.9"' "$body"
eventually "the leader audits the denial" 10 grep -q 'denied.*"web".*127.0.0.9.*other' audit.1
equals "the follower does not audit it again" 0 "$(grep -c 'denied.*other' audit.2)"
forwarded POST /users/limit 200 -d '{"name":"web","write_bytes":1024}'
answers PUT 1 /db/app/k 204 -u ":$web" -T value
token=$web forwarded PUT /db/app/k 429 -T value

# ---- 504 means unknown, and 503 not applied ----

kill -STOP "${pids[1]}"
eventually "the leader is paused" 10 is_paused 1
forwarded PUT /db/unknown 504
matches "a forwarded 504 has Raftd-Reason" 'of 3 voters can be reached' "$(header Raftd-Reason)"
kill9 1
kill9 3
eventually "member 2 has no leader" 10 eval '! ready 2'
misses_both() { http PUT 2 /db/refused -u ":$token"; [[ $(header Raftd-Reason) = "1 of 3 "* ]]; }
eventually "member 2 misses both other voters" 10 misses_both
forwarded PUT /db/refused 503 -H 'Accept: application/json'
matches "a forwarded 503 has Raftd-Reason" 'of 3 voters can be reached' "$(header Raftd-Reason)"
matches "a forwarded 503 lists the unreachable voters" '"error":"no_leader".*"unreachable":\[\{' "$body"
start 1
forwarded GET /db/refused 404 --retry "$patience"
finish
