#!/usr/bin/env bash
# Membership changes by HTTP: dry runs, refused, forced and repeated changes; replacements; removal
# of the leader; members that return after their removal, or without their DATADIR.
. "$(dirname "$0")/../lib.sh"
begin 8

# is_inactive N NAME: whether the leader N has not heard from that member for an election timeout.
is_inactive() {
    curl -s -m "$patience" "localhost:$(port "$1")/cluster" | grep -oE "\"name\":\"$2\"[^}]*" | grep -q '"active":false'
}

log_count() {
    grep -ciE -- "$2" "$dir/node.$1.log"
}

config_index() {
    curl -s -m "$patience" "localhost:$(port "$1")/cluster" | grep -oE '"config_index":[0-9]+'
}

lead() { # N: makes member mN the leader
    http POST "$1" /cluster/leader -L -d "m$1"
    wait_for $((5 * slow)) leads "$(port "$1")"
}

client() {
    echo "{\"client\":\"localhost:$(port "$1")\"${2:+,$2}}"
}

start 1 -name m1
eventually "member 1 is ready" 5 ready 1
for n in 2 3; do
    start $n -name m$n -join "localhost:$(port 1)"
    eventually "member $n is ready" 10 ready $n
done
eventually "three have a vote" 10 has_voters "$(port 1)" 3
check "member 1 leads" lead 1

# ---- tried without being done ----

before=$(config_index 1)
answers DELETE 1 '/cluster/members/m3?dry-run=1' 200
matches "a dry run of a removal reports the result" '"message":"after this: 2 voters, can lose 0"' "$body"
matches "and in numbers" '"voters":2,"learners":0,"reachable":2,"quorum":2,"can_lose":0' "$body"
answers PUT 1 '/cluster/members/m3?dry-run=1' 200 -d '{"role":"learner"}'
matches "a demotion" 'after this: 2 voters and 1 learner, can lose 0' "$body"
answers PUT 1 '/cluster/members/m3?dry-run=1' 200 -d '{"role":"voter"}'
matches "what is so already changes nothing" '"changes":false' "$body"
for query in '?dry-run=1' ''; do
    answers POST 1 "/cluster/members$query" 409 -d "$(client 4)"
    matches "a server that does not listen is not added" "$(port 4)" "$body"
done
start 4 -name m4
eventually "a server of its own is ready" 5 ready 4
answers PUT 4 /db/own 201 -d 1
check "its store has a key" look 4 /db/
for query in '?dry-run=1' ''; do
    answers POST 1 "/cluster/members$query" 409 -d "$(client 4)"
    matches "nor one with data" "holds data" "$body"
done
answers DELETE 4 /db/own 204
check "and none again" look 4 /db/
answers POST 1 '/cluster/members?dry-run=1' 200 -d "$(client 4)"
matches "an addition" 'after this: 3 voters and 1 learner, can lose 1; .*4 voters, can lose 1' "$body"
answers POST 1 '/cluster/members?dry-run=1' 200 -d "$(client 4 '"replaces":"m2"')"
matches "a replacement" 'replaces m2' "$body"
stop 4
answers DELETE 2 '/cluster/members/m1?dry-run=1' 200 -L
answers DELETE 1 '/cluster/members/nobody?dry-run=1' 404
answers POST 1 '/cluster/members?dry-run=1' 409 -d "{\"client\":\"elsewhere.example:4001\"}"
matches "loopback and other addresses do not mix" 'localhost.*-host' "$body"
equals "nothing was changed" "$before" "$(config_index 1)"

# ---- a change that would lose the reachable quorum; repeated ones ----

term=$(term_of 1)
kill9 3
eventually "member 3 is seen to be down" 5 is_inactive 1 m3
answers DELETE 1 /cluster/members/m2 409
matches "removing one of two that answer is refused" '2 voters, only 1 of them reachable.*force=1' "$body"
answers DELETE 1 '/cluster/members/m2?dry-run=1' 409
answers PUT 1 /cluster/members/m2 409 -d '{"role":"learner"}'
answers PUT 1 /cluster/members/m2 409 -d "$(client 9 "\"peer\":\"localhost:$(peer_port 9)\"")"
answers DELETE 1 '/cluster/members/m2?dry-run=1&force=1' 200
answers POST 1 /cluster/members 409 -d "$(client 5)"
matches "a server that is not up is not added" "localhost:$(port 5)" "$body"
answers PUT 1 /db/going-on 201 -d yes
ghost="{\"id\":4711,\"name\":\"ghost\",\"client\":\"localhost:$(port 6)\",\"peer\":\"localhost:$(peer_port 6)\"}"
answers POST 1 /cluster/members 201 -d "$ghost"
answers POST 1 /cluster/members 200 -d "$ghost"
answers PUT 1 /cluster/members/ghost 409 -d '{"role":"voter"}'
answers PUT 1 /db/going-on 204 -d still
answers DELETE 1 /cluster/members/4711 204
answers DELETE 1 /cluster/members/ghost 204
answers POST 1 /cluster/members 409 -d "$ghost"
matches "the id of a removed member cannot be used again" 'never reused' "$body"
answers DELETE 1 /cluster/members/m3 204
answers DELETE 1 /cluster/members/m3 204
equals "the second removal appended nothing" "$(config_index 1)" "$(config_index 2)"
start 3
eventually "the removed member learns it on its return" 10 ended 3
equals "and ends with status 0" 0 "$exit_status"
check "and logs that" log_mentions 3 "removed from the cluster"
timeout "$patience" "$raftd" -p "$(port 3)" -peer-port "$(peer_port 3)" "$dir/node.3" >>"$dir/node.3.log" 2>&1
equals "once more: status 1" 1 $?
matches "with one line on what to do" 'removed.*-join' "$(tail -n 1 "$dir/node.3.log")"
equals "no leader was changed by all this" "$term" "$(term_of 1)"

# ---- removed, with -join in its start script: it joins as another member ----

id_of() {
    curl -s -m "$patience" "localhost:$(port 1)/cluster" | grep -oE "\"id\":[0-9]+,\"name\":\"$1\"" | grep -oE '[0-9]+' | head -n 1
}
start 3 -join "localhost:$(port 1)"
eventually "a removed member that is started with -join joins as another member" 10 ready 3
eventually "under its name, with a vote" 10 has_voters "$(port 1)" 3
id=$(id_of m3)
stop 3
eventually "member 3 is seen to be down" 5 is_inactive 1 m3
answers DELETE 1 /cluster/members/m3 204
start 3 -join "localhost:$(port 1)"
eventually "one that was down then learns it at its first start, -join or not" 10 ended 3
equals "and ends with status 0" 0 "$exit_status"
start 3 -join "localhost:$(port 1)"
eventually "and joins as another member at its next start" 10 ready 3
eventually "with a vote" 10 has_voters "$(port 1)" 3
check "under a new id" [ "$id" != "$(id_of m3)" ]
answers PUT 1 /db/rejoined 201 -d yes
equals "with what the cluster has" yes "$(curl -s -m "$patience" "localhost:$(port 3)/db/rejoined")"
answers DELETE 1 /cluster/members/m3 204
eventually "it ends" 10 ended 3
equals "no leader was changed by all this" "$term" "$(term_of 1)"

# ---- replaced ----

start 4 -name m4
eventually "a server of its own is ready" 5 ready 4
answers POST 1 /cluster/members 201 -d "$(client 4 '"replaces":"m2"')"
eventually "the replaced member ends when the new one has its vote" 10 ended 2
equals "with status 0" 0 "$exit_status"
answers POST 1 /cluster/members 200 -d "$(client 4 '"replaces":"m2"')"
check "two have a vote" has_voters "$(port 1)" 2
check "and m2 is none of them" cluster_has_not 1 '"m2"'
equals "no leader was changed" "$term" "$(term_of 1)"
start 5 -name m5
eventually "another one is ready" 5 ready 5
answers POST 4 /cluster/members 201 -L -d "$(client 5 '"replaces":"m1"')"
eventually "a replaced leader ends, too" 10 ended 1
equals "with status 0" 0 "$exit_status"
eventually "two have a vote" 10 has_voters "$(port 5)" 2
equals "one leader was changed" $((term + 1)) "$(term_of 5)"

# ---- as a learner; the leader removed without -L ----

start 6 -name m6
eventually "another server is ready" 5 ready 6
answers POST 4 /cluster/members 201 -L -d "$(client 6 '"role":"learner"')"
eventually "it is a member" 10 cluster_has 6 '"m5"'
sleep 0.5
check "an invited learner stays one" has_voters "$(port 4)" 2
answers PUT 5 /cluster/members/m6 204 -L -d '{"role":"voter"}'
answers PUT 5 /cluster/members/m6 204 -L -d '{"role":"voter"}'
check "until it is promoted" has_voters "$(port 4)" 3
check "member 4 leads" lead 4
term=$(term_of 4)
answers DELETE 4 /cluster/members/m4 204
eventually "the leader that was asked to remove itself ends" 10 ended 4
equals "with status 0" 0 "$exit_status"
eventually "and another leads" 5 has_leader
equals "in the next term" $((term + 1)) "$(term_of "$(leader)")"
check "m4 is removed" cluster_has_not 5 '"m4"'
other=$([ "$(leader)" = 5 ] && echo 6 || echo 5)
answers PUT "$(leader)" "/cluster/members/m$(leader)" 204 -d '{"role":"learner"}'
eventually "a leader that is demoted hands over, too" 5 leads "$(port "$other")"
equals "in the next term" $((term + 2)) "$(term_of "$other")"
answers PUT "$other" "/cluster/members/m$((11 - other))" 204 -d '{"role":"learner"}' # again, which changes nothing
check "it is a learner" has_voters "$(port "$other")" 1
answers PUT "$other" "/cluster/members/m$((11 - other))" 204 -d '{"role":"voter"}'

# ---- a DATADIR that is lost ----

start 7 -name m7 -join "localhost:$(port 5)"
eventually "member 7 is ready" 10 ready 7
eventually "and has its vote" 10 has_voters "$(port 5)" 3
check "member 5 leads" lead 5
term=$(term_of 5)
kill9 7
rm -rf "$dir/node.7"
timeout "$patience" "$raftd" -p "$(port 7)" -peer-port "$(peer_port 7)" -name m7 -join "localhost:$(port 6)" "$dir/node.7" >"$dir/lost.log" 2>&1
equals "without its DATADIR it cannot join under its old name" 1 $?
equals "it prints the reason in one line" 1 "$(grep -c '^raftd: ' "$dir/lost.log")"
matches "and what to do" "raftctl members replace m7 localhost:$(port 7)," "$(grep '^raftd: ' "$dir/lost.log")"
rm -rf "$dir/node.7"
timeout "$patience" "$raftd" -p "$(port 7)" -peer-port "$(peer_port 7)" -name new7 -join "localhost:$(port 6)" "$dir/node.7" >"$dir/lost.log" 2>&1
equals "nor at its old address" 1 $?
matches "and that its old member has to go" "localhost:$(port 7).*DELETE.*cluster/members/m7" "$(grep '^raftd: ' "$dir/lost.log")"
rm -rf "$dir/node.7"
start 7 -name m7
eventually "started without -join it is fenced" 5 reports_condition 7 fenced
eventually "the others log that" 5 log_mentions 5 'another cluster'
equals "and once" 1 "$(log_count 5 'another cluster')"
matches "and what to do" "raftctl members replace m7 localhost:$(port 7)" "$(grep -i 'another cluster' "$dir/node.5.log")"
answers PUT 5 /db/undisturbed 201 -d yes
equals "no leader was changed" "$term" "$(term_of 5)"
stop 7
rm -rf "$dir/node.7"
start 7 -name again7
eventually "a new server at the old address" 5 look 7 /livez
answers POST 5 /cluster/members 201 -d "$(client 7 '"replaces":"m7"')"
eventually "takes the place of what was lost" 10 cluster_has_not 5 '"m7"'
eventually "with a vote" 10 has_voters "$(port 5)" 3
eventually "and reads" 10 test_value 7 undisturbed yes
equals "no leader was changed" "$term" "$(term_of 5)"

# ---- a copy of a DATADIR beside its original ----

# copy_runs N: a copy of member N's DATADIR is started at another address, and must end, without an
# effect on the original and the others.
copy_runs() {
    local n=$1
    stop "$n"
    cp -r "$dir/node.$n" "$dir/copy.$n"
    start "$n"
    eventually "member $n is back" 10 ready "$n"
    [ "$2" != leads ] || check "member $n leads" lead "$n"
    eventually "there is a leader" 10 has_leader
    term=$(term_of 5)
    timeout $((15 * slow)) "$raftd" -p "$(port 19)" -peer-port "$(peer_port 19)" "$dir/copy.$n" >"$dir/copy.log" 2>&1
    equals "a copy of the DATADIR of member $n, which $2, ends with status 1" 1 $?
    matches "and prints the reason" 'is already connected from localhost:'"$(peer_port "$n")"'.*copy of a DATADIR' "$(grep '^raftd: ' "$dir/copy.log")"
    matches "and so do the others" 'two processes run as one member' "$(grep -h 'two processes' "$dir"/node.[567].log | tail -n 1)"
    http PUT 5 /db/beside-a-copy -L -d yes
    matches "the cluster writes" '^20[14]$' "$status"
    check "the address is the original's" cluster_has 5 "localhost:$(peer_port "$n")"
    check "and not the copy's" cluster_has_not 5 "localhost:$(peer_port 19)"
    equals "no leader was changed" "$term" "$(term_of 5)"
}
copy_runs 6 follows
copy_runs 6 leads
check "member 5 leads" lead 5

# ---- moved; forced ----

answers PUT 5 /cluster/members/again7 409 -d "$(client 9 "\"peer\":\"localhost:$(peer_port 9)\"")"
matches "a member that is up is moved by itself alone" 'again7 is running and advertises.*-host' "$body"
answers PUT 5 '/cluster/members/again7?dry-run=1' 409 -d "$(client 9)"
answers PUT 5 /cluster/members/m5 409 -d "$(client 9)"
answers PUT 5 /cluster/members/again7 204 -d "$(client 7)"

stop 7
eventually "member 7 is seen to be down" 5 is_inactive 5 again7
answers PUT 5 '/cluster/members/again7?dry-run=1' 200 -d "$(client 9 "\"peer\":\"localhost:$(peer_port 9)\"")"
matches "a dry run of a move reports the result" 'after this: 3 voters, 2 of them reachable now' "$body"
answers PUT 5 /cluster/members/again7 204 -d "$(client 9 "\"peer\":\"localhost:$(peer_port 9)\"")"
answers PUT 5 /cluster/members/again7 204 -d "$(client 9 "\"peer\":\"localhost:$(peer_port 9)\"")"
check "a member that is down is moved" cluster_has 5 "localhost:$(peer_port 9)"
answers PUT 5 /cluster/members/again7 409 -d "$(client 6)"
answers DELETE 5 '/cluster/members/m6?force=1' 504
start 7
check "with a quorum again the cluster continues, with or without the change" write_until forced yes 5 7
answers DELETE 7 /cluster/members/m6 204 -L
eventually "the one removed ends" 10 ended 6
equals "with status 0" 0 "$exit_status"
eventually "a member reports its own address" 5 cluster_has 5 "localhost:$(port 7)"

# ---- a replacement at the same address, while the lost member still counts as active ----

stop 5
stop 7
rm -rf "$dir/node.5" "$dir/node.7"
start 5 -election-timeout 60000
eventually "a leader with a long election timeout" 10 ready 5
start 7 -name lost -learner -join "localhost:$(port 5)" -election-timeout 60000
eventually "has a learner" 10 ready 7
answers POST 5 /cluster/members 400 -d "$(client 7 '"replaces":"lost"')"
matches "which cannot replace itself" itself "$body"
kill9 7
rm -rf "$dir/node.7"
start 7 -name found -election-timeout 60000
eventually "a new server is at its address" 10 look 7 /livez
answers POST 5 /cluster/members 201 -d "$(client 7 '"replaces":"lost"')"
eventually "and takes its place" 10 cluster_has_not 5 '"lost"'
finish
