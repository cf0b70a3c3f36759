#!/usr/bin/env bash
# A time of more than a minute goes on through a change of leader and a restart of all members, and
# its renewal outlasts both; a restored or recovered lease has its full time. LeaseTimeToLive shows
# it, so the test need not wait for an end: tests/sim and tests/server/test_countdowns.c do that.
. "$(dirname "$0")/../lib.sh"
begin 2
ttl=3600

# lease N CALL
lease() {
    http POST "$1" "/v3/lease/$2" -d "{\"ID\":\"7\",\"TTL\":\"$ttl\"}"
    [ "$status" = 200 ] && [[ $body =~ \"TTL\":\"([0-9]+)\" ]] && left=${BASH_REMATCH[1]}
}

# has_left N SINCE MOST: the lease has at most these seconds, and has lost no more than the time
# since SINCE, by now_ms.
has_left() {
    eventually "member $1 tells the time left" 10 lease "$1" timetolive
    check "at most $3 s are left" test "$left" -le "$3"
    check "it will not end early" test $((1000 * (left + 1))) -ge $((1000 * ttl - ($(now_ms) - $2)))
}

# passes N: lets two seconds pass, and has a write log them.
passes() {
    pause 2.1
    answers POST "$1" /db/other 200 -L -d 1
}

restart_all() {
    for n in 1 2 3; do kill9 $n; done
    for n in 1 2 3; do start $n; done
}

start_cluster 3
granted=$(now_ms)
check "a lease is granted" lease 1 grant
answers PUT 1 "/db/key?ttl=$ttl" 201 -L -d 1
tag=$(etag)

passes 1
old=$(leader)
other=$((old % 3 + 1))
kill9 "$old"
has_left $other "$granted" $((ttl - 3))
start "$old"

passes $other
restart_all
has_left 1 "$granted" $((ttl - 5))
curl -s -m "$patience" -o "$dir/backup" "localhost:$(port 1)/backup"

# ---- renewals ----

# revision N: the store's
revision() {
    http POST "$1" /v3/kv/range -d '{"key":"a2V5"}'
    [[ $body =~ \"revision\":\"([0-9]+)\" ]] && echo "${BASH_REMATCH[1]}"
}

before=$(revision 1)
applied=$(applied_of "$(leader)")
answers PATCH 2 /db/key 204 -L -H "If-Match: \"$tag\""
equals "the ETag stays" "$tag" "$(etag)"
check "the renewal has an entry" test "$(applied_of "$(leader)")" -gt "$applied"
answers PATCH 2 /db/key 412 -L -H "If-Match: \"$((tag - 1))\""
renewed=$(now_ms)
check "a follower takes the renewal of the lease" lease "$(followers | head -n 1)" keepalive
equals "it tells the full time" $ttl "$left"
equals "the store's revision stays" "$before" "$(revision 1)"
restart_all
has_left 2 "$renewed" $ttl
equals "the key is as it was written" "{\"key\":\"key\",\"etag\":$tag,\"ttl\":$ttl,\"value\":\"1\"}" "$(listing 2 key)"

# ---- a backup, or the data of one member, may lack a renewal ----

passes 1
restored=$(now_ms)
put_backup "$(leader)" "$dir/backup"
equals "the cluster takes the backup" 200 "$status"
restart_all
has_left 3 "$restored" $ttl

passes 1
lone=$(leader)
for n in 1 2 3; do stop $n; done
check "raftd restore makes member 4" "$raftd" restore "$dir/backup" "$dir/node.4"
check "raftd recover makes member $lone a cluster" "$raftd" recover -force-new-cluster "$dir/node.$lone"
for n in 4 "$lone"; do
    started=$(now_ms)
    start "$n"
    has_left "$n" "$started" $ttl
    stop "$n"
    check "the directory of member $n is sound" "$raftd" verify "$dir/node.$n"
done
finish
