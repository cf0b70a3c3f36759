#!/usr/bin/env bash
# etcd's client for Go, with a certificate, through the death of the leader and a rolling restart.
# Before that, it goes through the takeover of an etcd cluster of $MEGABYTES (400), and through the
# replacement of a member. recipes.go uses its STM, Mutex, Election and mirror, all at once.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl go
use_go_client || skip "clientv3 3.4 of golang-etcd-server-dev is missing: see tests/unpack.sh"
begin 19
cd "$dir" || exit 1

check "the program compiles" go build -o recipes "$top/tests/e2e/etcd/programs/recipes.go"
[ $not_oks = 0 ] || finish

start_recipes() { # ENDPOINTS
    rm -f enough acked.rounds
    ./recipes "$1" >cases 2>node.recipes.log </dev/null &
    helpers+=($!)
}

end_recipes() {
    touch enough
    await_cases
    echo "# the program repeated $(grep -c 'again after' node.recipes.log) calls"
}

# ---- a takeover and a replacement ----

put_filler() { at 1 put "filler/$1" <value >/dev/null; }

for n in 1 2 3; do real_etcd $n "$(listing_of 1 2 3)"; done
noise 1000000 >value
for ((n = 0; n < ${MEGABYTES:-400}; n++)); do
    wait_for "$patience" put_filler $n || abort "etcd accepts the data"
done
start_recipes "$(url 1),$(url 2),$(url 3)"
goes_on "the program works with etcd"
stop 1
as_etcd 1
eventually "the first member waits for the takeover" 60 reports_condition 1 takeover_waiting
goes_on "the program goes on while that member waits"
for n in 2 3; do
    stop $n
    as_etcd $n
done
for n in 1 2 3; do eventually "member $n is ready after the takeover" 60 ready $n; done
goes_on "the program goes on after the takeover"

lost=$(id_of 1 3)
wipe 3
eventually "a lost member is removed" 20 at 1 member remove "$lost"
eventually "its replacement is added" 20 at 1 member add m3 --peer-urls "$(peer 3)"
as_etcd 3 "$(listing_of 1 2 3)" --initial-cluster-state=existing
goes_on "the program goes on while the replacement joins"
eventually "the replacement is ready" 60 ready 3
check "the replacement has needed a snapshot" logs 3 'installed snapshot'
goes_on "the program goes on after the replacement"
end_recipes
for n in 1 2 3; do
    stop $n
    equals "member $n has run until it was stopped" 0 "$exit_status"
done

# ---- failures and restarts ----

use_certificates
add_client recipes write
start_certified_cluster
start_recipes "$(endpoints https://)"
kill_leader_and_restart_all
end_recipes
finish
