#!/usr/bin/env bash
# raftctl lock -fair: the order of the waiters, through a failover, and waiters that die or give up.
# shellcheck disable=SC2016 # the commands expand their own variables
# shellcheck disable=SC2119 # start_named needs no options
. "$(dirname "$0")/../lib.sh"
begin 30
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
start_named

name='a b+é'
declare -A waiters=()

tickets() { ctl ls "lock/$name.waiting-" | grep -E -- '%A9\.waiting-[0-9a-f]{16}$' | grep -v -- '-0*$'; }
has_tickets() { [ "$(tickets | wc -l)" = "$1" ]; }

# join_queue WORD [TTL]: starts a waiter that appends the word to `turns`.
join_queue() {
    in_background "$1" lock "$name" -fair -ttl "${2:-1h}" -timeout $((3 * patience)) -- \
        sh -c 'mkdir inside && echo "$0" >>turns && rmdir inside' "$1"
    waiters[$1]=$job
    eventually "$1 has a ticket" 10 has_tickets ${#waiters[@]}
}

# ---- other keys with the prefix are not waiters ----

check "a key has no TTL" ctl put "lock/$name.waiting-0000000000000000" x
check "another has no ID" ctl put "lock/$name.waiting-room" x -ttl 1h
check "a third waits for another lock" ctl put "lock/$name.waiting-room.waiting-0123456789abcdef" x -ttl 1h
gives 7 '^ran$' lock "$name" -fair -- sh -c 'echo ran; exit 7'
check "a holder leaves no ticket" has_tickets 0

# ---- a holder without -fair excludes the queue ----

in_background holder lock "$name" -ttl 1h -- sh -c 'mkdir inside; until [ -e go ]; do sleep 0.1; done; rmdir inside'
holder=$job
eventually "the lock is held" 10 [ -d inside ]
gives 3 "is held by .*, process $holder," lock "$name" -fair -timeout "$slow" -- true
check "a waiter that gives up leaves no ticket" has_tickets 0

join_queue paused "$slow"
kill -STOP "$job"
eventually "the ticket of a paused waiter expires" 20 has_tickets 0
paused=$job
waiters=()
for word in one dead two three four; do join_queue $word; done
gives 3 'has earlier waiters' lock "$name" -fair -timeout $((slow / 2)) -- true
answers GET "$(leader)" /activity 200
matches "the activity counts the waiters" '"name":"lock/a[^".]*"[^}]*"waiting":5' "$body"

# ---- faults ----

kill -KILL "${waiters[dead]}"
unset 'waiters[dead]'
eventually "the ticket of a killed waiter is deleted" 10 has_tickets 4
kill9 "$(leader)"
kill -CONT "$paused"
waiters[paused]=$paused
eventually "the paused waiter joins the queue again" 20 has_tickets 5

touch go
ends "the holder finishes" 0 "$holder"
for word in "${!waiters[@]}"; do ends "$word is alone in its turn" 0 "${waiters[$word]}"; done
equals "the turns are in the order of arrival" "one two three four paused" "$(paste -sd ' ' turns)"
check "no ticket is left" has_tickets 0
finish
