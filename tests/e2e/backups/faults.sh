#!/usr/bin/env bash
# A kill, a stop, a failing disk or a full one in the middle of a scheduled backup never costs the
# newest valid backup, leaves no half one, and takes no space that the store needs.
. "$(dirname "$0")/../lib.sh"
begin 4
. "$top/tests/e2e/backups/lib.sh"

start_faulty() {
    LD_PRELOAD=$build/tests/e2e/tools/iofault.so IOF_PATH=$directory/ IOF_RULES=$dir/rules start_saving 1 -backup-keep 1
}

has_draft() {
    pause 0.05
    [ -e "$(echo "$directory"/.*.draft)" ]
}

has_whole_draft() {
    has_draft && "$raftd" verify "$directory"/.*.draft >/dev/null 2>&1
}

has_only() { # SUMMARY
    ! has_draft && has "$1"
}

: >rules
start_faulty
noise 1000000 >value
equals "the store has several pieces" 3 "$(put_many 1 large 1 3 value)"
eventually "and a backup" 10 has_any '-k3-*'
check "which it has finished" has_checked_again 1
serial=$(summary | cut -d : -f 1) keys=3

# ---- kill -9 ----

for operation in write sync; do
    echo "$operation:*:kill" >rules
    put 1 "before-$operation"
    eventually "the member is killed at a $operation of the backup" 10 ended 1
    check "its draft is left" has_draft
    equals "and the old backup" "$serial:$keys" "$(summary)"
    : >rules
    start_faulty
    eventually "the next start replaces both" 10 has_only $((++serial)):$((++keys))
done

# ---- a stop ----

echo 'write:*:delay500' >rules
put 1 before-stop
eventually "a slow backup has begun" 10 has_draft
stop 1
equals "the member stops in an orderly way" 0 "$exit_status"
check "and leaves no draft" eval '! has_draft'
check "nor half a backup" "$raftd" verify "$directory"
: >rules
start_faulty
eventually "the next start makes it" 10 has_only $((++serial)):$((++keys))

# ---- a disk that fails ----

fails_with() { # RULE EXTENDED-REGEX
    echo "$1" >rules
    put 1 "$SRANDOM"
    eventually "$1 is a condition" 10 status_has 1 "\"backup_fails\"[^}]*$2"
    equals "the old backup stays" "$serial:$keys" "$(summary)"
    : >rules
    eventually "it is made up for" 10 has_only $((++serial)):$((++keys))
    eventually "and the condition ends" 10 status_has 1 '"conditions":\[\]'
}

fails_with 'write:*:ENOSPC' 'no space for a backup in .*; free space there'
fails_with 'sync:*:EIO' 'no backup can be written to .*; check -backup-dir'
fails_with 'look:*:EIO' ''
check "the failures are counted" [ "$(metric_of 1 raftd_backup_failures_total)" -ge 3 ]
gives 0 'backups: kv1 has 1, .*; [0-9]+ failures since its start' status

# The disk takes a write, and has other bytes afterwards.
echo 'sync:*:delay600000' >rules
put 1 before-corruption
eventually "a draft is complete" 10 has_whole_draft
printf broken | dd of="$(echo "$directory"/.*.draft)" bs=1 seek=2000000 conv=notrunc status=none
: >rules
eventually "its corruption is found" 10 grep -q 'a scheduled backup has failed.*draft is corrupt' node.1.log
eventually "and only a sound one gets a name" 10 has_only $((++serial)):$((++keys))
check "as raftd verify confirms" "$raftd" verify "$directory"
stop 1

mv "$directory" aside && touch "$directory"
matches "-check warns of a directory that is a file" 'backups will fail' \
    "$("$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" -backup-dir "$directory" node.1 2>&1)"
start_saving 1
eventually "the member serves, and says so" 10 status_has 1 'backup_fails.*is a file, not a directory'
rm "$directory"
eventually "it makes the directory when it can" 10 has "1:$keys"
stop 1

# ---- real disks ----

if ! may_mount; then
    skip_part "full disks, which need root and namespaces"
    finish
fi

# fill_with_backups: changes a key until backups are removed for lack of space.
fill_with_backups() {
    put 1 counter "$SRANDOM"
    pause 0.3
    grep -q 'backups removed early' node.1.log
}

# back_up SERIAL: changes a key, and waits for that backup.
back_up() {
    put 1 counter "$SRANDOM"
    eventually "backup $1 is written" 10 has_any "-n$1-*"
}

has_serials() { # SERIAL...
    pause 0.05
    [ "$(summary | sed 's/:[0-9]*//g')" = "$*" ]
}

small_disk small 18
directory=$dir/small/backups
echo "1 $((86400 - EPOCHSECONDS % 86400))" >clock # so that the day does not change
with_clock start_saving 1
eventually "a disk for three backups has one" 10 has_serials 1
for n in 2 3 4; do back_up $n; done
check "an older one makes room, but not the first of the day" has_serials 1 3 4
check "which is no failure" status_has 1 '"failures":0,'

head -c 7M /dev/zero >small/other
put 1 counter "$SRANDOM"
eventually "another program takes too much of the disk" 10 status_has 1 'backup_fails[^}]*no space for a backup in'
check "none is removed in vain" has_serials 1 3 4
printf broken | dd of="$directory/$(files '-n4-*')" bs=1 seek=2000000 conv=notrunc status=none
truncate -s 3M small/other
eventually "with room for two, the newest valid one stays" 10 has_serials 3 5
stop 1
with_clock start_saving 1 -backup-every 1h
RAFTCTL_SERVERS=$(at 1) gives 3 'no space for a backup' backup -now
check "no scheduled backup makes room for an extra one" has_serials 3 5
stop 1

mkdir sizeless
mount -t ramfs raftd-sizeless sizeless || abort "a file system without a size is mounted"
directory=$dir/sizeless/backups
rm -r node.1 && mkdir sizeless/data && ln -s sizeless/data node.1
start_saving 1
put 1 key
eventually "a file system that reports no size takes writes and backups" 10 has_any '-k1-*'
stop 1
umount sizeless

: >node.1.log
small_disk shared 64
rm -r node.1 && mkdir shared/data && ln -s shared/data node.1
directory=$dir/shared/backups
start_saving 1
equals "a store on the disk of its backups has 3 MB" 3 "$(put_many 1 large 1 3 value)"
eventually "old ones make room before the disk is full" 30 fill_with_backups
check "a quarter of the disk is free, and twice the store" [ "$(df --output=avail -m shared | tail -n 1)" -ge 22 ]
equals "so the store can double" 3 "$(put_many 1 more 1 3 value)"
check "and has its whole history" status_has 1 '"floor_time":null'
equals "when it grows further" 8 "$(put_many 1 most 1 8 value)"
eventually "backups stop for its sake" 20 status_has 1 'no space for a backup in .*, in addition to the [0-9]+ MiB that DATADIR needs'
stop 1
finish
