#!/usr/bin/env bash
# raftctl compact -erase leaves an old value in no file of any member, in its plain or its
# compressed form, while the cluster serves; also after kill -9, an absence and a full disk.
. "$(dirname "$0")/../lib.sh"
begin 14
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"

# leak NAME: writes values of each size, plain and compressed, and replaces them. `revision` is
# then the last of those changes. LZ4 keeps the first occurrence of the marker as it is.
leak() {
    local count
    marker=$(text_noise 32 "$1")
    for count in 1 200 20000; do
        yes -- "$marker" | head -n "$count" >repeated
        ctl put "leak/$count" <repeated
    done
    { echo "$marker" && text_noise 100000; } | ctl put leak/large
    ctl put leak/1 changed
    revision=$(ctl -json del -prefix leak/ -yes | sed -n '$s/.*"revision":\([0-9]*\).*/\1/p')
}

# A sector or a page may end within the marker, so either half counts.
files_with_marker() { # DIRECTORY...
    grep -rlaF -e "${marker:0:16}" -e "${marker:16}" "$@" 2>/dev/null
    true
}

has_marker() { # DIRECTORY
    [ -n "$(files_with_marker "$1")" ]
}

is_clean() { # N
    ! has_marker "node.$1"
}

has_erased() { # N
    [ "$(cat "node.$1/erased" 2>/dev/null)" = "$revision" ]
}

restart() { # N
    start "$1" -name "kv$1" -cluster "$RAFTCTL_SERVERS" -backup-dir "$directory"
}

# ---- all members run ----

start_named -backup-dir "$directory"
start_archiver
eventually "the archiver takes a base" 10 has_bases 1
ctl put kept value
leak first
check "a backup is made" ctl backup -now >/dev/null
leak second
for n in 1 2 3; do eventually "the log of member $n has the value" 10 has_marker "node.$n/log"; done
greps_nothing "which is compressed" -rzPl "(\\Q$marker\\E\\n){3}" node.[123]
ctl put later change
later=$(ctl -json put later again | tr -dc 0-9)
eventually "the archiver has reported" 10 says 'archive: reaches' status

gives 2 'future revision' compact $((later + 1000)) -erase -yes
gives 0 "undo 19 changes.*backup raftd-.*dump on kv.*archive .*$archive" compact "$revision" -erase -dry-run
equals "each backup is listed once" "" "$(grep backup <<<"$said" | sort | uniq -d)"
gives 3 'nothing was changed' compact "$revision" -erase </dev/null
check "a preview erases nothing" has_marker node.1
gives 0 '"state":"not_begun"' compact "$revision" -erase -dry-run -json

term=$(term_of 1)
start_writer during 1 2 3
eventually "clients write" 10 more_acked_than 0
gives 0 'erased from the data directories of all members, but not from the copies' compact "$revision" -erase -yes
prints_nothing "no file of any member has the value" files_with_marker node.[123]
marker=$(text_noise 32 first)
prints_nothing "nor an earlier one" files_with_marker node.[123]
eventually "writes continue" 10 more_acked_than "$(acked)"
stop_writers
end_archiver TERM
rm -r "$archive"
start_archiver
eventually "a new archive is not listed" 20 says '"older_archives":\[\]' compact "$revision" -erase -dry-run -json
end_archiver TERM
every_acked_is_found_everywhere
equals "the leader has stayed" "$term" "$(term_of 1)"
greps_nothing "no member has needed a snapshot" 'snapshot transfer' node.[123].log
gives 0 '^value$' get kept -at "$revision"
gives 0 '' undo "$later" -yes
gives 0 '^change$' get later
gives 0 '"changes":0,.*"pending":\[\]}$' compact "$revision" -erase -yes -json
equals "a repetition starts no second erasure" 1 "$(grep -c 'erasing old values' node.1.log)"
eventually "the stores agree" 10 three_stores_agree

# ---- a new member ----

leak compacted
gives 0 'history begins' compact "$(ctl -json put later last | tr -dc 0-9)" -yes
check "a mere compaction leaves the value" has_marker "node.$(leader)"
start 4 -name kv4 -join "$(at 1)"
eventually "a new member is ready" 10 ready 4
check "it does not receive that value" is_clean 4
marker=$(text_noise 32 second)
check "nor an erased one" is_clean 4
check "it leaves" ctl members remove kv4 -yes >/dev/null
eventually "and ends" 10 ended 4

# ---- a member that is away ----

away=$(followers | head -n 1)
leak away
eventually "a follower has the value" 10 has_marker "node.$away"
kill9 "$away"
gives 4 "kv$away cannot be reached.*erases them when it returns" compact "$revision" -erase -yes -timeout 2s
check "the leader reports it" reports_condition "$(leader)" erasure_pending
equals "only that member has the value" "node.$away" "$(files_with_marker node.[123] | cut -d / -f 1 | sort -u)"
restart "$away"
eventually "it erases by itself" 20 has_erased "$away"
gives 0 'erased from' compact "$revision" -erase -yes
prints_nothing "no file has the value, and no snapshot either" files_with_marker node.[123]
eventually "the condition ends" 10 lacks_condition "$(leader)" erasure_pending

# ---- a copy that raftd recover has kept ----

leak kept
mkdir node.2/recover-20270101T000000Z
gives 4 'kv2: .*recover-20270101T000000Z is an old copy of the data; delete it' \
    compact "$revision" -erase -yes -timeout 2s
rmdir node.2/recover-20270101T000000Z
gives 0 'erased from' compact "$revision" -erase -yes

# ---- a step that fails every time ----

leak failing
mkdir -p node.3/kv.next/other
gives 4 'kv3: .*the store cannot be copied' compact "$revision" -erase -yes -timeout 2s
equals "the cause is logged once" 1 "$(grep -c 'the store cannot be copied' node.3.log)"
rmdir node.3/kv.next/other
gives 0 'erased from' compact "$revision" -erase -yes

# ---- kill -9 in the middle ----

has_begun() { # N
    logged "$1" "erasing old values: revision=$revision$"
}

noise 500000 >large
put_many "$(leader)" large 1 20 large >/dev/null
leak killed
answers POST "$(leader)" "/erase?revision=$revision" 200
eventually "a member has begun" 10 has_begun 1
for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do
    check "the directory of member $n is sound" "$raftd" verify "node.$n" >/dev/null
    restart $n
done
gives 0 'erased from' compact "$revision" -erase -yes
prints_nothing "no file has the value after kill -9 of all" files_with_marker node.[123]

if grep -q failpoint:journal-cleared "$raftd"; then
    # Each name is followed by the pass at which the member ends. The log is swapped second.
    for point in erasure-copied:1 store-loaded:1 store-moving:1 store-moved:1 journal-cleared:1 store-loaded:2 \
        store-moving:3 erasure-finishing:1; do
        victim=$(followers | head -n 1)
        stop "$victim"
        python3 -c 'import struct, sys
name, passes = sys.argv[1].split(":")
sys.stdout.buffer.write(struct.pack("60sI", b"failpoint:" + name.encode(), int(passes)))' $point >failpoint
        FAILPOINT=$dir/failpoint restart "$victim"
        eventually "member $victim is ready" 10 ready "$victim"
        leak $point
        answers POST "$(leader)" "/erase?revision=$revision" 200
        eventually "it ends at $point" 20 ended "$victim"
        check "its directory is sound" "$raftd" verify "node.$victim" >/dev/null
        restart "$victim"
        gives 0 'erased from' compact "$revision" -erase -yes
        prints_nothing "no file has the value" files_with_marker node.[123]
    done
fi
every_acked_is_found_everywhere
eventually "the stores agree" 10 three_stores_agree

# ---- full disks ----

if may_mount; then
    small_disk "$dir/node.6" 100
    start 6 -name kv6 -join "$(at 1)"
    eventually "a member on a small disk is ready" 10 ready 6
    fill_disk 6
    put_many "$(leader)" more 1 50 large >/dev/null
    leak unapplied
    gives 4 'kv6: ' compact "$revision" -erase -yes -timeout 2s
    for n in 1 2 3 6; do stop $n; done

    RAFTCTL_SERVERS=$(at 5)
    small_disk "$dir/node.5" 200
    start 5
    eventually "a single member is ready" 10 ready 5
    put_many 5 large 1 40 large >/dev/null
    leak full
    fill_disk 5 40000
    eventually "it has noticed" 10 says 'MiB of free disk space' compact "$revision" -erase -yes -timeout 1s
    check "it keeps serving" ctl put still works
    free_disk 5
    gives 0 'erased from' compact "$revision" -erase -yes
    check "it has erased the value" is_clean 5
else
    skip_part "no small disk can be mounted"
fi
finish
