#!/usr/bin/env bash
# Peer URLs and names of members that are started as etcd: MemberUpdate before the restart, stale
# flags, several URLs, long names, and MemberRemove with authentication but without a secret.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl jq
begin 18
cd "$dir" || exit 1

long=$(printf 'etcd-%s.' {a..z} {A..H})
names=([1]=m1 [2]=${long}two [3]=${long}three [4]='name/with:others')
host() { echo "http://127.0.0.$1:$(peer_port "$2")"; } # LAST-BYTE N
listing() { echo "--initial-cluster=${names[1]}=$(host "$1" 1),${names[2]}=$(host "$1" 2),${names[3]}=$(host "$1" 3)"; }
member() { # N LISTEN ADVERTISE FLAG...
    [ -z "${pids[$1]:-}" ] || kill9 "$1"
    as_etcd "$1" "--name=${names[$1]}" --listen-peer-urls="$2" --initial-advertise-peer-urls="$3" "${@:4}"
}
field() { # THROUGH N FIELD
    at "$1" member list -w json | jq -r --arg url "$(url "$2")" ".members[] | select(.clientURLs == [\$url]) | .$3"
}
lists() { [ "$(field "${@:1:3}")" = "$4" ] || { pause 0.1 && false; }; } # THROUGH N FIELD VALUE
id() { at "$1" member list | grep -F "$(url "$2")," | cut -d , -f 1; }   # THROUGH N
update() { matches "$1" 'updated in cluster' "$(at "$2" member update "$(id "$2" "$3")" --peer-urls "$4")"; }
writes() { at "$1" put key value >/dev/null; }
# A write and a linearizable read show that a member has applied all earlier changes.
catch_up() { for n; do writes "$n" && at "$n" get key >/dev/null || return; done; } # N...
warns() { curl -s -m "$patience" "$(url "$1")/status" | grep -q peer_url_unused; }
is_quiet() { status_lacks "$1" peer_url_unused; }
leads() { at "$1" endpoint status | awk -F ', ' '{ exit $5 != "true" }'; }
lead() { ETCDCTL_ENDPOINTS=$(url 1),$(url 2),$(url 3) etcdctl move-leader "$(id "$1" "$1")" &>/dev/null && leads "$1"; }

# ---- several URLs, and long names ----

for n in 1 2 3; do
    both=$(host 2 $n),$(host 1 $n)
    member $n "$both" "$both" "$(listing 2),$(listing 1 | cut -d = -f 2-)"
done
eventually "members with two peer URLs form a cluster" 20 catch_up 1 2 3
await 1 2 3
for address in 1 2; do check "and listen on both" curl -s -m "$patience" -o /dev/null "$(host $address 1)/version"; done
equals "the first URL in sorted order is recorded" "$(host 1 2)" "$(field 1 2 'peerURLs[0]')"
eventually "the other URL is reported as unused" 20 warns 1
for n in 1 2 3; do member $n "$(host 1 $n)" "$(host 1 $n)"; done
eventually "they restart with one URL" 20 catch_up 1 2 3
eventually "member 1 leads" 20 lead 1
member 3 "$(host 1 3)" "$(host 1 3)"
eventually "a restarted follower lists the long name of another" 20 lists 3 2 name "${names[2]}"
check "and its own" lists 3 3 name "${names[3]}"
check "no URL is unused" is_quiet 3

# ---- MemberUpdate, and then the restart ----

eventually "all members serve" 20 catch_up 1 2 3
update "a running follower is updated" 2 2 "$(host 3 2)"
update "and so is the leader" 2 1 "$(host 3 1)"
check "the cluster still works" writes 2
eventually "an updated member reports its outdated flag" 20 warns 2
member 2 "$(host 1 2)" "$(host 1 2)"
eventually "it also works after a restart with its old flags" 20 writes 2
equals "which do not undo the update" "$(host 3 2)" "$(field 2 2 'peerURLs[0]')"
kill9 2
member 1 "$(host 1 1)" "$(host 1 1)"
takes_over_from_3() { leads 1 || { at 3 move-leader "$(id 3 1)" >/dev/null && false; }; }
eventually "the updated leader returns with its old flags" 20 takes_over_from_3
member 2 "$(host 1 2)" "$(host 1 2)"
eventually "two members at their old URLs find each other through the third" 20 writes 2
member 2 "$(host 3 2)" "$(host 3 2)"
eventually "it restarts at its new URL" 20 writes 2
check "and reports nothing" is_quiet 2
member 1 "$(host 3 1)" "$(host 1 1)"
eventually "a member with a stale --initial-advertise-peer-urls works" 20 writes 1
equals "and keeps the new URL" "$(host 3 1)" "$(field 1 1 'peerURLs[0]')"

kill9 3
eventually "the others work without member 3" 20 writes 1
update "a member that is down is updated" 1 3 "$(host 3 3)"
member 3 "$(host 3 3)" "$(host 1 3)"
eventually "it returns with a stale flag, although it has missed the update" 20 writes 3
eventually "and can lead" 20 lead 3
check "the followers reach it" writes 1
equals "at the new URL" "$(host 3 3)" "$(field 3 3 'peerURLs[0]')"

# ---- the flag is removed ----

kill9 2
launch 2 "$raftd" etcd "--name=${names[2]}" --data-dir=m2 --{listen,advertise}-client-urls="$(url 2)" \
    --listen-peer-urls="$(host 1 2),$(host 3 2)"
eventually "a member without --initial-advertise-peer-urls works" 20 writes 2
equals "and keeps its URL" "$(host 3 2)" "$(field 2 2 'peerURLs[0]')"
check "without a condition" is_quiet 2

# ---- all addresses change ----

for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do member $n "$(host 4 $n)" "$(host 4 $n)" "$(listing 4)"; done
eventually "the members find each other by --initial-cluster" 20 writes 1
for n in 1 2 3; do eventually "member $n has moved" 20 lists 1 $n 'peerURLs[0]' "$(host 4 $n)"; done
eventually "all members know of the moves" 20 catch_up 1 2 3
update "a member that has moved is updated" 1 2 "$(host 5 2)"
eventually "and keeps that URL" 20 warns 2
kill9 2
member 1 "$(host 4 1)" "$(host 4 1)" "$(listing 4)"
eventually "--initial-cluster supplies the long name of a member that is down" 20 lists 1 2 name "${names[2]}"
member 2 "$(host 5 2)" "$(host 5 2)"
eventually "that member returns" 20 writes 2

# ---- with authentication, and without a cluster secret ----

eventually "member 1 leads" 20 lead 1
matches "authentication is enabled" 'Authentication Enabled' \
    "$(at 1 user add root:password && at 1 user add app:password && at 1 auth enable)"
export ETCDCTL_USER=root:password
eventually "a member is added with two URLs" 20 at 2 member add x --peer-urls "$(host 2 4),$(host 1 4)"
member 4 "$(host 1 4),$(host 2 4)" "$(host 1 4),$(host 2 4)" --initial-cluster-state=existing \
    "--initial-cluster=${names[1]}=$(host 4 1),${names[2]}=$(host 5 2),${names[3]}=$(host 4 3),${names[4]}=$(host 1 4),${names[4]}=$(host 2 4)"
eventually "and joins with an unusual name" 20 lists 2 4 name "${names[4]}"
eventually "all four serve" 20 catch_up 1 2 3 4

removed() { # WHO THROUGH N
    matches "$1" 'removed from cluster' "$(at "$2" member remove "$(id "$2" "$3")")"
    eventually "member $3 then stops" 20 ended "$3"
}
matches "MemberRemove needs the role root" 'permission denied' "$(ETCDCTL_USER=app:password at 2 member remove "$(id 2 4)")"
removed "a follower removes itself" 4 4
removed "a follower removes the leader" 2 1
eventually "the other two serve" 20 catch_up 2 3
if leads 2; then n=2 last=3; else n=3 last=2; fi
removed "the leader removes itself" $n $n
eventually "the last member works" 20 writes $last

# ---- the only member is updated, and grows without a restart ----

unset ETCDCTL_USER
wipe $last
rm -rf m?
member 1 "$(host 1 1),$(host 2 1)" "$(host 3 1)"
eventually "a member advertises a wrong URL" 20 writes 1
update "which is corrected" 1 1 "$(host 2 1)"
eventually "a second member is added" 20 at 1 member add x --peer-urls "$(host 2 2)"
member 2 "$(host 2 2)" "$(host 2 2)" --initial-cluster-state=existing \
    "--initial-cluster=m1=$(host 2 1),${names[2]}=$(host 2 2)"
eventually "and joins" 20 writes 2
eventually "member 1 leads" 20 lead 1
equals "the follower of two members removes itself, and lists the other" '["m1"]' \
    "$(at 2 member remove "$(id 1 2)" -w json | jq -c '[.members[].name]')"
eventually "which has no other member" 20 lists 1 2 name ""
finish
