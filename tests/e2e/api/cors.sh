#!/usr/bin/env bash
# The option -cors: its syntax, the response headers, and the requests that remain forbidden.
# console/cors.sh tests it with a browser.
. "$(dirname "$0")/../etcd/lib.sh"
. "$(dirname "$0")/../profiles/lib.sh"
begin 23
use_memory

# rejects ADVICE VALUE [OPTION...]
rejects() {
    matches "-cors ${2:0:40} is rejected" "$1.*status 64" \
        "$("$raftd" -check -p "$(port 1)" -cors "${@:2}" "$dir/unused" 2>&1; echo "status $?")"
}
rejects 'list each origin' '*'
rejects 'list each origin' 'https://a.test,https://*.a.test'
rejects 'serve the page over HTTP' NULL
rejects 'serve the page over HTTP' file:///index.html
rejects 'begin the origin with https://' localhost:3000
rejects 'begin the origin with https://' ,
rejects 'remove the path' https://a.test/app
for origin in https:// https://a.test:99999 https://me@a.test 'https://a.test?x' https://bücher.test; do
    rejects location.origin "$origin"
done
rejects 'too long' "https://$(printf %0400d 0)"
rejects 'the limit is' "$(echo https://app{1..2000}.test)"
rejects 'with commas' https://a.test -cors https://b.test

# from ORIGIN METHOD N PATH STATUS [CURL-OPTION...]
from() {
    answers "${@:2}" -H "Origin: $1" -H 'Sec-Fetch-Site: cross-site'
}
shared() {
    from "$@"
    equals "$1 may read it" "$1" "$(header Access-Control-Allow-Origin)"
    lacks_header "without the visitor's credentials" Access-Control-Allow-Credentials
}
hidden() {
    from "$@"
    lacks_header "$1 may not read it" 'Access-Control[^:]*'
}

app=https://app.test
add_user web write
bearer=(-H "Authorization: Bearer $(token web)")
start 1 -users "$dir/users" -cors "HTTPS://App.Test:443/, http://b.test:80 http://[0::1]:443,http://localhost:$(port 1),"
eventually "the member is ready" 10 ready 1
for origin in $app http://b.test 'http://[::1]:443'; do
    shared "$origin" OPTIONS 1 /db/k 204
    shared "$origin" POST 1 /db/k 200 "${bearer[@]}"
done
for origin in null http://app.test $app:8443 $app.other.test https://app.tes "$app,http://b.test"; do
    hidden "$origin" OPTIONS 1 /db/k 204
    hidden "$origin" GET 1 /db/k 200 "${bearer[@]}"
    hidden "$origin" POST 1 /db/k 403 "${bearer[@]}"
    hidden "$origin" POST 1 /v3/kv/put 403 "${bearer[@]}" -d '{"key":"aw=="}'
done
shared $app GET 1 /db/k 401
shared $app GET 1 /db/ 200 "${bearer[@]}"
shared $app POST 1 /cluster/leader 403 "${bearer[@]}"
shared $app PUT 1 /db/k 400 -H 'Content-Length: x'
shared $app POST 1 /db/k 403 -u ":$(token web)"
matches "a write with a password is told to use a token" 'Bearer TOKEN' "$body"
shared $app GET 1 /livez 200 -H 'Host: app.test' -H 'Accept-Language: en' # with users, any name is safe
answers GET 1 /livez 200
equals "a response without an origin also varies" Origin "$(header Vary)"
from "http://localhost:$(port 1)" OPTIONS 1 /status 204
equals "a listed console is allowed only once" 1 "$(grep -c Allow-Origin "$dir/headers")"

(umask 077 && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web \
    -addext subjectAltName=DNS:localhost -keyout "$dir/key" -out "$dir/cert" 2>/dev/null)
start 2 -users "$dir/users" -cors $app -tls-cert "$dir/cert" -tls-key "$dir/key" -tls-client-ca "$dir/cert"
write=(--cacert "$dir/cert" -d v "https://localhost:$(port 2)/db/k")
certificate=(--cert "$dir/cert" --key "$dir/key")
eventually "a certificate allows a write" 10 has_status 200 "${write[@]}" "${certificate[@]}"
write+=(-H "Origin: $app")
check "but not from a page" has_status 403 "${write[@]}" "${certificate[@]}"
check "unless the page sends a token" has_status 200 "${write[@]}" "${certificate[@]}" "${bearer[@]}"
check "a page without credentials is asked for them" has_status 401 "${write[@]}"
stop 2
start 2 -cors $app -tls-cert "$dir/cert" -tls-key "$dir/key" -tls-client-ca "$dir/cert" -ignore-backup-auth
eventually "without users, only the certificate grants access" 10 \
    has_status 200 --cacert "$dir/cert" "${certificate[@]}" "https://localhost:$(port 2)/db/k"
check "so a token does not let a page write" has_status 403 "${write[@]}" "${certificate[@]}" "${bearer[@]}"

as_etcd() { # N [VARIABLE=VALUE]
    launch "$1" env "${@:2}" "$raftd" etcd --cors '*' --data-dir "node.$1" \
        --{listen,advertise}-client-urls="$(kv "$1")" --{listen,initial-advertise}-peer-urls="$(peer_url "$1")" \
        --initial-cluster "default=$(peer_url "$1")"
    eventually "raftd etcd is ready" 10 ready "$1"
}
as_etcd 3
hidden $app POST 3 /v3/kv/put 403 -d '{"key":"aw=="}'
lacks_header "without the option nothing varies" Vary
as_etcd 4 RAFTD_CORS=$app
shared $app POST 4 /v3/kv/put 200 -d '{"key":"aw=="}'
finish
