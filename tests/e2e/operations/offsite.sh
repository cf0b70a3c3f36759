#!/usr/bin/env bash
# COPIES OFF SITE in raftd-recovery(7), with the commands that raftctl init offsite prints: a
# cluster gets uploads and an archiver, loses every machine, and uploads again after its recovery.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
PATH=$top/scripts/offsite:$programs/conda/minio-server/bin:$programs/conda/rclone/bin:$PATH
need_programs minio rclone age zstd $python
begin_machines
check "the machines can install the programs" offer_upload_programs
start_bucket
set_up_cluster
hosts=(alpha beta gamma)

processes() {
    cat "$machines"/{alpha,beta,gamma}/run/raftd.pid
}

# is_stopped_by WHAT EXTENDED-REGEX: the loop fails with that output, and restarts no member.
is_stopped_by() {
    local before
    before=$(processes 2>/dev/null)
    sed "s/-timeout 1m/-timeout ${slow}s/" raftd-cluster/offsite.sh >impatient.sh
    sh impatient.sh >typed.out 2>&1 </dev/null
    differs "the loop fails at $1" 0 $?
    matches "and says so" "$2" "$(<typed.out)"
    equals "and restarts no member" "$before" "$(processes 2>/dev/null)"
}

save_its_output() {
    printf '%s\n' "$typed" >offsite.out
}

has_uploaded() { # DIRECTORY PATTERN
    pause 0.5
    compgen -G "objects/backups/$1/$2.zst.age" >/dev/null
}

all_upload() { # DIRECTORY
    local cluster host
    cluster=$(raftcurl -sf https://alpha:4001/cluster/identity | grep -oP '"cluster":\K[0-9]+')
    for host in "${hosts[@]}"; do
        eventually "$host uploads a backup" 30 has_uploaded "$1" "raftd-*-c$cluster-*-$host.dump"
    done
    eventually "the archiver uploads a base backup" 60 has_uploaded "$1" "2*-c$cluster-*.dump"
}

lose_machine() { # HOST
    ssh "root@$1" 'systemctl stop raftd && systemctl stop raftd-archive && rm -rf /etc/raftd /etc/raftd*.enabled \
        /var/{lib,backups,log}/raftd* /usr/local/bin/* /root/*'
}

eventually "a key is written" 20 raftctl put colour blue
type_example roll
type_example send_options
type_example audit-on

# ---- what stops the printed loop ----

type_example offsite-init
save_its_output
ssh root@alpha 'echo OFFSITE_REMOTE=s3:stale >>/etc/default/raftd'
is_stopped_by "a setting that would override the destination" 'OFFSITE_REMOTE=s3:stale.Move these lines'
ssh root@alpha 'sed -i s/^OFFSITE_REMOTE.*/RAFTD_BACKUP_KEEP=48/ /etc/default/raftd'
ssh root@alpha 'echo RAFTD_HISTORY_TIME=9d >>/etc/raftd/raftd.env'
is_stopped_by "a setting that only the machine has" ':.RAFTD_HISTORY_TIME=9d.Only alpha has'
printf '%s\r\n' RAFTD_HISTORY_TIME=9d | tee -a raftd-cluster/*/raftd.env >/dev/null
check "gamma stops" ssh root@gamma systemctl stop raftd
is_stopped_by "a voter that is down" 'RAFTD_BACKUP_KEEP=48.Move these lines.*alpha cannot stop: gamma'
sed -i 's/\r$//' raftd-cluster/*/raftd.env # unlike systemd, its stand-in would keep them
check "gamma starts" ssh root@gamma systemctl start raftd
await_cluster "all are ready"

# ---- three commands ----

equals "two commands are printed" 2 "$(count_printed offsite.out)"
type_printed offsite.out
all_upload raftd
greps_nothing "no machine has the private key" -rl AGE-SECRET-KEY-1 "$machines"/{alpha,beta,gamma,epsilon}/{etc,root}
eventually "the status shows the archive" 20 eval 'raftctl status | grep -q "^archive"'

# ---- renewed certificates ----

archiver=$(<"$machines/epsilon/run/raftd-archive.pid")
raftctl init renew >renew.out
type_printed renew.out
check "the archiver has its new certificate" cmp raftd-cluster/raftd-archive/cert.pem "$machines/epsilon/etc/raftd/archive/cert.pem"
differs "and was restarted" "$archiver" "$(<"$machines/epsilon/run/raftd-archive.pid")"

# ---- the loss of every member ----

for host in "${hosts[@]}"; do check "$host is lost" lose_machine "$host"; done
type_example offsite-fetch
type_example offsite-rebuild
await_cluster "the recovered cluster is ready"
eventually "it has the key" 20 prints blue raftctl get colour
all_upload raftd
eventually "a key is written" 20 raftctl put shape round
eventually "the audit log has it" 20 grep -q '"key":"shape"' "$machines/beta/var/log/raftd/audit.log"

# ---- the loss of the archiver, another destination, and one more machine ----

check "epsilon is lost" lose_machine epsilon
type_example offsite-again 's|remote)|&/other|'
save_its_output
type_printed offsite.out
all_upload raftd/other
raftctl init add delta >add.out
type_printed add.out
eventually "a new member uploads too" 30 has_uploaded raftd/other 'raftd-*-delta.dump'
check "the archiver knows it" grep -q '^RAFTCTL_SERVERS=.*delta' "$machines/epsilon/etc/raftd/archive.env"
finish_machines
