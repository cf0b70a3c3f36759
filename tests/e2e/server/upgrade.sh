#!/usr/bin/env bash
# A rolling upgrade from release 0.3.0 under load, in which one member goes back, and the format
# upgrade from format 5 to 6. Until then no revision is bumped, and a user without permissions gets
# no hash.
. "$(dirname "$0")/lib.sh"
has_release 0.3.0 || skip "the history of git has no release 0.3.0 here"
begin 23
build_release 0.3.0
new=$raftd old=$build/released/0.3.0/raftd
# An old member with this option does not take over, as it might on a busy machine.
patient=(-election-timeout 10000)
monitor=$(printf 'm%.0s' {1..64})
echo "monitor - sha256:$(printf %s "$monitor" | sha256sum | cut -c -64)" >"$dir/users"

run "$new" 5
answers PUT 5 /db/foreign 201 -d 1
equals "a backup has the format of the release" 4 "$(dump_format 5)"
cp "$dir/body" "$dir/foreign"
stop 5
check "which restores it" "$old" restore "$dir/foreign" "$dir/back"

# ---- one member with users ----

as_monitor() {
    http "$1" 6 "$2" -H "Authorization: Bearer $monitor" "${@:3}"
}
run "$old" 6 -users "$dir/users"
run "$new" 6 -users "$dir/users"
as_monitor GET /status
matches "without a key the hash is unknown to a user without rights" '"map_hash":null,"map_index":0' "$body"
as_monitor GET /metrics
matches "also in the metrics" $'\nraftd_map_hash 0\n' "$body"
for call in hash hashkv; do
    as_monitor POST "/v3/maintenance/$call" -d '{}'
    matches "and $call waits" '^503 .*format 6' "$status $body"
done

# ---- three members ----

# Of the members 1 to 3: member 6 leads, too.
leader_shows() {
    local n
    for n in 1 2 3; do
        leads "$(port "$n")" && shows "$n" "$1" && return 0
    done
    return 1
}

role_waits() { # N
    http POST "$1" /v3/auth/role/add -d '{"name":"a"}'
    [[ "$status $body" == '503 '*'format 6'* ]]
}

run "$old" 1
run "$old" 2 -join "localhost:$(port 1)"
run "$old" 3 -join "localhost:$(port 1)"
answers PUT 1 /db/watched 201 -L -d before
before=$(etag)
start_writer a 1 2 3
run "$new" 1
eventually "a role of etcd waits for the format upgrade, whoever leads" 10 role_waits 1
run "$new" 2
eventually "an upgraded member leads" 10 lead 1
run "$old" 3 "${patient[@]}"
put_backup 1 "$dir/foreign"
matches "another cluster's backup waits for the old member" '^503 .*format 6.* remove n3$' "$status $body"
answers PUT 1 /db/watched 204 -L -d mistake
answers POST 1 "/undo?prefix=watched&prefix=other&to=$before" 503
matches "so does an undo of two prefixes" 'format 6.* remove n3$' "$body"
answers POST 1 "/undo?prefix=watched&to=$before" 200
matches "but not that of one" '"restored":1,' "$body"
before=$(number revision)
http POST 1 /users/add -d '{"name":"web"}'
matches "a new user waits, too" '^503 .*format 6.* remove n3$' "$status $body"
post_lines 1 /txn < <(seq -f '{"key":"many%g","value":"v"}' 16385)
matches "and a transaction of more steps than the release takes" '^503 .*format 6' "$status $body"
post_lines 1 "/txn?prefix=many&seen=$before" '{"key":"many","value":"v"}'
matches "and one with a condition on a prefix" '^503 .*format 6' "$status $body"
post_lines 1 /txn < <(seq -f "{\"key\":\"many%g\",\"value\":\"$monitor$monitor\"}" 16384)
equals "the most that it takes go to it in one frame, although they have more than 2 MiB" 200 "$status"
eventually "both releases have the same store" 10 leader_shows "$all_agree"
run "$old" 2 "${patient[@]}"
eventually "and so has a member that went back" 10 leader_shows "$all_agree"
run "$new" 2
run "$new" 3
curl -sN "localhost:$(port 2)/db/?watch&prefix=watched&since=$before" -o "$dir/watch" &
helpers+=($!)
for n in 1 2 3; do
    eventually "member $n goes over to format 6" 70 shows $n '"format":6'
done
check "a key is written" write_until watched after 1
eventually "a watch goes on over the format upgrade" 10 grep -qs '"value":"after"' "$dir/watch"
answers GET 3 "/db/watched?at=$before" 200
equals "and the history stays" before "$body"
stop_writers
stop 3
matches "the release refuses the directory" 'format 6.*format 5' "$(refusal_of "$old" 3 "$dir/node.3")"
run "$new" 3
matches "and cannot join" '409.*upgrade the joining server' \
    "$(refusal_of "$old" 4 "$dir/old" -name n4 -join "localhost:$(port 1)")"

has_hash() {
    as_monitor POST /v3/maintenance/hashkv -d '{}'
    [ "$status" = 200 ]
}
eventually "with the format upgrade the user without permissions gets a hash" 70 has_hash
stop 6
every_acked_is_found_everywhere
put_backup 1 "$dir/foreign"
equals "the other cluster's backup is restored" 200 "$status"
check "with a revision bump" test "$(number index)" -gt $((10 ** 12))
eventually "all stores are equal" 10 leader_shows "$all_agree"
finish
