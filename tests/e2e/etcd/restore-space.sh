#!/usr/bin/env bash
# After etcd's "snapshot restore" on every member, only a real lack of space stops the cluster.
# takeover-status.sh shows that the estimate still protects an etcd that has served.
. "$(dirname "$0")/servers.sh"
need_programs etcdctl
need_mounts
begin 19
use_memory
cd "$dir" || exit 1

make_snapshot() { # KEYS VALUE-BYTES
    keys=$1
    {
        echo '{"raftd_backup":1}'
        seq -f "{\"key\":\"k/%07g\",\"value\":\"$(printf "%0$2d" 0)\"}" "$keys"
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
equals "a failed import fences no member" '' "$(compgen -G 'disk?/etcd/member/snap/.touch')"
rm disk?/filler
start_members $importer 3
all_serve "once there is space for the import"

# With equal disks, the same member would import again.
other=$((3 - importer))
restore_with_free_mib 30 30 30
rm "disk$other/filler"
start_members 1 2
eventually "the only member with enough space imports" 20 logs $other "imported etcd's data"
eventually "a member that cannot receive the data reports it" 20 reports_condition $importer no_space
rm disk?/filler
start_members 3
all_serve "once there is space to receive the data"

restore_with_free_mib 130 130 130
RAFTD_MAX_DB_SIZE=16M start_members 1 2 3
eventually "data that exceeds the quota can be read" 20 has_all_keys 1
finish
