#!/usr/bin/env bash
# The console in Chromium with tokens and a private CA, and its tab Activity. The browser
# trusts only the certificate of the learner b, as if its user had made an exception for that one.
. "$(dirname "$0")/../lib.sh"
begin 11
. "$top/tests/e2e/console/lib.sh"
cd "$dir" || exit 1
umask 077

# certify NAME DAYS: NAME.crt and NAME.key. The certificate is its own CA.
certify() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days "$2" -subj "/CN=$1" \
        -addext subjectAltName=DNS:localhost -keyout "$1.key" -out "$1.crt" 2>>openssl.out
    cat "$1.crt" >>ca.crt
}
is_ready() {
    curl -sf -m "$ask_seconds" --cacert ca.crt -o /dev/null "https://localhost:$(port "$1")/readyz"
}
# allowed_at_b ORIGIN: prints the origin if its pages may read there.
allowed_at_b() {
    curl -s -m "$ask_seconds" --cacert ca.crt -o /dev/null -D - -X OPTIONS -H "Origin: $1" \
        "https://localhost:$(port 2)/db/" | sed -n 's/^Access-Control-Allow-Origin: \(.*\)\r$/\1/p'
}
b_allows() {
    [ "$(allowed_at_b "$1")" = "$1" ]
}

certify others 30
certify b 3
trusted=$(openssl pkey -in b.key -pubout -outform der | openssl dgst -sha256 -binary | base64)
openssl rand -hex 32 >secret
for user in 'root admin' 'web read:app/,write:app/own/'; do
    echo "$user sha256:$(printf %s "token-of-${user%% *}" | sha256sum | cut -c 1-64)"
done >users

export RAFTD_USERS=users RAFTD_SECRET=secret RAFTD_TLS_CA=ca.crt RAFTD_SLOW_REQUEST=1
start 1 -name a -tls-cert others.crt -tls-key others.key
eventually "a is ready" 10 is_ready 1
start 2 -name b -tls-cert b.crt -tls-key b.key -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 is_ready 2
start 3 -name c -tls-cert others.crt -tls-key others.key -learner -join "localhost:$(port 1)"
eventually "c is ready" 10 is_ready 3
eventually "b, which need not have heard c, admits its page" 10 b_allows "https://localhost:$(port 3)"
prints_nothing "but none without TLS" allowed_at_b "http://localhost:$(port 3)"
in_browser "the console keeps to permissions, and calls no healthy member down" permissions.py \
    "$trusted" "${pids[2]}" "${pids[3]}"
finish
