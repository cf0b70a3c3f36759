#!/usr/bin/env bash
# The recipe for S3 in raftd-recovery(7), with the real rclone and MinIO. All run in a network of
# their own, which has only loopback.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$programs/conda/minio-server/bin:$programs/conda/rclone/bin:$PATH
need_tools ip minio rclone
begin 6
. "$top/tests/e2e/backups/lib.sh"
ip link set lo up || skip "no network of its own"
unset "${!AWS_@}" "${!RCLONE_@}" "${!MINIO_@}"
export HOME=$dir AWS_EC2_METADATA_DISABLED=true
export MINIO_ROOT_USER=test-key MINIO_ROOT_PASSWORD=test-secret MINIO_UPDATE=off MINIO_BROWSER=off
endpoint=127.0.0.1:$(port 10)
here="s|/etc/raftd|$dir|"

configure() { # SECRET
    save_example rclone.conf "s|https://s3.example.org|http://$endpoint|; s/KEY/$MINIO_ROOT_USER/; s/SECRET/$1/"
}

bucket_has_all() {
    pause 0.5
    [ "$(rclone --config rclone.conf lsf s3:backups/raftd 2>/dev/null)" = "$(files '-k[1-9]-*' | sort)" ]
}

minio server --quiet --address "$endpoint" objects >node.minio.log 2>&1 </dev/null &
helpers+=($!)
eventually "MinIO is ready" 20 curl -sf -o /dev/null "http://$endpoint/minio/health/cluster"
configure "$MINIO_ROOT_PASSWORD"
RCLONE_CONFIG_S3_NO_CHECK_BUCKET=false rclone --config rclone.conf mkdir s3:backups
check "there is a bucket" [ -d objects/backups ]
[ $not_oks = 0 ] || finish
save_example upload "$here"
chmod 755 upload

RAFTD_BACKUP_COMMAND=$dir/upload start_saving 1
eventually "there is a backup" 10 has 1:0
put 1 size large
eventually "and one with a key" 10 has "1:0 2:1"
eventually "it arrives in the bucket" 20 bucket_has_all

configure wrong-secret
put 1 colour blue
eventually "with a wrong key the status has rclone's words" 20 status_has 1 'backup_command_fails.*status 1: .*Forbidden'
eventually "the backup is there" 10 has "1:0 2:1 3:2"
put 1 shape round
eventually "backups go on" 10 has "1:0 2:1 3:2 4:3"
configure "$MINIO_ROOT_PASSWORD"
eventually "with the right one the bucket gets those that it has missed" 20 bucket_has_all
eventually "and the condition ends" 10 status_has 1 '"conditions":\[\]'

type_example download "$here"
check "the download is the newest backup" cmp today.dump "$directory/$(files | tail -n 1)"
check "it makes a new cluster" "$raftd" restore today.dump node.2
start 2
eventually "which has the keys" 10 test_value 2 shape round
finish
