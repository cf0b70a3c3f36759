#!/usr/bin/env bash
# The modules in scripts/clients, on a cluster from raftctl init: the scenarios of clients_calls.*,
# the job queue, and counters through kill -9 of the leader. examples.sh covers watches and locks
# while members fail. The "language" aio is Python's asyncio interface (clients_bridge.py).
# Both run on Debian's Python, and as newpy and newaio on the newest one from conda-forge.
# shellcheck disable=SC2016,SC2317 # commands for another shell; functions that `check` calls
. "$(dirname "$0")/../lib.sh"
begin 27
use_memory
raftd=$(realpath "$raftd")
PATH=${raftd%/*}:$PATH
newest=$(realpath -m "${TEST_PROGRAMS:-$build/programs}")/conda/python/bin/python3
cd "$dir" || exit 1

declare -A interpreters=([py]=/usr/bin/python3 [aio]=/usr/bin/python3 [mjs]=node [newpy]=$newest [newaio]=$newest)
languages=(py mjs)
if ! has_node; then
    skip_part "the JavaScript client needs Node.js 26"
    languages=(py)
fi
interfaces=("${languages[@]}" aio)
if [ -x "$newest" ]; then
    interfaces+=(newpy newaio)
else
    skip_part "the newest Python is missing: see tests/unpack.sh"
fi
cp "$top"/scripts/examples/raftd_client* "$top"/scripts/clients/*/job_queue.* "$top"/tests/e2e/api/clients_* .
for l in aio newpy newaio; do sed -E "s,\\bpy(/|%2F),$l\\1,g" clients_calls.py >clients_calls.$l; done
sed -i 's/^import raftd_client as/import clients_bridge as/' clients_calls.*aio
sed 's,aio/,newaio/,' clients_tasks.py >clients_tasks_new.py
sed -i 's/"clients_tasks"/"clients_tasks_new"/' clients_calls.newaio
run() { timeout $((3 * patience)) "${interpreters[${1##*.}]}" "$@"; }
url() { echo "https://localhost:$(port "$1")"; }
plain_url() { echo "http://127.0.0.1:$(port "$1")"; }
at() { # N PATH [CURL-OPTION...]
    curl -sf -m "$patience" --cacert "$CA" --cert raftd-cluster/admin/cert.pem "${@:3}" "$(url "$1")$2"
}
start_member() {
    env -C "raftd-cluster/localhost-$(port "$1")" RAFTD_ELECTION_TIMEOUT=2000 \
        "$raftd" -env-file raftd.env >>"node.$1.log" 2>&1 &
    pids[$1]=$!
}
find_leader() {
    for leader in "${!pids[@]}"; do
        if at "$leader" /leader -o /dev/null; then return; fi
    done
    return 1
}

# ---- the cluster and its proxies ----

raftctl init "$(url 1)" "$(url 2)" "$(url 3)" >init.out || abort "raftctl init makes a cluster"
raftctl init client app write >init.out || abort "raftctl init makes a client certificate"
raftctl init client reader read >init.out || abort "raftctl init makes a certificate for reading"
raftctl init -dir other localhost >init.out || abort "raftctl init makes another CA"
export CA=raftd-cluster/ca.pem CERT=raftd-cluster/app/cert.pem OTHER_CA=other/ca.pem OTHER_CERT=other/admin/cert.pem
export READER_CERT=raftd-cluster/reader/cert.pem
MEMBER_CERT=raftd-cluster/localhost-$(port 1)/cert.pem
for n in 1 2 3; do start_member $n; done
for n in 1 2 3; do eventually "member $n is ready" 10 at $n /readyz -o /dev/null; done
eventually "there is a leader" 10 find_leader
follower=$((leader % 3 + 1))
MEMBERS="$(url $follower) $(url "$leader") $(url $((follower % 3 + 1)))"
API_TOKEN=$(<raftd-cluster/admin/token)
CLOSED=$(plain_url 7)
export MEMBERS API_TOKEN CLOSED MEMBER_CERT

for proxy in 4:plain 5:lossy 6:503; do
    /usr/bin/python3 clients_proxy.py "$(port "${proxy%:*}")" "$(port $follower)" "${proxy#*:}" 2>>proxy.err &
    helpers+=($!)
    eventually "proxy $proxy runs" 10 curl -sf -m "$patience" -o /dev/null "$(plain_url "${proxy%:*}")/livez"
done

# ---- scenarios ----

named_example keys-python >manual.py
mkdir alone && cp manual.py raftd_client.py alone
equals "the manual's program runs with the single file" "tea 1" "$(run alone/manual.py)"
mkdir packaged && cp -rL "$top/scripts/clients/python/raftd_client" packaged
named_example asyncio-python >packaged/manual.py
equals "its program for asyncio runs with the package" "{'jobs/count': b'3'}" "$(run packaged/manual.py | tail -n 1)"
scenario() { check "$l: $2" run "clients_calls.$l" "$1"; }
independent_scenarios() {
    MEMBERS=$(plain_url 5) scenario lost "lost responses"
    MEMBERS=$(plain_url 6) scenario proxy_503 "a proxy's 503 never counts as not applied"
    scenario shared "the users of one lock take turns"
    scenario try_lock "a lock with timeout 0 fails over"
    scenario fair "a fair lock serves in the order of arrival"
    scenario connections "connections are kept"
    scenario counters "an increment is one request, and an old server is named"
    scenario counter_ttl "a counter keeps its TTL"
    scenario types "wrong types are refused"
    scenario tls "certificates are used, and wrong ones are named"
    scenario idle "a write checks an idle connection"
    scenario credentials "certificates and token files are reloaded"
    scenario lock_lost "a lost lock is reported"
    scenario keep_alive "a key is kept alive"
    [[ $l != *py ]] || scenario tls_survives "a cancellation does not break TLS"
    scenario cancel "whatever waits can be cancelled"
    scenario election "the holder of a lock can be read and watched"
    scenario own "the cases that are specific to the language"
    [ "$not_oks" -eq 0 ]
}
# Most of these wait, so they run in the background until leaders are killed.
declare -A runners=()
for l in "${interfaces[@]}"; do
    independent_scenarios &
    runners[$l]=$!
done
# All of them use the key "..".
for l in "${interfaces[@]}"; do
    scenario keys "keys, transactions and lock timeouts"
    MEMBERS=$(plain_url 4) scenario keys "keys, transactions and lock timeouts through one follower"
done

# ---- the manual's election ----

named_example election-python >election.py
named_example leader-python >leader.py
declare -A candidates=()
stand() { # NAME
    /usr/bin/python3 election.py "$1" >"$1.out" 2>>election.err &
    candidates[$1]=$!
    helpers+=($!)
}
leader_is() { [ "$(tail -n 1 leaders)" = "$1" ]; }
/usr/bin/python3 leader.py >leaders 2>>election.err &
observer=$!
helpers+=($!)
eventually "nobody leads at first" 10 leader_is nobody
stand alpha
eventually "the first candidate leads" 10 grep -q leading alpha.out
eventually "and is seen with its fencing token" 10 leader_is "alpha $(awk '{ print $NF; exit }' alpha.out)"
for name in beta gamma; do stand $name; done
has_two_tickets() { [ "$(at 1 '/db/?prefix=service/leader.waiting-' | wc -l)" = 2 ]; }
eventually "two candidates wait" 10 has_two_tickets
for name in gamma alpha; do
    kill "${candidates[$name]}"
    check "candidate $name exits at SIGTERM" wait "${candidates[$name]}"
done
eventually "the remaining one is seen to lead" 10 grep -q ^beta leaders
kill "${candidates[beta]}" "$observer"
check "and exits too" wait "${candidates[beta]}"
prints_nothing "no candidate has left a key" at 1 '/db/?prefix=service/'

# ---- the manual's service discovery ----

named_example register-python >register.py
named_example register-node >register.mjs
named_example discover-python >discover.py
instances_are() { [ "$(tail -n 1 instances)" = "$1" ]; }
/usr/bin/python3 discover.py >instances 2>>discovery.err &
observer=$!
helpers+=($!)
for l in "${languages[@]}"; do
    eventually "no instance is registered" 10 instances_are "{}"
    "${interpreters[$l]}" "register.$l" "$l" alpha:8080 2>>discovery.err &
    instance=$!
    helpers+=($!)
    eventually "$l: an instance is discovered" 10 instances_are "{'$l': 'alpha:8080'}"
    kill "$instance"
    check "$l: it exits at SIGTERM" wait "$instance"
    prints_nothing "$l: and has deleted its key" at 1 '/db/?prefix=services/'
done
kill "$observer"

# ---- workers die, and jobs fail ----

for l in "${languages[@]}"; do
    for job in a b a; do run "job_queue.$l" add "$l-$job" "$l-$job"; done
    CLAIM_SECONDS=$slow run "job_queue.$l" work sh -c 'echo "$0" >>interrupted; kill -KILL $PPID'
done
equals "each worker has died in a job" "${#languages[@]}" "$(wc -l <interrupted)"
check "a dead worker's attempt is counted" at 1 /db/queue/attempts/py-a -o /dev/null
workers=()
for l in "${languages[@]}"; do
    run "job_queue.$l" work sh -c 'echo "$0" >>finished' &
    workers+=($!)
done
for worker in "${workers[@]}"; do check "a worker empties the queue" wait "$worker"; done
equals "each job is finished once" "$(printf '%s\n' "${languages[@]/%/-a}" "${languages[@]/%/-b}" | sort)" "$(sort finished)"

for l in "${languages[@]}"; do
    run "job_queue.$l" add "$l-fails" 'exit 1'
    run "job_queue.$l" add "$l-killed" 'kill -KILL $$'
    check "$l: a worker survives failing jobs" run "job_queue.$l" work sh -c 'echo >>"$0"; eval "$1"' "attempts-$l"
    equals "$l: two failing jobs are tried three times each" 6 "$(wc -l <"attempts-$l")"
    equals "$l: failed jobs are listed" "$l-fails"$'\texit 1\n'"$l-killed"$'\tkill -KILL $$' "$(run "job_queue.$l" failed)"
    for job in fails killed; do run "job_queue.$l" add "$l-$job" "$job"; done
    equals "$l: failed jobs can be added again" $'fails\nkilled' "$(run "job_queue.$l" work echo)"
    check "$l: the queue is listed" at 1 '/db/?prefix=queue/' -o "$dir/queue"
    greps_nothing "$l: only the results of jobs remain" -v ^queue/done/ "$dir/queue"
done

# ---- leaders die ----

for l in "${interfaces[@]}"; do check "$l: the scenarios in the background pass" wait "${runners[$l]}"; done
workers=()
: >numbers
for n in {1..8}; do
    run "clients_calls.${interfaces[n % ${#interfaces[@]}]}" count >>numbers &
    workers+=($!)
done
has_numbers() { [ "$(grep -cvx unknown numbers)" -ge "$1" ]; }
counts_on() { eventually "counting continues $1" 20 has_numbers $(($(grep -cvx unknown numbers) + 50)); }
for round in 1 2 3; do
    counts_on "before kill $round"
    eventually "there is a leader to kill" 10 find_leader
    kill9 "$leader"
    counts_on "after kill $round"
    start_member "$leader"
    eventually "member $leader is back" 10 at "$leader" /readyz -o /dev/null
done
touch stop
for worker in "${workers[@]}"; do check "a counting program has had no other error than an unknown outcome" wait "$worker"; done
grep -vx unknown numbers | sort -n >known
prints_nothing "no number was returned twice" uniq -d known
check "the counter is read" at 1 /db/counter --retry 10 -o "$dir/counter"
check "it has reached each number" test "$(<counter)" -ge "$(tail -n 1 known)"
check "and no call has counted twice" test "$(<counter)" -le "$(wc -l <numbers)"
finish
