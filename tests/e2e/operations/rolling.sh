#!/usr/bin/env bash
# The rolling restart of raftd-operations(7): an upgrade from the last release, restarts and
# reboots, also with a member that is already down.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
has_release "$last_release" || skip "the git history has no release $last_release"
build_release "$last_release" || abort "release $last_release is built"
need_programs nft
nft list tables >/dev/null || skip "this kernel has no nftables"
begin_machines
raftd=$build/released/$last_release/raftd set_up_cluster
type_example roll

processes() { # HOST...
    local host
    for host; do cat "$machines/$host/run/raftd.pid"; done
}

# restart_all_with_example EXAMPLE [SED-SCRIPT]
restart_all_with_example() {
    local before
    before=$(processes alpha beta gamma 2>/dev/null)
    type_example "$@"
    equals "$1: all three members have a new process" 3 "$(processes alpha beta gamma | grep -cvxF "$before")"
    await_cluster "$1: all three members are ready"
}

impatient_roll() {
    example roll | sed "s/-timeout 1m/-timeout ${slow}s/"
}

# is_stopped_by_beta EXAMPLE
is_stopped_by_beta() {
    local before
    before=$(processes alpha gamma)
    type_line "set -e; $(impatient_roll); $(example "$1")" &
    wait $!
    equals "$1: roll fails while beta is unavailable" 3 $?
    matches "$1: the output names beta" 'gamma cannot stop: beta ' "$(<typed.out)"
    equals "$1: the other members keep running" "$before" "$(processes alpha gamma)"
    eventually "$1: the cluster still accepts writes" 20 more_acked_than "$(acked)"
}

begin_load

# ---- an upgrade ----

check "the new packages are made" make_packages
equals "all members run the last release" 3 "$(raftctl status | grep -c ":4001 *$last_release ")"

# The followers lose each other, which the leader would report only after 15 seconds.
eventually "alpha becomes the leader" 20 raftctl members lead -yes alpha
check "the leader can stop" raftctl members can-stop -timeout "$patience" alpha
ip -netns beta route add blackhole 192.0.2.3
matches "but not while the followers are partitioned" 'alpha cannot stop: (beta and gamma|gamma and beta) cannot reach' \
    "$(raftctl members can-stop -timeout "$slow" alpha 2>&1)"
check "a follower still can" raftctl members can-stop -timeout "$patience" beta
ip -netns beta route delete blackhole 192.0.2.3
check "the leader can stop when the partition has ended" raftctl members can-stop -timeout "$patience" alpha
raftctl init client reader read:app/ >reader.out
type_printed reader.out
is_refused_to_reader() {
    pause 0.2
    [[ $(raftctl -cert raftd-cluster/reader/cert.pem members can-stop alpha 2>&1) = *'only an administrator'* ]]
}
eventually "another user cannot check the links" 20 is_refused_to_reader

check "beta stops" ssh root@beta systemctl stop raftd
is_stopped_by_beta upgrade
check "beta starts" ssh root@beta systemctl start raftd
restart_all_with_example upgrade
for host in alpha beta gamma; do
    check "$host runs the new program" cmp "$raftd" "/proc/$(processes $host)/exe"
done

# ---- restarts ----

restart_all_with_example restart
check "beta stops" ssh root@beta systemctl stop raftd
is_stopped_by_beta restart
restart_all_with_example restart 's/gamma beta/beta gamma/'

# beta cannot send to the other members. It reports that it is ready while it hears the leader.
eventually "alpha becomes the leader" 20 raftctl members lead -yes alpha
await_cluster "all members follow alpha"
for n in 1 3; do ip -netns beta route add blackhole 192.0.2.$n; done
is_stopped_by_beta restart
for n in 1 3; do ip -netns beta route delete blackhole 192.0.2.$n; done
await_cluster "beta is connected again"

# A firewall on beta rejects only new connections, so gamma loses its link by restarting. The two
# could then not elect a leader.
has_both_links() { [ "$(ss -N beta -Htn state established 'sport = 14001' | wc -l)" = 2 ]; }
eventually "alpha leads again" 20 raftctl members lead -yes alpha
eventually "both other voters are connected to beta" 20 has_both_links
check "beta gets a firewall" ip netns exec beta nft 'add table inet test;
    add chain inet test input { type filter hook input priority 0; };
    add rule inet test input tcp dport 14001 tcp flags syn drop'
before=$(processes alpha)
(eval "$(impatient_roll)" && roll 'systemctl restart raftd' gamma alpha) >roll.out 2>&1
equals "roll fails after a restart has broken a link" 3 $?
matches "it names the link" 'alpha cannot stop: (beta and gamma|gamma and beta) cannot reach' "$(<roll.out)"
equals "the leader keeps running" "$before" "$(processes alpha)"
ip netns exec beta nft delete table inet test
check "the link works again" raftctl members can-stop -timeout "$patience" alpha

before=$(processes alpha beta)
roll 'echo RAFTD_HEARTBEAT=wrong >>/etc/default/raftd && systemctl restart raftd' gamma beta alpha
equals "roll fails if a member rejects a new option" 1 $?
equals "the invalid option stops no other member" "$before" "$(processes alpha beta)"
check "roll repairs the member that is down" roll 'sed -i /=wrong/d /etc/default/raftd && systemctl restart raftd' gamma

# ---- reboots, while a learner is down ----

raftctl init add -learner delta >add.out
type_printed add.out
check "the learner stops" ssh root@delta systemctl stop raftd

# Like the real command, it returns before the machine restarts.
for host in alpha beta gamma; do
    install /dev/stdin "$machines/$host/usr/local/sbin/shutdown" <<'END'
#!/bin/sh
(sleep 3 && systemctl restart raftd) >/dev/null 2>&1 &
END
done
restart_all_with_example reboot
end_load
finish_machines
