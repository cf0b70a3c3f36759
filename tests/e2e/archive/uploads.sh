#!/usr/bin/env bash
# The destination can rebuild the newest state despite a slow base, a refused file, a new place or
# key, and a lifecycle rule. tests/ctl/test_archive has the order of the uploads.
. "$(dirname "$0")/../lib.sh"
need_programs jq
begin 11
need_shim tests/nemesis/clock.so
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
RAFTCTL_SERVERS=$(at 1)
readonly day=86400

# Each remote and key has a directory, so a rebuild cannot use a file that went elsewhere.
export real_offsite=$top/scripts/offsite/raftd-offsite
cat >raftd-offsite <<'END'
#!/bin/sh
[ "$1" != destination ] || exec "$real_offsite" destination
place=$OFFSITE_REMOTE.$(cat "$OFFSITE_RECIPIENTS") || exit
while [ -e "slow.${1##*.}" ] && [ $((n += 1)) -lt 600 ]; do touch busy && sleep 0.1; done
! grep -qE '"key":"refused"' "$1" || [ "${1##*.}" = dump ] || [ -e relents ] || exit 1
mkdir -p "$place" && cp "$1" part.$$ && mv part.$$ "$place/${1##*/}" && echo "$place/${1##*/}" >>uploaded
END
cat >wrapper <<'END'
#!/bin/sh
[ -f "$1" ] && mkdir running || echo "$1" >>wrong
./raftd-offsite "$1"
status=$?
rmdir running
exit $status
END
chmod +x raftd-offsite wrapper
PATH=$dir:$PATH
export OFFSITE_REMOTE=one OFFSITE_RECIPIENTS=$dir/recipients RCLONE_CONFIG=/dev/null

replace() { # FILE TEXT
    echo "$2" >"$1.new" && mv "$1.new" "$1"
}

restart_archiver() {
    end_archiver TERM
    with_clock start_archiver -command ./raftd-offsite
}

write() { # KEY
    check "$1 is written" ctl put "$1" value
    save real
}

has_file_with() { # PLACE KEY
    grep -qs "\"key\":\"$2\"" "$1"/*.jsonl
}

reports() { # JQ-FILTER
    pause 0.1
    http GET 1 /status
    jq -e ".archive.reports[0].uploads | $1" body >/dev/null
}

provides_newest() { # PLACE
    pause 0.1
    archive=$1 rebuilds real 2>/dev/null
}

bases_in() { # DIRECTORY
    find "$1" -name '*.dump' | wc -l
}

has_uploaded_bases() { # PLACE COUNT
    [ "$(bases_in "$1")" = "$2" ]
}

# The archiver's pauses pass five times as fast.
replace clock "5 0"
replace recipients a
replace server.clock 0
WRONG_CLOCK=$dir/server.clock LD_PRELOAD=$shim start 1
eventually "a member is ready" 10 ready 1

# ---- a slow base ----

touch slow.dump
with_clock start_archiver -command ./raftd-offsite
eventually "the upload of the base has begun" 10 [ -e busy ]
write beside
eventually "a change is uploaded beside it" 10 has_file_with one.a beside
rm slow.dump
eventually "the destination then has the newest state" 10 provides_newest one.a

# ---- a file that is refused ----

write refused
hole=$revision
eventually "its upload fails" 10 archiver_said 'cannot upload'
write later
eventually "a later file is uploaded" 10 has_file_with one.a later
eventually "the uploaded moment stays before the hole" 10 reports ".waiting == 1 and .failing and .newest.revision < $hole"
restart_archiver
write restarted
eventually "a restart does not block the uploads" 10 has_file_with one.a restarted
replace clock "25 0"
eventually "a new base bridges the hole" 20 provides_newest one.a
replace clock "5 0"
eventually "the refused file still waits" 10 reports ".waiting == 1 and .failing and .newest.revision >= $revision"
touch relents
eventually "until it is accepted" 30 has_file_with one.a refused
prints_nothing "no file was uploaded twice" eval 'sort uploaded | uniq -d'
check "the hole has caused one base" has_bases 2

# ---- a new key while it runs, and a new remote at its start ----

touch slow.dump
rm busy
replace recipients b
eventually "a new key causes a base" 20 [ -e busy ]
write rekeyed
eventually "later changes get the new key" 10 has_file_with one.b rekeyed
eventually "no moment counts as uploaded without that base" 10 reports '.newest == null and .waiting == 1'
OFFSITE_REMOTE=two restart_archiver
rm slow.dump
eventually "a new remote gets that base, and the changes that had overtaken it" 10 provides_newest two.b
OFFSITE_REMOTE=three restart_archiver
export OFFSITE_REMOTE=three
eventually "an unchanged store gets a base for a new remote" 10 provides_newest three.b
equals "which gets nothing older" 1 "$(find three.b -type f ! -name '*-k0.jsonl' | wc -l)"
check "no further base was taken" has_bases 4

# ---- an unchanged store, and a lifecycle rule ----

replace server.clock $((8 * day))
restart_archiver
eventually "an unchanged store gets a base after a week" 20 has_uploaded_bases three.b 2
refreshed=$(find three.b -name '*.dump' | sort | tail -n 1)
eventually "it is proven against the base of the same revision" 20 grep -qs "^proven.*${refreshed##*/}" "$archive/archive.proven"
find three.b -type f ! -newer "$refreshed" ! -path "$refreshed" -delete
check "the rest suffices after a lifecycle rule" provides_newest three.b
check "the archive is sound" ctl backup -archive "$archive" -verify

for days in 0 8; do
    replace server.clock $((days * day))
    restart_archiver
    write "day$days"
    eventually "uploads go on with a clock that is $days days ahead" 20 provides_newest three.b
done
check "each jump has caused at most one base" [ "$(bases_in "$archive")" -le 7 ]

# While the last change is in the future, each base of the unchanged store has that change's time.
replace server.clock 0
for remote in four five; do
    OFFSITE_REMOTE=$remote restart_archiver
    eventually "remote $remote gets a base although the clock was set back" 20 provides_newest $remote.b
done
check "each remote has caused one base" [ "$(bases_in "$archive")" -le 9 ]
equals "no proof has failed" 0 "$(gauge disproved_revision)"

# ---- an operator's own program ----

end_archiver TERM
touch slow.dump
rm busy
OFFSITE_REMOTE=six with_clock start_archiver -command ./wrapper
eventually "a wrapper gets a base for a new remote" 20 [ -e busy ]
write behind
eventually "a file of changes is closed meanwhile" 10 reports '.waiting >= 2'
check "it is not uploaded beside the base" [ ! -e six.b ]
rm slow.dump
eventually "but after it" 10 provides_newest six.b
check "the program has got only files, one at a time" [ ! -e wrong ]
end_archiver TERM
finish
