#!/usr/bin/env bash
# After etcd's "snapshot restore" on every member, only a real obstacle stops the cluster.
# takeover-status.sh shows that the estimate still protects an etcd that has served.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
need_mounts
begin 19
use_memory
cd "$dir" || exit 1

make_snapshot() { # KEYS VALUE-BYTES
    keys=$1
    {
        echo '{"raftd_backup":1}'
        seq -f "{\"key\":\"k/%07g\",\"value\":\"$(noise "$2" | base64 -w 0 | cut -c "-$2")\"}" "$keys"
        echo "{\"count\":$keys}"
    } >backup
    rm -f snapshot.db
    check "a snapshot of $keys keys is written" "$raftd" convert backup snapshot.db
}

restore_with_free_mib() { # MIB MIB MIB
    local n
    wipe 1 2 3
    for n in 1 2 3; do
        rm -rf "disk$n"/*
        check "the snapshot is restored on member $n" etcdctl snapshot restore snapshot.db --name "m$n" \
            --data-dir "disk$n/etcd" "$(listing_of 1 2 3)" --initial-advertise-peer-urls "$(peer $n)"
        fallocate -l $(($(df -m --output=avail "disk$n" | tail -n 1) - ${!n}))M "disk$n/filler"
    done
}

start_members() { # N...
    local n
    for n; do as_etcd "$n" "--data-dir=disk$n/etcd"; done
}

has_all_keys() { at "$1" get --prefix k/ --limit 1 -w fields | grep -qx "\"Count\" : $keys"; }

all_serve() { # WHEN
    local n
    for n in 1 2 3; do eventually "member $n has all keys $1" 20 has_all_keys $n; done
    eventually "the cluster accepts a write $1" 20 at 1 put new value
}

status_shows() { [[ $("${raftd%/*}/raftctl" -servers "$(url 1),$(url 2)" status 2>&1) == *"[$1]"* ]]; } # CONDITION

etcd_checksums() { cksum disk?/etcd/member/snap/db disk?/etcd/member/wal/*.wal; }

for n in 1 2 3; do small_disk "disk$n" 240; done

make_snapshot 100000 50
restore_with_free_mib 90 90 90
start_members 1 2 3
all_serve "with less space than estimated"
check "the estimate is a warning" logs 1 'WARN.*has only [0-9]* MiB free, and needs'

make_snapshot 3000 10000
restore_with_free_mib 30 30 30
before=$(etcd_checksums)
start_members 1 2
eventually "an import onto a disk that is too small fails" 20 grep -qs 'the import has failed' node.{1,2}.log
importer=1
logs 1 'the import has failed' || importer=2
eventually "the importing member exits" 20 ended $importer
check "the importing member names the cause" logs $importer 'cannot be written: no space left'
equals "a failed import leaves the restored files unchanged" "$before" "$(etcd_checksums)"
prints_nothing "a failed import fences no member" find disk?/etcd/member/snap -maxdepth 1 -name .touch
kill9 $((3 - importer)) # on a slow machine, it has begun an import too
rm disk?/filler
start_members 1 2 3
all_serve "once there is space for the import"

restore_with_free_mib 70 70 30
start_members 1 2
eventually "status shows that the snapshot for the other members does not fit" 20 status_shows snapshot_fails
rm disk[12]/filler
await 1 2
start_members 3
eventually "a member that cannot receive the data reports it" 20 reports_condition 3 no_space
rm disk3/filler
all_serve "once there is space to receive the data"

restore_with_free_mib 130 130 130
RAFTD_MAX_DB_SIZE=16M start_members 1 2 3
for n in 1 2 3; do eventually "member $n serves data that exceeds the quota" 20 has_all_keys $n; done

wipe 1 2 3
real_etcd 1 "$(listing_of 1)"
put_long_key() { at 1 put "long/$(printf %0100000d 0)" value; }
eventually "etcd accepts a key that is too long for raftd" 20 put_long_key
check "etcd saves a snapshot" at 1 snapshot save snapshot.db
restore_with_free_mib 130 130 130
start_members 1 2 3
names_key() { [[ $(ctl "$1" status) == *'cannot take over: the key long/000'* ]]; }
for n in 1 2 3; do eventually "member $n stays up, and names the key" 20 names_key $n; done
finish
