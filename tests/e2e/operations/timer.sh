#!/usr/bin/env bash
# The recipe for backups in raftd-operations(7): systemd checks the units, a shell runs the
# commands of the service.
. "$(dirname "$0")/lib.sh"
begin_recipe 12 systemd-analyze raftctl
equals "systemd has no complaint" "" \
    "$({ systemd-analyze verify ./raftd-backup.{service,timer} 2>&1 || echo "raftd-backup: status $?"; } | grep raftd-backup)"
sed -n 's/\$\$/$/g; s/^Environment=/export /p; s/^ExecStart=//p' raftd-backup.service >service.sh
touch -d '20 days ago' old.dump
touch -d '10 days ago' recent.dump

equals "without a cluster the service fails" failed "$(RAFTCTL_TIMEOUT=1s sh -e service.sh || echo failed)"
equals "and changes no file" "old.dump recent.dump" "$(echo *.dump*)"
start_cluster 3
kill9 1
check "a key is written" write_until k v 2 3
check "the service succeeds without the first member" env RAFTCTL_TIMEOUT=$((10 * slow))s sh -e service.sh
matches "and deletes the old backup alone" '^[0-9-]{10}\.dump recent\.dump$' "$(echo *.dump*)"
check "the backup is restored" "$raftd" restore ./[0-9]*.dump node.5
start 5
eventually "and has the key" 10 test_value 5 k v
finish
