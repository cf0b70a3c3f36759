#!/usr/bin/env bash
# A standby follows although its round trip is as long as the default election timeout.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
[ -w /dev/net/tun ] || skip "this machine has no TAP devices"
unset RAFTD_ELECTION_TIMEOUT
begin_machines

follows_after() { # EVENT
    eventually "the voters accept a write after $1" 10 raftctl put event "$1"
    eventually "the standby receives it" 10 prints "$1" raftctl -servers delta get -stale event
}

shows_distance() {
    raftctl status -round-trips | grep -q 'delta 3[0-9][0-9]\.[0-9][0-9] ms'
}

make_region 300 || abort "the second region is connected"
set_up_cluster
type_example standby-add
echo "$typed" >add.out
type_printed add.out
follows_after "the join"
check "the standby restarts" ssh root@delta systemctl restart raftd
follows_after "the restart"
eventually "beta becomes the leader" 10 raftctl members lead -yes beta
follows_after "the leader change"
eventually "the status shows the distance" 10 shows_distance
finish_machines
