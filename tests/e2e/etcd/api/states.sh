#!/usr/bin/env bash
# Every request of both APIs, many at once, to a member in each of its states. The member must not
# abort, hang or respond from an empty store, and must leave the state under that traffic.
#
#   states.sh [SETTING...]   little_memory, defaults or users; a short run has only the first
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
need_modules grpc
begin 16
use_memory
build=${raftd%/*}
tools=$build/tests/e2e/tools
cd "$dir" || exit 1
export MEMBERS='' RAFTD_JOIN_TIMEOUT=1h RAFTD_LOG_MAX_ENTRIES=100
client=("$python" "$top/tests/e2e/etcd/api/states.py")
admin=()
rounds=1

# Server 3 listens behind a link, whose speed decides how long a snapshot takes.
address() { echo "127.0.0.$(($1 == 3 ? 3 : 1)):$(port "$1")"; }
request() { curl -s -m "$patience" --location-trusted "${admin[@]}" "${@:3}" "$(address "$1")$2"; } # N PATH OPTION...
succeeds() { request "$@" -f -o /dev/null || { pause 0.2 && false; }; }
is_unready() { look "$1" /readyz && [[ $body =~ ^HTTP/1.1\ 503.*($2) ]]; } # N REASON
has_condition() { [[ $(request "$1" /status) == *"\"code\":\"$2\""* ]]; }

set_link_speed() { # BYTES-PER-SECOND
    [ -z "${link:-}" ] || { kill "$link" && wait "$link"; }
    link_to "$(peer_port 3)" "$1"
    link=$!
}

# Responses to etcd's writes saturate the link, and a forwarded large change would wait behind them
# for minutes. Server 3 therefore forwards only the HTTP requests that ask for it.
start_behind_slow_link() { # OPTION...
    set_link_speed 15000
    RAFTD_FORWARD=0 native 3 -bind 127.0.0.3 "$@"
}

make_leader() { # N
    eventually "server $1 leads" 20 succeeds "$1" /cluster/leader -d "m$1"
}

# ---- traffic ----

has_rounds() { # COUNT
    runs "${pids[$target]}" || abort "$state: server $target survives the traffic"
    [ "$(grep -c ^round traffic)" -ge "$1" ] || { pause 0.2 && false; }
}

# start_traffic STATE N [empty]: returns when each request has had a response.
start_traffic() {
    state="$setting, $1" target=$2
    : >traffic
    "${client[@]}" flood "$(address "$2")" "${@:3}" >>traffic &
    traffic=$!
    helpers+=($!)
    eventually "$state: each request gets a response" 20 has_rounds "$rounds"
}

# hold STATE N REASON [empty]: the same, while server N is not ready for that reason.
hold() {
    eventually "$setting, $1: the state begins" 20 is_unready "$2" "$3"
    start_traffic "$1" "$2" "${@:4}"
    eventually "$state: the state has lasted" 5 is_unready "$2" "$3"
}

end_traffic() {
    kill -TERM "$traffic"
    check "$state: each request ends with a correct response" wait "$traffic"
    grep ^fault traffic
}

recovers() {
    eventually "$state: the server becomes ready under the traffic" 30 ready "$target"
    end_traffic
}

exits() {
    eventually "$state: the server exits under the traffic" 30 ended "$target"
    equals "$state: its exit status is 0" 0 "$exit_status"
}

# ---- states; each continues with the servers that the one before has left ----

healthy() {
    native 1
    await 1
    check "$setting: the store is seeded" "${client[@]}" seed "$(address 1)"
    [ -n "${TOKENS:-}" ] || check "$setting: each request has its expected result" "${client[@]}" once "$(address 1)"
    noise 2000 >value
    check "$setting: the log outgrows its limit" succeeds 1 '/db/filler[1-400]' --data-binary @value
}

joining() {
    stop 1
    native 2 -join "$(url 1)"
    hold joining 2 'not yet a member'
    native 1
    recovers
}

receiving_snapshot() {
    start_behind_slow_link -join "$(url 1)"
    # Traffic that started earlier would delay the transfer until the link is fast again.
    eventually "$setting: a snapshot transfer begins" 20 is_unready 3 'bytes of the snapshot'
    hold "receiving a snapshot" 3 'bytes of the snapshot|no leader'
    set_link_speed 1e9
    recovers
    check "$state: the server has installed it" logs 3 'installed snapshot'
}

quarantined() {
    stop 3
    check "$setting: a store is corrupted" "$tools/corrupt_store" bit m3/kv kept/a 70
    start_behind_slow_link
    eventually "$setting: its server starts" 20 look 3 /livez
    request 3 '/db/kept/a?stale' -o /dev/null
    hold quarantined 3 quarantined
    set_link_speed 1e9
    recovers
}

without_quorum() {
    make_leader 1
    kill -STOP "${pids[2]}" "${pids[3]}"
    start_traffic "without a quorum" 1
    eventually "$state: the leader steps down" 20 is_unready 1 'no leader'
    eventually "$state: each request gets another response" 20 has_rounds $((2 * rounds))
    kill -CONT "${pids[2]}" "${pids[3]}"
    recovers
}

stopping() {
    start_traffic stopping 1
    kill -USR1 "$traffic"
    kill -TERM "${pids[1]}"
    exits
    native 1
    recovers
}

fenced() {
    wipe 2
    native 2 -election-timeout 60000
    hold fenced 2 'started without data|another cluster'
    kill -TERM "${pids[2]}"
    exits
    wipe 2
    eventually "$state: the lost member is removed" 20 succeeds 1 /cluster/members/m2 -X DELETE
    native 2 -join "$(url 1)"
    recovers
}

removed() {
    start_traffic removed 2
    kill -USR1 "$traffic"
    eventually "$state: the removal succeeds" 20 succeeds 1 /cluster/members/m2 -X DELETE
    exits
    end_traffic
}

# The member frees space, so its disk is filled again and again.
while_full() { fill_disk 1; pause 0.1 && "$@"; } # COMMAND...

# A full disk and a restore come last, because they discard the history that requests read.
out_of_space() {
    may_mount || { skip_part "a full disk needs root and namespaces" && return; }
    make_leader 1
    fill_disk 1
    start_traffic "out of space" 1
    eventually "$state: the server reports it" 20 while_full has_condition 1 no_space
    eventually "$state: each request gets a response meanwhile" 20 \
        while_full has_rounds $(($(grep -c ^round traffic) + 2))
    free_disk 1
    eventually "$state: a write succeeds under the traffic" 20 succeeds 1 /db/w/space -d v
    recovers
}

restores_until_round() { # COUNT
    succeeds 1 /backup -T backup -H "If-Match: \"$cluster\"" && has_rounds "$1"
}

restoring() {
    make_leader 1
    body=$(request 1 /cluster)
    cluster=$(number cluster)
    eventually "$setting: a backup is made" 20 request 1 /backup -f -o backup
    start_traffic restoring 1
    eventually "$state: restores succeed under the traffic" 30 restores_until_round $((2 * rounds + 1))
    recovers
}

stop_all() {
    local n
    for n in "${!pids[@]}"; do
        stop "$n"
        equals "$setting: server $n stops in an orderly way" 0 "$exit_status"
    done
    find m? -mindepth 1 -delete
}

forming() {
    local list
    list=$(url 4),$(url 5)
    native 4 -cluster "$list"
    hold forming 4 'not yet a member|new cluster' empty
    native 5 -cluster "$list"
    recovers
    await 5
}

awaiting_takeover() {
    local n
    for n in 4 5 6; do real_etcd "$n" "$(listing_of 4 5 6)"; done
    eventually "$setting: etcd accepts a write" 20 at 4 put a etcd
    check "$setting: etcd is seeded" env TOKENS= "${client[@]}" seed "$(address 4)"
    stop 4
    as_etcd 4
    hold "waiting for a takeover" 4 'waiting until'
    for n in 5 6; do
        stop "$n"
        as_etcd "$n"
    done
    recovers
    await 5 6
}

# ---- settings ----

little_memory() {
    RAFTD_MAX_REQUEST_MEMORY=1M visit_states
}

defaults() {
    visit_states
}

users() {
    local rounds=2 admin=(-H "Authorization: Bearer $(token admin)")
    (umask 077 && token members >secret && add_user admin admin && add_user app write:kept/,write:w/)
    TOKENS="$(token admin) $(token app)" RAFTD_USERS=users RAFTD_SECRET=secret RAFTD_FORWARD=1 visit_states
}

visit_states() {
    healthy
    joining
    receiving_snapshot
    quarantined
    without_quorum
    stopping
    fenced
    removed
    out_of_space
    restoring
    stop_all
    forming
    stop_all
    awaiting_takeover
    stop_all
}

"$tools/print_routes" >routes || abort "the route table is printed"
"$tools/print_methods" >methods || abort "the method table is printed"
check "the requests cover all routes and methods" "${client[@]}" covers routes methods
link_to "$(port 3)" 1e9
! may_mount || { small_disk m1 400 && ln -s m1 node.1; }

[ $# -gt 0 ] || [ -n "$short" ] || set -- little_memory defaults users
for setting in "${@:-little_memory}"; do
    "$setting"
done
stop_writers
finish
