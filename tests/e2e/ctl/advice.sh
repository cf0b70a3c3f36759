#!/usr/bin/env bash
# The advice of raftctl status for a member that has lost its data works as it is printed, whenever
# and however that member is started again.
. "$(dirname "$0")/../lib.sh"
begin 13
. "$(dirname "$0")/lib.sh"

# advises N: whether status has a command for that member, which is then in `advice`.
advises() {
    [[ $(ctl status) =~ lost:\ RAFTCTL_SERVERS=[^\ ]+\ raftctl\ (members\ replace\ [^ ]+\ $(at "$1"))$ ]] && advice=${BASH_REMATCH[1]}
}

# follows: an election may come in between, after which an operator types it again, and may learn
# that it was done.
follows() {
    # shellcheck disable=SC2086 # the words of the advice
    said=$(ctl $advice -yes 2>&1) || [[ $said == *"cannot replace itself"* ]]
}

is_back() {
    eventually "$2" 20 is_whole
    eventually "with the data" 10 test_value "$1" kept yes
    equals "and there are three members" 3 "$(ctl members | wc -l)"
}

start 1 -name kv1 -cluster "$RAFTCTL_SERVERS" -join-timeout 1h
eventually "a server that waits for the others is no lost majority" 20 says 'have not joined a cluster yet' status
kill9 1
start_named -threads 8
gives 0 '^$' put kept yes
# A dry run, since a member that a busy machine stalls for a second would be replaced.
eventually "a member that runs does not replace itself" 20 says 'itself' members replace kv3 "$(at 3)" -dry-run

start 4 -join "$(at 9)" -join-timeout 1h
eventually "another server waits to join" 20 look 4 /livez
eventually "status passes over it" 20 says 'can lose 1 more' status -servers "$(at 4),$(at 1)"
eventually "and so does members" 20 says 'kv3' members -servers "$(at 4),$(at 1)"
kill9 4

# ---- with its usual options, after the command ----

lose_disk 3
start 3 -name kv3 -cluster "$RAFTCTL_SERVERS"
eventually "without -rejoin a member that has lost its data ends" 20 ended 3
equals "with status 1" 1 "$exit_status"
eventually "status has advice" 20 advises 3
replaced_at=$SECONDS
eventually "which is followed" 20 follows
matches "and names the next step" 'kv3 rejoins when it is started with an empty DATADIR' "$said"
eventually "as status does" 20 says 'can lose 0 more members; start kv3 with an empty DATADIR' status
is_missed_since_its_replacement() {
    local unheard_ms
    unheard_ms=$(curl -s -m "$patience" "$(at "$(leader)")/cluster" | grep -o '"unheard_ms":[0-9]*') || return 1
    [ "${unheard_ms#*:}" -le $(((SECONDS - replaced_at + 1) * 1000)) ]
}
eventually "the new member is not missed for longer than it exists" 20 is_missed_since_its_replacement
check "it may be typed twice" wait_for "$patience" follows
start 3 -name kv3 -cluster "$RAFTCTL_SERVERS"
is_back 3 "the member is back"
equals "and has not taken itself for an intruder at its own address" 0 \
    "$(grep -c 'answers in the place of a member' "$dir/node.3.log")"

# ---- as a cluster of its own, before the command ----

lose_disk 2
start 2 -name kv2
eventually "a server with the name and address of a member is fenced" 20 reports_condition 2 fenced
RAFTCTL_SERVERS=$(at 1),$(at 3)
eventually "status has advice" 20 advises 2
eventually "and does not take that server for the member" 10 says 'another server responds at its address' status -json
eventually "which is followed" 20 follows
is_back 2 "the member is back"

# ---- without a name ----

lose_disk 2
eventually "status has advice" 20 advises 2
eventually "which is followed" 20 follows
start 2 -join "$RAFTCTL_SERVERS"
is_back 2 "a server with a generated name takes the place at its address"
finish
