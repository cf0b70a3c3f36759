#!/usr/bin/env bash
# MemberAdd and MemberUpdate: members that exist before their servers, and how servers claim them.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl jq
begin 18
cd "$dir" || exit 1

gateway() { curl -s -m "$patience" "$(url "$1")/v3/cluster/member/$2" -d "$3"; }
add() { at "$1" member add "m$2" --peer-urls "$(peer "$2")" "${@:3}" | awk '/^Member/ { print $2 }'; }
row() { at 1 member list | grep "^$1," | cut -d , -f 2- | tr -d , | xargs; }
is_started() { [ "$(row "$1")" = "started m$2 $(peer "$2") $(url "$2") $3" ] || { pause 0.2 && false; }; }

member() { # N FLAG...
    launch "$1" "$raftd" etcd --name "m$1" --listen-client-urls "$(url "$1")" --listen-peer-urls "$(peer "$1")" \
        --election-timeout 3000 "${@:2}"
}

joiner() { # N THROUGH
    member "$1" --initial-cluster "m$1=$(peer "$1"),m$2=$(peer "$2")" --initial-cluster-state existing
}

claim() { # ID N [NAME]: the request of server N
    curl -sL -m "$patience" "$(peer 1)/cluster/${route:-claim}" -d "$(jq -n --argjson id "$1" --arg name "${3:-m$2}" \
        --arg client "$(url "$2")" --arg peer "$(peer "$2")" '{$id, $name, $client, $peer, protocol: 99}')"
}

# ---- a voter with a mistyped URL ----

member 1
eventually "the first member is ready" 20 ready 1
two=$(add 1 5)
equals "an added member has no name and no client URL" "unstarted $(peer 5) false" "$(row "$two")"
equals "the cluster still accepts writes" OK "$(at 1 put a 1)"
advises() { [[ $(ctl 1 status) = *"$1"* ]]; }
eventually "raftctl status names the missing server" 20 advises "server that was added at 127.0.0.1:$(peer_port 5)"
equals "surveys leave it out" m1 "$(curl -s -m "$patience" "$(url 1)/activity" | jq -r '.members[].name')"
kill9 1
member 1
eventually "also after a restart" 20 at 1 put a 2
matches "its URL cannot be added twice" 'Peer URLs already exists' "$(at 1 member add x --peer-urls "$(peer 5)")"
matches "nor be changed to another member's" 'Peer URLs already exists' "$(at 1 member update "$two" --peer-urls "$(peer 1)")"
for urls in '' '""' '"localhost:1"' '"http://localhost"' '"http://localhost:1/path"' '"unix://a:1"' '"http://localhost:1\u0000x"'; do
    matches "[$urls] is invalid" 'given member URLs are invalid' "$(gateway 1 add "{\"peerURLs\": [$urls]}")"
done
matches "also after a valid URL" 'given member URLs are invalid' "$(gateway 1 add "{\"peerURLs\": [\"$(peer 3)\", \"x\"]}")"
member 2 --initial-cluster "m1=$(url 1),m2=$(peer 2)" --initial-cluster-state existing
eventually "a server that was given a client URL exits" 20 ended 2
check "and names the cause" logs 2 'must list peer URLs'
joiner 2 1
eventually "a server with a different URL waits, and says why" 20 logs 2 'no member was added with the peer address'
matches "MemberUpdate corrects the URL" 'updated in cluster' "$(at 1 member update "$two" --peer-urls "$(peer 2)")"
eventually "the server becomes a voter with the ID that MemberAdd returned" 20 is_started "$two" 2 false
equals "and has the data" 2 "$(at 2 get a --print-value-only)"
matches "a running member accepts its own URL" 'updated in cluster' "$(at 2 member update "$two" --peer-urls "$(peer 2)")"

# ---- a learner, added at a follower ----

added=$(gateway 2 add "{\"peerURLs\": [\" $(peer 3)\\r\\n\"], \"isLearner\": true}")
equals "the response has the member and the list" "$(peer 3) true $(peer 1) $(peer 2) $(peer 3)" \
    "$(jq -r '.member.peerURLs[], .member.isLearner, .members[].peerURLs[]' <<<"$added" | xargs)"
three=$(printf %x "$(jq -r .member.ID <<<"$added")")
matches "it cannot be promoted before it runs" 'etcdserver: can only promote a learner member which is in sync with leader' \
    "$(at 2 member promote "$three")"
joiner 3 2
eventually "it joins through a follower" 20 ready 3
eventually "as a learner" 20 is_started "$three" 3 true
eventually "which can then be promoted" 20 at 2 member promote "$three"
lacks "no member appears to replace another" replaces curl -sfL "$(url 1)/cluster"

# ---- a place is claimed once ----

kill9 3
rm -r m3.etcd
joiner 3 1
eventually "a server that has lost its data exits" 20 ended 3
check "and names the remedy" logs 3 "already been bootstrapped.*member remove $three"
check "its member is removed" at 1 member remove "$three"
joiner 3 1
eventually "a restarted server does not add itself again" 20 logs 3 'waiting to be added'
three=$(add 1 3)
eventually "until it is added, with the same name and URL" 20 is_started "$three" 3 false

four=$(add 1 4)
matches "a claim cannot take a member's name" 'the name m1 belongs' "$(claim 7 4 m1)"
matches "or its ID" 'already joined' "$(claim $((16#$two)) 4)"
equals "a claim returns the ID of the place" $((16#$four)) "$(claim 7 4 | jq .id)"
equals "and so does its retry" $((16#$four)) "$(claim 7 4 | jq .id)"
matches "another server is rejected" 'already been bootstrapped' "$(claim 8 4)"
ctl 1 members replace m4 "127.0.0.1:$(port 4)" -yes >/dev/null
equals "a server that missed the response can replace that member" 7 "$(route=members claim 7 4 | jq .id)"
check "and is removed" at 1 member remove 7

four=$(add 1 5)
move() { ctl 1 members move $((16#$four)) "$@" -yes 2>&1; }
matches "raftctl moves an unstarted member only with a peer address" 'has not started' "$(move "127.0.0.1:$(port 4)")"
check "which it changes" move "127.0.0.1:$(port 4)" "127.0.0.1:$(peer_port 4)"
equals "the member can still be claimed" "unstarted $(peer 4) false" "$(row "$four")"
native 4 -join "$(url 2)"
eventually "a server with -join adopts the ID, too" 20 is_started "$four" 4 false

# ---- with authentication, and without a cluster secret ----

enable_auth() {
    unset ETCDCTL_USER
    { at 1 user add root:password && at 1 auth enable; } >/dev/null
    export ETCDCTL_USER=root:password
}

enable_auth
matches "MemberAdd requires a user" 'user name is empty' "$(gateway 2 add "{\"peerURLs\": [\"$(peer 5)\"]}")"
five=$(add 2 5)
joiner 5 2
eventually "a member that root has added joins" 20 is_started "$five" 5 false
for n in 1 2 3 4 5; do stop $n; done
rm -r m?.etcd

native 1
eventually "a member runs under raftd's own name" 20 ready 1
enable_auth
native 2 -join "$(url 1)"
eventually "a server that was not added exits" 20 ended 2
check "for lack of credentials" logs 2 'returned 401'
two=$(add 1 2)
native 2 -join "$(url 1)"
eventually "after MemberAdd it joins" 20 is_started "$two" 2 false
matches "under raftd's own name, it moves only by a restart" 'is running' "$(at 2 member update "$two" --peer-urls "$(peer 5)")"
finish
