#!/usr/bin/env bash
# Upgrades that involve release 0.2.0, two clusters at the same time. "three": members of three
# releases go over to format 4, the highest that all take. "two": a cluster of 0.2.0 goes over to
# format 6 under load, after which the history names the clients.
. "$(dirname "$0")/lib.sh"
has_release 0.2.0 || skip "the history of git has no release 0.2.0 here"
if [ $# -eq 0 ]; then
    "$0" three &
    "$0" two
    status=$?
    wait $! || exit
    exit $status
fi
begin 22
build_release 0.2.0
first=$build/released/0.1.0/raftd second=$build/released/0.2.0/raftd new=$raftd
long_key=$(printf 'k%.0s' {1..481})
like_lease=$(printf '%%FF%.0s' {1..480})%01%00%00%00%00%00%00%00 # the key of lease 1 in format 4
# An old member with this option does not take over, as it might on a busy machine.
patient=(-election-timeout 10000)

# etcd_put N KEY
etcd_put() {
    http POST "$1" /v3/kv/put -d "{\"key\":\"$(printf %s "$2" | base64 -w0)\",\"value\":\"MQ==\"}"
}

# long_keys WHAT PATTERN: each way to write a long key at member 1 gets such a status and body.
long_keys() {
    http PUT 1 "/db/put/$long_key" -L -d 1
    matches "a long key $1" "$2" "$status $body"
    post_lines 1 /txn "{\"key\":\"txn/$long_key\",\"value\":\"1\"}"
    matches "a transaction with one $1" "$2" "$status $body"
    post_lines 1 /db/ "{\"key\":\"bulk/$long_key\",\"value\":\"1\"}"
    matches "a bulk write with one $1" "$2" "$status $body"
}

# activity_has N PATTERN
activity_has() {
    look "$1" /activity && [[ $body =~ $2 ]]
}

three_releases() {
    build_release 0.1.0
    run "$first" 1
    run "$first" 2 -join "localhost:$(port 1)"
    run "$first" 3 -join "localhost:$(port 1)"
    start_writer a 1 2 3
    run "$new" 1
    run "$second" 2
    eventually "the newest member leads" 10 lead 1
    run "$second" 2 "${patient[@]}"
    run "$first" 3 "${patient[@]}"
    eventually "a time to live waits for the oldest member alone" 10 \
        refuses '/db/k?ttl=1h' 'format 4.* remove n3$'
    long_keys "waits for both old members" '^503 .*format 5.* remove n2, n3$'
    eventually "the activity names both old members as such" 10 activity_has 1 '("state":"older_release".*){2}'
    eventually "three releases have the same store" 10 shows 1 "$all_agree"

    run "$new" 3
    for n in 1 2 3; do
        eventually "member $n goes over to format 4" 70 shows "$n" '"format":4'
    done
    check "format 5 waits for the member of 0.2.0" shows 1 '"name":"n2"[^}]*"delays_format":true'
    answers PUT 1 '/db/k?ttl=1h' 201 -L -d 1
    long_keys "still waits" '^503 .*format 5.* remove n2$'
    stop 3
    matches "0.1.0 refuses the directory" 'format 4.*format 3' "$(refusal_of "$first" 3 "$dir/node.3")"
    run "$second" 3
    eventually "0.2.0 takes it, with the same store" 10 leader_shows "$all_agree"
}

# refuses PATH PATTERN: whether member 1 answers a PUT with 503 and such a text.
refuses() {
    http PUT 1 "$1" -L -d 1
    [ "$status" = 503 ] && [[ $body =~ $2 ]]
}

two_releases() {
    local began request
    run "$second" 1
    run "$second" 2 -join "localhost:$(port 1)"
    run "$second" 3 -join "localhost:$(port 1)"
    start_writer a 1 2 3
    run "$new" 2
    eventually "an old member leads" 10 lead 3
    etcd_put 2 to-old
    equals "a new member forwards to an old leader" 200 "$status"
    eventually "but sends it no long key" 10 refuses_at_follower

    run "$new" 1
    eventually "an upgraded member leads" 10 lead 1
    run "$second" 3 "${patient[@]}"
    etcd_put 3 to-new
    equals "an old member forwards to a new leader" 200 "$status"
    answers PUT 1 '/db/timed?ttl=1h' 201 -L -d 1
    long_keys "waits for the old member" '^503 .*format 5.*480 bytes.* remove n3$'
    http POST 1 /v3/lease/grant -d '{"ID":1,"TTL":3600}'
    equals "a lease is granted" 200 "$status"
    answers GET 1 "/db/$like_lease" 404
    answers DELETE 1 "/db/$like_lease" 503 -L
    etcd_put 2 "$long_key"
    matches "and so does one of etcd's API" '^503 .*format 5' "$status $body"
    for request in 'GET /db/timed?at=5' 'GET /db/?at=5' 'GET /history/timed' 'POST /undo?revision=5'; do
        http "${request% *}" 2 "${request#* }" -L
        matches "and $request" '^503 .*format 5' "$status $body"
    done
    equals "backups have the format of the release" 3 "$(dump_format 1)"
    check "raftd restore takes one" "$new" restore "$dir/body" "$dir/node.6"
    raftd=$new start 6
    eventually "and it starts" 10 ready 6
    check "its cluster has format 6 at once" shows 6 '"format":6'
    stop 6
    stop 1
    cp -a "$dir/node.1" "$dir/node.7"
    check "raftd recover takes a directory of format 4" "$new" recover -force-new-cluster "$dir/node.7"
    raftd=$new start 7
    run "$second" 1
    eventually "the leader that went back has the same store" 10 leader_shows "$all_agree"

    run "$new" 1
    began=$SECONDS
    run "$new" 3
    for n in 1 2 3; do
        eventually "member $n goes over to format 6" 70 shows "$n" '"format":6'
    done
    check "not within a minute" test $((SECONDS - began)) -ge 60
    eventually "so does the recovered cluster" 70 shows 7 '"format":6'
    stop 7
    equals "backups have the new format" 4 "$(dump_format 2)"
    long_keys "succeeds" '^20[01] '
    http PUT 1 /db/timed -L -d 2
    answers GET 2 /history/timed 200
    matches "the history has the client" '"client":"(127.0.0.1|::1)"' "$body"
    equals "and no change of before" 1 "$(grep -c . <<<"$body")"

    stop 3
    matches "0.2.0 refuses the directory" 'format 6.*format 4' "$(refusal_of "$second" 3 "$dir/node.3")"
    run "$new" 3
    matches "and cannot join" '409.*upgrade the server' \
        "$(refusal_of "$second" 4 "$dir/old" -name n4 -join "localhost:$(port 1)")"
    eventually "all stores are equal" 10 leader_shows "$all_agree"
}

refuses_at_follower() {
    http PUT 2 "/db/$long_key" -d 1
    [ "$status" = 503 ] && [[ $body =~ format\ 5.*remove\ n3$ ]]
}

# Of the members 1 to 3: the recovered cluster has a leader, too.
leader_shows() {
    local n
    for n in 1 2 3; do
        leads "$(port "$n")" && shows "$n" "$1" && return 0
    done
    return 1
}

"$1_releases"
stop_writers
every_acked_is_found_everywhere
finish
