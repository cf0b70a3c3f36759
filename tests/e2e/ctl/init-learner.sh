#!/usr/bin/env bash
# raftctl init add -learner, and -learner with -cluster. operations/standby.sh runs the runbook.
. "$(dirname "$0")/../lib.sh"
begin 9
build=$(realpath "$build")
. "$(dirname "$0")/lib.sh"

name_of() {
    echo "localhost-$(port "$1")"
}

start_from_files() { # NUMBER
    (cd "raftd-cluster/$(name_of "$1")" && exec "$build/raftd" -env-file raftd.env) 2>>"node.$1.log" &
    pids[$1]=$!
}

# A member that is going to be promoted is not ready until then.
is_ready_as() { # NUMBER ROLE
    check "member $1 becomes ready" ctl ready "$(at "$1")"
    equals "member $1 is a $2" "$2" "$(ctl -servers "$(at "$1")" members | grep "^$(name_of "$1")" | cut -f 2)"
}

ctl init "$(at 1)" >/dev/null
gives 0 'Wrote a directory' init add -learner "$(at 2)"
# shellcheck source=/dev/null
. raftd-cluster/admin/env

# ---- a learner in the list of a new cluster ----

start_from_files 1
start_from_files 2
is_ready_as 2 learner
check "a cluster that was formed with a learner accepts a write" ctl put k v

# ---- a learner joins a running cluster ----

gives 0 'Wrote a directory' init add "$(at 3)" -learner
start_from_files 3
is_ready_as 3 learner
gives 0 '^v$' -servers "$(at 3)" get k
gives 0 'Wrote a directory' init add "$(at 4)"
greps_nothing "a later member does not inherit -learner" LEARNER "raftd-cluster/$(name_of 4)/raftd.env"

# ---- the learner is the only survivor, and keeps the option ----

for n in 3 2 1; do stop $n; done
data=raftd-cluster/$(name_of 3)/data
check "the learner's data becomes a new cluster" "$build/raftd" recover -force-new-cluster "$data"
gives 0 'Updated the member list' init remove "$(at 1)" "$(at 2)" "$(at 4)"
start_from_files 3
is_ready_as 3 leader
gives 0 '^v$' -servers "$(at 3)" get k

stop 3
rm -r "$data"
start_from_files 3
is_ready_as 3 leader
check "a member that creates a cluster warns that it ignores -learner" grep -q -e '-learner ignored' node.3.log
finish
