#!/usr/bin/env bash
# A graceful stop fails no request. Leaders and followers are restarted in turn, $RESTARTS times
# (10), while each kind of client writes and watches through TLS. Every write has its own key, so
# each watch must show each acknowledged key exactly once. A short run omits the Go client, which
# takes long to compile. With SERVER=etcd, the Go client runs against etcd (tests/bench/README).
. "$(dirname "$0")/../etcd/servers.sh"
here=$(realpath "$(dirname "$0")")
raftctl=${raftd%/*}/raftctl
server=${SERVER:-raftd}
restarts=${RESTARTS:-$((${#short} ? 2 : 10))}
export RAFTD_ELECTION_TIMEOUT=1000
[ "$server" = raftd ] || patience=30 # etcd is killed if its stop hangs
begin 23
cd "$dir" || exit 1

# ---- the servers ----

launch_raftd() { start "$1" -cluster "$(endpoints https://)" -join-timeout $((30000 * slow)); }
is_ready_raftd() { certified "$1" /readyz -o /dev/null; }
leads_raftd() { certified "$1" /leader -o /dev/null; }

launch_etcd() {
    launch "$1" etcd "--name=m$1" "--data-dir=m$1" "$(listing_of 1 2 3)" --client-cert-auth \
        --{listen,advertise}-client-urls="https://127.0.0.1:$(port "$1")" \
        --{listen,initial-advertise}-peer-urls="$(peer "$1")" --trusted-ca-file=raftd-cluster/ca.pem \
        --cert-file="$RAFTD_TLS_CERT" --key-file="${RAFTD_TLS_KEY:-$RAFTD_TLS_CERT}"
}
is_ready_etcd() { certified "$1" /health -o /dev/null; }
leads_etcd() { [[ $(certified "$1" /metrics) == *$'\netcd_server_is_leader 1'* ]]; }

find_leader() {
    local n
    for n in 1 2 3; do
        "leads_$server" "$n" && echo "$n" && return
    done
    return 1
}

# ---- the clients ----
#
# Client NAME writes keys w/NAME-... until the file "enough" exists, and then creates done.NAME. It
# appends each key to acked.NAME, or with its error to failed.NAME. Its watch appends to seen.NAME.

ctl_as_client() {
    "$raftctl" -servers "$(endpoints https://)" -ca raftd-cluster/ca.pem -cert raftd-cluster/client/cert.pem "$@"
}

write_with_raftctl() {
    local i error
    for ((i = 0; ; i++)); do
        [ ! -e enough ] || break
        if error=$(ctl_as_client put "w/raftctl-$i" x 2>&1); then
            echo "w/raftctl-$i" >>acked.raftctl
        else
            echo "w/raftctl-$i $error" >>failed.raftctl
        fi
    done
    touch done.raftctl
}

run_raftctl() {
    write_with_raftctl &
    ctl_as_client watch w/ | while read -r _ key _; do echo "$key"; done >>seen.raftctl
}

run_python() { PYTHONPATH=$top/scripts/clients/python exec $python "$here/stop_client.py" module "$(endpoints https://)"; }
run_forwarding() { PYTHONPATH=$top/scripts/clients/python exec $python "$here/stop_client.py" forwarding "$(endpoints https://)"; }
run_node() { exec node "$here/stop_client.mjs" "$(endpoints https://)"; }
run_go() { exec ./stop_client "$(endpoints https://)"; }

clients=()
if [ "$server" = raftd ]; then
    clients+=(raftctl python forwarding)
    if has_node; then
        clients+=(node)
    else
        skip_part "the JavaScript client needs Node.js 26"
    fi
fi
if [ -z "$short" ] && use_go_client; then
    go build -o stop_client "$here/stop_client.go" || abort "the Go program compiles"
    clients+=(go)
elif [ "$server" = etcd ]; then
    skip "etcd needs the Go client: see tests/unpack.sh"
elif [ -z "$short" ]; then
    skip_part "Go or etcd's client is missing: see tests/unpack.sh"
fi

all_go_on() {
    local name
    local -A before
    for name in "${clients[@]}"; do before[$name]=$(wc -l <"acked.$name"); done
    for name in "${clients[@]}"; do
        wait_for "$patience" has_lines "acked.$name" $((before[$name] + 2)) || abort "$name goes on writing"
    done
}

# ---- the run ----

use_certificates
add_client client write
for n in 1 2 3; do "launch_$server" $n; done
for n in 1 2 3; do eventually "member $n is ready" 20 "is_ready_$server" $n; done
for name in "${clients[@]}"; do
    touch {acked,failed,seen}."$name"
    "run_$name" >"node.$name.log" 2>&1 </dev/null &
    helpers+=($!)
done

slowest_ms=0
for ((round = 0; round < restarts; round++)); do
    all_go_on
    n=$(wait_for "$patience" find_leader) || abort "there is a leader"
    ((round % 2 == 0)) || n=$(((n + round / 2 % 2) % 3 + 1))
    began_ms=$(now_ms)
    stop "$n"
    took_ms=$(($(now_ms) - began_ms))
    ((took_ms < slowest_ms)) || slowest_ms=$took_ms
    [[ $server == etcd || $exit_status == 0 ]] || abort "member $n stops with status 0, not $exit_status"
    "launch_$server" "$n"
    wait_for "$patience" "is_ready_$server" "$n" || abort "member $n is back"
    echo "# restart $((round + 1)): member $n stopped in $took_ms ms; $(cat failed.* | wc -l) writes have failed by $SECONDS s"
done
all_go_on
touch enough
for name in "${clients[@]}"; do eventually "$name ends its writes" 20 test -e "done.$name"; done

# misses NAME: prints the acknowledged keys that its watch has not shown.
misses() { sort acked.* | comm -23 - <(sort "seen.$1"); }
misses_none() { [ -z "$(misses "$1")" ]; }
repeats() { sort "seen.$1" | uniq -d; }

echo "# $restarts restarts of $server; the slowest stop took $slowest_ms ms"
for name in "${clients[@]}"; do
    echo "# $name: $(wc -l <"acked.$name") writes acknowledged, $(wc -l <"failed.$name") failed"
    cut -d ' ' -f 2- "failed.$name" | sort | uniq -c | sed 's/^/#/'
    equals "no write of $name has failed" 0 "$(wc -l <"failed.$name")"
    [ "$name" != forwarding ] || continue
    eventually "its watch shows every acknowledged write" 5 misses_none "$name"
    prints_nothing "and none twice" repeats "$name"
done
if [ "$server" = raftd ]; then
    echo "# forwarding: $(wc -l <refused) writes were refused as not applied"
    greps_nothing "no refused write was applied" -Fx -f refused seen.python
else
    wipe 1 2 3 # etcd exits with the status of its signal
fi
finish
