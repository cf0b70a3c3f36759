#!/usr/bin/env bash
# The work of an ordinary day in raftd-operations(7), typed on the cluster of its first section.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs $python
begin_machines
open_terminal
set_up_cluster

put() { # KEY VALUE: sets `revision`
    eventually "$1 is written" 10 type_command "raftctl -json put $1 $2"
    revision=$(tr -dc 0-9 <typed.last)
}

has() { # KEY VALUE
    eventually "$1 is $2" 10 prints "$2" raftctl get "$1"
}

processes() {
    cat "$machines"/{alpha,beta,gamma}/run/raftd.pid
}

# were_restarted PROCESSES
were_restarted() {
    equals "all three have a new process" 6 "$({ echo "$1" && processes; } | sort -u | wc -l)"
    await_cluster "and are ready"
}

# ---- how it is ----

type_example look
matches "status says how many may fail" 'can lose [01] more member' "$typed"
echo 'slow request: none that was real' >>node.alpha.log # journalctl fails without a match
type_example slow
matches "the metrics have the time for the disk" 'raftd_call_phase_seconds_total\{[^}]*"disk"' "$typed"
type_example space
matches "both sizes are there" 'raftd_store_used_bytes [0-9]+.*[KM].*/var/lib/raftd' "$typed"

# ---- mistakes ----

put app/colour blue
put app/colour wrong
type_example undo "s/4711/$revision/"
matches "the history names the user, and the diff the values" "$revision .*admin.*-blue.*\+wrong" "$typed"
has app/colour blue
put app/size large
good=$revision
put app/colour wrong
put app/size wrong
type_example undo-prefix "s/4710/$good/"
has app/colour blue
has app/size large
put app/size small
good=$revision
put app/size wrong
type_example undo-user "s/web/admin/; s/1h/$good/"
has app/size small

put password old
leaked=$revision
type_example erase 2d
next=$(tr -dc 0-9 <<<"$typed")
type_example erase "1d; s/4712/$next -yes/"
matches "the old secret cannot be read any more" 'has been compacted' \
    "$(type_command "raftctl get -at $leaked password"; cat typed.last)"

# ---- options ----

type_example roll
type_example send_options
type_example rejoin
before=$(processes)
type_example timeouts
were_restarted "$before"
matches "the members have the options" 'RAFTD_HEARTBEAT=200ms' "$(tr '\0' ' ' <"/proc/$(processes | tail -n 1)/environ")"

type_example record
await_cluster "alpha is back"
eventually "and has recorded that" 10 [ -s "$machines/alpha/var/lib/raftd/recording" ]
type_example replay
matches "the replay has found every state as recorded" 'as recorded' "$typed"

# keeps_line FILE: a setting that only beta has stops send_options.
keeps_line() {
    echo RAFTD_BACKUP_KEEP=48 >>"$machines/beta$1"
    matches "send_options shows a setting in $1" '^RAFTD_BACKUP_KEEP=48.*move these lines.*1$' "$(send_options beta; echo $?)"
    check "and leaves it there" grep -q KEEP=48 "$machines/beta$1"
    sed -i /KEEP=48/d "$machines/beta$1"
}
keeps_line /etc/raftd/raftd.env
keeps_line /etc/default/raftd

# ---- members ----

type_example verify
await_cluster "beta is back"

# gamma has -rejoin by now, which must not be what brings it back.
sed -i 's/^RAFTD_REJOIN/#&/' raftd-cluster/gamma/raftd.env
check "an option is withdrawn" send_options gamma
old_id=$(wait_for "$patience" id_of gamma)
type_example replace
eventually "gamma is a new member" 10 has_new_id gamma "$old_id"
await_cluster "and the third voter"
eventually "with the keys" 10 prints blue raftctl -servers gamma get -stale app/colour

raftctl init add delta >add.out
type_printed add.out
type_example remove
echo "$typed" | sed -n '/^Updated the member list/,$p' >remove.out
type_printed remove.out
check "all servers of this shell are ready" raftctl ready
lacks "the others have a list without gamma" gamma ssh root@alpha cat /etc/raftd/raftd.env
await_cluster "three voters are left"
equals "delta is in gamma's place" "alpha beta delta" "$(raftctl members list | cut -f 1 | xargs)"
type_example learner
matches "delta was a learner" 'delta.learner' "$typed"
await_cluster "and is a voter again"
finish_machines
