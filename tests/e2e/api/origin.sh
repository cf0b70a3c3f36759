#!/usr/bin/env bash
# Each way to change a key leaves its user and its client's address in the history, also if the
# request reaches the leader through a follower. Each client sends from a loopback address of its
# own, which no member has.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../etcd/lib.sh"
. "$(dirname "$0")/../profiles/lib.sh"
begin 23
use_memory
add_user ann admin
add_user bob write
form_cluster http -users "$dir/users"
declare -A ips=([ann]=127.0.0.71 [bob]=127.0.0.72)

# as USER METHOD N PATH [CURL-OPTION...]
as() {
    http "$2" "$3" "$4" -4 --interface "${ips[$1]}" -u ":$(token "$1")" --location-trusted "${@:5}"
    matches "$2 ${4:0:40} succeeds" '^20' "$status"
}

lines_as() { # USER PATH LINE
    as "$1" POST 1 "$2" -H 'Content-Type: application/x-ndjson' -d "$3"
}

last_change() { # KEY
    http GET 1 "/history/$1?limit=1&keys" -u ":$(token ann)"
    body=${body%%$'\n'*}
}

# was_by USER KEY WHAT
was_by() {
    last_change "$2"
    matches "$3 has its user" "\"user\":\"$1\"" "$body"
    matches "and its client" "\"client\":\"${ips[$1]}\"" "$body"
}

has_expired() {
    last_change "$1"
    [[ $body == *'"expired"'* ]]
}

as ann PUT 1 /db/a -d 1
was_by ann a "a set"
as bob DELETE 1 /db/a
was_by bob a "a delete"
head -c 900000 /dev/zero >"$dir/large"
as ann PUT 1 /db/a --data-binary @"$dir/large"
was_by ann a "a long value"
lines_as bob /txn '{"key":"a","value":"2"}'
was_by bob a "a transaction"
lines_as ann /db/ '{"key":"a","value":"3"}'
was_by ann a "a bulk write"
as bob DELETE 1 '/db/?prefix=a'
was_by bob a "a delete by prefix"

# At least two of the members forward these.
for n in 1 2 3; do
    as ann POST $n /v3/lease/grant -d "{\"ID\":$n,\"TTL\":3600}"
    as bob POST $n /v3/kv/put -d "{\"key\":\"$(base64_of "put$n")\"}"
    was_by bob "put$n" "a Put at member $n"
    as ann POST $n /v3/kv/put -d "{\"key\":\"$(base64_of "put$n")\",\"lease\":$n}"
    as ann POST $n /v3/lease/revoke -d "{\"ID\":$n}"
    was_by ann "put$n" "a revocation there"

    # A Put of gRPC whose key is "grpc" and the number.
    printf '\0\0\0\0\7\n\5grpc%s' $n >"$dir/put"
    as bob POST $n /etcdserverpb.KV/Put --http2-prior-knowledge -H 'Content-Type: application/grpc' --data-binary @"$dir/put"
    was_by bob "grpc$n" "a Put of gRPC there"
done

as ann PUT 1 '/db/brief?ttl=1s' -d 1
eventually "a key expires" 10 has_expired brief
matches "that has a time" '"time":"2' "$body"
greps_nothing "but neither user nor client" -E '"(user|client)"' <<<"$body"

# The profile balsa writes without exchange_write. It has no path for the history, so its DATADIR is
# then opened with the profile raftd.
for n in 1 2 3; do
    stop $n
done
rm -r "$dir/node.1"
launch 1 env RAFTD="$(program raftd)" HTTP_SERVER_PORT="$(port 1)" RAFT_SERVER_PORT="$(peer_port 1)" \
    RAFT_VOLUME_DIR="$dir/node.1" RAFTD_USERS="$dir/users" "$(cd "$top" && pwd)/scripts/walkthrough/startn1.sh"
eventually "a member of that profile listens" 10 listens "$(port 1)"
as ann GET 1 '/set?key=set&value=1'
as ann GET 1 '/set?key=removed&value=1'
as bob GET 1 '/remove?key=removed'
stop 1
start 1 -users "$dir/users"
eventually "it starts with the profile raftd" 10 ready 1
was_by ann set "its set"
was_by bob removed "its removal"
finish
