#!/usr/bin/env bash
# A rolling upgrade from release 0.6.0 under load, in which one member goes back, and the format
# upgrade from format 7 to 8. Until then every feature of that release works.
. "$(dirname "$0")/lib.sh"
has_release 0.6.0 || skip "the git history has no release 0.6.0"
begin 23
build_release 0.6.0
new=$raftd old=$build/released/0.6.0/raftd
# An old member with this option does not take over, as it might on a busy machine.
patient=(-election-timeout 10000)

run "$new" 5
answers PUT 5 /db/foreign 201 -d 1
answers POST 5 /v3/auth/role/add 200 -d '{"name":"a"}'
equals "a backup has a format of the release" 5 "$(dump_format 5)"
cp "$dir/body" "$dir/foreign"
stop 5
check "which restores it" "$old" restore "$dir/foreign" "$dir/back"

# ---- one member with a login ----

run "$old" 6
answers POST 6 /v3/auth/user/add 200 -d '{"name":"root","password":"pw"}'
answers POST 6 /v3/auth/user/grant 200 -d '{"user":"root","role":"root"}'
answers POST 6 /v3/auth/enable 200 -d '{}'
answers POST 6 /v3/auth/authenticate 200 -d '{"name":"root","password":"pw"}'
token=${body##*\"token\":\"} token=${token%%\"*}
run "$new" 6

# ---- three members ----

# Of the members 1 to 3: member 6 leads, too.
leader_shows() {
    local n
    for n in 1 2 3; do
        leads "$(port "$n")" && shows "$n" "$1" && return 0
    done
    return 1
}

run "$old" 1
run "$old" 2 -join "localhost:$(port 1)"
run "$old" 3 -join "localhost:$(port 1)"
run "$new" 1
run "$new" 2
eventually "the member with 0.6.0 leads" 10 lead 3
eventually "an upgraded member follows it" 10 is_ready "$(port 2)"
answers PUT 2 /db/forwarded 307 -H 'Raftd-Forward: 1' -d v # the leader cannot take forwarded writes
eventually "an upgraded member leads" 10 lead 1
run "$old" 3 "${patient[@]}"
put_backup 1 "$dir/foreign"
equals "another cluster's backup is restored" 200 "$status"
check "with a revision bump" test "$(number index)" -gt $((10 ** 12))
answers PUT 1 /db/watched 201 -L -d before
before=$(etag)
start_writer a 1 2 3
answers PUT 1 /db/watched 204 -L -d mistake
answers POST 1 "/undo?prefix=watched&prefix=other&to=$before" 200
matches "an undo of two prefixes works" '"restored":1,' "$body"
before=$(number revision)
answers POST 1 /v3/auth/role/add 200 -d '{"name":"b"}'
post_lines 1 /txn < <(seq -f "{\"key\":\"many%g\",\"value\":\"$(printf %0128d 0)\"}" 16385)
equals "and so does a transaction that is sent in pieces" 200 "$status"
eventually "both releases have the same store" 10 leader_shows "$all_agree"
run "$old" 2 "${patient[@]}"
eventually "and so has a member that went back" 10 leader_shows "$all_agree"
check "the format is still that of the release" leader_shows '"format":7'
run "$new" 2
run "$new" 3
curl -sN "localhost:$(port 2)/db/?watch&prefix=watched&since=$before" -o "$dir/watch" &
helpers+=($!)
for n in 1 2 3; do
    eventually "member $n upgrades to format 8" 70 shows $n '"format":8'
done
check "a key is written" write_until watched after 1
eventually "a watch continues across the format upgrade" 10 grep -qs '"value":"after"' "$dir/watch"
answers GET 3 "/db/watched?at=$before" 200
equals "and the history stays" before "$body"
stop_writers
stop 3
matches "the release refuses the directory" 'format 8.*format 7' "$(refusal_of "$old" 3 "$dir/node.3")"
run "$new" 3
matches "and cannot join" '409.*upgrade the joining server' \
    "$(refusal_of "$old" 4 "$dir/old" -name n4 -join "localhost:$(port 1)")"

eventually "the single member has upgraded its format" 80 grep -q 'store format raised' "$dir/node.6.log"
answers POST 6 /v3/kv/put 200 -H "Authorization: $token" -d '{"key":"YQ=="}'
stop 6
run "$new" 4 -join "localhost:$(port 1)"
check "a server of this version joins, and has the new format" shows 4 '"format":8'
every_acked_is_found_everywhere
eventually "all stores are equal" 10 leader_shows '("map_agrees":true.*){4}'
finish
