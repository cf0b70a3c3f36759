#!/usr/bin/env bash
# Clusters from before the upgrade window, of 0.1.0, of 0.2.0 with -secret, of 0.3.0 and of
# 0.5.0. One member is upgraded too early, and goes back. Then all are stopped, and two are
# started with this version, of which one needs a snapshot of the old store.
. "$(dirname "$0")/lib.sh"
has_release 0.5.0 || skip "the git history has no release 0.5.0"
if [ $# -eq 0 ]; then
    "$0" 0.1.0 &
    first=$!
    { "$0" 0.3.0 && "$0" 0.5.0; } &
    "$0" 0.2.0
    status=$?
    wait $! || status=$?
    wait $first || status=$?
    exit $status
fi
begin 21
build_release "$1"
new=$raftd old=$build/released/$1/raftd
if [ "$1" = 0.2.0 ]; then
    (umask 077 && openssl rand -hex 32 >"$dir/secret")
    options+=(-secret "$dir/secret")
fi

# launch N: starts it with this version, and does not wait.
launch() {
    raftd=$new start "$1" "${options[@]}"
}

says_too_old() {
    look 3 /status && [[ $body =~ cluster_too_old.*start\ all\ members\ with\ this\ version ]]
}

# Identity, term, vote, log and store.
contents_of_3() {
    (cd "$dir/node.3" && cksum raftd log/data.mdb log/journal kv/data.mdb)
}

# too_early WHAT: member 3, which is stopped, runs this version for a while.
too_early() {
    local before written
    before=$(contents_of_3)
    launch 3
    eventually "beside $1 the member says what to do" 20 says_too_old
    written=$(acked)
    eventually "the others go on" 20 more_acked_than $((written + 20))
    answers GET 3 /readyz 503
    stop 3
    equals "it has changed none of its data" "$before" "$(contents_of_3)"
}

# A store before format 6 has no key with which to mask its hash.
hides_hash() {
    local monitor
    monitor=$(printf 'm%.0s' {1..64})
    echo "monitor - sha256:$(printf %s "$monitor" | sha256sum | cut -c -64)" >"$dir/users"
    raftd=$new start 3 "${options[@]}" -users "$dir/users"
    eventually "a user without permissions gets the status" 20 \
        curl -sf -o "$dir/status" -H "Authorization: Bearer $monitor" "localhost:$(port 3)/status"
    matches "but no hash" '"map_hash":null,"map_index":0' "$(cat "$dir/status")"
    http GET 3 /metrics -H "Authorization: Bearer $monitor"
    matches "nor in the metrics" $'\nraftd_map_hash 0\n' "$body"
    stop 3
    raftd=$new start 3 "${options[@]}" -ignore-backup-auth
    eventually "it gives up the users again" 20 says_too_old
    stop 3
}

run "$old" 1
run "$old" 2 -join "localhost:$(port 1)"
run "$old" 3 -join "localhost:$(port 1)"
start_writer a 1 2
if [ "$1" = 0.2.0 ]; then
    answers POST 1 /v3/lease/grant 200 -d '{"ID":7,"TTL":3600}'
    answers POST 1 /v3/kv/put 200 -d '{"key":"bGVhc2Vk","lease":7}'
fi

# ---- too early ----

stop 3
too_early "$1"
check "its log says so, too" grep -q 'start all members with this version' "$dir/node.3.log"
matches "a new server does not join" 'release before 0.9.0' \
    "$(refusal_of "$new" 4 "$dir/node.4" -name n4 -join "localhost:$(port 1)")"
look 1 /cluster
check "and is not listed" test "${body/\"n4\"/}" = "$body"
[ "$1" != 0.3.0 ] || hides_hash
run "$old" 3

# ---- all at once ----

kill_until_missed 3
missed=$(number_of "$(leader)" log_last)
equals "the log goes on without member 3" 600 "$(put_many 1 many 1 600)"
eventually "member 1 has compacted what that misses" 20 begins_behind 1 $((missed + 1))
written=$(acked)
eventually "also on its disk, with the next writes" 20 more_acked_than $((written + 20))
kill9 1
kill9 2
stop_writers
: >"$dir/node.3.log"
launch 1
launch 3
for n in 1 3; do
    eventually "member $n is ready" 30 ready $n
    check "with the new format, although member 2 is down" shows $n '"format":8'
done
check "member 3 has got a snapshot" grep -q 'snapshot' "$dir/node.3.log"
answers PUT 3 '/db/timed?ttl=1h' 201 -L -d 1
run "$new" 2
every_acked_is_found_everywhere
eventually "all stores are equal" 10 shows "$(leader)" "$all_agree"
if [ "$1" = 0.2.0 ]; then
    answers GET 2 /db/leased 200
    answers POST 2 /v3/lease/revoke 200 -d '{"ID":7}'
    answers GET 3 /db/leased 404
fi
stop 3
check "the directory is sound" "$new" verify "$dir/node.3"
matches "and the release refuses it" 'format 8.*format [3456]' "$(refusal_of "$old" 3 "$dir/node.3")"
matches "nor can that join" '409.*upgrade the joining server' \
    "$(refusal_of "$old" 4 "$dir/old" -name n4 -join "localhost:$(port 1)")"
finish
