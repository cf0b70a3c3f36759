#!/usr/bin/env bash
# Runs the commands of raftd-tutorial(7) in order, and checks the results that the page promises.
# Only the ports are replaced, so the test needs neither root nor namespaces.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
begin 6
use_memory
PATH=$(realpath "$build"):$PATH
cd "$dir" || exit 1
unset "${!RAFTCTL_@}" {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export RAFTCTL_TIMEOUT=${patience}s RAFTCTL_SERVERS=localhost:$((base + 1))
ports="s/\<4001\>/$(port 1)/g; s/\<4002\>/$(port 2)/g; s/\<4003\>/$(port 3)/g"

# Repeats a request that fails because of an election, and prints only the last response.
curl() {
    command curl -sS -m "$patience" --retry "$patience" --retry-delay 1 -o "$dir/body" "$@" && cat "$dir/body"
}

pid_of() { # N
    cat "raftd-cluster/localhost-$(port "$1")/pid"
}

can_lose() { # COUNT
    [[ $(raftctl status) == *"can lose $1 more member"* ]]
}

has_scheduled_backup() { # N
    compgen -G "raftd-cluster/localhost-$(port "$1")/backups/*.dump" >/dev/null
}

# lib.sh searches these logs for failed assertions, and prints them if the test fails.
ln -s raftd-tutorial/log node.0.log
for n in 1 2 3; do
    ln -s "raftd-tutorial/raftd-cluster/localhost-$(port $n)/log" node.$n.log
done

# ---- one member ----

type_example tutorial-start "$ports; /^raftd /{ s/ / -p $(port 1) /; s/\$/; helpers+=(\$!)/; }"
type_example tutorial-keys "$ports"
equals "the reads return both values" bluegreen "$typed"
type_example tutorial-history
matches "the history has both writes" '"green".*"blue"' "$typed"

# ---- a secured cluster ----

type_example tutorial-init "$ports"
for file in raftd.env cert.pem ca.pem secret users; do
    check "a member has the file $file" [ -s "raftd-cluster/localhost-$(port 2)/$file" ]
done
type_example tutorial-move "$ports"
type_example tutorial-cluster "$ports"
eventually "the cluster tolerates a failure" 20 can_lose 1
type_example tutorial-status
matches "the status shows a leader" ' leader ' "$typed"

type_example tutorial-user "$ports"
matches "the user reads its write over TLS" 'large$' "$typed"
mapfile -t denied < <(example tutorial-denied | sed "$ports")
type_command "${denied[0]}"
equals "the user cannot write outside its prefix" 2 $?
check "and the error names the key" grep -q billing/rate "$dir/typed.last"
type_command "${denied[1]} -w '%{http_code} '"
matches "a request without credentials is rejected" '^401 ' "$(<"$dir/typed.last")"

type_example tutorial-lock
matches "the jobs take turns" 'begin.end.begin.end$' "$typed"

# ---- a crash ----

type_example tutorial-crash "$ports"
matches "the keys have survived the crash" large "$typed"
eventually "the member has exited" 10 is_gone "$(pid_of 1)"
eventually "the cluster tolerates no further failure" 20 can_lose 0
type_example tutorial-return "$ports"
matches "the member has the write that it missed" 'red$' "$typed"

# ---- a backup ----

type_example tutorial-backup
matches "the report is as the page describes it" ' 2 keys.* 1 user.*disabled unless raftd has -users' "$typed"
type_example tutorial-restore
matches "the deleted key is restored" 'red$' "$typed"
for n in 1 2 3; do
    eventually "member $n has a scheduled backup" 20 has_scheduled_backup $n
done

type_example tutorial-stop
for n in 1 2 3; do
    eventually "member $n stops" 20 is_gone "$(pid_of $n)"
done
finish
