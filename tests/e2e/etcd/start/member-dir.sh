#!/usr/bin/env bash
# DATA-DIR/member has a marker, and etcd does not start on it. Deleting or replacing it resets the
# member, and keeps the old data.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
begin 21
use_memory
cd "$dir" || exit 1
export ETCD_ELECTION_TIMEOUT=300 ETCD_HEARTBEAT_INTERVAL=30
marker=member/snap/raftd-marker
guard=member/snap/.touch

serve() { as_etcd 1 "$@" && await 1; }
files() { find m1 -type f -exec cksum {} + | sort; }
old_count() { compgen -G 'm1/raftd-data.old-*' | wc -l; }
has_one_key() { "$raftd" verify "$1" 2>&1 | grep -qw '1 key'; }

dry_run() { # FLAG...
    set_flags 1
    RAFTD_CHECK=1 "$raftd" etcd "${flags[@]}" "$@" 2>&1
    echo "status $?"
}

etcd_refuses() { # WHAT FLAG...
    local before
    before=$(files)
    real_etcd 1 "${@:2}"
    eventually "etcd exits on $1" 20 ended 1
    [ -z "${pids[1]:-}" ] || kill9 1
    check "because of the guard" logs 1 "$guard"
    equals "and changes no file" "$before" "$(files)"
}

refuses() { # WHAT PATTERN
    local before
    before=$(files)
    matches "the check reports $1" "$2.*status 1" "$(dry_run)"
    prepare 1
    matches "a start refuses it" "$2" "$(<prepare.log)"
    equals "and changes no file" "$before" "$(files)"
}

# ---- a new directory ----

serve
at 1 put a first >/dev/null
curl -sf -m "$patience" -o backup "$(url 1)/backup"
kill9 1
etcd_refuses "a new directory"
etcd_refuses "it with a separate WAL" --wal-dir=wal
check "verify accepts --data-dir" has_one_key m1
matches "and so does recover" 'store +1 key' "$("$raftd" recover m1)"
prints_nothing "raftd-data itself causes no warning" stderr_of "$raftd" verify m1/raftd-data
cp -a m1 deleted && rm deleted/$marker
cp -a m1 cold

# ---- one directory without the other ----

rm -r m1/* && cp -a cold/member m1
refuses "a copy of member alone" 'data in raftd-data is missing'
rm -r m1/* && cp -a cold/raftd-data m1
serve
equals "a copy of raftd-data alone is served" first "$(value_at 1 a)"
stop 1
mv m1 old-disk && mkdir m1 && mv old-disk/raftd-data m1
serve
equals "raftd-data is served after a move to another --data-dir" first "$(value_at 1 a)"
stop 1
etcd_refuses "that directory"
mv m1/raftd-data away && mkdir m1/raftd-data
refuses "an unmounted raftd-data" 'data in raftd-data is missing'
rmdir m1/raftd-data
refuses "a missing raftd-data" 'data in raftd-data is missing.*delete m1/member to start with an empty store'
mv away m1/raftd-data
touch m1/raftd-data/etcd-reset # as release 0.9.0 does, which starts without raftd-data
matches "the check recalls an earlier release's reset" 'was missing at an earlier start.*status 0' "$(dry_run)"
serve
matches "the status shows that raftd-data was missing" 'reset to an empty store.*The member directory.*data_was_missing' "$(ctl 1 status)"
rm m1/raftd-data/etcd-reset
eventually "the condition ends when etcd-reset is deleted" 20 status_lacks 1 data_was_missing
stop 1
check "etcdctl defragments a directory without a database" etcdctl defrag --data-dir m1
serve
equals "the data is served when it is back, beside the empty database" first "$(value_at 1 a)"
stop 1
check "that database exists" rm m1/member/snap/db
mv m1/member first-member && mkdir m1/member
refuses "an empty mount point" "contains no etcd database.*intact data in m1/raftd-data, copy .* to m1/$marker"
mkdir m1/member/snap && echo 0123456789abcdef >m1/$marker
refuses "another member's marker" 'belongs to other data.*intact data in m1/raftd-data'
echo nonsense >m1/$marker
refuses "a corrupt marker" 'raftd-marker is corrupt'
rm -r m1/member

# ---- deleting it ----

matches "the check announces a reset" 'sets this data aside.*makes a new cluster.*status 0' "$(dry_run)"
matches "verify warns" 'member was deleted or replaced' "$("$raftd" verify m1 2>&1)"
equals "convert warns once" 1 "$("$raftd" convert m1 stale.db 2>&1 | grep -c 'member was deleted')"
for path in m1 m1/raftd-data/; do
    matches "recover refuses to change $path" "copy .*$marker.*status 1" \
        "$("$raftd" recover -force-new-cluster $path 2>&1 || echo "status $?")"
done
flock m1/raftd-data "$raftd" etcd "${flags[@]}" 2>locked.out
check "data that is in use is not moved" grep -q 'in use by another process' locked.out
serve
prints_nothing "the member is empty" value_at 1 a
check "the old data is intact" has_one_key m1/raftd-data.old-*
at 1 put a second >/dev/null
rm -r m1/member
eventually "a running member stops if its marker is deleted" 20 ended 1
check "and names the marker" logs 1 "$marker was removed"
serve
check "the member reports the old data" reports_condition 1 data_set_aside
matches "with its size" 'before 2 resets of this member uses [1-9][0-9]* MiB' "$(ctl 1 status)"
stop 1

rm -r m1/member && cp -r first-member m1/member
matches "the check finds the data of an earlier marker" 'goes on as member m1.*status 0' "$(dry_run)"
serve
equals "which is served again" first "$(value_at 1 a)"
stop 1
mv m1/raftd-data first-data
for old in m1/raftd-data.old-*; do ! has_one_key "$old" || mv "$old" m1/raftd-data; done
serve
equals "old data is also served if it is renamed" second "$(value_at 1 a)"
eventually "one old directory remains" 20 reports_condition 1 data_set_aside
rm -r m1/raftd-data.old-*
eventually "the condition ends when it is deleted" 20 status_lacks 1 data_set_aside
stop 1
rm m1/member/snap/*
check "deleting the visible files is a reset too" prepare 1
check "which keeps the data" has_one_key m1/raftd-data.old-*

# Release 0.6.0 recorded no fingerprints.
resets_old_marker() { # COMMAND: prints the number of resets that it causes
    rm -rf m1 old && cp -a cold old && sed -i '/=/d' old/$marker old/raftd-data/scratch.etcd-marker &&
        pause 0.02 && sh -c "$1" && prepare 1 && old_count # the pause exceeds a timestamp's resolution
}
for removal in 'rm -r m1/member' 'mv m1/member m1/member.bak'; do
    equals "$removal resets 0.6.0's directory" 1 "$(resets_old_marker "mv old m1 && $removal")"
done
for copy in 'cp -a' 'cp -r' mv; do
    equals "its raftd-data is kept after $copy" 0 "$(resets_old_marker "mkdir m1 && $copy old/raftd-data m1")"
done

# A copy from before a reset is put back, and is reset again.
resets_twice() { # TEMPLATE
    rm -rf m1 && cp -a "$1" m1 && prepare 1 && rm -r m1/member && prepare 1 &&
        rm -r m1/member m1/raftd-data && cp -a "$1/." m1 && prepare 1 && [ "$(old_count)" = 1 ] &&
        rm -r m1/member && prepare 1 && [ "$(old_count)" = 2 ] &&
        for old in m1/raftd-data.old-*; do has_one_key "$old" || return 1; done
}
check "the same data can be set aside twice" resets_twice cold

# ---- etcd's directory, and replacing it by a restored one ----

rm -r m1 && cp -a cold used
real_etcd 1
eventually "etcd accepts a write" 20 at 1 put a saved
at 1 snapshot save etcd.db >/dev/null
at 1 put a etcd >/dev/null
stop 1
serve
equals "raftd takes over" etcd "$(value_at 1 a)"
at 1 put a raftd >/dev/null
stop 1
check "etcdctl defragments the imported database" etcdctl defrag --data-dir m1
rmdir m1/$guard
serve
equals "a copy without dot files keeps raftd's data" raftd "$(value_at 1 a)"
stop 1
etcd_refuses "a directory that raftd took over"
cp -a m1 taken
mv m1/raftd-data away
refuses "a takeover without its data" "data in raftd-data is missing.*delete m1/$marker to import"
rm m1/$marker
serve
equals "without the marker, a single member imports etcd's files again" etcd "$(value_at 1 a)"
stop 1
rm -r m1 away && mv taken m1 && cp -a m1 taken
serve
equals "the previous directories undo the second import" raftd "$(value_at 1 a)"
rm -r m1/member
pause 1.5 # a member that is reset stops in this time
equals "a single member keeps running when etcd's directory is deleted" raftd "$(value_at 1 a)"
stop 1
serve
equals "it also keeps its keys at the next start" raftd "$(value_at 1 a)"
stop 1
rm -r m1/* && cp -a taken/member m1
refuses "a copy of a takeover without its data" "delete m1/$marker to import"
cp -a taken/raftd-data m1

rmdir m1/$guard
real_etcd 1
eventually "etcd starts without the guard" 20 at 1 put a reverted
stop 1
refuses "etcd's changes" "have changed.*delete m1/$marker"
rm m1/$marker
serve
equals "raftd then imports etcd's data again" reverted "$(value_at 1 a)"
at 1 put a kept >/dev/null
stop 1
rm -r m1/member/snap/db m1/member/wal
serve
equals "deleting only etcd's files is no reset" kept "$(value_at 1 a)"
stop 1

etcdctl snapshot restore etcd.db --data-dir restored --name m1 "$(listing_of 1)" \
    --initial-advertise-peer-urls "$(peer 1)" &>/dev/null
truncate -s 64K restored/member/wal/*.wal # it is preallocated, and is copied often below
for template in used taken; do
    rm -r m1 $template/member && cp -a restored/member $template && cp -a $template m1
    serve
    equals "$template: a restored member directory is imported" saved "$(value_at 1 a)"
    check "and the previous data is intact" has_one_key m1/raftd-data.old-*
    stop 1
done

rm -r m1 && cp -a cold m1 && cp -a restored/member m1
refuses "a restored directory that was copied over the marker" "both etcd and raftd.*delete m1/$marker"

# ---- raftd restore into --data-dir itself ----

restore 1
serve
equals "a restored directory is served" first "$(value_at 1 a)"
stop 1
etcd_refuses "a restored directory"
cp -a m1 flat-cold
mv m1/member flat-member
matches "verify warns of its lost marker" 'member was deleted or replaced' "$("$raftd" verify m1 2>&1)"
echo notes >m1/notes
cp -a m1 flat && mkdir -p flat/$guard # a copy without member would be served
serve
prints_nothing "it is reset in the same way" value_at 1 a
matches "only raftd's files are moved" '^member notes raftd-data raftd-data.old-[0-9a-f]+$' "$(cd m1 && echo *)"
stop 1
check "it too can be set aside twice" resets_twice flat-cold

# ---- a kill or a full disk at each step ----

is_marked() { prepare 1 && cmp -s "m1/$marker" m1/raftd-data/scratch.etcd-marker; }
is_reset() { is_marked && [ "$(old_count)" = 1 ] && has_one_key m1/raftd-data.old-*; }
is_empty() { is_reset && [ ! -e m1/raftd-data/kv ] && [ ! -e m1/kv ]; }
is_imported() { is_reset && has_one_key m1/raftd-data; }
is_undone() { rm -rf m1/member && cp -r flat-member m1/member && prepare 1 && has_one_key m1; }
is_kept() { is_marked && [ "$(old_count)" = 0 ] && has_one_key m1/raftd-data; }

mkdir empty copied
cp -a cold/raftd-data copied
check "the start of a copy survives faults" survives_faults copied is_kept
check "the first start survives faults" survives_faults empty is_marked
check "so does a reset" survives_faults deleted is_empty
check "a reset of a restored directory" survives_faults flat is_empty
check "which can be undone at each step" survives_faults flat is_undone
check "and an import in place of older data" survives_faults used is_imported

if may_mount; then
    wipe 1
    small_disk m1 64
    cp -a deleted/. m1
    head -c 64M /dev/zero >m1/filler 2>/dev/null
    prepare 1
    check "a reset on a full disk keeps the old data" has_one_key m1/raftd-data.old-*
    rm m1/filler
    serve
    prints_nothing "and is completed when there is space" value_at 1 a
    stop 1
    rm m1/raftd-data/scratch.etcd-marker # as release 0.5.0 does
    head -c 64M /dev/zero >m1/filler 2>/dev/null
    check "a full disk does not keep an upgraded member from starting" prepare 1
    umount m1
    cp -a deleted/. m1
    mount --bind m1/raftd-data m1/raftd-data
    prepare 1
    check "a reset of a mount point gives advice" grep -q 'mount point, move its contents' prepare.log
    umount m1/raftd-data
else
    skip_part "a full disk needs root and namespaces"
fi

# ---- a cluster ----

export ETCD_ELECTION_TIMEOUT=500
wipe 1
serve
for n in 2 3; do
    at 1 member add m$n --peer-urls "$(peer $n)" >/dev/null
    as_etcd $n "$(listing_of 1 $n)" --initial-cluster-state=existing
    await $n
done
eventually "the cluster has three voters" 20 has_voters "$(port 1)" 3
at 1 put a cluster >/dev/null
kill9 1
rm -r m1/member
as_etcd 1
eventually "a reset first member is fenced" 20 reports_condition 1 fenced
kill9 1
rm -r m1/member
eventually "it is removed" 20 at 2 member remove "$(wait_for "$patience" write_until b 1 2 3 && id_of 2 1)"
eventually "and added" 20 at 2 member add m1 --peer-urls "$(peer 1)"
serve "$(listing_of 1 2 3)" --initial-cluster-state=existing
equals "and then joins as a new member" cluster "$(value_at 1 a)"
eventually "the third member is removed" 20 at 2 member remove "$(id_of 2 3)"
eventually "the removed member stops" 20 ended 3
rm -r m3/raftd-data m3/member
eventually "the third member is added again" 20 at 2 member add m3 --peer-urls "$(peer 3)"
as_etcd 3 "$(listing_of 1 2 3)" --initial-cluster-state=existing
await 3
equals "and joins with an emptied directory" cluster "$(value_at 3 a)"

# ---- all members lose their raftd-data, and form no new cluster ----

for n in 1 2 3; do
    stop $n
    rm -r m$n/raftd-data
done
matches "the check refuses a member with a list, too" 'raftd-data is missing.*status 1' "$(dry_run "$(listing_of 1 2 3)")"
for n in 1 2 3; do
    as_etcd $n "$(listing_of 1 2 3)"
    eventually "member $n exits without its raftd-data" 20 ended $n
    check "and says why" logs $n 'data in raftd-data is missing'
done
wipe 1 2 3
finish
