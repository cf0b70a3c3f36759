#!/usr/bin/env bash
# A prefix is deleted on Friday, three days pass, and all machines are lost and reinstalled. The
# commands of raftd-recovery(7) bring keys and users back from the uploads.
#
# Retention has its defaults. The members' clocks jump by three hours after each backup. ssh and
# systemctl are stand-ins, and a directory stands for the bucket.
. "$(dirname "$0")/../lib.sh"
. "$top/tests/e2e/operations/lib.sh"
PATH=$(realpath "$build"):$top/scripts/offsite:$programs/usr/bin:$PATH
need_programs rclone age zstd
begin 7
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/offsite/lib.sh"
export TZ=UTC OFFSITE_REMOTE=$dir/bucket
declare -A machines=([alpha]=1 [beta]=2 [gamma]=3)

mkdir bucket
touch rclone.conf
type_example offsite-keys
noise 32 | base64 >secret
chmod 600 secret

ssh() { # root@HOST COMMAND...
    local machine=${1#root@} command=${*:2}
    eval "${command//\/var\/lib\/raftd/$dir/node.${machines[$machine]}}"
}

systemctl() { # start|stop raftd
    if [ "$1" = stop ]; then
        stop "${machines[$machine]}"
    else
        with_clock start "${machines[$machine]}" -name "$machine" -cluster "$RAFTCTL_SERVERS" -secret secret \
            -backup-dir "$directory/$machine" -backup-every 1s -backup-command "$program"
    fi
}

install_machines() {
    local machine
    for machine in alpha beta gamma; do systemctl start raftd; done
    eventually "three members form a cluster" 20 is_whole
}

friday=$(date -d '2026-01-09 09:00' +%s)
set_clocks() { # HOURS-SINCE-FRIDAY-MORNING
    echo "1 $((friday + $1 * 3600 - EPOCHSECONDS))" >clock.new && mv clock.new clock
}

all_have_uploaded() { # KEYS
    local machine
    pause 0.05
    for machine in alpha beta gamma; do compgen -G "bucket/*-k$1-$machine.dump.zst.age" >/dev/null || return; done
}

# ---- Friday ----

set_clocks 0
install_machines
gives 0 '' user add ann admin -out ann.token
export RAFTCTL_TOKEN_FILE=$dir/ann.token
gives 0 '' user add web read:app/ -out web.token
gives 0 '' auth enable -yes
mkdir app && printf blue >app/colour && printf large >app/size
gives 0 '' apply -prefix app/ app -yes
eventually "the morning's backups are uploaded" 20 all_have_uploaded 2
set_clocks 8
is_evening() {
    ctl put orders/0 "$SRANDOM" && pause 0.2 && has_any 'T17*-k3-*'
}
eventually "it is evening" 20 is_evening
gives 0 '' put orders/1 new
gives 0 '' put orders/2 new
gives 0 '' del -prefix app/ -yes

# ---- the weekend ----

for ((step = 1; step <= 26; step++)); do
    set_clocks $((8 + 3 * step))
    ctl put "orders/$((step + 2))" new
    wait_for "$patience" all_have_uploaded $((step + 3)) || abort "backup $step of the weekend is uploaded"
done
gives 0 "backups: alpha has 2[5-9], [^:]*the oldest from $(date -d "@$friday" +%F) 09:" status
gives 0 ' 2 keys, ' backup -before "@$((friday + 7 * 3600))" local.dump
equals "the members still have Friday's keys" blue "$(ctl get app/colour -from local.dump)"

# ---- Monday ----

for n in 1 2 3; do kill9 $n; done
rm -r node.[123] "$directory" local.dump app
set_clocks 87
unset RAFTCTL_TOKEN_FILE
install_machines
for n in 1 2 3; do check "member $n has backed up the empty cluster" has_checked_again $n; done
check "and has had time to upload" has_checked_again 3
empty_cluster=$(number_of 1 cluster) || not_ok "member 1 names its cluster"
prints_nothing "the bucket has nothing of it" find bucket -name "*-c$empty_cluster-*"
empty=$directory/alpha/$(files alpha | tail -n 1)
matches "raftd restore warns of such a backup" 'warning: the backup is empty' "$(raftd restore "$empty" empty 2>&1)"
offsite 0 '' "$empty" # the recovery must pass over it

export RAFTCTL_TOKEN_FILE=$dir/ann.token
type_example offsite-fetch 's/latest.dump/-identity offsite.key today.dump/'
type_example new-cluster
matches "the newest keys and the users are restored" '29 keys .*Imported: 2 users' "$typed"
greps_nothing "without a warning" -i 'warning' <<<"$typed"
gives 1 '' get app/colour
open_terminal
type_example offsite-earlier '/^export OFFSITE_REMOTE/d'
equals "the weekend's keys stay" 29 "$(ctl ls orders/ | wc -l)"
RAFTCTL_TOKEN_FILE=$dir/web.token
equals "a user reads the prefix with the old token" blue,large "$(ctl get app/colour),$(ctl get app/size)"
answers GET 1 '/db/orders/1?stale' 403 -H "Authorization: Bearer $(<web.token)"
answers GET 1 '/db/app/colour?stale' 401
finish
