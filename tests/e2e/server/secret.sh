#!/usr/bin/env bash
# Members with a shared secret: a peer without it is refused, which both logs report, and changes
# nothing. A running cluster can change its secret. Nobody between two members can read what they
# send.
. "$(dirname "$0")/../lib.sh"
begin 24

# give N LINE...: writes the secret file of member N. All files have the same comment, which is not
# part of the secret.
give() {
    local n=$1
    shift
    (umask 077 && printf '%s\n' '  # the secret of the cluster' "$@" >"$dir/secret.$n")
}
has_read() { # N TIMES
    [ "$(grep -c 'the secret was read again' "$dir/node.$1.log")" -ge "$2" ]
}
# turn LINE...: all members read a new file.
turn() {
    local n times
    for n in 1 2 3; do
        times=$(grep -c 'the secret was read again' "$dir/node.$n.log")
        give $n "$@"
        kill -HUP "${pids[$n]}"
        wait_for $((30 * slow)) has_read $n $((times + 1)) || not_ok "member $n reads its secret again"
    done
}
start_member() { # N OPTION...: no machine is so busy that its leader is silent for so long
    start "$@" -election-timeout 3000
}
old=first-secret-of-the-cluster new=second-secret-of-the-cluster

for n in 1 2 3; do give $n $old; done
chmod 644 "$dir/secret.1"
start_member 1 -secret "$dir/secret.1"
eventually "a secret that others may read is refused" 20 ended 1
equals "with status 1" 1 "$exit_status"
check "and logs what to do" logged 1 "chmod 600"
chmod 600 "$dir/secret.1"

start_member 1 -secret "$dir/secret.1"
eventually "member 1 is ready" 20 ready 1
for n in 2 3; do
    start_member $n -secret "$dir/secret.$n" -join "localhost:$(port 1)"
    eventually "member $n is ready" 20 ready $n
done
eventually "all have a vote" 20 has_voters "$(port 1)" 3
check "they replicate" write_until key one 1 2 3

# A member that restarts without the secret, and then with another one. It knows the cluster's id,
# and its own id is that of a voter.
lost=$(followers | head -n 1)
lead=$(leader)
term=$(term_of "$lead")
for file in none other; do
    stop "$lost"
    equals "member $lost stops" 0 "$exit_status"
    : >"$dir/node.$lost.log"
    if [ $file = none ]; then
        start_member "$lost"
    else
        give 4 some-other-secret
        start_member "$lost" -secret "$dir/secret.4"
    fi
    eventually "secret $file: the cluster logs the refused address" 30 logged "$lead" "refused a server that does not have the same secret"
    eventually "and that one what it lacks" 30 logged "$lost" "-secret"
    check "writes go on" write_until key "$file" "$lead"
    equals "in the same term" "$term" "$(term_of "$lead")"
done
stop "$lost"
start_member "$lost" -secret "$dir/secret.$lost"
eventually "with the secret it is back" 30 ready "$lost"
eventually "and has what it missed" 30 test_value "$lost" key other
equals "in the same term as ever" "$term" "$(term_of "$lead")"

# An invited server would leave the cluster that it has: without the secret it is not invited.
start_member 4
eventually "a server without the secret serves" 20 ready 4
answers POST "$lead" /cluster/members 409 -H 'Content-Type: application/json' -d "{\"client\":\"localhost:$(port 4)\"}"
matches "and the answer has the reason" "does not have the same secret" "$body"
equals "the members are three" 3 "$(curl -s "localhost:$(port "$lead")/cluster/members" | grep -o '"voter"' | wc -l)"
check "the server serves as before" write_until key alone 4
stop 4
rm -r "$dir/node.4"
# One server has the new secret before the old one too early: one common secret is enough.
give 4 $new $old
start_member 4 -secret "$dir/secret.4" -join "localhost:$(port "$lead")"
eventually "a server whose second secret is the members' joins them" 30 has_voters "$(port "$lead")" 4
look 4 /status
answers DELETE "$lead" "/cluster/members/$(number id)" 204
eventually "and leaves" 30 ended 4

# A new secret: first all members accept it, then they use it, then they drop the old one.
turn $old $new
turn $new $old
turn $new
stop "$lost" # its next connections begin with the new one
start_member "$lost" -secret "$dir/secret.$lost"
eventually "with the new secret alone it is back" 30 ready "$lost"
check "and writes go on" write_until key new "$lead"
eventually "everywhere" 30 test_value "$lost" key new
equals "without an election" "$term" "$(term_of "$lead")"

# One member listens at another address, and a link between the two keeps a copy.
stop "$lost"
for port in $(port "$lost") $(peer_port "$lost"); do
    link_to "$port" 1e9 0 "$dir/copy.$port"
done
start_member "$lost" -secret "$dir/secret.$lost" -bind 127.0.0.3
eventually "behind a link that is read it is back" 30 ready "$lost"
check "writes go on" write_until key for-members-alone "$lead"
eventually "everywhere" 30 test_value "$lost" key for-members-alone
check "the greeting can be read" grep -qa RFD1 "$dir/copy.$(peer_port "$lost")"
equals "but no write" 0 "$(grep -ca for-members-alone "$dir/copy.$(peer_port "$lost")")"
check "as that of a client can" grep -qa for-members-alone "$dir/copy.$(port "$lost")"

# If the client port has another profile, the port for members takes membership changes, and needs
# the secret for them.
mkdir "$dir/bin" && ln -s "$(cd "$(dirname "$raftd")" && pwd)/raftd" "$dir/bin/raft"
start_raft() { # N OPTION...
    local n=$1
    shift
    "$dir/bin/raft" -raft ":$(peer_port "$n")" -api ":$(port "$n")" -admin "$(port $((n + 5)))" -state_dir "$dir/$n" "$@" \
        >>"$dir/node.$n.log" 2>&1 </dev/null &
    pids[$n]=$!
}
start_raft 5 -secret "$dir/secret.1"
eventually "a member of another profile serves" 30 is_ready "$(port 10)"
start_raft 6 -join ":$(peer_port 5)"
eventually "one that joins without the secret ends" 30 ended 6
check "and logs the reason" logged 6 "401 raftd: this cluster requires a cluster secret"
rm -r "$dir/6"
start_raft 6 -join ":$(peer_port 5)" -secret "$dir/secret.1"
eventually "with it, it joins" 30 has_voters "$(port 10)" 2
gone="http://localhost:$(peer_port 5)/cluster/members/$(curl -s "localhost:$(port 11)/status" | grep -oE '"id": *[0-9]+' | grep -oE '[0-9]+$')"
equals "a client without the secret cannot remove a member there" 401 "$(curl -s -o /dev/null -w '%{http_code}' -X DELETE "$gone")"
check "and it stays" has_voters "$(port 10)" 2
finish
