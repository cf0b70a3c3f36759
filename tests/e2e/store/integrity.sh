#!/usr/bin/env bash
# A disk that returns other bytes than were written (CATALOGUE A12), and stores that differ: the
# fault is found and reported, wrong data is not served, and a snapshot of the leader repairs it; at
# a follower and at the leader. The hashes are equal after each failover (C11) and after each
# installed snapshot (D8).
. "$(dirname "$0")/../lib.sh"
begin 15
corrupt_store=$build/tests/e2e/tools/corrupt_store
[ -x "$corrupt_store" ] || skip "$corrupt_store is not built"
limits=(-log-max-entries 1000 -log-max-size 4M)

hash_of() {
    look "$1" /status
    printf '%s' "$body" | grep -oE '"map_hash":"[0-9a-f]+"' | cut -d'"' -f4
}

# same_hash N...: whether these members have the same hash at the same index; without writes
# meanwhile.
same_hash() {
    local n first='' this
    for n; do
        look "$n" /status
        [[ $body =~ \"map_hash\":\"[0-9a-f]+\",\"map_index\":[0-9]+ ]] || return 1
        this=${BASH_REMATCH[0]}
        [ "${first:=$this}" = "$this" ] || return 1
    done
}

trusts() {
    look "$1" /status
    [[ $body == *'"map_trusted":true'* ]] && ready "$1"
}

listens() {
    look "$1" /livez
}

# all_agree N: whether that leader reports that all members have its hash.
all_agree() {
    look "$1" /cluster
    answer_has 0 '"map_agrees":false' && answer_has 3 '"map_agrees":true'
}

# rejoin N: starts a new member in the place of N; its name is in $name.
rejoin() {
    [ -z "${pids[$1]:-}" ] || kill9 "$1"
    curl -s -m "$patience" -L -X DELETE -o /dev/null "http://localhost:$(port "$(leader)")/cluster/members/$name"
    rm -rf "$dir/node.$1"
    start "$1" "${limits[@]}" -join "localhost:$(port "$(leader)")"
    eventually "a new member is in its place" 30 has_voters "$(port "$1")" 3
}

a_follower() {
    followers | head -n 1
}

# corrupt_follower HOW...: corrupts its store with tests/e2e/tools/corrupt_store while it is
# stopped.
corrupt_follower() {
    victim=$(a_follower)
    stop "$victim"
    check "the store of member $victim is corrupted: $*" "$corrupt_store" "$1" "$dir/node.$victim/kv" "${@:2}"
    start "$victim" "${limits[@]}"
    eventually "there is a leader" 20 has_leader
}

# disputed: whether the leader of two members reports that the other's store differs, and that there
# is no majority.
disputed() {
    look "$(leader)" /cluster
    [[ $body == *'"map_agrees":false'* ]] && cat "$dir"/node.[12].log | grep -q 'no majority has either hash'
}

refuses_read() {
    look "$1" /db/pair-3
    [[ $body == *'stores differ'*'add ?stale'* ]]
}

start_cluster 2 "${limits[@]}"

# If the stores of two voters differ there is no majority: both refuse linearizable reads, and an
# operator repairs it as raftd-recovery(7) says.
equals "writes" 20 "$(put_many 1 pair 1 20)"
corrupt_follower value pair-3 evil
eventually "there is no majority for either store" 30 disputed
for n in 1 2; do
    eventually "member $n refuses a read" 10 refuses_read $n
    for path in /db/ /history/pair-3 /readyz /readyz/data_corruption; do answers GET $n $path 503; done
    for path in '/db/pair-3?stale' '/db/?stale' '/backup?stale' /backup /livez; do answers GET $n "$path" 200; done
    answers POST $n /v3/kv/range 500 -d '{"key":"YQ=="}'
    matches "the error is etcd's, with advice" '"code":15,.*corrupt cluster.*DATA CORRUPTION' "$body"
    answers POST $n /v3/kv/range 200 -d '{"key":"YQ==","serializable":true}'
    answers POST $n /v3/kv/txn 500 -d '{"success":[{"request_put":{"key":"Yg=="}},{"request_range":{"key":"YQ=="}}]}'
    answers POST $n '/db/counter?increment=1' 503 -L
    answers POST $n /v3/kv/txn 500 -d '{"compare":[{"key":"YQ==","target":"VALUE"}],"success":[{"request_put":{"key":"Yg=="}}]}'
    answers POST $n /v3/kv/put 200 -d '{"key":"YQ=="}'
    answers POST $n /v3/kv/deleterange 200 -d '{"key":"YQ=="}'
    answers POST $n /v3/cluster/member/list 200 -d '{"linearizable":true}'
done
matches "raftctl status fails" 'only stale reads succeed.*status 3' \
    "$("$build/raftctl" -servers "localhost:$(port 1)" status; echo "status $?")"
answers PUT "$(leader)" '/db/lock?ttl=1h' 201 -d held
answers PATCH "$(leader)" /db/lock 204
equals "what differs is written again" 1 "$(put_many "$(leader)" pair 3 3)"
equals "and then another key" 1 "$(put_many "$(leader)" later 1 1)"
answers POST "$(leader)" /v3/kv/compaction 200 -d "{\"revision\":$(number_of "$(leader)" applied)}"
eventually "and the stores are equal" 20 same_hash 1 2
for n in 1 2; do
    eventually "member $n is ready again" 10 trusts $n
    answers GET $n /db/pair-3 200
done
corrupt_follower sum
eventually "the member listens" 20 listens "$victim"
eventually "again there is no majority" 30 disputed
answers GET "$victim" '/backup?stale' 503
eventually "a member with a corrupt store finds that, and gets a snapshot" 30 logged "$victim" 'the quarantined store was replaced by a snapshot'
eventually "both are the same again" 20 same_hash 1 2

start 3 "${limits[@]}" -join "localhost:$(port 1)"
eventually "member 3 is ready" 10 ready 3
eventually "all have a vote" 10 has_voters "$(port 1)" 3
equals "writes" 300 "$(put_many 1 key 1 300)"
eventually "all have the same hash" 10 same_hash 1 2 3
eventually "and the leader knows it" 20 all_agree "$(leader)"
http GET 1 /metrics
matches "the metrics have the hash" 'raftd_map_hash [0-9]+' "$body"
matches "and that the store is not quarantined" 'raftd_map_trusted 1' "$body"

# One bit of a record at a follower.
victim=$(a_follower)
stop "$victim"
check "a bit of a record is flipped" "$corrupt_store" bit "$dir/node.$victim/kv" key-7 150
start "$victim" "${limits[@]}"
eventually "it is found" 20 logged "$victim" 'ERROR.*a record is corrupt'
eventually "and repaired by a snapshot of the leader" 30 logged "$victim" 'the quarantined store was replaced by a snapshot'
eventually "it is ready again" 30 trusts "$victim"
http GET "$victim" '/db/key-7?stale'
equals "it has what was written" key-7 "$body"
eventually "all have the same hash" 10 same_hash 1 2 3

# Another value in a follower's store, with a correct checksum: only the comparison of hashes can
# find it. The leader is stopped before it can repair that, so that the answers meanwhile can be
# checked.
victim=$(a_follower)
stop "$victim"
check "a value is exchanged" "$corrupt_store" value "$dir/node.$victim/kv" key-9 evil
start "$victim" "${limits[@]}"
eventually "the leader logs that" 20 logged "$(leader)" 'ERROR.*a member.s store differs.*index=.*its-hash=.* hash='
eventually "and the member, with both hashes" 20 logged "$victim" 'ERROR.*it differs from the others.: index=[0-9]* hash=[0-9a-f]* theirs='
eventually "it is repaired" 30 logged "$victim" 'the quarantined store was replaced by a snapshot'
eventually "and ready again" 30 trusts "$victim"
http GET "$victim" '/db/key-9?stale'
equals "it has what was written" key-9 "$body"
eventually "all have the same hash" 10 same_hash 1 2 3

# The answers of a quarantined member that cannot be repaired, because the others are stopped.
victim=$(a_follower)
others=$(for n in 1 2 3; do [ "$n" = "$victim" ] || echo "$n"; done)
for n in $others; do stop "$n"; done
stop "$victim"
check "a bit of a record is flipped" "$corrupt_store" bit "$dir/node.$victim/kv" key-11 70
start "$victim" "${limits[@]}"
eventually "it is found" 20 logged "$victim" 'a record is corrupt: key=key-11'
eventually "and it listens" 20 listens "$victim"
answers GET "$victim" '/db/key-12?stale' 503
matches "the answer names the reason" 'quarantined .a record is corrupt. until' "$body"
answers GET "$victim" /db/key-12 503
answers GET "$victim" '/db/?stale' 503
answers GET "$victim" /readyz 503
matches "so does /readyz, without the key" 'quarantined: a record is corrupt$' "$body"
answers GET "$victim" /readyz/data_corruption 503
answers GET "$victim" /readyz/serializable_read 503
kill9 "$victim"
start "$victim" "${limits[@]}"
eventually "killed and started again, it listens" 20 listens "$victim"
answers GET "$victim" '/db/key-12?stale' 503
for n in $others; do start "$n" "${limits[@]}"; done
eventually "when the others are back it is repaired" 40 trusts "$victim"
answers GET "$victim" '/db/key-11?stale' 200
eventually "there is a leader" 20 has_leader
eventually "all have the same hash" 20 same_hash 1 2 3

# The leader's own store.
victim=$(leader)
for n in $(followers); do stop "$n"; done
stop "$victim"
check "the leader's value is exchanged" "$corrupt_store" value "$dir/node.$victim/kv" key-13 evil
start "$victim" "${limits[@]}"
for n in 1 2 3; do [ "$n" = "$victim" ] || start "$n" "${limits[@]}"; done
eventually "there is a leader" 20 has_leader
curl -s -m "$patience" -X POST -d "$(curl -s "localhost:$(port "$victim")/status" | grep -oE '"name":"[^"]+"' | cut -d'"' -f4)" -L "localhost:$(port "$(leader)")/cluster/leader" >/dev/null
eventually "it finds that its hash is in the minority, or is told" 30 logged "$victim" 'ERROR.*the store is quarantined.*theirs='
eventually "it is repaired" 40 trusts "$victim"
http GET "$victim" '/db/key-13?stale'
equals "it has what was written" key-13 "$body"
eventually "there is a leader" 20 has_leader
equals "writes go on" 50 "$(put_many "$(leader)" after 1 50)"
eventually "all have the same hash" 20 same_hash 1 2 3

# C11: equal hashes after each failover.
for round in 1 2 3; do
    victim=$(leader)
    kill9 "$victim"
    eventually "another leads" 20 has_leader
    equals "writes of round $round" 40 "$(put_many "$(leader)" "round-$round" 1 40)"
    start "$victim" "${limits[@]}"
    eventually "it is back" 20 ready "$victim"
    eventually "all have the same hash after failover $round" 20 same_hash 1 2 3
done

# A12: random bits of all files of one member. Each time it is repaired, or ends with one clear
# line; the other members have all data.
rounds=${FLIP_ROUNDS:-2} first_seed=${FLIP_SEED:-0}
[ -z "$short" ] || rounds=1
equals "more writes" 1500 "$(put_many "$(leader)" bulk 1 1500)"
for ((round = 1; round <= rounds; round++)); do
    eventually "there is a leader" 20 has_leader
    victim=$(a_follower)
    # After kill -9 its journal has entries that the log's tables lack.
    if [ $((round % 2)) = 0 ]; then kill9 "$victim"; else stop "$victim"; fi
    name=$(sed -n 's/^name=//p' "$dir/node.$victim/raftd")
    flipped=0
    for file in "$dir/node.$victim"/kv/data.mdb "$dir/node.$victim"/log/* "$dir/node.$victim"/raftd; do
        if [ ! -f "$file" ] || [[ $file == */lock.mdb ]]; then continue; fi
        one_in=100000
        # Half of the rounds leave the log alone, because a fault in it ends the member for good.
        [[ $file == */kv/* ]] || [ $((round % 2)) = 0 ] || continue
        flipped=$((flipped + $("$corrupt_store" flip "$file" $one_in $((first_seed + round * 7919)))))
    done
    echo "# round $round: member $victim, $flipped bits"
    outcome=
    : >"$dir/node.$victim.log"
    for _ in 1 2 3; do
        start "$victim" "${limits[@]}"
        for ((i = 0; i < 200 * slow; i++)); do
            ended "$victim" && break
            if [ "$i" -ge 60 ] && trusts "$victim" && same_hash 1 2 3; then outcome=well && break; fi
            sleep 0.1
        done
        [ -z "$outcome" ] || break
        if [ -n "${pids[$victim]:-}" ]; then break; fi
        [ "$exit_status" = 1 ] || break
    done
    if [ "$outcome" != well ] && [ -z "${pids[$victim]:-}" ] && [ "$exit_status" = 1 ] &&
        tail -n 3 "$dir/node.$victim.log" | grep -qE 'raftd: |ERROR'; then
        outcome=stopped
        echo "# it stopped: $(tail -n 1 "$dir/node.$victim.log" | cut -c1-200)"
    fi
    [ -n "$outcome" ] || tail -n 12 "$dir/node.$victim.log" | cut -c1-220 | sed 's/^/# /'
    check "round $round: it is repaired, or ended with a clear line ($outcome)" test -n "$outcome"
    # A fault in the log may be found at any later start. Then the member is replaced, as its log
    # line advises.
    if [ "$outcome" != well ] || [ $((round % 2)) = 0 ]; then rejoin "$victim"; fi
    eventually "all are the same again" 40 same_hash 1 2 3
    key=bulk-$((round * 100 % 1500 + 1))
    http GET "$(leader)" "/db/$key"
    equals "the majority has all" "$key" "$body"
done
finish
