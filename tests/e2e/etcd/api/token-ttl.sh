#!/usr/bin/env bash
# Login tokens with a lifetime expire, and clients keep their locks, watches and leases
# (raftd-etcd(7), Token lifetime). SERVER=real_etcd runs it against etcd 3.5, where only the checks
# of the members' exit statuses should fail.
. "$(dirname "$0")/../servers.sh"
need_programs etcdctl
begin 13
use_memory
cd "$dir" || exit 1
server=${SERVER:-as_etcd}
ttl=2
echo secret >jwt.key
jwt=jwt,sign-method=HS256,priv-key=jwt.key

call() { # N PATH BODY [TOKEN]
    curl -s -m "$patience" -H "Authorization: ${4:-}" -d "$3" "$(url "$1")/v3/$2"
}

log_in() { # N [PASSWORD]
    call "$1" auth/authenticate "{\"name\":\"root\",\"password\":\"${2:-pw}\"}" | sed -n 's/.*"token": *"\([^"]*\)".*/\1/p'
}

accepts() { # N TOKEN
    [[ $(call "$1" kv/put '{"key":"YQ=="}' "$2") == *'"revision"'* ]]
}

rejects() { # N TOKEN
    [[ $(call "$1" kv/put '{"key":"YQ=="}' "$2") == *'invalid auth token'* ]]
}

as_root() {
    timeout "$patience" etcdctl --endpoints "$(url 1)" --user root:pw "$@" 2>>ctl.err
}

start_client() { # NAME N ARGUMENT...
    etcdctl --endpoints "$(url "$2")" --user root:pw "${@:3}" >"$1" 2>"node.$1.log" </dev/null &
    helpers+=($!)
}

start_member() { # N FLAG...
    $server "$1" "$(listing_of 1 2 3)" "${@:2}"
}

can_log_in() { # N
    token=$(log_in "$1")
    accepts "$1" "$token"
}

renews() { # N TOKEN
    [[ $(call "$1" lease/keepalive "{\"ID\":\"$((16#$lease))\"}" "$2") == *'"TTL"'* ]]
}

# has_lifetime N SECONDS IDLE-SECONDS: reads them from a new token (src/auth/timed_token.c).
has_lifetime() {
    local began=$EPOCHSECONDS
    can_log_in "$1" || return 1
    local issued=$(($(number_at "$token" 66) / 1000 - $2))
    ((began <= issued && issued <= EPOCHSECONDS && $(number_at "$token" 82) == 1000 * $3))
}

number_at() { # TEXT OFFSET
    echo $((16#$(fold -w 2 <<<"${1:$2:16}" | tac | tr -d '\n')))
}

has_waiter() {
    [ "$(as_root get --prefix --keys-only job/ | grep -c .)" = 2 ]
}

# Member 3 issues tokens that outlast the test.
start_member 1 --auth-token-ttl=$ttl
start_member 2 --auth-token-ttl=$ttl
start_member 3 --auth-token-ttl=3600
eventually "root is added" 20 at 1 user add root:pw
at 1 user grant-role root root >/dev/null
at 1 auth enable >/dev/null
for n in 1 2 3; do eventually "member $n issues tokens" 20 can_log_in $n; done
lasting=$token

lease=$(as_root lease grant $((3 * slow)) | cut -d ' ' -f 2)
as_root put --lease "$lease" leased value >/dev/null
start_client keeper 2 lease keep-alive "$lease"
start_client watcher 2 watch --rev 1 key
start_client holder 2 lock --ttl $((20 * slow)) job
holder=$!
eventually "a client holds the lock" 20 test -s holder
start_client waiter 2 lock --ttl $((20 * slow)) job
eventually "another waits for it" 20 has_waiter

# ---- an idle timeout ----

# If the machine stalls for longer than the TTL, the attempt fails and is repeated.
stays_valid_in_use() {
    busy=$(log_in 1)
    local end=$(($(now_ms) + 2000 * ttl))
    while [ "$(now_ms)" -lt "$end" ]; do
        accepts 1 "$busy" || return 1
        pause 0.2
    done
}
idle=$(log_in 1)
eventually "use extends a token" 20 stays_valid_in_use
for n in 1 2; do check "an idle token has expired at member $n" rejects $n "$idle"; done
check "use at one member does not extend it at another" rejects 2 "$busy"
check "an expired token still renews a lease, as Patroni expects" renews 1 "$idle"
check "and remains expired" rejects 1 "$idle"

as_root put key after-expiry >/dev/null
eventually "the watch continues" 20 grep -qx after-expiry watcher
prints_nothing "the waiter still waits" cat waiter

# ---- new streams after the expiry ----

# A client logs in and then waits for its connection, which may take longer than $ttl. It must
# therefore get no short-lived token during the stop or after the restart.
kill9 2
start_member 2 --auth-token-ttl=3600
eventually "member 2 is back" 20 can_log_in 2
renewals=$(wc -l <keeper)
as_root put key after-restart >/dev/null
eventually "the watch resumes" 20 grep -qx after-restart watcher
eventually "the lease is renewed" 20 has_lines keeper $((renewals + 1))
equals "its key remains" value "$(as_root get --print-value-only leased)"
prints_nothing "the waiter still waits" cat waiter
kill -TERM "$holder"
eventually "the holder unlocks, and the waiter gets the lock" 10 test -s waiter

if [ "$server" = as_etcd ]; then
    for n in 1 2 3; do check "a token is valid at member $n, whatever its flags" accepts $n "$lasting"; done
    answers GET 2 /user 200 -H "Authorization: Bearer $lasting"
    answers GET 2 /user 401 -H "Authorization: Bearer $idle"
    prints_nothing "an expired token is no password" log_in 1 "$idle"
    equals "a valid token buys no new one" "$lasting" "$(log_in 1 "$lasting")"
    forged=${idle:0:66}ffffffffffff0000${idle:82}
    matches "an altered token renews nothing" 'invalid auth token' "$(call 1 lease/keepalive '{"ID":"1"}' "$forged")"
    check "the log has the refusal" logs 1 'request refused'
    greps_nothing "and no token" -F -e "${idle:4:40}" -e "${idle: -40}" ./*.log
fi

# ---- a fixed lifetime ----

stop 1
start_member 1 --auth-token-ttl=3600 "--auth-token=$jwt,ttl=+${ttl}000000us"
eventually "member 1 issues JWTs" 20 can_log_in 1
eventually "which expire although they are used" 20 rejects 1 "$token"

# ---- JWTs that another service signs ----

if [ "$server" = as_etcd ]; then
    greps_nothing "a member with a private key does not warn of them" 'locked out' node.1.log
    stop 1
    start_member 1 --auth-token=jwt,pub-key=issuer.pub,sign-method=RS256
    eventually "a member with only a public key starts, and accepts passwords" 20 can_log_in 1
    check "it warns that it rejects those JWTs" logs 1 'clients may be locked out: .*--auth-token .*JWTs'
fi

# ---- defaults ----

if [ "$server" = as_etcd ]; then
    eventually "a JWT lasts five minutes" 20 has_lifetime 1 300 0
    for flag in --auth-token=simple --auth-token-ttl=0; do
        stop 1
        start_member 1 $flag
        eventually "with $flag, a token lasts five idle minutes" 20 has_lifetime 1 300 300
    done
    start 4
    eventually "root is added to a member that is not started as etcd" 20 at 4 user add root:pw
    at 4 user grant-role root root >/dev/null
    at 4 auth enable >/dev/null
    eventually "its logins last 12 hours" 20 has_lifetime 4 43200 0
    at 4 --user root:pw user passwd root --interactive=false <<<pw >/dev/null
    matches "a revoked token renews nothing" 'invalid auth token' "$(call 4 lease/keepalive '{"ID":"1"}' "$token")"
fi
finish
