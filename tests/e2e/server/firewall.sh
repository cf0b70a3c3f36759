#!/usr/bin/env bash
# A firewall that rejects new connections to a follower's peer port. The kept links survive a
# failover, and a link that is missing is reported.
. "$(dirname "$0")/../lib.sh"
command -v nft >/dev/null || skip "nftables is not installed"
unshare --net nft add table inet test 2>/dev/null || skip "a firewall needs root and a network namespace"
[ -n "${HAS_OWN_NETWORK:-}" ] || HAS_OWN_NETWORK=yes exec unshare --net "$BASH" "$0"
ip link set lo up
begin 0
use_memory

close_port() { # N
    nft "add table inet test; add chain inet test input { type filter hook input priority 0; };
        add rule inet test input tcp dport $(peer_port "$1") tcp flags syn drop"
}
has_two_links() { [ "$(ss -Htn state established "sport = $(peer_port "$1")" | wc -l)" = 2 ]; }
status_says() { pause 0.5 && [[ $("$build/raftctl" -servers "localhost:$(port 2)" status) =~ $1 ]]; }

start 1 -name a
eventually "member a is ready" 10 ready 1
start 2 -name b -join "localhost:$(port 1)"
start 3 -name c -join "localhost:$(port 1)" -leader-priority 0
for n in 1 2 3; do eventually "both other voters connect to member $n" 20 has_two_links $n; done

check "a firewall is enabled on member c" close_port 3
stop 1
check "the others accept writes after the leader has stopped" write_until key 1 2 3
start 1
eventually "status names the link that the restarted member lacks" 30 \
    status_says "a cannot reach c at its peer address localhost:$(peer_port 3).*link_broken"
eventually "the leader logs the link" 10 grep -q 'link between voters is broken: from=a to=c' "$dir/node.2.log"
answers DELETE 2 /cluster/members/b 409
look 2 /cluster
check "one end of the link is marked" answer_has 1 '"link_broken":true'
equals "the condition has a metric" 1 "$(metric_of 2 'raftd_condition{code="link_broken".*')"
answers PUT 2 '/cluster/members/a?dry-run' 200 -d '{"role":"voter"}'
equals "a preview does not count that member" 0 "$(number can_lose)"
check "status does not count that member" status_says 'can lose 0 more members; [ac] lacks a link to another voter'
eventually "status shows the round trip to each follower" 10 status_says 'round trips: a [0-9.]+ ms, c [0-9.]+ ms'
check "status shows priorities that differ" status_says 'priorities: a 50, (b 50, c 0|c 0, b 50)'

nft delete table inet test
eventually "the report ends when the port is opened" 20 eval '! status_says link_broken'
check "the cluster can lose a member again" status_says 'can lose 1 more member$'

check "the firewall is enabled again" close_port 3
kill9 3
start 3 -leader-priority 0
peer="peer address localhost:$(peer_port 3)"
eventually "status names the peer address of a running member that the leader cannot reach" 20 \
    status_says "no answer for [0-9]+ s at $peer.*c is running, but the leader cannot reach it at its $peer"
finish
