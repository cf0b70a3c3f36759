#!/usr/bin/env bash
# Backups, restores and a lost majority in raftd-operations(7), typed on the cluster of its first
# section.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_tools $python systemd-analyze
begin_machines
open_terminal
set_up_cluster

put() { # KEY VALUE
    eventually "$1 is written" 10 raftctl put "$1" "$2"
}

all_have() { # KEY VALUE
    local host
    for host in alpha beta gamma; do
        eventually "$1 is $2 at $host" 10 prints "$2" raftctl -servers $host get -stale "$1"
    done
}

cluster_id() {
    raftcurl -sf https://alpha:4001/cluster | grep -oP '"cluster":\K[0-9]+'
}

is_new_cluster() {
    local old=$cluster
    await_cluster "three voters are ready"
    cluster=$(wait_for "$patience" cluster_id)
    check "in a new cluster" [ "$cluster" != "$old" ]
}

cluster=$(wait_for "$patience" cluster_id)
put colour blue
type_example backup
put colour red
type_example restore
all_have colour blue

put colour green
all_have colour green
type_example compare
equals "equal stores show no difference" "" "$(comm -3 <(sort alpha.json) <(sort beta.json) | grep '"key"')"
check "and the files have the keys" grep -q '"colour"' beta.json

# The page has turned -rejoin on by now, which must keep nobody out of a new cluster.
type_example rejoin
type_example new-cluster
is_new_cluster
all_have colour blue

# ---- the backup of each night: systemd checks the units, and a shell runs their commands ----

check "there is a user for backups" type_command "raftctl init client backup read"
cp typed.last client.out
type_printed client.out
mkdir nightly && cd nightly || exit 1
save_example raftd-backup.service
save_example raftd-backup.timer
equals "systemd has no complaint" "" \
    "$({ systemd-analyze verify ./raftd-backup.{service,timer} 2>&1 || echo "raftd-backup: status $?"; } | grep raftd-backup)"
sed -n "s/\\$\\$/$/g; s|%d|$dir/nightly|g; s/^Environment=/export /p; s/^ExecStart=//p
    s|^LoadCredential=\(.*\):/etc/raftd-backup\(.*\)|cp ../raftd-cluster/backup\2 \1|p" raftd-backup.service >service.sh
service() { # TIMEOUT
    env -i PATH="$PATH" RAFTCTL_TIMEOUT="$1" sh -e service.sh
}
touch -d '20 days ago' old.dump
touch -d '10 days ago' recent.dump
eventually "the service succeeds" 20 service "$RAFTCTL_TIMEOUT"
matches "and deletes the old backup alone" '^[0-9-]{10}\.dump recent\.dump$' "$(echo *.dump*)"
check "the new one is sound" raftd verify ./[0-9]*.dump

# ---- a lost majority ----

put colour yellow
all_have colour yellow
for host in beta gamma; do
    kill -KILL "$(<"$machines/$host/run/raftd.pid")"
    eventually "$host is dead" 10 [ ! -e "$machines/$host/run/raftd.pid" ]
done
rm ./[0-9]*.dump
touch -d '20 days ago' old.dump
equals "without a majority the service fails" failed "$(service 1s || echo failed)"
equals "and changes no file" "old.dump recent.dump" "$(echo *.dump*)"
cd "$dir" || exit 1

type_example inspect
matches "the last entry is shown" 'term' "$typed"
type_example recover
is_new_cluster
all_have colour yellow
check "the old files were copied" [ -d "$(echo "$machines"/alpha/var/lib/raftd/recover-*)" ]
finish_machines
