#!/usr/bin/env bash
# Log compaction, and snapshots for members whose entries are compacted: a member that was stopped,
# a new one, a sender and a receiver that are killed during the transfer, one that is paused. All
# members have all acknowledged writes, and snapshot files are deleted after use.
. "$(dirname "$0")/../lib.sh"
begin 9
small_address_space
limits=(-log-max-entries 1000 -log-max-size 4M -history-size 4M)
many=20000 large=100
[ -z "$short" ] || many=4000 large=30

# content_of N NAME: a checksum of all keys NAME-.. with their values and ETags, as member N has
# them itself.
content_of() {
    curl -s -H 'Accept: application/x-ndjson' "localhost:$(port "$1")/db/?prefix=$2-&stale" | md5sum
}
# has_all N NAME COUNT: whether it has so many keys, and the same as the leader.
has_all() {
    [ "$(curl -s "localhost:$(port "$1")/db/?prefix=$2-&stale" | wc -l)" = "$3" ] &&
        [ "$(content_of "$1" "$2")" = "$(content_of "$(leader)" "$2")" ]
}
large_are_whole() {
    for _ in $(seq "$large"); do cat "$dir/large"; done | cmp -s - <(curl -s "localhost:$(port "$1")/db/large-[1-$large]?stale")
}

no_dumps() {
    [ ! -e "$dir/node.1/dump" ] && [ ! -e "$dir/node.2/dump" ] && [ ! -e "$dir/node.3/dump" ] &&
        [ ! -e "$dir/node.$1/incoming" ]
}
size_of() {
    du -sk "$dir/node.$1" | cut -f1
}
# receives N: whether a snapshot is being sent to it.
receives() {
    [ -s "$dir/node.$1/incoming" ]
}
start_cluster 3 "${limits[@]}"

# A member is stopped during many writes.
kill_until_missed 3
last=$(applied_of "$(leader)")
equals "all writes succeed" $many "$(put_many 1 away 1 $many)"
eventually "the leader has compacted what it misses" 10 begins_behind "$(leader)" $((last + 1))
last=$(applied_of "$(leader)")
start 3 "${limits[@]}"
eventually "the member that was away has caught up" 30 has_applied 3 "$last"
matches "by a snapshot" "snapshot transfer begins" "$(cat "$dir/node.3.log")"
eventually "it has all that the leader has" 10 has_all 3 away $many
eventually "no file is left" 10 no_dumps 3

# Disk use is limited under overwrites: 48 MB of them, after three rounds that make the keys and
# fill the history.
noise 4000 >"$dir/value"
for round in {1..15}; do
    equals "overwrites of round $round" 1000 "$(put_many 1 over 1 1000 "$dir/value")"
    [ "$round" != 3 ] || before=$(size_of 1)
done
after=$(size_of 1)
echo "# DATADIR of member 1: $before KiB before, $after KiB after 12000 overwrites"
check "the DATADIR is bounded" [ "$after" -lt $((before + 32768)) ]

# A new member joins a compacted cluster.
start 4 "${limits[@]}" -join "localhost:$(port 1)"
eventually "a new member is ready" 30 ready 4
eventually "and has its vote" 30 has_voters "$(port 1)" 4
eventually "it has all that the leader has" 10 has_all 4 away $many

# Large values: the receiver is killed during the transfer, then the sender, then the receiver is
# paused.
kill_until_missed 4
noise 1040000 >"$dir/large"
equals "values of up to 1 MiB" $large "$(put_many 1 large 1 $large "$dir/large")"
equals "and many small ones after them" 3000 "$(put_many 1 behind 1 3000)"
start 4 "${limits[@]}"
wait_for 10 receives 4 || echo "# the transfer was too fast to be seen"
kill9 4
start 4 "${limits[@]}"
wait_for 10 receives 4 || echo "# the transfer was too fast to be seen"
sender=$(leader)
kill9 "$sender"
eventually "another leads" 10 has_leader
all_are_taken() {
    [ "$(put_many "$(leader)" after 1 100)" = 100 ]
}
eventually "writes go on" 20 all_are_taken
last=$(applied_of "$(leader)")
eventually "the receiver gets a snapshot from another leader" 60 has_applied 4 "$last"
check "large values are whole" large_are_whole 4
start "$sender" "${limits[@]}"
eventually "the killed sender is back" 30 ready "$sender"
eventually "and has caught up" 30 has_applied "$sender" "$last"

# A receiver that is paused during the transfer (CATALOGUE D9).
kill_until_missed 4
equals "more writes" 3000 "$(put_many 1 stopped 1 3000)"
start 4 "${limits[@]}"
wait_for 10 receives 4 || echo "# the transfer was too fast to be seen"
kill -STOP "${pids[4]}"
term=$(term_of "$(leader)")
equals "clients go on" 2000 "$(put_many 1 unaffected 1 2000)"
equals "nor does the leader" "$term" "$(term_of "$(leader)")"
kill -CONT "${pids[4]}"
last=$(applied_of "$(leader)")
eventually "it continues and catches up" 60 has_applied 4 "$last"
eventually "the files go when it is done" 20 no_dumps 4

# A member also compacts a long log if it gets no writes, in memory and on disk. It is a follower,
# so its peers do not need the deleted entries.
idle=$(followers | head -n 1)
last=$(applied_of "$idle")
# No status tells when the disk has followed the memory, so the kill comes later and later.
stays_compacted() {
    stop "$idle"
    start "$idle" -log-max-entries 100
    wait_for "$patience" begins_behind "$idle" $((last - 150)) || return
    sleep "$((++tries * 3))e-1"
    kill9 "$idle"
    start "$idle"
    wait_for "$patience" ready "$idle" && begins_behind "$idle" $((last - 150))
}
tries=0
eventually "an idle log is compacted, also on the disk" 10 stays_compacted

for n in 1 2 3 4; do
    eventually "member $n has it all" 10 has_all $n behind 3000
done
finish
