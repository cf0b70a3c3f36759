#!/usr/bin/env bash
# No disk space: writes are refused with 507, nothing else fails, and writes resume by themselves
# when there is space. First the store at -max-db-size, then at a limit on the size of files, then
# (if a file system may be mounted) on full disks.
. "$(dirname "$0")/../lib.sh"
begin 7
use_memory # there clients are fastest, and must not outrun the checks for space

# each METHOD N: sends that request to member N for each key on stdin until one is refused; prints
# each status. A single curl does it, as fast as it can.
each() {
    awk -v method="$1" -v url="http://localhost:$(port "$2")/db/" -v file="$dir/value" '{
        if (NR > 1) print "next"
        printf "url = \"%s%s\"\nsilent\nfail\nmax-time = 300\noutput = /dev/null\nwrite-out = \"%%{http_code}\\n\"\n", url, $0
        if (method == "PUT") printf "upload-file = \"%s\"\n", file
        else printf "request = %s\n", method
    }' | curl --fail-early -K -
}

# write_until_full N NAME [FIRST]: writes the keys from NAME-FIRST on until one is refused; prints
# how many were written.
write_until_full() {
    seq -f "$2-%g" "${3:-1}" 500 | each PUT "$1" >"$dir/codes"
    grep -vE '^(20.|507)$' "$dir/codes" >&2
    grep -c '^20' "$dir/codes"
}

# writes_again N KEY
writes_again() {
    [ "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' -X PUT --data-binary "@$dir/value" "localhost:$(port "$1")/db/$2")" -lt 300 ]
}

# overwrite N COUNT: sets one key COUNT times; prints how often each status came, except for the
# first one.
overwrite() {
    yes same | head -n $(($2 + 1)) | each PUT "$1" | tail -n +2 | sort | uniq -c | awk '{ print $1, $2 }'
}

# fill_and_check N NAME: fills the space of a member; reads and deletes must still succeed. Sets
# `taken` to the number of values that fit.
fill_and_check() {
    local n=$1 name=$2 more i kind
    eventually "$name: values of all kinds are written" 10 put_samples "$n" kinds first
    check "$name: and overwritten" put_samples "$n" kinds second
    taken=$(write_until_full "$n" "$name")
    # A refusal makes the log return its free pages in the background, so a retry can succeed.
    for ((i = 0; i < 5; i++)); do
        more=$(write_until_full "$n" "$name" $((taken + 1)))
        [ "$more" -gt 0 ] || break
        taken=$((taken + more))
    done
    check "$name: some writes were taken ($taken)" [ "$taken" -gt 4 ]
    equals "$name: a retry of the refused write is refused too" 507 "$(cat "$dir/codes")"
    answers GET "$n" "/db/$name-1" 200
    check "$name: the value is whole" cmp -s "$dir/value" "$dir/body"
    answers GET "$n" "/db/$name-$((taken + 1))" 404
    answers GET "$n" /livez 200
    check "$name: the values of all kinds are whole" has_samples "$n" kinds second
    for kind in "${sample_kinds[@]}"; do
        answers DELETE "$n" "/db/kinds/$kind" 204
    done
    for ((i = 1; i <= 4; i++)); do
        answers DELETE "$n" "/db/$name-$i" 204
    done
    answers GET "$n" "/db/$name-1" 404
    seq -f "$name-%g" 5 "$taken" | each DELETE "$n" >/dev/null
}

# fill_with_compressible N NAME MIB: the same, with values of which more than MIB MiB must fit.
fill_with_compressible() {
    mv "$dir/value" "$dir/incompressible"
    { sample large && head -c 400000 /dev/zero; } >"$dir/value"
    fill_and_check "$1" "$2"
    check "$2: their plain size exceeds the space" [ $((taken * $(stat -c %s "$dir/value"))) -gt $(($3 << 20)) ]
    mv "$dir/incompressible" "$dir/value"
}

# written_by N: prints the bytes that this member has written to files.
written_by() {
    sed -n 's/^wchar: //p' "/proc/${pids[$1]}/io"
}

noise 262144 >"$dir/value"

start 1 -max-db-size 16M
eventually "a member with a small store is ready" 5 ready 1
fill_and_check 1 store
eventually "writes resume by themselves" 10 writes_again 1 store-again
kill9 1
start 1 -max-db-size 16M
eventually "it starts again" 10 ready 1
answers GET 1 /db/store-again 200
fill_with_compressible 1 compressed-store 16

start 3
eventually "a member whose files may not grow at will is ready" 5 ready 3
prlimit --pid "${pids[3]}" --fsize=25165824
fill_and_check 3 file
eventually "writes take the place of deleted values" 10 writes_again 3 file-again
for size in 50000 300000 200000 300000; do # free pages lie between others, and the end of the file is used up
    noise "$size" >"$dir/value"
    eventually "the space of the deleted values can be used again" 10 writes_again 3 file-again
    taken=$(write_until_full 3 size)
    check "values of $size bytes, too ($taken)" [ $((taken * size)) -gt 8000000 ]
    equals "all can be deleted" "$taken" "$(seq -f "size-%g" "$taken" | each DELETE 3 | grep -c 204)"
done
noise 262144 again >"$dir/value"
stop 3

if may_mount; then
    small_disk "$dir/node.2" 40
    start 2
    eventually "a member on a small disk is ready" 5 ready 2
    head -c 16000000 /dev/zero >"$dir/node.2/lost+found" # a name that raftd tolerates beside its own
    fill_and_check 2 disk
    free_disk 2
    eventually "writes resume by themselves when there is disk space" 10 writes_again 2 disk-again
    kill9 2
    start 2
    eventually "it starts again" 10 ready 2
    answers GET 2 /db/disk-again 200
    check "the value is whole" cmp -s "$dir/value" "$dir/body"
    stop 2
    equals "and stops in an orderly way" 0 "$exit_status"
    rm -r "$dir"/node.2/*

    start 2
    eventually "a new member on that disk is ready" 5 ready 2
    fill_disk 2 16000
    fill_with_compressible 2 compressed-disk 40
    stop 2
    check "its directory is sound" "$raftd" verify "$dir/node.2"
    rm -r "$dir"/node.2/*

    # A backup has plain values, so it can exceed the disk although the store is small.
    start 2
    eventually "a new member on that disk is ready" 5 ready 2
    head -c 1000000 /dev/zero >"$dir/zeros"
    equals "it takes more zeros than the disk has bytes" "45 5" \
        "$(put_many 2 many 1 45 "$dir/zeros") $(put_many 2 few 1 5 "$dir/zeros")"
    answers GET 2 "/history/?limit=1" 200 # it waits for the store's commit
    before=$(written_by 2)
    for form in octet-stream x-ndjson; do
        answers GET 2 /backup 507 -H "Accept: application/$form"
    done
    check "the refused backups have not filled the disk" [ $(($(written_by 2) - before)) -lt 5000000 ]
    answers DELETE 2 "/db/?prefix=many-" 200
    before=$(written_by 2)
    answers GET 2 /backup 200
    check "one that fits is written to it" [ $(($(written_by 2) - before)) -gt 5000000 ]
    stop 2
    rm -r "$dir"/node.2/*

    # raftd can reuse the space that it has filled itself: old log entries, and pages of deleted
    # keys.
    start 2
    eventually "a new member on that disk is ready" 5 ready 2
    equals "a log that fills the disk is compacted for new values" "400 204" "$(overwrite 2 400)"
    taken=$(write_until_full 2 own)
    seq -f "own-%g" "$taken" | each DELETE 2 >/dev/null
    eventually "a disk filled by the store has space again when keys are deleted" 10 writes_again 2 own-again
    check "and not just a few" [ "$(write_until_full 2 own)" -ge $((taken / 2)) ]

    # Another program takes all that becomes free, also while the member is down.
    for ((i = 1; i <= 30; i++)); do
        [ $i -ne 20 ] || kill9 2
        fill_disk 2
        if [ $i -eq 20 ]; then
            start 2
            eventually "it starts on a disk without a free byte" 10 ready 2
        fi
        answers DELETE 2 "/db/own-$i" 204
        answers GET 2 "/history/?prefix=own-&limit=1" 200 # it waits for the store's commit
    done
    stop 2

    # A copy of the directory may lack LMDB's lock files, for which the start needs the ballast.
    rm "$dir"/node.2/{log,kv}/lock.mdb
    fill_disk 2
    start 2
    eventually "it starts on a full disk without its lock files" 10 ready 2
    answers DELETE 2 /db/own-31 204
    stop 2
    rm -r "$dir"/node.2/*

    # Without a ballast a deletion might not be applied, and reads would wait for it.
    start 2
    eventually "a new member on that disk is ready" 5 ready 2
    answers PUT 2 /db/key 201 -d value
    stop 2
    rm "$dir/node.2/ballast"
    fill_disk 2
    truncate -s -200K "$dir/node.2/lost+found"
    start 2
    eventually "it starts without space for its ballast" 10 ready 2
    answers DELETE 2 /db/key 507
    answers GET 2 /db/key 200
    look 2 /status
    matches "its status says why" "not even to delete keys" "$body"
    free_disk 2
    answers DELETE 2 /db/key 204
    stop 2
else
    skip_part "full disks, which need root and namespaces"
fi
finish
