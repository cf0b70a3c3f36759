#!/usr/bin/env bash
# -cluster: members that were started with the same list bootstrap one cluster, whatever the order
# of their starts, and never a second one. With up to sixteen members; and the addresses that a
# start refuses.
. "$(dirname "$0")/../lib.sh"
begin 9

small=(-threads 8 -election-timeout 1000 -heartbeat 200)

# list N...: the client ports of these members, for -cluster.
list() {
    local n all=
    for n; do all=$all${all:+,}localhost:$(port "$n"); done
    echo "$all"
}

# are_one N...: whether each of them reports that all have a vote in one cluster.
are_one() {
    local n id
    id=$(cluster_id "$1")
    [ -n "$id" ] && [ "$id" != '"cluster":0' ] || return 1
    for n; do
        [ "$(cluster_id "$n")" = "$id" ] && has_voters "$(port "$n")" $# || return 1
    done
}

# refused STATUS REGEX OPTION...: a start with these options must end with that status and message.
refused() {
    local status=$1 text=$2
    shift 2
    timeout "$patience" "$raftd" -p "$(port 19)" -peer-port "$(peer_port 19)" "$@" "$dir/node.19" >"$dir/refused.log" 2>&1
    equals "a start with $* ends with status $status" "$status" $?
    matches "and prints what to do" "$text" "$(grep '^raftd: ' "$dir/refused.log")"
    rm -rf "$dir/node.19"
}

# ---- addresses ----

refused 64 '-host 0.0.0.0.*-bind' -host 0.0.0.0
refused 64 'set -host' -host ::
refused 64 'localhost.*elsewhere.example.*set -host' -join elsewhere.example:4001
refused 64 'elsewhere.example.*set -host' -cluster "localhost:$(port 19),elsewhere.example:4001"
refused 64 'does not include this member' -cluster "$(list 1 2)"
refused 64 'twice' -cluster "$(list 1 1)"
refused 64 'are mutually exclusive' -cluster "$(list 1 2)" -join "localhost:$(port 1)"

# ---- data directories that cannot be made ----

ln -s "$dir/none/data" "$dir/link"
for datadir in /proc/raftd/data "$dir/link" "$dir/link/" "$dir/link/data" "$dir/new/$(printf %0300d 0)"; do
    for mode in -check -v; do
        timeout "$patience" "$raftd" $mode -p "$(port 19)" -peer-port "$(peer_port 19)" "$datadir" >"$dir/refused.log" 2>&1
        equals "raftd $mode fails for ${datadir:0:60}" 1 $?
    done
done

# ---- the founder's data is put back while it waits ----

start 1
check "a member has a key" write_until kept yes 1
stop 1
mv "$dir/node.1" "$dir/kept"
start 1 -cluster "$(list 1 2)"
eventually "without its data it waits" 10 grep -q 'waiting for all members' "$dir/node.1.log"
mv "$dir/node.1" "$dir/blank" && mv "$dir/kept" "$dir/node.1"
start 2 -cluster "$(list 1 2)"
eventually "it then serves that data instead of erasing it" 10 test_value 1 kept yes
for n in 1 2; do lose_disk $n && mv "$dir/node.$n.log" "$dir/kept.$n.log"; done

# ---- in any order, with a founder that comes last ----

start 3 -cluster "$(list 1 2 3)" -name c
start 2 -cluster "$(list 3 2 1)" -name b
for n in 2 3; do eventually "member $n answers" 10 look $n /livez; done
sleep 0.5
equals "without the first there is no cluster" 0 "$(cluster_id 2)"
start 1 -cluster "$(list 2 1 3)" -name a
eventually "three form one cluster" 10 are_one 1 2 3
check "whose id is logged" grep -q "Initializing new cluster: id=$(cluster_id 1) " "$dir/node.1.log"
own_kb() { awk '/^RssAnon:/ { print $2 }' "/proc/${pids[$1]}/status"; }
[ -n "$sanitized" ] || check "the founder reopens its stores without using much more memory than the others" \
    test $(($(own_kb 1) - $(own_kb 2))) -lt 4096
answers PUT 2 /db/x 201 -L -d y
stop 1
start 1 -cluster "$(list 1 2 3)"
eventually "the list is ignored by a member" 10 ready 1
check "and logs that" grep -q -- '-cluster ignored' "$dir/node.1.log"

# ---- a wiped founder; a wiped one that never founds ----

id=$(cluster_id 2)
lose_disk 1
eventually "the others have a leader" 5 has_leader
term=$(term_of "$(leader)")
timeout "$patience" "$raftd" -p "$(port 1)" -peer-port "$(peer_port 1)" -cluster "$(list 1 2 3)" "$dir/node.1" >"$dir/wiped.log" 2>&1
equals "the first member without its DATADIR bootstraps no second cluster" 1 $?
matches "and prints what to do" 'DELETE.*cluster/members/a' "$(grep '^raftd: ' "$dir/wiped.log")"
equals "no leader was changed" "$term" "$(term_of "$(leader)")"
kill9 2
kill9 3
rm -rf "$dir/node.1"
timeout "$patience" "$raftd" -p "$(port 1)" -peer-port "$(peer_port 1)" -cluster "$(list 1 2 3)" -join-timeout 700 "$dir/node.1" >"$dir/wiped.log" 2>&1
equals "nor while the others are out of reach" 1 $?
matches "but prints which members are missing" "$(port 3)|$(port 2)" "$(grep '^raftd: ' "$dir/wiped.log")"
rm -rf "$dir/node.1"
start 4 -cluster "$(list 1 4)" -name d
start 1 -cluster "$(list 1 2 3 4)" -name a
eventually "one that was given another list is logged" 10 grep -q 'not started with the same -cluster' "$dir/node.1.log"
check "the first member is alive while it waits" look 1 /livez
answers GET 1 /readyz 503
equals "and no cluster is formed with it" 0 "$(cluster_id 4)"
kill9 1
kill9 4
start 2 -cluster "$(list 1 2 3)"
start 3 -cluster "$(list 1 2 3)"
eventually "the members that kept theirs continue" 10 ready 2
equals "as the same cluster" "$id" "$(cluster_id 2)"
answers DELETE 2 /cluster/members/a 204 -L
rm -rf "$dir/node.1"
start 1 -cluster "$(list 1 2 3)" -name a
eventually "and accept the first member again after its removal" 10 are_one 1 2 3
equals "as the same cluster" "$id" "$(cluster_id 1)"
equals "with what was written" y "$(curl -s -m "$patience" "localhost:$(port 1)/db/x")"
for n in 1 2 3; do lose_disk $n; done

# ---- one server does not answer for two ----

# The third address of the list leads to the first member, or to the second.
for twice in 1 2; do
    aliased=127.0.0.1:$(port 1),127.0.0.1:$(port 2),localhost:$(port $twice)
    : >"$dir/node.1.log"
    for n in 1 2; do start $n -host 127.0.0.1 -cluster "$aliased" -name "n$n"; done
    eventually "member $twice is found to answer for the third" 10 \
        grep -q "one server, n$twice, responds at localhost:$(port $twice) and at another" "$dir/node.1.log"
    equals "and no cluster is formed without that one" 0 "$(cluster_id 1)"
    for n in 1 2; do lose_disk $n; done
done

# ---- kill -9 while it is being formed ----

for pause in 0.01 0.05 0.1 0.15 0.2 0.3; do
    for n in 3 1 2; do start $n -cluster "$(list 1 2 3)"; done
    sleep $pause
    for n in 1 2 3; do kill9 $n; done
    for n in 2 3 1; do start $n -cluster "$(list 1 2 3)"; done
    eventually "killed after $pause s they still form one cluster" 20 are_one 1 2 3
    for n in 1 2 3; do lose_disk $n; done
done

# ---- all come back at other addresses, as containers do ----

for n in 1 2 3; do start $n -cluster "$(list 1 2 3)"; done
eventually "three form a cluster" 20 are_one 1 2 3
id=$(cluster_id 1)
for n in 1 2 3; do stop $n; done
for n in 1 2 3; do
    "$raftd" -p "$(port 1$n)" -peer-port "$(peer_port 1$n)" -cluster "$(list 11 12 13)" "$dir/node.$n" >>"$dir/node.$n.log" 2>&1 </dev/null &
    pids[1$n]=$!
done
eventually "and find each other by the list where no known address answers" 20 ready 11
equals "as the same cluster" "$id" "$(cluster_id 12)"
for n in 1 2 3; do lose_disk 1$n; rm -rf "$dir/node.$n"; done

# ---- IPv6 alone ----

six="[::1]:$(port 1),[::1]:$(port 2)"
for n in 1 2; do start $n -host ::1 -cluster "$six"; done
one_by_ipv6() {
    [ "$(curl -s -m "$patience" "http://[::1]:$(port 2)/cluster" | grep -o '"voter":true' | wc -l)" = 2 ]
}
eventually "members with IPv6 addresses bootstrap a cluster" 20 one_by_ipv6
lose_disk 1
lose_disk 2

# ---- sixteen ----

all=$(list 16 15 14 13 12 11 10 9 8 7 6 5 4 3 2 1)
for n in 9 10 11 12 13 14 15 16 1 2 3 4 5 6 7 8; do start $n -cluster "$all" "${small[@]}"; done
eventually "sixteen form one cluster" 40 are_one 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16
check "and write" write_until sixteen yes 16 1
refused 1 '16 members' -join "localhost:$(port 3)" "${small[@]}"
leading=$(leader)
kill9 "$leading"
check "and go on without their leader" write_until sixteen still 5 6 7
finish
