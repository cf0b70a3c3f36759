#!/usr/bin/env bash
# The history gives way to data, on small file systems (which needs root): at a member alone, and at
# a follower with less disk than its leader. Full disks fall into trims and into an undo.
. "$(dirname "$0")/../lib.sh"
begin 14
use_memory

small_disk "$dir/node.4" 64
small_disk "$dir/node.3" 128
mkdir "$dir/node.3/ballast" # so it has none: the undo below would fit into one

# put_each N: sets each key on stdin to the file `value` until one is refused; prints how many
# were taken.
put_each() {
    awk -v url="http://localhost:$(port "$1")/db/" -v file="$dir/value" '{
        if (NR > 1) print "next"
        printf "url = \"%s%s\"\nupload-file = \"%s\"\nsilent\nfail\nmax-time = 300\n", url, $0, file
        printf "output = /dev/null\nwrite-out = \"%%{http_code}\\n\"\n"
    }' | curl --fail-early -K - | grep -c '^20'
}
# overwrite N COUNT
overwrite() {
    yes same | head -n "$2" | put_each "$1"
}
# load N COUNT NAME: so many keys of 100 bytes with the prefix NAME/.
load() {
    seq -f "{\"key\":\"$3/%06g\",\"value\":\"$(printf '%0100d' 0)\"}" "$2" >"$dir/many"
    answers POST "$1" /db/ 200 -H 'Content-Type: application/x-ndjson' --data-binary "@$dir/many"
}

history_of() {
    number_of "$1" bytes
}
has_keys() {
    [ "$(number_of "$1" keys)" = "$2" ]
}
tells_of_wait() {
    look 1 /status && [[ $body == *"$small is short of space"* ]]
}
tells_of_no_wait() {
    status_lacks 1 "$small is short of space"
}
# has_logged N TEXT
has_logged() {
    grep -q "$2" "$dir/node.$1.log"
}
agrees_with_leader() {
    local hash='"map_hash":"[0-9a-f]+"' leaders
    look 1 /status && [[ $body =~ $hash ]] && leaders=${BASH_REMATCH[0]}
    look "$1" /status && [[ $body == *"${leaders:-none}"* ]]
}
has_free_mib() {
    [ "$(df -m --output=avail "$dir/node.$1" | tail -n 1)" -ge "$2" ]
}

noise 262144 >"$dir/value"

# ---- a member alone, whose -history-size is more than its disk ----

start 4 -log-max-size 2M
eventually "a member on a small disk is ready" 10 ready 4
fresh=$(seq -f "key-%g" 500 | put_each 4)
check "keys fill the disk ($fresh)" [ $((fresh > 50 && fresh < 500)) = 1 ]
answers DELETE 4 "/db/?prefix=key-" 200
deletion=$(number revision)
eventually "a deletion on a full disk says that it keeps no history" 5 has_logged 4 "a change keeps no history"
check "the compact revision has moved to it" [ "$(number_of 4 floor)" -ge "$deletion" ]
answers POST 4 "/undo?revision=$deletion" 410
eventually "its pages return to the disk without another write" 10 has_free_mib 4 24

equals "overwrites of twice the disk are all taken" 512 "$(overwrite 4 512)"
check "they have a history ($(history_of 4))" [ "$(history_of 4)" -gt 4000000 ]
check "which was shortened" has_logged 4 "the history is shortened for want of space"
taken=$(seq -f "key-%g" 500 | put_each 4)
look 4 /status
check "when a key is refused (after $taken), the history has given its space back" \
    [ $(($(number store_file) - $(number store_used))) -lt 6000000 ]
check "and is gone" [ "$(number bytes)" -lt 262144 ]
check "the log has left more than half of the disk to the keys" [ "$taken" -gt 128 ]
answers DELETE 4 "/db/?prefix=key-" 200
eventually "there is space again" 10 has_free_mib 4 24

equals "more overwrites" 100 "$(overwrite 4 100)"
answers GET 4 "/history/same?limit=1" 200 # it waits for their commit, which needs the disk
# Two megabytes are within the disk's reserve: too little for a set, enough to drop the history.
fill_disk 4 2048
answers PUT 4 /db/waits 201 -T "$dir/value"
fill_disk 4
matches "on a disk without a byte a write is taken or refused" '^(201|507)$' \
    "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' -T "$dir/value" "localhost:$(port 4)/db/last")"
answers GET 4 /db/same 200
check "the value is whole" cmp -s "$dir/value" "$dir/body"
free_disk 4
stop 4
check "the directory is intact" "$raftd" verify "$dir/node.4"

# ---- a follower with less disk than its leader ----

start 1 -log-max-size 16M
eventually "member 1 is ready" 10 ready 1
for n in 2 3; do
    start $n -join "localhost:$(port 1)" -log-max-size 2M
    eventually "member $n is ready" 10 ready $n
done
eventually "all have a vote" 10 has_voters "$(port 1)" 3
look 3 /status
[[ $body =~ \"name\":\"([^\"]+)\" ]] && small=${BASH_REMATCH[1]}

# An undo reaches the follower when its disk has just filled.
load 1 50000 many
answers DELETE 1 "/db/?prefix=many/" 200
deletion=$(number revision)
load 1 100000 other # these take the pages that it has freed
eventually "the follower has other keys" 20 has_keys 3 100000
# The free pages of its log must not make room for the undo.
eventually "its log returns its free pages" 20 log_shrinks_to 3 7 1024
free_disk 3
eventually "the leader sees its space again" 20 tells_of_no_wait
kill -STOP "${pids[3]}"
answers POST 1 "/undo?revision=$deletion" 200
equals "the undo restores all keys" 50000 "$(number restored)"
fill_disk 3 3072 # without a byte the log may refuse the entry, and the store would never see it
kill -CONT "${pids[3]}"
eventually "the follower has no space for it" 20 has_logged 3 "no space for the store"
eventually "the leader names it" 20 tells_of_wait
check "and keeps the history" [ "$(number_of 1 floor)" -lt "$deletion" ]
equals "the follower has no part of the undo" 100000 "$(number_of 3 keys)"
free_disk 3
eventually "it gets the keys when there is space" 30 has_keys 3 150000
eventually "and has skipped nothing" 30 agrees_with_leader 3
eventually "it is ready" 10 ready 3

: >"$dir/node.3.log"
equals "overwrites of more than the follower's disk are all taken" 600 "$(overwrite 1 600)"
eventually "the follower has them" 20 agrees_with_leader 3
check "it affords their history ($(history_of 1))" [ $(($(history_of 1) > 4000000 && $(history_of 1) < 86000000)) = 1 ]
check "which was shortened for it" has_logged 1 "for want of space: member=$small "
greps_nothing "it was never full" "no space\|little space" "$dir/node.3.log"
greps_nothing "no write was without history" "keeps no history" "$dir/node.1.log"

# A deletion that only the leader has space to keep. The history copies values of this size, and
# only refers to larger ones.
noise 32000 >"$dir/value"
equals "keys fill most of the follower's disk" 1600 "$(seq -f "key-%g" 1600 | put_each 1)"
eventually "the follower has them" 20 agrees_with_leader 3
answers DELETE 1 "/db/?prefix=key-" 200
deletion=$(number revision)
eventually "the follower waits" 20 tells_of_wait
check "their deletion keeps its history" [ "$(number_of 1 floor)" -le "$deletion" ]
eventually "the follower has tried to apply it" 20 has_logged 3 "no space for the store"
eventually "and leaves its disk free, for the log and a snapshot" 20 has_free_mib 3 4
check "its disk is enlarged" mount -o remount,size=256m "$dir/node.3"
eventually "the follower applies it" 20 agrees_with_leader 3

stop 3
check "its directory is intact" "$raftd" verify "$dir/node.3"
finish
