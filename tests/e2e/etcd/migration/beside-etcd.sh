#!/usr/bin/env bash
# raftd is started in place of one member of a running etcd cluster. It must not harm etcd, must
# serve nothing, and must name the cause.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
begin 21
use_memory
cd "$dir" || exit 1

names_etcd() { reports_condition "$1" "$2" && [[ $body == *'raftd and etcd cannot form one cluster'* ]]; }

stands_aside() { # WHAT CONDITION
    eventually "$peer_scheme: $1 names etcd" 20 names_etcd 3 "$2"
    answers PUT 3 /db/a 503 -d 1
    for n in 1 2; do eventually "etcd member $n accepts writes" 20 at $n put a 1; done
}

try_all() {
    local n path all
    all=$(listing_of 1 2 3)
    for n in 1 2 3; do real_etcd $n "$all"; done
    eventually "etcd accepts a write" 20 at 3 put a 1
    check "and gives a snapshot" at 3 snapshot save backup
    wipe 3

    as_etcd 3 "$all"
    stands_aside "an empty member" other_cluster
    for path in raft raft/snapshot leases leases/internal; do
        equals "POST /$path gets no status that means a removal, or a lost lease" 503 \
            "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' --cacert ca.pem --cert peer.pem --key peer.key -d x "$(peer 3)/$path")"
    done
    wipe 3
    as_etcd 3 "$all" --initial-cluster-state=existing
    stands_aside "a joining member" other_cluster
    wipe 3
    restore 3
    as_etcd 3 "$all"
    stands_aside "a restored member" restored_apart
    equals "etcd's clients do not notice it" 0 "$(failed_puts 1 2 3)"
    kill9 3
    as_etcd 3
    stands_aside "a restored member that lists nobody" restored_apart
    wipe 3
    as_etcd 3
    stands_aside "an empty member that lists nobody" fenced
    wipe 3

    restore 4
    as_etcd 4 "$(listing_of 1 4)"
    eventually "a member that etcd does not call finds etcd in its list" 20 names_etcd 4 restored_apart
    wipe 4

    for n in 1 2; do kill9 $n; done
    as_etcd 3
    as_etcd 4
    await 3 4
    for n in 1 2; do real_etcd $n "$all" --strict-reconfig-check=false; done
    stands_aside "a member that started before etcd" fenced
    check "etcd adds the address of another cluster" at 1 member add typo --learner --peer-urls "$(peer 4)"
    eventually "which reports that" 20 names_etcd 4 other_cluster
    answers PUT 4 /db/a 201 -d 1
    wipe 3 4

    native 4 -join "$(url 1)"
    eventually "a server with -join exits" 20 ended 4
    check "and names etcd" logs 4 'runs etcd'
    wipe 1 2 4
}

try_all
use_peer_tls
try_all
finish
