#!/usr/bin/env bash
# --force-new-cluster on the directories of etcd and raftd. It has no effect while it stays set.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
begin 19
use_memory
cd "$dir" || exit 1
force=--force-new-cluster

member_count() { at "$1" member list | grep -c started; }
copies() { compgen -G "m$1/raftd-data/recover-*" | wc -l; }

dry_run() { # N FLAG...
    set_flags "$1"
    RAFTD_CHECK=1 "$raftd" etcd "${flags[@]}" "${@:2}" 2>&1
}

add() { # THROUGH N FLAG...
    rm -r "m$2/member"
    eventually "member $2 is added" 20 at "$1" member add "m$2" --peer-urls "$(peer "$2")"
    as_etcd "$2" "$(listing_of 1 2 3)" --initial-cluster-state=existing "${@:3}"
    await "$2"
}

# ---- the survivor of an etcd cluster ----

for n in 1 2 3; do real_etcd $n "$(listing_of 1 2 3)" --election-timeout=500 --backend-batch-interval=1h; done
eventually "etcd accepts a write" 20 at 1 put a etcd
for n in 1 2 3; do kill9 $n; done
as_etcd 1
eventually "without the flag, raftd waits for the other members" 20 reports_condition 1 takeover_waiting
kill9 1
as_etcd 1 "$(listing_of 1 2 3)" $force
await 1
equals "with the flag it has etcd's data" etcd "$(value_at 1 a)"
equals "and is alone" 1 "$(member_count 1)"

# ---- the flag stays set, also on a member that joins ----

add 1 2 $force
add 1 3
eventually "the cluster has three voters" 20 has_voters "$(port 1)" 3
for n in 1 2; do
    kill9 $n
    matches "the check expects no new cluster" 'goes on as member' "$(dry_run $n $force)"
    as_etcd $n "$(listing_of 1 2 3)" $force
    await $n
    equals "member $n stays in its cluster" "3 0" "$(member_count $n) $(copies $n)"
    check "and reports the flag at once" reports_condition $n force_new_cluster_ignored
done
matches "raftctl status shows it" "$force is still set.*raftd recover -force-new-cluster" "$(ctl 3 status)"

# ---- the flag was meant for other data ----

kill9 3
mv m3/member member3
prepare 3 $force
cp -a m3 reset3
rm -r m3/member && mv member3 m3/member
as_etcd 3 "$(listing_of 1 2 3)" $force
await 3
equals "data that comes back stays in its cluster" "3 0" "$(member_count 3) $(copies 3)"
curl -sfL -m "$patience" -o backup "$(url 1)/backup"
kill9 3
mv m3 kept3 && mv reset3 m3
rm -r m3/raftd-data && mv m3/raftd-data.old-* m3/raftd-data
matches "also if it is renamed" 'goes on as member' "$(dry_run 3 $force)"
restore 3
as_etcd 3 "$(listing_of 1 2 3)" $force
eventually "a restored member keeps its split-brain protection" 20 reports_condition 3 restored_apart
wipe 3
mv kept3 m3
as_etcd 3
await 3

# ---- the survivor of a raftd cluster ----

kill9 2
as_etcd 2 # a start without the flag makes it effective again
await 2
eventually "the cluster accepts a write" 20 at 2 put a raftd
revision=$(at 2 get a -w fields | sed -n 's/"Revision" : //p')
for n in 1 2 3; do kill9 $n; done
cp -a m2 survivor
matches "the check announces a new cluster" 'forces a new cluster' "$(dry_run 2 $force)"
ETCD_FORCE_NEW_CLUSTER=true as_etcd 2 "$(listing_of 1 2 3)"
await 2
equals "the survivor has the data" raftd "$(value_at 2 a)"
equals "is alone, and has kept its original files" "1 1" "$(member_count 2) $(copies 2)"
check "its revision has increased" [ "$(at 2 get a -w fields | sed -n 's/"Revision" : //p')" -gt "$revision" ]
as_etcd 3 "$(listing_of 1 2 3)" $force
eventually "a second member with the flag reports the split" 20 reports_condition 3 other_cluster
kill9 3
as_etcd 1 "$(listing_of 1 2 3)"
eventually "an old member does not belong to the new cluster" 20 reports_condition 2 other_cluster
equals "which continues" OK "$(at 2 put a forced)"
kill9 1
add 2 1
equals "a reset member joins it" forced "$(value_at 1 a)"
eventually "and gets a vote" 20 has_voters "$(port 2)" 2
kill9 2
as_etcd 2 "$(listing_of 1 2 3)" $force
await 2
equals "the flag does not split that cluster" "2 1" "$(member_count 2) $(copies 2)"
kill9 1
kill9 2
"$raftd" recover -force-new-cluster m2 >/dev/null
as_etcd 2 $force
await 2
equals "raftd recover works on --data-dir while the flag is set" "1 forced" "$(member_count 2) $(value_at 2 a)"

# ---- a removed member, which its own configuration lacks ----

has_own_peer_url() { at 3 member list | grep -qF "$(peer 3),"; }

add 2 3
eventually "the third member gets a vote" 20 has_voters "$(port 2)" 2
eventually "the third member is removed" 20 at 2 member remove "$(id_of 2 3)"
eventually "the removed member stops" 20 ended 3
stop 2
cp -a m3 removed
as_etcd 3 $force
await 3
eventually "a removed member that is forced has the peer URL of its flags" 20 has_own_peer_url
wipe 3
mv removed m3
"$raftd" recover -force-new-cluster m3 >/dev/null
as_etcd 3
await 3
eventually "a removed member that is recovered has the peer URL of its flags" 20 has_own_peer_url
stop 3

# ---- a kill or a full disk at each step ----

is_alone() {
    prepare 1 "$force" && "$raftd" verify m1 >/dev/null &&
        [ "$("$raftd" recover m1 | grep -cE '^store +1 key|, (voter|learner),')" = 2 ]
}
check "an interrupted start with the flag can be repeated" survives_faults survivor is_alone $force
finish
