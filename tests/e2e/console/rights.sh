#!/usr/bin/env bash
# The console in Chromium with tokens and a private authority, and its tab Activity. The browser
# trusts only the certificate of the learner b, as if its user had made an exception for that one.
. "$(dirname "$0")/../lib.sh"
begin 11
. "$top/tests/e2e/console/lib.sh"
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"

authority ca
issue others ca /CN=others subjectAltName=DNS:localhost
to='3 days' issue b ca /CN=b subjectAltName=DNS:localhost
trusted=$(openssl pkey -in b.key -pubout -outform der | openssl dgst -sha256 -binary | base64)
openssl rand -hex 32 >secret
for user in 'root admin' 'web read:app/,write:app/own/'; do
    echo "$user sha256:$(printf %s "token-of-${user%% *}" | sha256sum | cut -c 1-64)"
done >users

export RAFTD_USERS=users RAFTD_SECRET=secret RAFTD_TLS_CA=ca.crt RAFTD_SLOW_REQUEST=1
start 1 -name a -tls-cert others.crt -tls-key others.key
eventually "a is ready" 10 has_status 200 - GET 1 /readyz
start 2 -name b -tls-cert b.crt -tls-key b.key -learner -join "localhost:$(port 1)"
eventually "b is ready" 10 has_status 200 - GET 2 /readyz
start 3 -name c -tls-cert others.crt -tls-key others.key -learner -join "localhost:$(port 1)"
eventually "c is ready" 10 has_status 200 - GET 3 /readyz
in_browser "the console keeps to rights, and calls no healthy member down" rights.py "$trusted" "${pids[3]}"
finish
