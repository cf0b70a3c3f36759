#!/usr/bin/env bash
# Tokens with a lifetime end by the cluster's time, with their watches, and stay expired through
# restarts, backups and an export to etcd (raftd-http(7), Tokens with a lifetime).
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
begin 18
need_shim tests/nemesis/clock.so
use_memory
cd "$dir" || exit 1
day=86400
noise 32 | base64 >secret
chmod 600 secret

set_clock() { # SECONDS N...
    local n
    for n in "${@:2}"; do echo "$1" >clock.new && mv clock.new "clock.$n"; done
}

run() { # N [OPTION...]
    WRONG_CLOCK=$dir/clock.$1 LD_PRELOAD=$shim start "$@" -secret secret -audit-log "audit.$1"
}

change() { # VERB JSON
    as "$admin" POST 1 "/users/$1" -d "$2"
}

shows_condition() { # N CODE
    as "$admin" GET "$1" /status
    [[ $body == *"\"code\":\"$2\""* ]]
}

shows_no_condition() { # N CODE
    ! shows_condition "$@" && [ "$status" = 200 ]
}

# is_refused TOKEN N: waits for 401, and fails the test if the token works meanwhile.
is_refused() {
    if gets 200 "$1" "$2"; then abort "member $2 never accepts the expired token"; fi
    [ "$status" = 401 ]
}

set_clock 0 1 2 3 4
run 1
eventually "member 1 is ready" 10 ready 1
for n in 2 3; do
    run $n -join "localhost:$(port 1)"
    eventually "member $n is ready" 10 ready $n
done
eventually "all have a vote" 10 has_voters "$(port 1)" 3
answers PUT 1 /db/k 201 -L -d v

# ---- the last administrator ----

admin=none
change add '{"name":"guest","rights":"admin","ttl":3600}'
admin=$(text_of token)
for route in 'checks?dry-run' checks; do
    change "$route" '{"on":true}'
    equals "an expiring administrator is not enough" "409 administrators_expire" "$status $(header Raftd-Cause)"
done
change add '{"name":"ann","rights":"admin","ttl":0}'
admin=$(text_of token)
lacks "a TTL of 0 gives no end" expires echo "$body"
change checks '{"on":true}'
equals "a permanent one is" 200 "$status"
change 'remove?force' '{"name":"ann"}'
equals "and cannot be removed" "409 administrators_expire" "$status $(header Raftd-Cause)"
for ttl in -1 1.5 '"1h"' null 9000000001; do
    change add "{\"name\":\"bad\",\"ttl\":$ttl}"
    equals "the TTL $ttl is invalid" 400 "$status"
done
change rotate '{"name":"guest","finish":true,"ttl":5}'
equals "so is a TTL without a new token" 400 "$status"

# ---- one wrong clock, on the leader and on a follower ----

change add "{\"name\":\"job\",\"rights\":\"write\",\"ttl\":$day}"
job=$(text_of token) expires=$(text_of expires)
as "$job" GET 1 /user
equals "a user sees the end of its token" "${expires:-missing}" "$(text_of expires)"
for n in 1 2 3; do eventually "member $n accepts the token" 10 gets 200 "$job" $n; done
for wrong in 1 3; do
    set_clock $((2 * day)) $wrong
    eventually "the wrong clock of member $wrong is noticed" 20 shows_condition "$(leader)" clock_differs
    for n in 1 2 3; do check "it does not shorten the token at member $n" gets 200 "$job" $n; done
    change add "{\"name\":\"brief$wrong\",\"rights\":\"read\",\"ttl\":1}"
    brief=$(text_of token)
    for n in 1 2 3; do eventually "nor extend one at member $n" 10 gets 401 "$brief" $n; done
    set_clock 0 $wrong
    eventually "the clock is right again" 20 shows_no_condition "$(leader)" clock_differs
done

# ---- two days pass, except on member 3 ----

change add "{\"name\":\"service\",\"rights\":\"read\",\"ttl\":$((5 * day / 2))}"
service=$(text_of token)
eventually "a long-lived token is in use" 10 gets 200 "$service" 1
check "there is no warning yet" shows_no_condition 1 token_expires
as "$admin" GET 1 /backup
cp body backup.dump
watch_with "$job" 3
set_clock $((2 * day)) 1 2 4
for n in 1 2 3; do eventually "the token expires at member $n" 20 gets 401 "$job" $n; done
matches "the refusal says why" "^token_expired .*expired at $expires" "$(header Raftd-Cause) $body"
eventually "the HTTP watch says so" 10 grep -q '"cause":"token_expired"' http.watch
eventually "and ends" 10 fails runs "${watchers[0]}"
eventually "the etcd watch is cancelled" 10 grep -q 'canceled.*expired' etcd.watch
as "$job" POST 3 /v3/kv/put -d '{"key":"aw=="}'
matches "the etcd API refuses it" '^401 .*expired' "$status $body"
http POST 2 /v3/auth/authenticate -d "{\"name\":\"job\",\"password\":\"$job\"}"
matches "also as a password" '^401 .*expired' "$status $body"
http GET 2 /user -u "job:$job"
equals "and in Basic credentials" "401 token_expired" "$status $(header Raftd-Cause)"
as "$admin" GET 1 /users
matches "the user stays listed" "\"expires\":\"$expires\",\"expired\":true" "$body"
eventually "the long-lived token raises a warning" 10 shows_condition 1 token_expires
matches "which names it" 'the token of service' "$body"

# ---- members without a leader ----

change add '{"name":"last","rights":"read","ttl":'"$((2 * slow))"'}'
last=$(text_of token)
eventually "member 3 knows a short-lived token" 10 gets 200 "$last" 3
kill9 1
kill9 2
eventually "which expires although no leader is left" 20 gets 401 "$last" 3
check "while another still reads" gets 200 "$service" 3
kill9 3
run 3
eventually "a restarted member serves permanent tokens" 10 gets 200 "$admin" 3
check "but does not trust its own clock" gets 503 "$job" 3
run 1
run 2
for n in 3 1 2; do eventually "the token remains expired at member $n" 20 is_refused "$job" $n; done
eventually "and the other remains valid" 20 gets 200 "$service" 3

# ---- rotation ----

eventually "there is a leader" 20 has_leader
change rotate '{"name":"job"}'
matches "a rotation replaces an expired token, and keeps its TTL" '"tokens":1,"expires"' "$body"
eventually "the new token works" 10 gets 200 "$(text_of token)" 1
change rotate '{"name":"job"}'
matches "a valid one is kept" '"tokens":2,"expires":"[^"]*","new_token_expires"' "$body"
change rotate '{"name":"service","ttl":0}'
change rotate '{"name":"service","finish":true}'
eventually "a finished rotation ends the warning" 10 shows_no_condition 1 token_expires
eventually "the audit log has the TTL" 10 grep -q "user_add.*\"name\":\"job\",\"ttl_ms\":${day}000" audit.1
greps_nothing "and no log has a token" -F -e "$job" -e "$service" audit.? node.?.log

# ---- a backup from before the expiry ----

for n in 1 2 3; do kill9 $n; done
check "the backup is converted for etcd" "$raftd" convert backup.dump etcd.db
for file in backup.dump etcd.db; do
    rm -rf node.4
    check "$file is restored" "$raftd" restore "$file" node.4
    run 4
    eventually "the token does not work again" 20 is_refused "$job" 4
    equals "because it has expired" token_expired "$(header Raftd-Cause)"
    eventually "the other token does" 10 gets 200 "$service" 4
    stop 4
done
finish
