#!/usr/bin/env bash
# The modules in scripts/clients: keys, a single address, lost responses, counters through kill -9
# of the leader, and the job queue. examples.sh covers watches, locks, TLS and tokens.
# shellcheck disable=SC2016 # commands for another shell
. "$(dirname "$0")/../lib.sh"
begin 27
use_memory
cd "$dir" || exit 1

declare -A interpreters=([py]=/usr/bin/python3 [mjs]=node)
languages=(py mjs)
if ! node -e 'process.exit(parseInt(process.versions.node) >= 18 ? 0 : 1)' 2>/dev/null; then
    skip_part "the JavaScript client needs Node.js 18"
    languages=(py)
fi
cp "$top"/scripts/examples/raftd_client.* "$top"/scripts/clients/*/job_queue.* "$top"/tests/e2e/api/clients_* .
run() { timeout $((3 * patience)) "${interpreters[${1##*.}]}" "$@"; }
url() { echo "http://127.0.0.1:$(port "$1")"; }

RAFTD_ELECTION_TIMEOUT=2000 start_cluster 3
MEMBERS="$(url 2) $(url 1) $(url 3)" CLOSED=$(url 6)
export MEMBERS CLOSED

for proxy in 4:plain 5:lossy; do
    /usr/bin/python3 clients_proxy.py "$(port "${proxy%:*}")" "$(port 2)" "${proxy#*:}" 2>>proxy.err &
    helpers+=($!)
    eventually "proxy $proxy runs" 10 curl -sf -m "$patience" -o /dev/null "$(url "${proxy%:*}")/livez"
done
named_example keys-python >manual.py
equals "the manual's program runs" "tea 1" "$(run manual.py)"
for l in "${languages[@]}"; do
    check "$l: keys, transactions and lock timeouts" run "clients_calls.$l" keys
    MEMBERS=$(url 4) check "$l: the same through one follower" run "clients_calls.$l" keys
    MEMBERS=$(url 5) check "$l: lost responses" run "clients_calls.$l" lost
done

# ---- workers die ----

for l in "${languages[@]}"; do
    for job in a b a; do run "job_queue.$l" add "$l-$job" "$l-$job"; done
    CLAIM_SECONDS=$slow run "job_queue.$l" work sh -c 'echo "$0" >>interrupted; kill -KILL $PPID'
done
equals "each worker has died in a job" "${#languages[@]}" "$(wc -l <interrupted)"
workers=()
for l in "${languages[@]}"; do
    run "job_queue.$l" work sh -c 'echo "$0" >>finished' &
    workers+=($!)
done
for worker in "${workers[@]}"; do check "a worker empties the queue" wait "$worker"; done
equals "each job is finished once" "$(printf '%s\n' "${languages[@]/%/-a}" "${languages[@]/%/-b}" | sort)" "$(sort finished)"

# ---- leaders die ----

workers=()
: >numbers
for l in "${languages[@]}" "${languages[@]}"; do
    run "clients_calls.$l" count >>numbers &
    workers+=($!)
done
counts_on() { eventually "counting continues $1" 20 has_lines numbers $(($(wc -l <numbers) + 50)); }
for round in 1 2 3; do
    counts_on "before kill $round"
    killed=$(leader) || killed=1
    kill9 "$killed"
    counts_on "after kill $round"
    start "$killed"
    eventually "member $killed is back" 10 ready "$killed"
done
touch stop
for worker in "${workers[@]}"; do check "a counting program has had no error" wait "$worker"; done
check "each number was returned once" cmp <(seq "$(wc -l <numbers)") <(sort -n numbers)
eventually "the counter has the last number" 10 test_value 1 counter "$(wc -l <numbers)"
answers GET 1 '/db/?contains=pending' 200 --retry 10
equals "no marker is left" "" "$body"
finish
