#!/usr/bin/env bash
# Signing out ends one login on all members, with its watches, and for good (raftd-http(7), Signing
# out).
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/lib.sh"
begin 19
need_shim tests/nemesis/clock.so
use_memory
cd "$dir" || exit 1
noise 32 | base64 >secret
chmod 600 secret
echo 0 >clock

run() { # N [OPTION...]
    WRONG_CLOCK=$dir/clock LD_PRELOAD=$shim start "$@" -secret secret -audit-log "audit.$1"
}

log_in() { # N
    http POST "$1" /v3/auth/authenticate -d '{"name":"root","password":"pw"}'
    text_of token
}

signs_out() { # WHAT ENDED TOKEN N [CURL-OPTION...]
    as "$3" POST "$4" /user/sign-out "${@:5}"
    equals "$1" "200 {\"ended\":$2}" "$status $body"
}

renewal_with() { # TOKEN N
    as "$1" POST "$2" /v3/lease/keepalive -d '{"ID":"1"}'
    echo "$body"
}

run 1
eventually "member 1 is ready" 10 ready 1
for n in 2 3; do
    run $n -join "localhost:$(port 1)"
    eventually "member $n is ready" 10 ready $n
done
eventually "all have a vote" 10 has_voters "$(port 1)" 3
answers PUT 1 /db/k 201 -L -d v
http POST 1 /users/add -L -d '{"name":"web","rights":"read"}'
static=$(text_of token)
signs_out "without authentication there is no login" false none 1
answers POST 1 /v3/auth/user/add 200 -d '{"name":"root","password":"pw"}'
answers POST 1 /v3/auth/user/grant 200 -d '{"user":"root","role":"root"}'
answers POST 1 /v3/lease/grant 200 -d '{"ID":"1","TTL":"3600"}'
answers POST 1 /v3/auth/enable 200 -d '{}'

# ---- other credentials ----

signs_out "a static token is no login" false "$static" 2
check "and remains valid" gets 200 "$static" 2
for forward in '' 'Raftd-Forward: 1'; do
    http POST 2 /user/sign-out -u root:pw -H "$forward"
    equals "a password is no login" '200 {"ended":false}' "$status $body"
done
answers POST 1 /user/sign-out 401

# ---- logins ----

kept=$(log_in 1) first=$(log_in 1) second=$(log_in 2) late=$(log_in 2)
differs "each login has its own token" "$kept" "$first"
watch_with "$first" 3
answers POST 2 /user/sign-out 307 -H "Authorization: Bearer $first"
signs_out "a sign-out is redirected to the leader" true "$first" 2
signs_out "or forwarded" true "$second" 2 -H 'Raftd-Forward: 1' --max-redirs 0
for n in 1 2 3; do
    as "$second" GET $n /db/k
    equals "member $n refuses a read at once" 401 "$status"
    check "and the other ended login" gets 401 "$first" $n
    check "but not another login" gets 200 "$kept" $n
    matches "an ended login renews no lease" 'invalid auth token' "$(renewal_with "$first" $n)"
done
eventually "the HTTP watch ends" 10 fails runs "${watchers[0]}"
eventually "the etcd watch ends" 10 fails runs "${watchers[1]}"
eventually "the audit log has the sign-out" 10 grep -q 'user_sign_out.*"name":"root"' audit.1
greps_nothing "and no log has a token" -F -e "${first: -40}" -e "${first:2:40}" audit.? node.?.log

for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do run $n; done
for n in 1 2 3; do
    eventually "after a restart, member $n accepts the other login" 20 gets 200 "$kept" $n
    eventually "but not the ended one" 10 gets 401 "$second" $n
done

# ---- a login that has timed out ----

eventually "there is a leader" 20 has_leader
echo 50000 >clock
check "a login has timed out" gets 401 "$late" 1
matches "but still renews a lease" '"TTL"' "$(renewal_with "$late" 1)"
signs_out "it can sign out" true "$late" "$(followers | head -n 1)"
matches "and then renews nothing" 'invalid auth token' "$(renewal_with "$late" "$(leader)")"

# ---- the limit ----

lead=$(leader)
kept=$(log_in "$lead")
for ((i = 3; i < 128; i++)); do as "$(log_in "$lead")" POST "$lead" /user/sign-out; done
check "128 sign-outs leave another login alone" gets 200 "$kept" "$lead"
signs_out "the next succeeds too" true "$(log_in "$lead")" "$lead"
check "by ending all logins" gets 401 "$kept" "$lead"
check "the user can log in again" gets 200 "$(log_in "$lead")" "$lead"
finish
