#!/usr/bin/env bash
# Updates in the store's queue survive kill -9, are part of a snapshot, and stay readable when
# another program fills the disk. The queue drains on that disk, and when the member is idle.
. "$(dirname "$0")/../lib.sh"
need_mounts
begin 15
use_memory
keys=1000

queued() {
    metric_of "$1" raftd_store_queue_bytes
}

has_drained() {
    [ "$(queued "$1")" = 0 ]
}

# write_all LETTER SIZE: the value begins with that letter, twice.
write_all() {
    { printf %s "$1$1" && text_noise $(($2 - 2)) "$1"; } >"$dir/value"
    equals "all keys get the value $1" $keys "$(put_many 1 key 1 $keys "$dir/value")"
}

# count_of N LETTER: prints the number of keys with that value.
count_of() {
    listing "$1" key- | grep -c "\"value\":\"$2$2"
}

small_disk "$dir/node.1" 400
start 1 -log-max-entries 500
eventually "member 1 is ready" 10 ready 1
write_all a 2000
write_all b 2000
equals "a listing shows the updates" $keys "$(count_of 1 b)"
check "which are queued" test "$(queued 1)" -gt 0

kill9 1
check "the store verifies with its queue" "$raftd" verify "$dir/node.1"
start 1 -log-max-entries 500
eventually "it is ready after kill -9" 10 ready 1
equals "and has the updates" $keys "$(count_of 1 b)"
eventually "an idle member drains its queue" 30 has_drained 1

write_all c 6000
equals "a listing shows the larger values" $keys "$(count_of 1 c)"
check "which are queued" test "$(queued 1)" -gt 0
fill_disk 1
answers DELETE 1 /db/key-1 204
equals "a full disk keeps the updates readable" $((keys - 1)) "$(count_of 1 c)"
free_disk 1
fill_disk 1 16384
eventually "the queue drains on a tight disk" 30 has_drained 1
equals "without a loss" $((keys - 1)) "$(count_of 1 c)"

free_disk 1
eventually "writes resume" 10 curl -sf -X PUT -d v "localhost:$(port 1)/db/other"
write_all d 2000
eventually "the log is compacted" 10 begins_behind 1 100
start 2 -join "localhost:$(port 1)"
eventually "a second member is ready" 10 ready 2
eventually "by a snapshot" 10 grep -q "snapshot transfer begins" "$dir/node.2.log"
equals "which has the updates" $keys "$(count_of 2 d)"
finish
