#!/usr/bin/env bash
# The recipe for HAProxy in raftd-recipes(7): writes without redirections, and a killed leader.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs haproxy
begin_machines
set_up_cluster
save_example haproxy.cfg 's|/etc/haproxy/raftd-ca.pem|raftd-cluster/ca.pem|'
haproxy -db -n 100 -f haproxy.cfg >node.haproxy.log 2>&1 &
helpers+=($!)

through_proxy() { # PATH CURL-OPTION...
    curl -sf -m "$patience" -u "admin:$(<raftd-cluster/admin/token)" "localhost:4000$1" "${@:2}"
}

# Several in a row, because one could reach the leader by chance.
writes() {
    for _ in 1 2 3 4; do
        [ "$(through_proxy /db/k -d "$1" -o /dev/null -w '%{http_code}')" = 200 ] || return
    done
}
reads() { # VALUE MEMBERS
    [ "$(for _ in 1 2 3 4 5 6; do
        through_proxy /db/k -w ' %header{raftd-node}\n'
    done | sort -u | cut -d ' ' -f 1 | uniq -c | xargs)" = "$2 $1" ]
}

eventually "writes reach the leader" 10 writes one
eventually "reads reach all members" 10 reads one 3
through_proxy '/db/?watch' -N -m 0 >changes &
helpers+=($!)
eventually "a watch begins" 10 grep -qs revision changes
eventually "a key changes" 10 writes two
eventually "the watch has the change" 10 grep -q '"two"' changes
victim=$(through_proxy /db/k -o /dev/null -w '%header{raftd-leader}')
kill -KILL "$(<"$machines/${victim:-alpha}/run/raftd.pid")"
eventually "writes reach the next leader" 10 writes three
eventually "reads reach the two that are left" 10 reads three 2
finish_machines
