#!/usr/bin/env bash
# Backups, restores and a lost majority in raftd-recovery(7), typed on the cluster of the first
# section of raftd-operations(7).
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs $python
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
greps_nothing "equal stores show no difference" '"key"' <<<"$typed"
check "and the files have the keys" grep -q '"colour"' beta.json

# The page has turned -rejoin on by now, which must keep nobody out of a new cluster.
type_example send_options
type_example rejoin
type_example new-cluster
is_new_cluster
all_have colour blue

# ---- backups by schedule, which raftctl init has switched on ----

has_backups() { # COUNT
    pause 0.2
    [ "$(raftctl backup -list -json 2>/dev/null | wc -l)" = "$1" ]
}

eventually "each member of the new cluster has made one" 20 has_backups 3
type_example scheduled "s/03:00/@$((EPOCHSECONDS + 5))/"
matches "which has the key" 'saved the backup of .*, 1 key, by ' "$typed"
check "and is sound" raftd verify night.dump
equals "the old cluster's is still there, and both are the service's alone" "raftd 600,raftd 600" \
    "$(ssh root@alpha "stat -c '%U %a' /var/backups/raftd/*" | paste -sd ,)"

# ---- a lost majority ----

put colour yellow
all_have colour yellow
for host in beta gamma; do
    kill -KILL "$(<"$machines/$host/run/raftd.pid")"
    eventually "$host is dead" 10 [ ! -e "$machines/$host/run/raftd.pid" ]
done

type_example inspect
matches "the last entry is shown" 'term' "$typed"
type_example recover
is_new_cluster
all_have colour yellow
check "the old files were copied" [ -d "$(echo "$machines"/alpha/var/lib/raftd/recover-*)" ]

# ---- an entry that stops all members ----

each_machine() { # COMMAND
    local host
    for host in alpha beta gamma; do check "$host: $1" ssh root@$host "$1"; done
}

each_machine 'systemctl stop raftd && cp -a /var/lib/raftd/kv /root/older'
each_machine 'systemctl start raftd'
await_cluster "the cluster runs again"
put before 1
put bad 2
put later 3
all_have later 3
# With the older store each member applies these entries again, as after a power failure.
each_machine 'systemctl stop raftd && rm -r /var/lib/raftd/kv && mv /root/older /var/lib/raftd/kv'
for host in alpha beta gamma; do
    install -m 755 "$build/tests/e2e/tools/bad_key.so" "$machines/$host/run"
    printf '%s\n' BAD_KEY=bad LD_PRELOAD=/run/bad_key.so >>"$machines/$host/run/manager.env"
    ssh root@$host systemctl start raftd
done
eventually "a member names the entry" 30 grep -q 'cannot be applied: MDB_CURSOR_FULL' "$dir"/node.*.log
entry=$(grep -ohP 'entry \K[0-9]+(?= cannot be applied)' "$dir"/node.*.log | head -n 1)
# The stand-in of systemctl fails if a member ends at that entry while it is being stopped.
type_example failed-entry "s/4711/$entry/; s/stop raftd;/stop raftd || true;/"
is_new_cluster
all_have colour yellow
all_have before 1
all_have later 3
equals "the failed write is left out" 1 "$(raftctl get bad 2>/dev/null || echo $?)"
finish_machines
