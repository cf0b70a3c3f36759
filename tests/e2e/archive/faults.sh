#!/usr/bin/env bash
# The archiver needs no care: it resumes after kill -9, the loss of a member, a full disk and a
# power cut, and records a gap where it cannot. The nemesis combines such faults at random.
. "$(dirname "$0")/../lib.sh"
begin 14
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"

# is_whole_after WHAT [PERIODS]: the archive catches up, and equals the cluster.
is_whole_after() {
    stop_writers
    ctl put mark "$1"
    save real
    eventually "the archive catches up after $1" 30 has_archived "$revision"
    check "it equals the cluster after $1" rebuilds real -revision "$revision"
    check "it has each change once after $1" has_each_change_once
    equals "it has ${2:-1} periods after $1" "${2:-1}" "$(ctl backup -archive "$archive" -list -json | wc -l)"
}

has_moved_on() { # REVISION
    has_archived $(($1 + 5))
}

await_progress() {
    wait_for "$patience" has_moved_on "$(applied_of 1)"
}

printf %s "secret-of-the-archive-test" >secret && chmod 600 secret
start_named -secret secret
start_archiver
eventually "the archiver takes a base" 10 has_bases 1

start_writer a 1 2 3
for ((round = 0; round < 5; round++)); do
    pause "0.$((RANDOM % 9))"
    end_archiver KILL
    start_archiver
done
is_whole_after "kill -9"

start_writer b 1 2 3
for n in 1 2 3; do
    kill9 $n
    check "a write succeeds without member $n" write_until down $n 1 2 3
    start $n -secret secret
    eventually "member $n is back" 20 is_whole
done
is_whole_after "the loss of each member"

# ---- a revision that is larger than the archiver's buffer ----

seq -f '{"key":"bulk/%.0f","value":"'"$(printf %0200d 0)"'"}' 20000 >bulk
post_lines 1 /txn <bulk
is_whole_after "a large transaction"
end_archiver TERM
large=$(grep -l '"key":"bulk/1"' "$archive"/*.jsonl)
find "$archive" -name '*.jsonl' | sort | awk -v from="$large" '$0 > from' | xargs -r rm
mv "$large" "${large%-r*}-open.jsonl"
truncate -s 2M "${large%-r*}-open.jsonl"
check "an archive that ends within a transaction is rebuilt" ctl backup -archive "$archive" cut.dump
prints_nothing "with no part of that transaction" ctl ls bulk/ -from cut.dump
start_archiver
is_whole_after "the loss of half a transaction"
ctl del -prefix bulk/ -yes >/dev/null

# ---- gaps ----

is_whole_after "a large deletion"
end_archiver TERM
ctl put lost 1
lost_time=@$EPOCHREALTIME
ctl put lost 2
lost=$(ctl get lost -json | grep -oP '"etag":\K\d+')
ctl compact "$lost" -yes >/dev/null
start_archiver
is_whole_after "a compaction" 2
check "the archiver reports the gap" archiver_said 'the archive has a gap after revision'
nearest='the watch could not resume.*nearest earlier moment.*nearest later moment'
gives 1 "$nearest" backup -archive "$archive" -before "$lost" gap.dump
gives 1 "$nearest" backup -archive "$archive" -before "$lost_time" gap.dump
ctl restore cut.dump -yes >/dev/null
is_whole_after "a restore" 3
end_archiver TERM
rm "$(find "$archive" -name '*.dump' | sort | tail -n 1)"
start_archiver
is_whole_after "the loss of its base" 3
end_archiver TERM

# ---- a stray server, and a rollback ----

all_servers=$RAFTCTL_SERVERS archive=$dir/of-one
start 4
start 5
for n in 4 5; do eventually "member $n is a cluster of its own" 10 ready $n; done
RAFTCTL_SERVERS=$(at 4)
for n in 1 2 3; do ctl put real $n; done
stop 4
cp -a node.4 snapshot
start 4
eventually "member 4 has restarted" 10 ready 4
start_archiver -servers "$(at 4),$(at 5)"
eventually "the first server's cluster gets a base" 10 has_bases 1
kill9 4
eventually "a stray server is reported while the cluster is down" 10 archiver_said 'waits for the others'
start 4
is_whole_after "an outage beside a stray server"
end_archiver TERM
lose_disk 4
mv snapshot node.4
start 4
for n in 1 2 3 4 5 6 7 8 9; do ctl put rolled-back $n; done
start_archiver
is_whole_after "a rollback of the disk" 2
end_archiver TERM
for n in 4 5; do stop $n; done
RAFTCTL_SERVERS=$all_servers

# ---- its disk ----

if may_mount; then
    archive=$dir/node.7/archive
    small_disk "$dir/node.7" 8
    start_archiver
    eventually "an archive on a small disk gets a base" 10 has_bases 1
    start_writer c 1 2 3
    fill_disk 7
    eventually "a full disk is reported" 20 archiver_said 'cannot write changes to .*No space left'
    check "the archive is usable on a full disk" ctl backup -archive "$archive" full.dump
    end_archiver KILL
    start_archiver
    check "the cluster goes on" write_until full 1 1 2 3
    free_disk 7
    is_whole_after "a full disk"
    end_archiver TERM
else
    skip_part "a full disk needs root and namespaces"
fi

disk=$build/tests/e2e/tools/power_disk
if may_mount && [ -x "$disk" ] && [ -w /dev/fuse ]; then
    mkdir power
    "$disk" power "$SEED" >node.power.log 2>&1 &
    disk_server=$!
    eventually "a disk whose power can be cut is mounted" 10 [ -e power/.power ]
    archive=$dir/power/archive
    start_archiver
    eventually "an archive on it gets a base" 10 has_bases 1
    start_writer d 1 2 3
    for ((round = 1; round <= ${POWER_ROUNDS:-5}; round++)); do
        await_progress
        flushed=$(gauge newest_revision)
        pause "0.$((RANDOM % 9))"
        echo cut >power/.power
        end_archiver KILL
        eventually "the archiver's children have ended" 10 bash -c "! grep -qszxF '$archive' /proc/[0-9]*/cmdline"
        echo on >power/.power
        check "power cut $round loses nothing that was reported as archived" has_archived "${flushed:-1}"
        start_archiver
    done
    is_whole_after "power cuts"
    end_archiver TERM
    kill "$disk_server"
else
    skip_part "power cuts need root, /dev/fuse and libfuse3-dev"
fi

# ---- authentication ----

archive=$dir/secured
ctl user add ops admin -out ops.token 2>/dev/null
ctl user add reader read -out reader.token 2>/dev/null
start_archiver -token-file ops.token
eventually "an administrator's archive gets a base" 10 has_bases 1
export RAFTCTL_TOKEN_FILE=ops.token
check "authentication is enabled" ctl auth enable -yes
is_whole_after "the start of authentication"
matches "the changes name their user" '"user":"ops"' "$(search '"key":"mark"')"
end_archiver TERM
RAFTCTL_TOKEN_FILE='' gives 2 'token|credentials' archive anonymous
archive=$dir/of-reader
start_archiver -token-file reader.token
eventually "a user who only reads gets a base, with a warning" 10 archiver_said 'the base contains only keys'
end_archiver TERM
finish
