#!/usr/bin/env bash
# A random member is wiped, restored from an old backup or removed, and restarted with its original
# flags. No second cluster may acknowledge a write. Conversely, no other cluster on the same
# addresses may stop a healthy member. SEED and ROUNDS select the cases.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl
begin 19
use_memory
cd "$dir" || exit 1
export RAFTD_ELECTION_TIMEOUT=1000
rounds=${ROUNDS:-$([ -n "$short" ] && echo 3 || echo 10)}

start_original() { # N
    case $layout.$1 in
    join.1) native 1 ;;
    join.*) native "$1" -join "$(url 1)" ;;
    list.*) native "$1" -cluster "$(url 1),$(url 2),$(url 3)" ;;
    etcd_join.1) as_etcd 1 "$(listing_of 1)" --initial-cluster-token=a ;;
    etcd_join.*) as_etcd "$1" "$(listing_of 1 "$1")" --initial-cluster-state=existing --initial-cluster-token=b ;;
    etcd_list.*) as_etcd "$1" "$(listing_of 1 2 3)" ;;
    esac
}

is_added() { [ -n "$(id_of "$1" "$2")" ] || at "$1" member add "m$2" --peer-urls "$(peer "$2")" >/dev/null; }
is_removed() { ctl "$witness" members remove "m$victim" -yes >/dev/null; }

form() {
    local n
    for n in 1 2 3; do
        [[ $layout != etcd_join || $n = 1 ]] || eventually "server $n is added" 20 is_added 1 $n
        start_original $n
        [[ $layout = *list ]] || await $n
    done
    await 1 2 3
    cluster=$(number_of 1 cluster)
    check "a backup is taken" curl -sf -m "$patience" -o backup "$(url 1)/backup"
}

is_member() { ready "$victim" && [ "$(number_of "$victim" cluster)" = "$cluster" ]; }

try_write() {
    tries=$((tries + 1))
    ! put_line "$(port "$victim")" "try-$tries" 2>/dev/null || echo "try-$tries" >>"$1"
}

has_settled() {
    try_write early
    ended "$victim" || is_member || reports_condition "$victim" fenced || reports_condition "$victim" restored_apart ||
        logs "$victim" 'waiting to be added'
}

# On an overloaded machine, the leader's first call can miss the listening period.
was_called_late() {
    sed -n '/Listening at/,$p' "node.$victim.log" | grep -q 'another cluster has a member'
}

repair() {
    wipe "$victim"
    eventually "the old member is removed" 20 is_removed
    if [[ $layout = etcd* ]]; then
        eventually "a new member is added" 20 is_added "$witness" "$victim"
        as_etcd "$victim" "$(listing_of 1 2 3)" --initial-cluster-state=existing
    else
        native "$victim" -join "$(url "$witness")"
    fi
    eventually "the server rejoins" 20 is_member
}

play() { # VICTIM DATA MEMBERSHIP
    victim=$1 witness=$(($1 % 3 + 1))
    echo "# $layout: member $1, data $2, membership $3"
    kill9 "$victim"
    check "the others accept a write" write_until alive 1 "$witness"
    [ "$3" = kept ] || eventually "the member is removed" 20 is_removed
    [ "$2" != wiped ] || wipe "$victim"
    [ "$2" != restored ] || restore "$victim"
    : >early
    start_original "$victim"
    eventually "it rejoins, refuses or exits" 20 has_settled
    was_called_late || cat early >>acked.all
    try_write acked.all
    check "the cluster still accepts writes" write_until "own-$tries" "own-$tries"$'\n' "$witness"
    echo "own-$tries" >>acked.all
    check "and has every acknowledged write" every_acked_is_found "$witness"
    [[ $layout != etcd* || $3 = kept ]] ||
        lacks "a removed member stays out" "$(peer "$victim")," at "$witness" member list
    [ "$2 $3" != "kept kept" ] || eventually "a restarted member returns" 20 is_member
    is_member || repair
    [ $not_oks = 0 ] || abort "seed $SEED passes"
}

tries=0
fates=(wiped wiped restored restored kept)
memberships=(kept removed)
for layout in join list etcd_join etcd_list; do
    : >acked.all
    form
    play 1 "${fates[RANDOM % 4]}" kept
    for ((round = 1; round < rounds; round++)); do
        n=$((RANDOM % 3 + 1)) data=${fates[RANDOM % 5]} membership=${memberships[RANDOM % 2]}
        # Undetectable, as the manual says: the server lists nobody, and nobody calls it.
        [[ $layout != *join || $n != 1 || $data = kept ]] || membership=kept
        play $n "$data" "$membership"
    done
    wipe 1 2 3
done

# ---- server 1 is a healthy cluster of one ----

start_healthy() { as_etcd 1 --initial-cluster-token=healthy && await 1; }

# Servers 1 to 3 form a cluster, which then loses server 1.
start_neighbour() { # PEER-HOST FLAG...
    local n list=
    for n in 1 2 3; do list+=,m$n=http://$1:$(peer_port "$n"); done
    for n in 1 2 3; do
        as_etcd "$n" --initial-cluster="${list#,}" --initial-advertise-peer-urls="http://$1:$(peer_port "$n")" "${@:2}"
    done
    await 1 2 3
    wipe 1
}

# Its calls begin while the healthy member listens, or once that has data.
beside_running() {
    start_neighbour "$@"
    ((RANDOM % 2)) || kill -STOP "${pids[2]}" "${pids[3]}"
    start_healthy
    check "the healthy member accepts a write" write_until mine 1 1
    kill -CONT "${pids[2]}" "${pids[3]}"
    check "the neighbour has a leader" write_until theirs 1 2 3
    eventually "the healthy member reports its calls" 20 reports_condition 1 other_cluster
}

beside_unrelated() { beside_running 127.0.0.1 --initial-cluster-token=other; }
# raftd takes this spelling of 127.0.0.1 for another machine.
beside_namesake() { beside_running 0x7f.0.0.1 --advertise-client-urls="$(url 9)"; }

beside_dying() {
    start_neighbour 127.0.0.1 --initial-cluster-token=other
    kill -TERM "${pids[2]}" "${pids[3]}"
    start_healthy
    check "the healthy member accepts a write" write_until mine 1 1
}

# A server joins a copy at another address, and is killed while it replays the copy's log.
beside_copied() {
    start_healthy
    check "the healthy member accepts a write" write_until mine 1 1
    noise 900000 >large
    for n in {1..12}; do http PUT 1 /db/large --data-binary @large; done
    stop 1
    cp -a m1 m2
    start_healthy
    as_etcd 2 --name=m1
    await 2
    eventually "the copy adds a member" 20 is_added 2 3
    as_etcd 3 "$(listing_of 2 3)" --initial-cluster-state=existing
    eventually "that member joins" 20 logs 3 joined:
    pause "0.0$((RANDOM % 10))"
    kill9 3
    as_etcd 3
    await 3
}

neighbours=(unrelated namesake dying copied)
for ((round = 0; round <= rounds; round++)); do
    neighbour=${neighbours[round % 4]}
    "beside_$neighbour"
    ((RANDOM % 2)) || { kill9 1 && start_healthy; }
    check "beside the $neighbour cluster, the member serves its keys" test_value 1 mine 1
    answers PUT 1 /db/more 201 -d 1
    [ $not_oks = 0 ] || abort "seed $SEED passes"
    wipe 1 2 3
done
finish
