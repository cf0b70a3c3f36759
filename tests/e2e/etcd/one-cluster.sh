#!/usr/bin/env bash
# A random member is wiped, restored from an old backup or removed, and restarted with its original
# flags. No second cluster may acknowledge a write. SEED and ROUNDS select the cases.
. "$(dirname "$0")/servers.sh"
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
    etcd_join.1) as_etcd 1 "$(listing_of 1)" ;;
    etcd_join.*) as_etcd "$1" "$(listing_of 1 "$1")" --initial-cluster-state=existing ;;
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
    [[ $layout != etcd* || $3 = kept ]] || equals "a removed member stays out" '' "$(id_of "$witness" "$victim")"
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
finish
