#!/usr/bin/env bash
# Three real etcd members with TLS, passwords and 100 MB become raftd while they are in use by a
# writer, a watcher, a lock holder, a lock waiter and Patroni. The members are restarted one at a
# time, and in a second cluster all at once. It prints each pause, from the exit of the second etcd
# until raftd is ready. TAKEOVER_ETCD=PROGRAM tests another release of etcd.
. "$(dirname "$0")/../lib.sh"
need_programs patroni patronictl setpriv etcd etcdctl jq
need_modules etcd
begin 17
cd "$dir" || exit 1
. "$top/tests/e2e/etcd/programs/patroni/pigsty.sh"

real_etcd=${TAKEOVER_ETCD:-etcd}
client=(etcdctl --endpoints "$(url 1),$(url 2),$(url 3)" --cacert ca.crt --cert pg0.crt --key pg0.key)
root=("${client[@]}" --user "root:root-$password")

run() { # PROGRAM N...
    local n
    for n in "${@:2}"; do
        "$1" --config-file "etcd-$n.conf" >>"node.$n.log" 2>&1 </dev/null &
        pids[$n]=$!
    done
}

terminate() { # N...
    local n
    for n; do kill -TERM "${pids[$n]}"; done
    for n; do
        wait "${pids[$n]}"
        unset "pids[$n]"
    done
}

await() { # PATH N...
    local n
    for n in "${@:2}"; do eventually "member $n passes $1" 20 responds "$n" "$1"; done
    [ $not_oks = 0 ] || finish
}

# ---- the clients; each ends when the file `running` is deleted ----

write_keys() { # ROUND
    local n
    local -x ETCDCTL_DIAL_TIMEOUT=1s ETCDCTL_COMMAND_TIMEOUT=1s
    for ((n = 0; n < 100000; n++)); do
        [ -e running ] || return 0
        "${root[@]}" put "/written/$1/$n" "" &>>node.writer.log &&
            echo "/written/$1/$n" >>acknowledged
    done
}

while_running() { # COMMAND...
    "$@" &
    local command=$!
    while [ -e running ] && runs $command; do pause 0.1; done
    kill $command 2>/dev/null
    wait $command
}

watched_keys() {
    jq -r '.Events[]?.kv.key | @base64d' events
}

# etcdctl reconnects by itself, but exits if its login token has become invalid.
watch_keys() { # ROUND FIRST-REVISION
    local last
    while [ -e running ]; do
        last=$(jq '.Events[]?.kv.mod_revision' events | tail -n 1)
        while_running "${root[@]}" watch -w json --rev $((${last:-$2} + 1)) --prefix "/written/$1/" >>events 2>>node.watcher.log
    done
}

has_acknowledged() { # COUNT
    pause 0.1
    [ "$(wc -l <acknowledged)" -ge "$1" ]
}

await_writes() {
    eventually "the writer makes progress" 5 has_acknowledged $(($(wc -l <acknowledged) + 3))
    [ $not_oks = 0 ] || finish
}

count_keys() { # PREFIX
    "${root[@]}" get --keys-only --prefix "$1" | grep -c .
}

has_waiter() { # ROUND
    [ "$(count_keys "/lock/$1/")" = 2 ]
}

start_clients() { # ROUND
    local revision
    truncate -s 0 running acknowledged events node.watcher.log
    revision=$("${root[@]}" put "/round/$1" "" -w json | jq .header.revision)
    watch_keys "$1" "$revision" &
    watcher=$!
    write_keys "$1" &
    writer=$!
    "${root[@]}" lock --ttl 90 "/lock/$1" >node.holder.log 2>&1 &
    holder=$!
    eventually "a client holds the lock" 10 grep -q "^/lock/$1/" node.holder.log
    etcdctl --endpoints "$(url 1)" "${root[@]:3}" lock --ttl 90 "/lock/$1" >node.waiter.log 2>&1 &
    waiter=$!
    eventually "another waits for it" 10 has_waiter "$1"
    lock=$(patroni_lock)
    matches "pg0 has Patroni's lock" pg0 "$lock"
    check "Patroni pauses" timeout "$patience" patronictl -c 0.yml pause --wait test
    await_writes
}

# without_waiter COMMAND...: etcdctl 3.4 can exit or panic if it logs in at a stopping etcd. The
# lock waiter therefore uses only member 1, and is paused while that etcd stops.
without_waiter() {
    kill -STOP "$waiter"
    "$@"
    kill -CONT "$waiter"
}

end_clients() {
    rm -f running
    kill "${holder:-}" "${waiter:-}" 2>/dev/null
    wait "${watcher:-}" "${writer:-}" "${holder:-}" "${waiter:-}" 2>/dev/null
}
trap 'status=$?; end_clients; (exit $status); end_servers; cleanup' EXIT

has_watched() { # KEY
    pause 0.1
    watched_keys | grep -qx "$1"
}

# is_renewed LEASE: whether its remaining TTL has risen since the last call, and not by an election.
is_renewed() {
    local ttl=$last_ttl term=$last_term
    pause 1
    read -r last_ttl last_term < <("${root[@]}" lease timetolive "$1" -w json | jq -r '"\(.ttl) \(.raft_term + 0)"')
    [[ $term -gt 0 && $last_term == "$term" && $last_ttl -gt $ttl ]]
}

patroni_lock() {
    "${root[@]}" get /service/test/leader -w fields | grep -E '^"(CreateRevision|Lease|Value)"'
}

# take_over ROUND N...: starts these members as raftd, which makes a majority.
take_over() {
    local began=${EPOCHREALTIME/./}
    run bin/etcd "${@:2}"
    await /readyz 2
    say "# $1: a pause of $(((${EPOCHREALTIME/./} - began) / 1000)) ms"
    await_writes
}

verify_clients() { # ROUND
    local key last_ttl=0 last_term=0
    await_writes
    key=$(head -n 1 node.holder.log)
    eventually "the holder renews its lease" 20 is_renewed "${key##*/}"
    check "Patroni resumes" timeout "$patience" patronictl -c 0.yml resume --wait test
    eventually "Patroni renews its lock" 20 more_cycles_than $(($(cycles) + 2))
    equals "which it has never lost" "$lock" "$(patroni_lock)"
    replicates 0 1
    greps_nothing "the primary has not stepped down" -i demot node.pg0.log
    check "the lock holder still runs" runs $holder
    equals "and has its key" "$key" "$("${root[@]}" get --keys-only "$key")"
    greps_nothing "the waiter has not got the lock" "^/lock/" node.waiter.log
    kill -INT $holder
    eventually "and gets it from the holder" 10 grep -q "^/lock/$1/" node.waiter.log
    cp acknowledged keys
    eventually "the watcher catches up" 20 has_watched "$(tail -n 1 keys)"
    end_clients
    "${root[@]}" get --keys-only --prefix --sort-by MODIFY "/written/$1/" | grep . >stored
    greps_nothing "no acknowledged write is lost" -vxFf stored keys
    equals "each event has arrived once, in order" "$(head -n "$(watched_keys | wc -l)" stored)" "$(watched_keys)"
    greps_nothing "no watch was compacted" -i compacted node.watcher.log
    equals "the other keys are there" 1000 "$(count_keys /large/)"
}

fill() {
    local n key value
    value=$(head -c 75000 /dev/urandom | base64 -w 0)
    for n in {1..100}; do
        { echo && for key in {0..9}; do echo "put /large/$n/$key $value"; done && printf '\n\n'; } |
            "${client[@]}" txn >/dev/null || return
    done
}

set_up() {
    rm -rf node.[123] pg/[01] node.pg?.log
    rows=0
    run "$real_etcd" 1 2 3
    await /health 1 2 3
    check "etcd takes 100 MB" fill
    enable_authentication
    start_patroni 0
    eventually "pg0 creates a database" 20 is 0 primary
    [ $not_oks = 0 ] || finish
    start_patroni 1
    replicates 0 1
}

# With authentication, etcd's gateway rejects a certificate that has a common name.
for name in pg{0,1}; do issue "$name" ca /O=patroni; done
chmod go+r pg?.{crt,key}
for n in 1 2 3; do echo 'enable-grpc-gateway: true' >>etcd-$n.conf; done

set_up
start_clients one-at-a-time
without_waiter terminate 1
run bin/etcd 1
await /livez 1
await_writes
terminate 2
take_over one-at-a-time 2
terminate 3
run bin/etcd 3
await /readyz 3
verify_clients one-at-a-time
for n in 0 1; do check "pg$n stops" kill_server $n INT; done
terminate 1 2 3

set_up
start_clients all-at-once
without_waiter terminate 1 2 3
take_over all-at-once 1 2 3
await /readyz 1 2 3
verify_clients all-at-once
finish
