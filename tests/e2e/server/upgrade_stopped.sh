#!/usr/bin/env bash
# The stored cluster of each format (tests/assets), or of the releases in the arguments. First one
# member is upgraded too early. Then two are started with this version: one has its last entries
# only in its log, and the other needs a snapshot of that store.
. "$(dirname "$0")/lib.sh"
. "$top/tests/assets/lib.sh"
has_stored_lmdb || skip "the stored directories need LMDB 0.9"
begin_on_stored_ports
use_memory
need_shim tests/nemesis/clock.so
clock_library=$shim
export CLOCK_RULE=$dir/clock
(umask 077 && openssl rand -hex 32 >"$dir/secret")

# The members' clocks show the day on which the data was written, so that its history is retained.
unpack_cluster() { # VERSION
    unpack_asset "$1"
    rm -rf "$dir"/node.[1-4]
    mv "$asset"/node.[123] "$asset/acked.load" "$dir"
    echo "1 $((${written_at:?} + 600 - EPOCHSECONDS))" >"$dir/clock"
}

# launch N [OPTION...]: starts it with an empty log, and does not wait.
launch() {
    : >"$dir/node.$1.log"
    start "$1" "${options[@]}" "${@:2}"
}

# ---- too early ----

# Sends member 3 the greeting that the release's members sent it.
says_too_old() {
    pause 0.1
    { cat "$asset/hello" >"/dev/tcp/127.0.0.1/$(peer_port 3)"; } 2>/dev/null
    look 3 /status && [[ $body =~ cluster_too_old.*start\ all\ members\ with\ this\ version ]]
}

# Identity, term, vote, log and store.
contents_of_3() {
    (cd "$dir/node.3" && cksum raftd log/data.mdb log/journal kv/data.mdb)
}

starts_too_early() {
    local before
    before=$(contents_of_3)
    launch 3
    eventually "beside the release, the member says what to do" 20 says_too_old
    check "its log says so, too" logged 3 'start all members with this version'
    answers GET 3 /readyz 503
    stop 3
    equals "it has changed none of its data" "$before" "$(contents_of_3)"
}

# A web server stands in for member 1, with the release's response.
joins_too_early() {
    mkdir "$asset/cluster" && cp "$asset/identity" "$asset/cluster"
    python3 -m http.server -b 127.0.0.1 -d "$asset" "$(port 1)" &>"$dir/requests" &
    helpers+=($!)
    eventually "the stand-in responds" 10 curl -sf -o /dev/null "localhost:$(port 1)/cluster/identity"
    matches "a new server does not join" 'release before 0.9.0' \
        "$(refusal_of "$raftd" 4 "$dir/node.4" -name n4 -join "localhost:$(port 1)")"
    greps_nothing "and does not ask to be added" POST "$dir/requests"
    stop_writers
}

# A store before format 6 has no key with which to mask its hash.
hides_hash() {
    local monitor
    monitor=$(printf 'm%.0s' {1..64})
    echo "monitor - sha256:$(printf %s "$monitor" | sha256sum | cut -c -64)" >"$dir/users"
    launch 3 -users "$dir/users"
    eventually "a user without permissions gets the status" 20 \
        curl -sf -o "$dir/status" -H "Authorization: Bearer $monitor" "localhost:$(port 3)/status"
    matches "but no hash" '"map_hash":null,"map_index":0' "$(cat "$dir/status")"
    http GET 3 /metrics -H "Authorization: Bearer $monitor"
    matches "nor in the metrics" $'\nraftd_map_hash 0\n' "$body"
    stop 3
    launch 3 -ignore-backup-auth
    eventually "it gives up the users again" 20 says_too_old
    stop 3
}

# ---- all at once ----

upgrades() {
    local n
    launch 1
    launch 3
    for n in 1 3; do
        eventually "member $n is ready" 30 ready $n
        [ "$format" -ge $window_format ] ||
            check "with the new format, although member 2 is down" shows $n "\"format\":$newest_format"
    done
    check "member 3 has got a snapshot" logged 3 'installed snapshot'
    answers PUT 3 '/db/timed?ttl=1h' 201 -L -d 1
    launch 2
    eventually "member 2 is ready" 30 ready 2
    [[ $format -ne $window_format || -z $short ]] || return 0 # the leader waits for a minute
    eventually "the cluster has the new format" 30 shows 2 "\"format\":$newest_format"
}

has_all_data() {
    local n
    every_acked_is_found_everywhere
    for n in 1 2 3; do has_expected $n value status etag hours history; done
    check "the last entry of member 1 is committed" test_value 2 uncommitted uncommitted
    has_working_leases 2
    eventually "all stores are equal" 10 shows "$(leader)" "$all_agree"
}

refuses_the_release() {
    local request
    printf -v request '{"name":"n4","id":4,"client":"localhost:%d","peer":"localhost:%d","profile":"raftd","protocol":%d}' \
        "$(port 4)" "$(peer_port 4)" $((format - 1))
    answers POST 1 /cluster/members 409 -L -d "$request"
    matches "a server of the release cannot join" 'upgrade the joining server' "$body"
}

# Authentication needs a secret.
restarts_with_users() {
    local n
    for n in 1 2 3; do stop $n; done
    for n in 1 2 3; do launch $n -secret "$dir/secret"; done
    for n in 1 2 3; do eventually "member $n restarts" 30 ready $n; done
    has_working_users "$(leader)"
}

# shellcheck disable=SC2046 # versions have no spaces
[ $# -gt 0 ] || set -- $(stored_releases)
for version; do
    unpack_cluster "$version"
    [ "$format" -ge $window_format ] || starts_too_early
    [ "$format" -ge 8 ] || joins_too_early
    [ "$format" -ne 5 ] || hides_hash
    upgrades
    has_all_data
    [ "$format" -ge 8 ] || refuses_the_release
    [ "$format" -lt 6 ] || restarts_with_users
    for n in 1 2 3; do
        stop $n
        equals "member $n stops in an orderly way" 0 "$exit_status"
        check "its directory is sound" "$raftd" verify "$dir/node.$n"
    done
    [ "$not_oks" = 0 ] || break
done
finish
