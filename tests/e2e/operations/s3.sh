#!/usr/bin/env bash
# Copies off site as in raftd-recovery(7), with the real age, rclone and MinIO: a member and an
# archiver upload, every machine is lost, and the bucket and the private key lead to a new member.
# All run in a network of their own, which has only loopback.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$top/scripts/offsite:$build:$programs/conda/minio-server/bin:$programs/conda/rclone/bin:$programs/usr/bin:$PATH
need_programs ip minio rclone age zstd
begin 6
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
. "$top/tests/e2e/offsite/lib.sh"
ip link set lo up || skip "no network of its own"
RAFTCTL_SERVERS=$(at 1)
here="s|/usr/bin/raftd-offsite|$program|"

configure() { # SECRET
    save_example rclone.conf "s|https://s3.example.org|http://$endpoint|; s/KEY/$MINIO_ROOT_USER/; s/SECRET/$1/"
}

objects() {
    rclone lsf "$OFFSITE_REMOTE" 2>/dev/null
}

bucket_has_all() {
    pause 0.5
    [ "$(objects | grep ^raftd-)" = "$(files '-k[1-9]-*' | sort | sed 's/$/.zst.age/')" ]
}

start_minio
configure "$MINIO_ROOT_PASSWORD"
RCLONE_CONFIG_S3_NO_CHECK_BUCKET=false rclone mkdir s3:backups
check "there is a bucket" [ -d objects/backups ]
[ $not_oks = 0 ] || finish

# ---- uploads ----

type_example offsite-keys
save_example offsite.env "$here"
set -a
# shellcheck disable=SC1091 # from the manual
. ./offsite.env
set +a
offsite 1 'has no backups' list
start_saving 1
eventually "there is a backup" 10 has 1:0
gives 0 'backups: kv1 .*; none is uploaded' status
put 1 password hunter2-in-the-clear
eventually "and one with a key" 10 has "1:0 2:1"
eventually "it arrives in the bucket" 20 bucket_has_all
greps_nothing "the bucket does not show the value" -rl hunter2 objects/backups
eventually "status shows the upload" 10 says 'backups: kv1 .*; the newest upload from 20' status

configure wrong-secret
put 1 colour blue
eventually "with a wrong key the status has rclone's words" 20 status_has 1 \
    'backup_command_fails.*status 3: raftd-offsite: cannot upload: .*Check your key'
eventually "the backup is there" 10 has "1:0 2:1 3:2"
gives 0 $'MEMBER  UPLOADED\n[^\n]* 2 [^\n]*kv1     no\n[^\n]* 1 [^\n]*kv1     yes\n[^\n]* 0 [^\n]*kv1     no$' backup -list
put 1 shape round
eventually "backups go on" 10 has "1:0 2:1 3:2 4:3"
configure "$MINIO_ROOT_PASSWORD"
eventually "with the right one the bucket gets those that it has missed" 20 bucket_has_all
eventually "and the condition ends" 10 status_has 1 '"conditions":\[\]'

# ---- a failure in any stage leaves no object ----

noise 9000000 >large
mkdir broken
for stage in zstd age; do
    printf '#!/bin/sh\n%s "$@" | head -c 6000000\necho "%s broke" >&2\nexit 1\n' "$(command -v $stage)" $stage >broken/$stage
    chmod +x broken/$stage
    PATH=$dir/broken:$PATH offsite 3 "cannot compress and encrypt: $stage broke" large
    rm broken/$stage
done
OFFSITE_RECIPIENTS=offsite.key offsite 3 'has a private key' large
OFFSITE_RECIPIENTS=/dev/null offsite 3 'cannot compress and encrypt: .*no recipients' large
OFFSITE_REMOTE=backups/raftd offsite 64 'neither an rclone remote' large
RCLONE_CONFIG_S3_ENDPOINT=http://127.0.0.1:$(port 11) offsite 3 'cannot upload: .*connection refused' large
lacks "no object has appeared" large objects
OFFSITE_REMOTE="$dir/a disk" offsite 0 '^$' large
equals "a directory gets only the finished file" large.zst.age "$(ls "a disk")"
offsite 0 $'^Other files.*\nlarge.zst.age$' list -remote "$dir/a disk"
check "which the standard tools open" cmp large <(age -d -i offsite.key "a disk/large.zst.age" | unzstd)
matches "verify names them" 'encrypted: decrypt it with age -d -i KEY FILE.*unzstd' "$("$raftd" verify "a disk"/* 2>&1)"

# ---- scheduled backups ----

offsite 0 $'^Scheduled backups:\nTIME +CLUSTER +REVISION +KEYS  MEMBER\n20[^\n]* 3  kv1\n20[^\n]* 2  kv1\n20[^\n]* 1  kv1$' list
offsite 64 'give the private key' fetch today.dump
age-keygen -o other.key 2>/dev/null
offsite 64 'other.key is not the private key for .*no identity matched' fetch -identity other.key today.dump
offsite 64 'takes a revision, or a time' fetch -identity offsite.key -before 10m today.dump
offsite 1 'no such backup' fetch -identity offsite.key -before '2020-01-01 12:00' today.dump
prints_nothing "failures leave no file" find . -maxdepth 1 -name 'today.dump*'
offsite 0 '^saved the backup of 20.*3 keys, by kv1' fetch -identity offsite.key today.dump
check "the download is the newest backup" cmp today.dump "$directory/$(files | tail -n 1)"
check "with a private mode" [ "$(stat -c %a today.dump)" = 600 ]
newest=$(files | tail -n 1 | grep -oP -- '-r\K\d+')
offsite 0 ' 2 keys' fetch -identity offsite.key -before "$newest" earlier.dump

mkdir unencrypted
cp "$directory"/raftd-*.dump unencrypted
offsite 0 '3  kv1 \(not encrypted\)' list -remote "$dir/unencrypted"
flip_bit "unencrypted/$(files | tail -n 1)" $(($(stat -c %s today.dump) - 30))
offsite 3 "is invalid: .*add -scheduled -before $newest\$" fetch -remote "$dir/unencrypted" -unencrypted use plain.dump
offsite 0 ' 2 keys' fetch --remote="$dir/unencrypted" -unencrypted=use -scheduled -before "$newest" plain.dump

# ---- the archive, and the loss of every machine ----

stop 1
start_saving 1 -backup-every 1h
eventually "the newest upload is known after a restart" 10 status_has 1 "\"uploaded\":[^}]*\"revision\":$newest}"
start_archiver -command "$program"
eventually "the archive gets a base" 10 has_bases 1
ctl put app/colour green
save good
pause 0.01
good_time=$(date -u +%FT%T.%3NZ)
pause 0.01
ctl del -prefix app/ -yes >/dev/null
ctl put last word
save last
bucket_has_revision() {
    pause 0.5
    objects | grep -q -- "-r0*$revision-2.*jsonl.zst.age"
}
eventually "the bucket gets the last change" 30 bucket_has_revision
end_archiver KILL
lose_disk 1
rm -r "$archive" "$directory" recipients
unset RAFTD_BACKUP_COMMAND OFFSITE_REMOTE OFFSITE_RECIPIENTS

type_example offsite-recover "s|/var/lib/raftd|node.2|; s|systemctl start raftd|start 2|"
eventually "the new member serves the last write" 10 test_value 2 last word
check "and the backup is that of the lost cluster" python3 "$top/tests/nemesis/archives.py" same last.dump latest.dump
RAFTCTL_SERVERS=$(at 2)
type_example offsite-earlier "s/2026-01-09 16:00/$good_time/; s/restore -prefix/restore -yes -prefix/"
matches "the list has the archive's period" $'Periods of the archive, in UTC:\nFROM .*\n20' "$typed"
check "the deleted key is back" test_value 2 app/colour green
type_example offsite-search
matches "the fetched period shows the deletion" 'deleted.*created: "green"' "$typed"
offsite 1 'first usable base is later.*with -scheduled' fetch -identity offsite.key -before "$newest" none.dump
offsite 0 '3 keys, by kv1' fetch -identity offsite.key -scheduled today.dump
offsite 0 "revision $revision, 4 keys" fetch -identity /dev/stdin piped.dump < <(cat offsite.key)

# ---- an archive that has stopped, and a reinstalled cluster ----

rclone copy "$OFFSITE_REMOTE" copies
base=$(basename copies/2*-k3.dump.zst.age)
scheduled=$(basename copies/raftd-*-k3-kv1.dump.zst.age)
touch "copies/21000101T000000Z-c7-r0000000000000002-r0000000000000002-21000101T000000.000Z-k0.dump.zst.age"
offsite 0 "skipped.*revision $revision, 4 keys" fetch -remote "$dir/copies" -identity offsite.key chosen.dump
truncate -s 300 "copies/$base"
offsite 3 'cannot decrypt .*with -scheduled, the scheduled backup of' fetch -remote "$dir/copies" -identity offsite.key chosen.dump
mv "copies/$scheduled" "copies/${scheduled/-r$newest-/-r$((revision + 1))-}"
offsite 0 '3 keys, by kv1' fetch -remote "$dir/copies" -identity offsite.key chosen.dump
rm copies/20*
offsite 0 '3 keys, by kv1' fetch -remote "$dir/copies" -identity offsite.key chosen.dump

# ---- a drill beside production; only the names decide ----

mkdir drill
for day in 1 5; do cp today.dump "drill/raftd-2027010${day}T120000Z-c7-n$day-r$day-k3-production.dump"; done
for day in 2 3; do cp today.dump "drill/raftd-2027010${day}T120000Z-c8-n$day-r90$day-k3-drill.dump"; done
rivals='same time.*2027-01-01.* add -cluster 7.*2027-01-02.* add -cluster 8'
offsite 1 "$rivals" fetch -remote "$dir/drill" drill.dump
offsite 1 "$rivals" fetch -remote "$dir/drill" -before 2027-01-04T00:00:00Z drill.dump
offsite 0 'revision 1, .*by production' fetch -remote "$dir/drill" -unencrypted use -before 2027-01-02T00:00:00Z drill.dump
offsite 0 'revision 5, .*by production' fetch -remote "$dir/drill" -unencrypted use -before 6 drill.dump
offsite 0 'revision 5, .*by production' fetch -remote "$dir/drill" -unencrypted use -cluster 7 drill.dump
rm drill/*-drill.dump
touch drill/20270102T120000Z-c8-r0000000000000902-r0000000000000902-20270102T120000.000Z-k3.dump
offsite 1 "$rivals" fetch -remote "$dir/drill" -before 2027-01-02T12:00:00.000Z drill.dump
finish
