#!/usr/bin/env bash
# An archive neither joins two histories nor chooses between them, and does not split one without
# cause. tests/ctl/test_archive has the rules for the names.
. "$(dirname "$0")/../lib.sh"
begin 17
need_shim tests/nemesis/clock.so
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
RAFTCTL_SERVERS=$(at 1)

# continues_with PERIODS WHAT: the archive catches up, and equals the cluster.
continues_with() {
    ctl put mark "$2"
    save real
    eventually "the archive catches up after $2" 20 has_archived "$revision"
    check "it equals the cluster after $2" rebuilds real
    equals "it has $1 periods after $2" "$1" "$(ctl backup -archive "$archive" -list -json | wc -l)"
}

restart() {
    stop 1
    "$@"
    start 1
    eventually "the member is ready" 10 ready 1
}

revert() {
    rm -r node.1 && cp -a snapshot node.1
}

# ---- a series with only a base ----

start 1
eventually "a member is ready" 10 ready 1
ctl put early 1
seq -f '{"key":"many/%%20%.0f+","value":""}' 3000 | ctl import - >/dev/null
restart cp -a node.1 snapshot
start_archiver
eventually "an idle cluster gets a base" 10 has_bases 1
restart true
continues_with 1 "a restart"
end_archiver TERM

# A restore makes a revision without a change, and so does a new cluster from a backup.
ctl backup restored.dump
restore_in_place() {
    ctl restore restored.dump -yes >/dev/null
}
restore_offline() {
    rm -r node.1 && "$raftd" restore restored.dump node.1
}
for restore in restore_in_place "restart restore_offline" "restart $raftd recover -force-new-cluster node.1"; do
    archive=$(mktemp -d "$dir/restored.XXXXXX")
    $restore
    start_archiver
    eventually "a restored cluster gets a base" 10 has_bases 1
    end_archiver TERM
    ctl put meanwhile 1
    start_archiver
    continues_with 1 "a restore before its base"
    end_archiver TERM
done

# The reverted machine gives the base's revisions to other changes, or to elections.
for between in "ctl put other 1" "restart true"; do
    archive="$dir/$between"
    restart revert
    ctl put lost 1
    start_archiver
    eventually "the archive has only a base" 10 has_bases 1
    end_archiver TERM
    restart revert
    for _ in 1 2; do $between; done
    start_archiver
    continues_with 2 "a revert and $between"
    end_archiver TERM
done

# ---- the uploads of an idle cluster show that it goes on; an archiver's minutes pass quickly ----

archive=$dir/idle
echo "1 0" >clock
with_clock start_archiver -command true
eventually "an idle cluster gets a base" 10 has_bases 1
has_uploaded_idle_file() {
    echo "1000 0" >clock.new && mv clock.new clock && pause 0.3
    echo "1 0" >clock.new && mv clock.new clock && pause 1
    grep -qs -- '-k0[.]jsonl' "$archive/archive.uploaded"
}
eventually "a file without changes is uploaded" 30 has_uploaded_idle_file
end_archiver TERM
start_archiver
continues_with 1 "that file"
gives 0 'intact' backup -archive "$archive" -verify
end_archiver TERM

# ---- a drill that archives into the same place ----

archive=$dir/production
start_archiver
eventually "production has a base" 10 has_bases 1
save copy
check "a copy is restored" "$raftd" restore copy.dump node.2
start 2
production=$archiver
archive=drill start_archiver -servers "$(at 2)"
archive=drill eventually "and gets a base" 10 has_bases 1
end_archiver TERM
archiver=$production pids[archiver]=$production
continues_with 1 "the drill"
end_archiver TERM
cp drill/*.dump "$archive"
gives 1 'ran at the same time.*add -cluster [0-9]+.*add -cluster [0-9]+' backup -archive "$archive" guess.dump
prints_nothing "no backup is written" find . -name 'guess.dump*'
check "the first choice is production" rebuilds real -cluster "$(grep -oP -m 1 'add -cluster \K\d+' <<<"$said")"
gives 1 'no files of cluster 5' backup -archive "$archive" -cluster 5 guess.dump
gives 64 'only with -archive' backup -cluster 5 guess.dump

# ---- a brief loss of permission ----

archive=$dir/secured
ctl user add ops admin -out ops.token 2>/dev/null
ctl user add reader read read:other/ -out reader.token 2>/dev/null
export RAFTCTL_TOKEN_FILE=ops.token
check "authentication is enabled" ctl auth enable -yes
start_archiver -token-file reader.token
eventually "a reader's archive gets a base" 10 has_bases 1
save real && ctl put secured 1
eventually "and a change" 10 has_archived $((revision + 1))
check "the reader loses its permission" ctl user revoke reader read
eventually "the archiver reports that" 10 archiver_said 'cannot watch, and will keep trying'
ctl put secured 2
check "the reader regains it" ctl user grant reader read
ctl put secured 3
save real
eventually "the archive catches up" 20 has_archived "$revision"
equals "without a gap" 1 "$(ctl backup -archive "$archive" -list -json | wc -l)"
end_archiver TERM

# ---- a new series, whose base fits only without the expired files ----

if may_mount; then
    archive=$dir/node.7/archive
    small_disk "$dir/node.7" 8
    for n in 1 2 3 4 5 6; do noise 500000 | ctl put large/$n; done
    for bases in 1 2; do
        start_archiver
        eventually "a small disk has space for base $bases" 20 has_bases $bases
        continues_with $bases "base $bases"
        eventually "the archive goes on" 10 has_passed_time $((EPOCHSECONDS + 1))
        end_archiver TERM
        ctl put gap 1
        ctl compact "$(ctl -json put gap 2 | grep -oP '"etag":\K\d+')" -yes >/dev/null
    done
    save real
    start_archiver -keep 1s
    eventually "the third base fails" 10 archiver_said 'cannot take a base.*space'
    eventually "and succeeds after the first has expired" 30 has_archived "$revision"
    end_archiver TERM
else
    skip_part "a full disk needs root and namespaces"
fi
finish
