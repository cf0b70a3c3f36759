#!/usr/bin/env bash
# A member that is paused (SIGSTOP) while it receives a snapshot holds no resources of the sender
# (CATALOGUE D9, rqlite#2642): clients and the other members do not notice, the sender can stop in
# an orderly way, and the member catches up when it continues.
. "$(dirname "$0")/../lib.sh"
begin 22
limits=(-log-max-entries 1000 -log-max-size 1M -history-size 1M -election-timeout 1000)

# store_size_of N: the size of member N's store file, in KiB.
store_size_of() {
    du -k "$dir/node.$1/kv/data.mdb" | cut -f1
}

# Member 3 listens at another address than the one that it reports; between the two is a link of 512
# KB a second.
"$build/tests/e2e/tools/slow_link" 127.0.0.1 "$(peer_port 3)" 127.0.0.3 "$(peer_port 3)" 524288 &
links=($!)
"$build/tests/e2e/tools/slow_link" 127.0.0.1 "$(port 3)" 127.0.0.3 "$(port 3)" 1e9 &
links+=($!)
helpers=("${links[@]}")
noise 1000 >"$dir/value"
start 1 "${limits[@]}"
eventually "member 1 is ready" 10 ready 1
start 2 "${limits[@]}" -join "localhost:$(port 1)"
eventually "member 2 is ready" 10 ready 2
start 3 "${limits[@]}" -bind 127.0.0.3 -join "localhost:$(port 1)"
eventually "member 3 is ready" 20 ready 3
eventually "all have a vote" 20 has_voters "$(port 1)" 3

kill_until_missed 3
equals "writes that member 3 misses" 4000 "$(put_many 1 missed 1 4000 "$dir/value")"
start 3 "${limits[@]}" -bind 127.0.0.3
eventually "it receives a snapshot" 30 has_incoming 3 500000
kill -STOP "${pids[3]}"
term=$(number_of 1 term)

# A read transaction that stayed open would keep every page that these overwrites free: over 80 MB.
# Without one, the file levels off at up to 29 MB, depending on the size of the store's commits.
before=$(store_size_of 1)
for round in $(seq 20); do
    equals "overwrites of round $round succeed" 4000 "$(put_many 1 missed 1 4000 "$dir/value")"
done
after=$(store_size_of 1)
echo "# the store's file at the sender: $before KiB, after 80000 overwrites $after KiB"
check "the sender reuses its pages" [ "$after" -lt $((before + 32768)) ]
equals "nor was there an election" "$term" "$(number_of 1 term)"
has_committed() {
    [ "$(number_of 2 commit)" -ge "$1" ] 2>/dev/null
}
eventually "the other member has all" 10 has_committed "$(number_of 1 commit)"

sender=$(leader)
other=$((3 - sender))
stop "$sender"
equals "the sender stops in an orderly way" 0 "$exit_status"
start "$sender" "${limits[@]}"
eventually "and starts again" 20 ready "$sender"
check "writes go on" write_until after-that yes "$sender" "$other"

kill -CONT "${pids[3]}"
eventually "the member catches up when it continues" 90 has_applied 3 "$(number_of "$sender" applied)"
eventually "and has all" 20 test_value 3 after-that yes
finish
