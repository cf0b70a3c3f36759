#!/usr/bin/env bash
# -rejoin: a member that has lost its disk comes back by itself, with the same command line. Nothing
# else does: a namesake, an old directory, a member that was removed. No acknowledged write is lost,
# and no second cluster is founded. tests/server/test_rejoin.c has the rules on virtual time.
. "$(dirname "$0")/lib.sh"
begin 11

(umask 077 && noise 32 | base64 >"$dir/secret")
export RAFTD_SECRET=$dir/secret RAFTD_REJOIN=1 RAFTD_THREADS=8 RAFTD_JOIN_TIMEOUT=$((patience * 1000))
export RAFTD_REJOIN_AFTER=1h RAFTD_LOG_MAX_ENTRIES=200
list=localhost:$(port 1),localhost:$(port 2),localhost:$(port 3)

# new_log N: `finish` still reads the old one, for reports of sanitizers.
new_log() {
    [ ! -e "$dir/node.$1.log" ] || cat "$dir/node.$1.log" >>"$dir/earlier.log"
    : >"$dir/node.$1.log"
}

# up N [OPTION...]: the command line of each start of the members 1 to 3.
up() {
    new_log "$1"
    start "$1" -name "n$1" -cluster "$list" "${@:2}"
}

# up_as NAME N [OPTION...]: a server at another address.
up_as() {
    new_log "$2"
    start "$2" -name "$1" -join "$list" "${@:3}"
}

# ends_with WHAT N STATUS REGEX
ends_with() {
    eventually "$1" 20 ended "$2"
    equals "with status $3" "$3" "$exit_status"
    check "and says why" logged "$2" "$4"
}

# stored N FIELD: of the identity in its directory.
stored() {
    sed -n "s/^$2=//p" "$dir/node.$1/raftd"
}

# are_whole N...: these are the members, and all have a vote.
are_whole() {
    local n
    for n; do
        ready "$n" && has_voters "$(port "$n")" $# && shows "$n" "\"id\":$(stored "$n" id)," || return 1
    done
    cluster_has_not "$1" '"voter":false'
}

has_joined() {
    logged "$1" ' joined: cluster='
}

remove() {
    http DELETE 1 "/cluster/members/$1" -L
    [ "$status" = 204 ]
}

# ---- the first start, in any order ----

for n in 3 2 1; do up $n; done
eventually "three form a cluster" 20 are_whole 1 2 3
cluster=$(stored 1 cluster)
equals "and take more writes than their logs keep" 300 "$(put_many 1 early 1 300)"
start_writer w 1 2 3

# ---- not while the member runs, or has been silent only for a while ----

up_as n3 4
ends_with "a second process with the name of a member ends" 4 1 'member n3 is running'
rm -rf "$dir/node.4"

id=$(stored 3 id)
kill9 3
(umask 077 && noise 32 other | base64 >"$dir/other")
up_as n3 4 -secret "$dir/other"
ends_with "a server with another secret ends" 4 1 'does not have the same secret'
up_as n3 4 -join-timeout $((slow * 1000))
eventually "while the member is down it waits" 20 logged 4 'waiting to rejoin.*unreachable from the leader for 3600000 ms'
answers GET 4 /livez 200
answers GET 4 /readyz 503
sleep $((slow + 1))
check "for longer than -join-timeout" runs "${pids[4]}"
up 3
ends_with "and ends when the member is back" 4 1 'member n3 is running'
mv "$dir/node.4" "$dir/waited" # it has an id, and no cluster
equals "which has kept its id" "$id" "$(stored 3 id)"

# ---- an old copy of a directory: its id ends, without the wait ----

# set_back N: the follower gets the directory that it had before a write that it has acknowledged.
set_back() {
    stop "$1"
    cp -a "$dir/node.$1" "$dir/copy"
    up "$1"
    eventually "member $1 is back after a copy of its directory was made" 20 ready "$1"
    check "a write follows" write_until "after-copy" "$(stored "$1" id)" 1 2 3
    eventually "and reaches it" 20 test_value "$1" after-copy "$(stored "$1" id)"
    stop "$1"
    rm -rf "$dir/node.$1"
    mv "$dir/copy" "$dir/node.$1"
}

eventually "member 1 leads" 20 lead 1
id=$(stored 3 id)
set_back 3
up 3 -rejoin=false
ends_with "a follower on an old copy ends" 3 1 'is an older copy.*raftctl members replace n3 '
look 1 /status
matches "its leader has a condition" '"code":"old_copy"' "$body"
check "and shows its lag" shows 1 '"name":"n3"[^}]*"lag":[1-9]'
"$raftd" -check -p "$(port 3)" -peer-port "$(peer_port 3)" -rejoin=false "$dir/node.3" >"$dir/check.out" 2>&1
check "it would not start again" grep -q 'is an older copy' "$dir/check.out"
new_log 3
start 3 -name n3 -join "localhost:$(port 4)" -join-timeout 500ms
ends_with "with -rejoin it ends while no other member answers" 3 1 'is kept because no other member'
equals "and keeps what may be the last copy" "$id" "$(stored 3 id)"
up 3
eventually "with -rejoin it comes back" 30 are_whole 1 2 3
differs "under a new id" "$id" "$(stored 3 id)"
id=$(stored 2 id)
set_back 2
up 2
eventually "one that has -rejoin at once does so in the same process" 30 has_joined 2
eventually "and gets its vote" 30 are_whole 1 2 3
differs "under a new id" "$id" "$(stored 2 id)"

RAFTD_REJOIN_AFTER=1000
for n in 1 2 3; do
    stop $n
    up $n
    eventually "member $n is restarted with a short -rejoin-after" 20 are_whole 1 2 3
done

# ---- each member in turn, the founder and the leader among them; then the first old directory ----

for n in 1 2 3; do
    id=$(stored $n id)
    eventually "member $n leads" 20 lead $n
    kill9 $n
    mv "$dir/node.$n" "$dir/old.$n"
    up $n
    eventually "it comes back without its disk" 30 are_whole 1 2 3
    differs "with a new id" "$id" "$(stored $n id)"
    equals "in the same cluster" "$cluster" "$(stored $n cluster)"
done

id=$(stored 1 id)
mv "$dir/old.1" "$dir/node.4"
up_as n1 4
ends_with "an old directory ends, though all members that it knows were replaced" 4 0 'removed from the cluster'
kill9 1
up_as n1 4
ends_with "it does not start again, even while its successor is down" 4 1 'removed from its cluster or replaced'
rm -rf "$dir/node.4"
up 1
eventually "which is still a member" 20 are_whole 1 2 3
equals "with its id" "$id" "$(stored 1 id)"

# ---- a learner, which never asks for a vote ----

up_as n4 4 -learner
eventually "a new name joins, as a learner" 20 ready 4
kill9 4
mv "$dir/node.4" "$dir/node.5"
up_as n4 4
eventually "it comes back without its disk" 30 ready 4
check "as a learner" shows 4 '"name":"n4","role":"learner"'
lose_disk 4
sleep 5 # the leader tells a removed member of its removal only for a while
mv "$dir/node.5" "$dir/node.4"
up_as n4 4
ends_with "and its old directory ends, at the address that it had" 4 0 'removed from the cluster'
rm -rf "$dir/node.4"
eventually "the learner is removed" 20 remove n4

# ---- crashes between the removal and the promotion ----

# The leader cannot reach a server that names an address at which it does not listen.
unreachable=(-host 127.0.0.2 -bind 127.0.0.1)

for when in "while it waited" "before it has saved the answer"; do
    lose_disk 3
    cp -a "$dir/waited" "$dir/node.3"
    id=$(stored 3 id)
    up_as n3 3 "${unreachable[@]}"
    eventually "after a crash $when a server gets the place, but no entry" 30 has_joined 3
    equals "with the same id" "$id" "$(stored 3 id)"
done
kill9 3
mv "$dir/node.3" "$dir/node.4"
up_as n3 3 "${unreachable[@]}"
eventually "it gets the place again after the loss of another disk" 30 has_joined 3
up_as n3 4
ends_with "which ends when it turns up, though it knows no member" 4 0 'removed from the cluster'
rm -rf "$dir/node.4"
for n in 1 2 3; do kill9 $n; done
for n in 1 2; do up $n; done
for n in 1 2; do eventually "all crash, and member $n has a new leader" 20 ready $n; done
up 3
eventually "the server gets its vote, at another address than that leader knows" 30 are_whole 1 2 3

# ---- two processes with one name ----

lose_disk 3
up 3
up_as n3 4
one_has_ended() {
    ! runs "${pids[3]}" || ! runs "${pids[4]}"
}
eventually "of two processes with one name one ends" 30 one_has_ended
if ended 4; then winner=3; else ended 3 && winner=4; fi
eventually "and the other is the member" 30 are_whole 1 2 "$winner"

# ---- removed on purpose ----

lose_disk "$winner"
rm -rf "$dir/node.3"
eventually "a member is removed" 20 remove n3
up 3
ends_with "and stays out" 3 1 'removed explicitly.*once without -rejoin'
up 3 -rejoin=false
eventually "until it is started without -rejoin" 30 are_whole 1 2 3

stop_writers
check "writes were acknowledged meanwhile" more_acked_than 0
every_acked_is_found_everywhere
eventually "and so are those from before" 10 test_value 3 early-1 early-1

# ---- a majority, and all ----

lose_disk 1
lose_disk 2
for n in 1 2; do up $n -join-timeout 1500; done
for n in 1 2; do ends_with "member $n of a lost majority does not come back" $n 1 'join-timeout'; done
kill9 3
up 2
up 1 -join-timeout 1500
ends_with "nor do the two found a cluster while the third is down" 1 1 'no cluster was formed'
equals "member 1 has none" 0 "$(stored 1 cluster)"
rm -rf "$dir/node.3"
up 1
up 3
eventually "when all have lost their disks they form a cluster" 30 are_whole 1 2 3
differs "a new one" "$cluster" "$(stored 1 cluster)"
finish
