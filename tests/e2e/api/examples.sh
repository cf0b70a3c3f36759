#!/usr/bin/env bash
# The modules in scripts/examples and their programs in raftd-recipes(7), with TLS and a token:
# killed members and holders, a silent member, compaction, a 504, and no quorum.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/../etcd/lib.sh"
begin 27
use_memory
cd "$dir" || exit 1
umask 077

declare -A interpreters=([py]=$python [mjs]=node) watchers=() holders=() waiters=() fences=()
languages=(py mjs)
if ! has_node; then
    skip_part "the JavaScript recipes need Node.js 26"
    languages=(py)
fi
cp "$top"/scripts/examples/raftd_client.* "$top/tests/e2e/api/examples_proxy.py" .
named_example watch-python >watch.py
named_example watch-node >watch.mjs
named_example lock-python >lock.py
named_example lock-node >lock.mjs

# run FILE OUTPUT [ARGUMENT]: in the background, as $!.
run() {
    "${interpreters[${1##*.}]}" "$1" "${@:3}" >>"$2" 2>>"node.$2.log" &
    helpers+=($!)
}
# lock LANGUAGE NAME TTL STEPS: the output is in the file NAME-LANGUAGE.
lock() {
    sed -E "s/report(.), 30/$2-$1\1, $3/" "lock.$1" >new && mv new "$2.$1"
    run "$2.$1" "$2-$1" "$4"
}
succeeds() { wait_for "$patience" is_gone "$1" && wait "$1"; }
has_holders() { [ "$(grep -sc ' 0$' "$1")" = "$2" ]; }

url() { echo "https://localhost:$(port "$1")"; }
at() { # N PATH [CURL-OPTION...]
    curl -sf -m "$patience" --cacert cert.pem --location-trusted -u ":$(token root)" "${@:3}" "$(url "$1")$2"
}
find_leader() {
    for leader in "${!pids[@]}"; do
        if ! is_paused "$leader" && at "$leader" /leader -o /dev/null; then return; fi
    done
    return 1
}
# change EXPECTED LINE...: a transaction, and what the watchers must print after its revision.
change() {
    eventually "there is a leader" 10 find_leader
    body=$(printf '%s\n' "${@:2}" | at "$leader" /txn --data-binary @-)
    revision=$(number revision) || abort "a transaction succeeds"
    echo "$revision $1" >>expected
}
has_all_changes() { tail -n +2 "watch-$1" | cmp -s expected; }
watchers_follow() {
    for l in "${languages[@]}"; do
        eventually "watch.$l has each change once $1" 10 has_all_changes "$l"
    done
}
restart() {
    start "$1" -secret secret
    eventually "member $1 is back" 10 at "$1" /db/ -o /dev/null
}

for name in cert other; do
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
        -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout $name.key -out $name.pem 2>openssl.out
done
add_user root admin
add_user app read:app/,write:lock/
export RAFTD_USERS=users RAFTD_TLS_CERT=cert.pem RAFTD_TLS_KEY=cert.key RAFTD_TLS_CA=cert.pem RAFTD_ELECTION_TIMEOUT=1000
form_cluster https
eventually "there is a leader" 10 find_leader
order=($((leader % 3 + 1)) "$leader" $(((leader + 1) % 3 + 1)))
MEMBERS="$(url "${order[0]}") $(url "${order[1]}") $(url "${order[2]}")" API_TOKEN=$(token app)
export MEMBERS API_TOKEN CA=cert.pem NODE_EXTRA_CA_CERTS=cert.pem

# ---- wrong settings, broken streams and an unknown outcome ----

proxy=http://127.0.0.1:$(port 4)
run examples_proxy.py proxy "$(port 4)"
eventually "the proxy runs" 10 curl -sf -m "$patience" -o /dev/null "$proxy"
for l in "${languages[@]}"; do
    API_TOKEN=wrong run "watch.$l" "token-$l"
    eventually "watch.$l ends with a wrong token" 10 is_gone $!
    check "and reports it" grep -q 'Rejected.*401' "node.token-$l.log"
    CA=other.pem NODE_EXTRA_CA_CERTS=other.pem run "watch.$l" "ca-$l"
    eventually "it verifies certificates" 10 grep -qs 'certificate.*retrying' "node.ca-$l.log"
    kill $!
    MEMBERS=$proxy run "watch.$l" "broken-$l"
    eventually "it resumes broken streams" 10 has_lines "broken-$l" 3
    kill $!
    equals "with whole revisions, and a reset after a gone line" \
        $'1 1 app/a\n3 3 app/b app/c\n1 1 app/a' "$(head -n 3 "broken-$l")"

    : >proxy
    MEMBERS="$proxy $MEMBERS" lock "$l" unknown 900 1
    check "lock.$l recognizes its lock after a 504" succeeds $!
    equals "whose write was applied" 201 "$(<proxy)"
    equals "and releases it" 404 "$(at 1 "/db/lock/unknown-$l" -w '%{http_code}')"
done

# ---- members fail under a watch and a lock ----

ttl=$((2 * slow))
for l in "${languages[@]}"; do
    run "watch.$l" "watch-$l"
    watchers[$l]=$!
    lock "$l" job $ttl 9000
    holders[$l]=$!
    eventually "watch.$l reports an empty prefix" 10 grep -qs ' 0$' "watch-$l"
    eventually "lock.$l acquires through a follower" 10 has_holders "job-$l" 1
    lock "$l" job $ttl 9000
    waiters[$l]=$!
done
change '2 app/a app/é +%' '{"key":"app/a","value":""}' '{"key":"app/%C3%A9%20%2B%25","value_base64":"/w=="}'
watchers_follow "at first"
kill9 "${order[0]}"
change '1 app/é +%' '{"key":"app/%C3%A9%20%2B%25","delete":true}'
change '2 app/b' "{\"key\":\"app/b\",\"value\":\"$(printf %01000000d 0)\"}"
watchers_follow "after its member is killed"
restart "${order[0]}"
killed=$leader
kill9 "$killed"
change '2 app/b' '{"key":"app/b","value":"2"}'
watchers_follow "after the leader is killed"
restart "$killed"

# New watchers, because it is unknown which member the others have reached.
for l in "${languages[@]}"; do
    MEMBERS="$(url "$leader") $(url "$killed")" run "watch.$l" "silent-$l"
    eventually "another watch.$l starts on the leader" 10 has_lines "silent-$l" 1
done
silent=$leader
kill -STOP "${pids[$silent]}"
eventually "the leader is paused" 10 is_paused "$silent"
change '3 app/c' '{"key":"app/c","value":"3"}'
for l in "${languages[@]}"; do
    eventually "watch.$l leaves a silent member" 10 grep -qx "$revision 3 app/c" "silent-$l"
done
kill -CONT "${pids[$silent]}"
watchers_follow "after that"

for l in "${languages[@]}"; do
    eventually "lock.$l works for longer than its TTL" 10 grep -q " $((10 * ttl + 20))$" "job-$l"
    check "and has kept the lock throughout" runs "${holders[$l]}"
    check "as the only holder" has_holders "job-$l" 1
    read -r "fences[$l]" _ <"job-$l"
    kill -KILL "${holders[$l]}"
done

# ---- compaction while the watchers are disconnected ----

kill -STOP "${watchers[@]}"
for n in 1 2 3; do
    kill9 $n
    restart $n
done
change unseen '{"key":"app/a","delete":true}'
change unseen '{"key":"app/b","delete":true}'
check "the history is compacted" at "$leader" /v3/kv/compaction -d "{\"revision\":$revision}" -o /dev/null
kill -CONT "${watchers[@]}"
for l in "${languages[@]}"; do
    eventually "watch.$l starts again, without the deleted keys" 10 grep -q ' 1 app/c$' "watch-$l"
done

# ---- lost locks ----

for l in "${languages[@]}"; do
    eventually "a killed lock.$l has a successor" 10 has_holders "job-$l" 2
    equals "which fences it out" 412 "$(at 1 /txn -w '%{http_code}' -d "{\"key\":\"lock/job-$l\",\"etag\":${fences[$l]}}")"
    check "with a higher fencing token" sort -c -k1,1n -k2,2n "job-$l"
    check "the lock is replaced" at 1 "/db/lock/job-$l" -d taken
    lock "$l" quorum "$slow" 9000
done
for l in "${languages[@]}"; do
    eventually "lock.$l ends" 10 is_gone "${waiters[$l]}"
    check "because it has lost the lock" grep -q 'the lock is lost' "node.job-$l.log"
    equals "and leaves the key alone" taken "$(at 1 "/db/lock/job-$l")"
    eventually "another lock is held" 10 has_holders "quorum-$l" 1
done
kill9 1
kill9 2
for l in "${languages[@]}"; do
    eventually "without a quorum lock.$l stops working" 10 grep -q 'the lock is lost' "node.quorum-$l.log"
done
finish
