#!/usr/bin/env bash
# A change of users counts at once on every member: at followers, for open watches and waits, at a
# new leader that has not applied it, and at a member that joins.
. "$(dirname "$0")/../lib.sh"
begin 39
use_memory

(umask 077 && echo the-secret-of-the-cluster >"$dir/secret")
start_member() { # N OPTION...
    start "$@" -secret "$dir/secret" -election-timeout $((500 * slow))
}
as() { # TOKEN METHOD N PATH [CURL-OPTION...]: prints the status
    http "${@:2}" -H "Authorization: Bearer $1"
    echo "$status"
}
change() { # VERB JSON: sets `token`, if it makes one
    http POST 1 "/users/$1" --location-trusted -u ":${ops:-}" -d "$2"
    [ "$status" = 200 ] || not_ok "$1 $2: $status $body"
    token=$(sed -n 's/.*"token": *"\([0-9a-f]*\)".*/\1/p' <<<"$body")
}
in_background() { # FILE TOKEN N PATH [CURL-OPTION...]: the file ends with its status
    curl -sN -m $((100 * slow)) -H "Authorization: Bearer $2" -w 'status %{http_code}\n' "${@:5}" \
        "localhost:$(port "$3")$4" >"$dir/$1" &
    helpers+=($!)
}
has() { # FILE PATTERN
    grep -qsE "$2" "$dir/$1"
}
key="\"key\":\"$(base64_of app/k)\""

start_member 1
eventually "member 1 is ready" 10 ready 1
for n in 2 3; do
    start_member $n -join "localhost:$(port 1)"
    eventually "member $n is ready" 10 ready $n
done
eventually "all have a vote" 10 has_voters "$(port 1)" 3
answers PUT 1 /db/app/k 201 -d "a value"

# ---- at a follower that has missed the change ----

missed() { # VERB JSON: a change while member 2 is paused
    [ "$(as "${ops:-}" GET 2 /db/app/k)" = 200 ] || not_ok "member 2 has not caught up"
    kill -STOP "${pids[2]}"
    change "$@"
}
on_waking() { # TOKEN METHOD PATH [BODY]: the status of a request that member 2 finds when it goes on
    local member line body=${4:-}
    exec {member}<>"/dev/tcp/127.0.0.1/$(port 2)"
    printf '%s %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Length: %s\r\n\r\n%s' \
        "$2" "$3" "$1" "${#body}" "$body" >&"$member"
    kill -CONT "${pids[2]}"
    read -r -t "$patience" line <&"$member"
    echo "${line:9:3}"
}
permission='{"name":"web","rights":"write:app/"}'

change add '{"name":"ops","rights":"admin"}'
ops=$token
missed checks '{"on":true}'
equals "the authentication setting counts" 401 "$(on_waking nobody GET /db/app/k)"
missed add '{"name":"web","rights":"read:other/"}'
web=$token
equals "a new user is known" 200 "$(on_waking "$web" GET /status)"
missed grant "$permission"
equals "a new permission counts for a stale read" 200 "$(on_waking "$web" GET '/db/app/k?stale')"
missed revoke "$permission"
equals "a revocation counts for a read" 403 "$(on_waking "$web" GET /db/app/k)"
equals "and then for a stale one" 403 "$(as "$web" GET 2 '/db/app/k?stale')"
missed grant "$permission"
equals "a new permission counts for a forwarded write" 200 "$(on_waking "$web" POST /v3/kv/put "{$key}")"
missed revoke "$permission"
equals "a revocation counts for etcd's Range" 403 "$(on_waking "$web" POST /v3/kv/range "{$key}")"
missed remove '{"name":"web"}'
equals "a removed user is an unauthenticated client" 401 "$(on_waking "$web" GET '/db/?prefix=other/')"

# ---- a password, with the real bcrypt ----

equals "a user with a password is added" 200 \
    "$(as "$ops" POST 1 /v3/auth/user/add -d '{"name":"anne","password":"pass:wörd"}')"
answers GET 2 /user 200 -u anne:pass:wörd
matches "Basic names its user" '"name":"anne"' "$body"
answers GET 2 /user 401 -u anne:pass
equals "its password changes" 200 "$(as "$ops" POST 1 /v3/auth/user/changepw -d '{"name":"anne","password":"new"}')"
answers GET 2 /user 200 -u anne:new
answers GET 2 /user 401 -u anne:pass:wörd

# ---- requests that stay open ----

change add '{"name":"web","rights":"write:app/"}'
web=$token
lock="{\"name\":\"$(base64_of app/lock)\"}"
holders() {
    [ "$(as "$ops" GET 1 '/db/?prefix=app/lock/')" = 200 ] && [ "$(wc -l <"$dir/body")" = "$1" ]
}
equals "a lock is taken" 200 "$(as "$ops" POST 1 /v3/lock/lock -d "$lock")"
in_background lock "$web" 2 /v3/lock/lock -d "$lock"
eventually "another client waits for it" 10 holders 2
in_background wait "$web" 3 '/db/app/new?wait=100s' -H 'If-None-Match: "0"'
in_background watch "$web" 2 '/db/?prefix=app/&watch'
in_background etcd-watch "$web" 3 /v3/watch -d "{\"create_request\":{\"key\":\"$(base64_of app/new)\"}}"
eventually "a watch is open" 10 has watch revision
eventually "so is one of etcd" 10 has etcd-watch created
change revoke '{"name":"web","rights":"write:app/"}'
equals "a key is written afterwards" 201 "$(as "$ops" PUT 1 /db/app/new -d hidden)"
eventually "the watch ends" 10 has watch '^status'
eventually "that of etcd is cancelled" 10 has etcd-watch 'permission denied'
eventually "the wait is refused" 10 has wait 'status 403'
eventually "so is the lock" 10 has lock 'permission denied'
greps_nothing "none has had the key" -lE "hidden|$(base64_of hidden)" "$dir"/{watch,etcd-watch,wait}

# ---- a new leader whose log has a revocation, and whose store has not ----

change grant '{"name":"web","rights":"write:app/"}'
equals "member 2 has applied a grant" 200 "$(as "$web" GET 2 /db/app/k)"
stop 3
stop 2
cp -a "$dir/node.2/kv" "$dir/kv.before"
start_member 2
eventually "two members are ready" 20 ready 2
change revoke '{"name":"web","rights":"write:app/"}'
for n in 1 2; do
    kill9 $n
done
cp -a "$dir/kv.before/." "$dir/node.2/kv" # as after a power cut
reads_stale() {
    [ "$(as "$web" GET 2 '/db/app/k?stale')" = 200 ]
}
start_member 2
eventually "member 2 has the permission as it was" 10 reads_stale
equals "but leaves an unknown token to a leader" 503 "$(as nobody GET 2 '/db/app/k?stale')"
equals "and refuses a client without credentials" 401 \
    "$(curl -s -o /dev/null -w '%{http_code}' "localhost:$(port 2)/db/app/k?stale")"
# Each of these waits for a leader, and is sent again until one comes in time.
until_decided() { # FILE PATH CURL-OPTION...
    for _ in $(seq 20); do
        curl -s -o /dev/null -w '%{http_code}\n' -H "Authorization: Bearer $web" "${@:3}" "localhost:$(port 2)$2" \
            >"$dir/$1"
        has "$1" 503 || break
    done
}
head -c 500000 /dev/zero >"$dir/large"
until_decided put /db/app/late -d 1 &
helpers+=($!)
until_decided large-put /db/app/large --data-binary "@$dir/large" -H 'Expect: 100-continue' &
helpers+=($!)
until_decided etcd-put /v3/kv/put -d "{\"key\":\"$(base64_of app/later)\"}" &
helpers+=($!)
until_decided bulk /db/ -H 'Content-Type: application/x-ndjson' -d '{"key":"app/last","value":"1"}' &
helpers+=($!)
start_member 3 # its log is shorter, so member 2 will lead
for write in put large-put etcd-put bulk; do
    eventually "the $write has an answer" 60 has $write '^[24]'
    equals "the new leader refuses the $write" 403 "$(<"$dir/$write")"
done

# ---- a member that joins applies the log from its beginning, when authentication was disabled ----

start_member 1
start_member 4 -join "localhost:$(port 2)"
has_refused() {
    as nobody GET 4 '/db/app/k?stale' >>"$dir/statuses"
    has statuses 401
}
eventually "a new member refuses an unauthenticated client" 20 has_refused
greps_nothing "and has served it nothing before" -vE '000|401|503' "$dir/statuses"

# ---- one with a file of users cannot tell a token of the store from a wrong one until then ----

echo "spare - sha256:$(printf spare | sha256sum | cut -d ' ' -f 1)" >"$dir/users"
kill -STOP "${pids[4]}"
start_member 5 -join "localhost:$(port 4)" -users "$dir/users"
has_status() { # STATUS
    [ "$(as "$ops" GET 5 /db/app/k)" = "$1" ]
}
eventually "it sends a user of the store to another member" 20 has_status 503
kill -CONT "${pids[4]}"
eventually "and serves it once it has joined" 30 has_status 200
finish
