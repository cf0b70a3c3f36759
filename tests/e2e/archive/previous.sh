#!/usr/bin/env bash
# The previous release begins an archive, this one continues it, and the previous one takes it back,
# while the members are upgraded and downgraded one at a time under writes. Both releases must then
# rebuild the moments of all three periods, from the archive and from its uploads. Finally, the
# archive continues through the format upgrade.
. "$(dirname "$0")/../server/lib.sh"
has_release "$last_release" || skip "the git history has no release $last_release"
begin 24
build_release "$last_release" || abort "the raftd of $last_release is built"
build_release "$last_release" raftctl || abort "its raftctl is built"
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
new=${raftd%/*} old=$build/released/$last_release
RAFTCTL_SERVERS=$(at 1),$(at 2),$(at 3)
options=(-log-max-entries 200 -history-size 64M)
declare -A revisions=()

mkdir bucket
cat >upload <<'END'
#!/bin/sh
cp "$1" "part.$$" && mv "part.$$" "bucket/${1##*/}"
END
chmod +x upload

# change_to DIRECTORY: the members, and then the archiver, which misses some writes meanwhile.
change_to() {
    local n
    start_writer "w${#revisions[@]}" 1 2 3
    for n in 3 2 1; do
        run "$1/raftd" $n
        eventually "the cluster takes writes" 10 more_acked_than "$(acked)"
    done
    end_archiver TERM
    eventually "the cluster takes writes without it" 10 more_acked_than "$(acked)"
    raftctl=$1/raftctl start_archiver -command ./upload
    stop_writers
}

# note_moment NAME LEASE: writes each kind of key, and takes the real backup NAME.dump.
note_moment() {
    check "$1: a key with a TTL is written" ctl put "$1/a key" "$1" -ttl 1h
    check "$1: a lease is granted" gateway lease/grant "{\"ID\":$2,\"TTL\":3600}"
    check "$1: and used" gateway kv/put "{\"key\":\"$(base64_of "$1/leased")\",\"value\":\"MQ==\",\"lease\":$2}"
    post_lines 1 /txn "{\"key\":\"$1/b\",\"value\":\"1\"}" '{"key":"shared","delete":true}'
    equals "$1: a transaction succeeds" 200 "$status"
    check "$1: a key is overwritten" ctl put shared "$1"
    check "$1: values of all kinds are written" put_samples 1 kinds "$1"
    save "$1"
    revisions[$1]=$revision
    eventually "$1: the changes are archived" 10 has_archived "$revision"
    archive=bucket eventually "$1: and uploaded" 10 has_archived "$revision"
}

run "$old/raftd" 1
run "$old/raftd" 2 -join "localhost:$(port 1)"
run "$old/raftd" 3 -join "localhost:$(port 1)"
eventually "all three have a vote" 10 has_voters "$(port 1)" 3
# This learner is not upgraded, so no format upgrade prevents the return, however slow the test is.
run "$old/raftd" 4 -join "localhost:$(port 1)" -learner
raftctl=$old/raftctl start_archiver -command ./upload
eventually "the previous release takes a base" 10 has_bases 1
note_moment before 7

change_to "$new"
equals "all voters run this release" 3 "$(ctl status | grep -c " $("$raftd" -version | awk '{ print $2; exit }') ")"
note_moment upgraded 8
check "a further key separates that revision from the change of users" ctl put separator 1
check "a user is added" ctl user add web write:app/ -out web.token
restart_for_base -command ./upload
eventually "this release takes a base" 10 has_bases 2
eventually "and proves it from the changes that both have recorded" 20 test -s "$archive/archive.proven"
note_moment based 9

change_to "$old"
note_moment returned 10
end_archiver TERM
every_acked_is_found_everywhere
equals "all members run the previous release" 4 "$(ctl status | grep -c " $last_release ")"

check "the files have each change once" has_each_change_once
for place in "$archive" bucket; do
    equals "${place##*/}: there is one period, without a gap" 1 "$(ctl backup -archive "$place" -list -json | wc -l)"
    matches "${place##*/}: it is proven up to the last base" $'proven.*intact.*\nstatus 0$' \
        "$(ctl backup -archive "$place" -verify 2>&1; echo "status $?")"
    for programs in "$old" "$new"; do
        for moment in "${!revisions[@]}"; do
            [ "$programs/$moment" != "$new/returned" ] || continue
            archive=$place raftctl=$programs/raftctl check "${place##*/}: ${programs##*/} rebuilds the moment '$moment'" \
                rebuilds "$moment" -revision "${revisions[$moment]}"
        done
    done
    returned=(backup -archive "$place" -revision "${revisions[returned]}" keys.dump)
    gives 2 'has not recorded the users' "${returned[@]}"
    gives 0 saved "${returned[@]}" -keys-only
done

# ---- the format upgrade, which the previous release's archiver sees first ----

raftctl=$old/raftctl start_archiver -command ./upload
start_writer last 1 2 3
for n in 4 3 2 1; do
    run "$new/raftd" $n
    eventually "the cluster takes writes" 10 more_acked_than "$(acked)"
done
for n in 1 2 3 4; do eventually "member $n upgrades to format 9" 120 shows $n '"format":9'; done
eventually "the cluster takes writes in that format" 10 more_acked_than "$(acked)"
stop_writers
note_moment compressed 11
end_archiver TERM
start_archiver -command ./upload
check "a counter is incremented" ctl increment counter
note_moment newest 12
end_archiver TERM
every_acked_is_found_everywhere
check "the files still have each change once" has_each_change_once
for place in "$archive" bucket; do
    equals "${place##*/}: there is still one period" 1 "$(ctl backup -archive "$place" -list -json | wc -l)"
    archive=$place check "${place##*/}: the newest moment is rebuilt" rebuilds newest -revision "${revisions[newest]}"
    matches "${place##*/}: the changes lead to its last base" $'proven.*intact.*\nstatus 0$' \
        "$(ctl backup -archive "$place" -verify 2>&1; echo "status $?")"
done
finish
