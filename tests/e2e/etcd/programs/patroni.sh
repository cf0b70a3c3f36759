#!/usr/bin/env bash
# Patroni with two PostgreSQL servers, configured as in raftd-etcd(7): the move from a real etcd,
# switchover, the death of raftd's leader, a change of password, the death of the primary, and a
# restart of all members. Each Patroni has a user that may write only its prefix: that of pg0 is in
# the file of -users, and etcdctl makes that of pg1. With USERS=no the members have no users.
. "$(dirname "$0")/../lib.sh"
need_programs patroni patronictl setpriv etcd etcdctl
need_modules etcd
begin 17
cd "$dir" || exit 1
. "$top/tests/e2e/etcd/programs/patroni/lib.sh"

store_settings() { # N
    example Patroni
    [ ${#options[@]} = 0 ] || printf '  username: %s\n  password: "%s"\n' "${users[$1]}" "${passwords[$1]}"
}

at() { # N PATH
    curl -s -f -m $((2 * slow)) -H "Authorization: Bearer $(token patroni)" "localhost:$(port "$1")$2"
}

is_listed() { # N
    pause 0.3
    [[ $(at 1 "/db//service/test/members/pg$1") == *'"state":"running"'* ]]
}

posts() {
    local n
    for n in 1 2 3; do at $n /metrics; done | awk '/^raftd_http_requests_total.*POST/ { sum += $NF } END { print sum + 0 }'
}

# join_restored [OPTION...]: starts member 1 in its restored directory, and two that join it.
join_restored() {
    local n
    (umask 077 && token members >secret)
    start 1 -secret secret "$@"
    eventually "member 1 is ready" 10 ready 1
    for n in 2 3; do
        start $n -secret secret -join "localhost:$(port 1)" "$@"
        eventually "member $n is ready" 10 ready $n
    done
    eventually "all have a vote" 10 all_vote
}

all_vote() {
    pause 0.1
    [ "$(at 1 /cluster | grep -o '"voter":true' | wc -l)" = 3 ]
}

# as_root ARGUMENT...: etcdctl with a user of the file.
as_root() {
    check "etcdctl $1 $2" etcdctl --endpoints "$(endpoints)" --user "root:$(token root)" "$@"
}

# In the order of raftd-etcd(7).
change_password() {
    passwords[1]=second$SRANDOM
    check "Patroni pauses" timeout "$patience" patronictl -c 0.yml pause --wait test
    configure 1 >1.yml
    kill -HUP "${helpers[1]}"
    eventually "pg1 goes on with its token and the next password" 10 more_cycles_than $(($(cycles) + 2))
    as_root user passwd pg1 --interactive=false <<<"${passwords[1]}"
    eventually "pg1 is told that its token has ended" 10 grep -q 'Invalid auth token' node.pg1.log
    eventually "and renews its lock with another" 10 more_cycles_than $(($(cycles) + 2))
    check "Patroni resumes" timeout "$patience" patronictl -c 0.yml resume --wait test
}

options=()
[ "${USERS:-}" = no ] || options=(-users users)
add_user patroni write:/service/test/
add_user root admin
users=(patroni pg1) passwords=("$(token patroni)" "first$SRANDOM")
export RAFTD_ELECTION_TIMEOUT=1000
start_etcd
etcd_pid=${helpers[0]}
helpers=() # from here on the two Patronis
for n in 0 1; do configure $n | sed "s/hosts: .*/hosts: 127.0.0.1:$(port 9)/; /^  username/d; /^  password/d" >$n.yml; done
chmod go+r ./?.yml

start_patroni 0
eventually "pg0 makes a database" 20 is 0 primary
[ $not_oks = 0 ] || finish
start_patroni 1
replicates 0 1

# The move, while both servers keep running.
servers=$(head -qn 1 pg/?/postmaster.pid)
check "Patroni pauses" timeout "$patience" patronictl -c 0.yml pause --wait test
kill -TERM "${helpers[@]}"
wait "${helpers[@]}"
check "etcd's snapshot is restored" env PATH="$(dirname "$raftd"):$PATH" bash -ec "$(example 'Migrating with a snapshot')"
kill_own "$etcd_pid"
join_restored "${options[@]}"
equals "raftd has the leader's lock" pg0 "$(at 2 /db//service/test/leader)"
if [ ${#options[@]} != 0 ]; then
    as_root role add patroni
    as_root role grant-permission patroni --prefix readwrite /service/test/
    as_root user add "pg1:${passwords[1]}"
    as_root user grant-role pg1 patroni
    as_root auth enable
fi
for n in 0 1; do
    configure $n >$n.yml
    start_patroni $n
done
replicates 0 1
check "Patroni resumes" timeout "$patience" patronictl -c 0.yml resume --wait test
equals "no server has restarted" "$servers" "$(head -qn 1 pg/?/postmaster.pid)"
greps_nothing "or stepped down" -i demot node.pg0.log

eventually "the HTTP API shows that pg1 runs" 10 is_listed 1
timeout "$patience" patronictl -c 0.yml switchover test --leader pg0 --candidate pg1 --force
replicates 1 0

for n in 1 2 3; do
    ! at $n /leader >/dev/null || break
done
kill9 "$n"
eventually "pg1 renews its lock without raftd's leader" 10 more_cycles_than $(($(cycles) + 2))
replicates 1 0
[ ${#options[@]} = 0 ] || change_password
replicates 1 0
greps_nothing "and has not stepped down" -i demot node.pg1.log

check "pg1 and its Patroni are killed" kill_server 1 KILL
eventually "pg0 takes over when the lease has expired" 30 is 0 primary
start_patroni 1
replicates 0 1

# Without raftd the primary steps down, so either server may lead afterwards.
for n in "${!pids[@]}"; do stop "$n"; done
began=$SECONDS
form_cluster http "${options[@]}"
eventually "a primary renews its lock after a restart of all members" 20 more_cycles_than $(($(cycles) + 2))
calls=$(posts)
check "Patroni does not spin: $calls calls in $((SECONDS - began)) s" \
    test $((calls > 0 && calls < 100 + 5 * (SECONDS - began))) = 1
if [ "$(at 1 /db//service/test/leader)" = pg0 ]; then replicates 0 1; else replicates 1 0; fi
finish
