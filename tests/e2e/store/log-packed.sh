#!/usr/bin/env bash
# Every member ends up with a packed log, including those whose log never had the format upgrade
# entry: a member that joins by snapshot, and a restored cluster.
. "$(dirname "$0")/../lib.sh"
begin 15
use_memory

noise 4100 >"$dir/value"

# expect_packed N WRITER: writes 4 MB through member WRITER, and stops member N. With pages of
# 4 KiB, the entries would take 8 MB if each had its own pages.
expect_packed() {
    local before
    before=$(du -k "$dir/node.$1/log/data.mdb" | cut -f1)
    equals "values are written" 1000 "$(put_many "$2" "packed$1" 1 1000 "$dir/value")"
    eventually "member $1 has them" 10 has_applied "$1" "$(applied_of "$2")"
    stop "$1"
    check "its log is packed" test "$(du -k "$dir/node.$1/log/data.mdb" | cut -f1)" -lt $((before + 6500))
    check "and valid" "$raftd" verify "$dir/node.$1"
}

start 1
eventually "a new cluster is ready" 10 ready 1
expect_packed 1 1

start 1 -log-max-entries 1000
eventually "it is ready again" 10 ready 1
check "it gives a backup" curl -sf -m "$patience" -o "$dir/backup" "localhost:$(port 1)/backup"
eventually "it has compacted its log" 10 begins_behind 1 100
start 2 -join "localhost:$(port 1)"
eventually "a second member is ready" 10 ready 2
eventually "by a snapshot" 10 grep -q "snapshot transfer begins" "$dir/node.2.log"
expect_packed 2 1

check "the backup is restored" "$raftd" restore "$dir/backup" "$dir/node.3"
start 3
eventually "the restored cluster is ready" 10 ready 3
expect_packed 3 3
finish
