#!/usr/bin/env bash
# Written values are there after orderly stops and starts: of a cluster of one, of one of three
# members, and of all three.
. "$(dirname "$0")/../lib.sh"
begin 1

# No member reaches this timeout: each change of leader below follows from a stop.
export RAFTD_ELECTION_TIMEOUT=10000

start 1
eventually "a lone member is ready" 5 ready 1
equals "DATADIR is for its owner alone" 700 "$(stat -c %a "$dir/node.1")"
for i in $(seq 50); do
    curl -sS -f -X PUT "localhost:$(port 1)/db/key-$i" -d "value $i" || not_ok "write $i"
done
answers GET 1 /db/key-50 200
etag=$(header ETag)
stop 1
equals "SIGTERM ends it with status 0" 0 "$exit_status"
check "its port is free" is_free "$(port 1)"

start 1
eventually "it is ready again" 5 ready 1
answers GET 1 /db/key-50 200
equals "the value is there" "value 50" "$body"
equals "and so is its ETag" "$etag" "$(header ETag)"
equals "all keys are there" 50 "$(curl -sS "localhost:$(port 1)/db/?prefix=key-&limit=1000" | wc -l)"

kill -INT "${pids[1]}"
eventually "SIGINT ends it too" 5 ended 1
equals "with status 0" 0 "$exit_status"
start 1
eventually "ready after SIGINT" 5 ready 1
for n in 2 3; do
    start $n -join "localhost:$(port 1)"
    eventually "member $n joined" 10 ready $n
done
eventually "all three have a vote" 10 has_voters "$(port 1)" 3
equals "a new member has what was written before it joined" "value 7" "$(curl -sS "localhost:$(port 3)/db/key-7")"
for n in 1 2 3; do
    own=$(cat /proc/"${pids[$n]}"/task/*/comm | grep -vc '^civetweb')
    check "member $n has at most 30 threads besides civetweb's: $own" test $((own > 0 && own <= 30)) = 1
done

# A leader that is stopped transfers its leadership, so the others need not wait for an election
# timeout.
old=$(leader)
# shellcheck disable=SC2046 # numbers
set -- $(followers)
stop "$old"
equals "the leader stops with status 0" 0 "$exit_status"
stopped_at=$(now_ms)
check "the others go on" write_until after-stop yes "$@"
check "before their election timeout" [ $(($(now_ms) - stopped_at)) -lt $((RAFTD_ELECTION_TIMEOUT - 1000)) ]
term=$(term_of "$1")
start "$old"
eventually "the old leader is back" 10 ready "$old"
has_what_it_missed() {
    [ "$(curl -sS "localhost:$(port "$old")/db/after-stop?stale")" = yes ]
}
eventually "with what it missed" 5 has_what_it_missed
equals "and caused no election" "$term" "$(term_of "$1")"

# put_through NAME N: writes through member N, as documented, until there are enough writes; records
# each that fails.
put_through() {
    local i=0 code
    while [ ! -e "$dir/enough" ]; do
        i=$((i + 1))
        code=$(curl -s -L -m $((6 * slow)) -o /dev/null -w '%{http_code}' -X PUT -d x "localhost:$(port "$2")/db/$1-$i")
        [[ $code == 20? ]] || echo "$1-$i: $code" >>"$dir/failed"
        echo >>"$dir/asked"
    done
}
asked_more_than() {
    [ "$(wc -l <"$dir/asked")" -gt "$1" ]
}
for round in 1 2; do
    old=$(leader)
    rm -f "$dir/enough"
    : >"$dir/asked"
    : >>"$dir/failed"
    for n in $(followers); do
        put_through "$round-$n-a" "$n" &
        helpers+=($!)
        put_through "$round-$n-b" "$n" &
        helpers+=($!)
    done
    eventually "clients write through members that stay" 5 asked_more_than 20
    stop "$old"
    eventually "and go on when the leader has stopped" 10 asked_more_than $(($(wc -l <"$dir/asked") + 20))
    touch "$dir/enough"
    wait "${helpers[@]}"
    helpers=()
    prints_nothing "no write has failed" cat "$dir/failed"
    start "$old"
    eventually "the old leader is back" 10 ready "$old"
done

for n in 1 2 3; do
    stop $n
    equals "member $n stops with status 0" 0 "$exit_status"
done
RAFTD_ELECTION_TIMEOUT=1000
for n in 3 1 2; do
    start $n
done
for n in 1 2 3; do
    eventually "member $n is ready after a stop of all" 10 ready $n
    equals "and has everything" "value 50 yes" "$(curl -sS "localhost:$(port $n)/db/key-50") $(curl -sS "localhost:$(port $n)/db/after-stop")"
done

# If the lock file is removed no second process can use the directory, neither at once nor later.
locked_out() {
    local said
    said=$(timeout -k 5 "$patience" "$raftd" -p "$(port 8)" -peer-port "$(peer_port 8)" "$dir/node.$1" 2>&1 </dev/null) && return 1
    [[ $said =~ "in use by another process" ]]
}
rm "$dir/node.1/lock"
check "a second process is refused though the lock file was removed" locked_out 1
eventually "the lock file is made again" 5 test -s "$dir/node.1/lock"
check "and a second process is refused" locked_out 1
answers GET 1 /db/key-50 200

# loses N WHAT: member N must end with status 1 and one line that says what to do.
loses() {
    eventually "member $1 ends when its directory is $2" 5 ended "$1"
    equals "with the status of a failed disk" 1 "$exit_status"
    matches "and prints the reason" "raftd: $dir/node.$1.* was removed.*restore it" "$(tail -n 1 "$dir/node.$1.log")"
}

# The leader's directory is moved away: nothing is lost, and it comes back with it.
lost=$(leader)
# shellcheck disable=SC2046 # numbers
set -- $(followers)
mv "$dir/node.$lost" "$dir/elsewhere"
loses "$lost" "moved away"
check "the others go on" write_until after-move yes "$@"
mv "$dir/elsewhere" "$dir/node.$lost"
start "$lost"
eventually "it is ready again with its old directory" 10 ready "$lost"
equals "and has what it missed" yes "$(curl -sS "localhost:$(port "$lost")/db/after-move")"

# It is deleted: that member is lost, and is replaced by another one.
lost=$(leader)
# shellcheck disable=SC2046 # numbers
set -- $(followers)
name=$(sed -n 's/^name=//p' "$dir/node.$lost/raftd")
rm -r "$dir/node.$lost"
loses "$lost" deleted
check "the others go on after the loss, too" write_until after-loss yes "$@"
answers DELETE "$1" "/cluster/members/$name" 204 -L
start "$lost" -join "localhost:$(port "$1")"
eventually "a new member joins in its place" 10 ready "$lost"
eventually "and gets a vote" 10 has_voters "$(port "$1")" 3
equals "it has what was written before" "value 50 yes" "$(curl -sS "localhost:$(port "$lost")/db/key-50") $(curl -sS "localhost:$(port "$lost")/db/after-loss")"
finish
