#!/usr/bin/env bash
# The port of -metrics gives out no key, and a client that is refused shows in top without filling
# the log.
. "$(dirname "$0")/../etcd/lib.sh"
begin 4
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"

issue admin ca
start 1 -secret secret "${with_certificates[@]}" -metrics "127.0.0.1:$(port 2)"

# ---- -metrics ----

eventually "-metrics answers /readyz without TLS and certificate" 10 ready 2
answers GET 2 /livez 200
answers GET 2 /health 200
matches "which is etcd's" '"health":"true"' "$body"
answers GET 2 /metrics 200
matches "which has the names of both APIs" 'raftd_has_leader 1.*etcd_server_has_leader 1' "$body"
for path in / /db/ /db/k /backup /status /cluster /activity /leader /ui /version; do
    answers GET 2 "$path" 404
done
answers POST 2 /v3/kv/range 404 -d '{"key":"aw=="}'
equals "nor is gRPC spoken" 000 \
    "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' --http2-prior-knowledge "http://localhost:$(port 2)/metrics")"
answers GET 1 /metrics 400
matches "the port for clients keeps its TLS" 'requires TLS' "$body"
for wrong in 2381 :2381 https://localhost:2381; do
    matches "-metrics $wrong is refused" 'must be ADDR:PORT' "$("$raftd" -check -metrics "$wrong" new 2>&1)"
done
matches "so is a port of another option" 'port of its own' "$("$raftd" -check -metrics '*:4001' new 2>&1)"
matches "etcd's option leads to it" 'calls it -metrics' "$("$raftd" --listen-metrics-urls=http://a:1 new 2>&1)"

gets 404 'use API v3; Patroni: etcd3' - GET 1 /v2/machines

# ---- a client that is refused ----

total() { # FIELD
    as admin GET 1 /activity
    grep -o '"total":{[^}]*' <<<"$body" | grep -o "\"$1\":[0-9]*" | cut -d: -f2
}

# flood PATH [CURL-OPTION...]: 200 requests without a certificate.
flood() {
    curl -s -m "$patience" --cacert ca.crt "${@:2}" "https://localhost:$(port 1)$1?[1-200]" >/dev/null
}

before=$(total refused) failed=$(total failed)
gets 404 '' admin GET 1 /db/missing
check "a missing key is no refusal" [ "$(total refused)" -le "$before" ]
SECONDS=0
flood /db/k
check "a request without a permission is one" [ "$(total refused)" -ge $((before + 150)) ]
flood /v3/kv/range -d '{"key":"aw=="}'
check "also in etcd's API" [ "$(total refused)" -ge $((before + 300)) ]
check "none of them has failed for a reason in the cluster" [ "$(total failed)" -le "$failed" ]
periods=$((SECONDS / 5 + 2))
stop 1
lines=$(grep -c 'request refused' node.1.log)
check "at most 20 refusals of each API in 5 s have a line ($lines)" [ "$lines" -le $((2 * 20 * periods)) ]
equals "the others are counted" 400 \
    "$(awk -F= -v sum="$lines" '/refused requests left out of the log/ { sum += $NF } END { print sum }' node.1.log)"

# ---- -metrics of a member that admits every client ----

hash_at() { # N
    http GET "$1" /metrics
    grep '^raftd_map_hash' <<<"$body" | xargs
}

hides_hash() {
    local shown hidden
    shown=$(hash_at 3) hidden=$(hash_at 4)
    [[ $hidden != *'_index 0' && ${shown#*_index} == "${hidden#*_index}" && $shown != "$hidden" ]]
}

start 3 -metrics "127.0.0.1:$(port 4)"
eventually "the hash of the store is hidden there, too" 10 hides_hash
finish
