#!/usr/bin/env bash
# The recipe for HAProxy in raftd-operations(7): writes without redirections, and a killed leader.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/lib.sh"
begin_recipe 3 haproxy
start_cluster 3
haproxy -db -n 100 -f haproxy.cfg >node.haproxy.log 2>&1 &
helpers+=($!)

# Several in a row, because one could reach the leader by chance.
writes() {
    for _ in 1 2 3 4; do
        http POST 4 /db/k -d "$1"
        [ "$status" = 200 ] || return
    done
}
reads() { # VALUE MEMBERS
    [ "$(for _ in 1 2 3 4 5 6; do
        http GET 4 /db/k
        echo "$body $(header Raftd-Node)"
    done | sort -u | cut -d ' ' -f 1 | uniq -c | xargs)" = "$2 $1" ]
}

eventually "writes reach the leader" 10 writes one
eventually "reads reach all members" 10 reads one 3
curl -sN "127.0.0.1:$(port 4)/db/?watch" >changes &
helpers+=($!)
eventually "a watch begins" 10 grep -qs revision changes
eventually "a key changes" 10 writes two
eventually "the watch has the change" 10 grep -q '"two"' changes
kill9 "$(leader || echo 1)"
eventually "writes reach the next leader" 10 writes three
eventually "reads reach the two that are left" 10 reads three 2
finish
