#!/usr/bin/env bash
# A member with -tls-client-ca, whose leader is of release 0.2.0 and then of this one.
. "$(dirname "$0")/../etcd/lib.sh"
has_release 0.2.0 || skip "the history of git has no release 0.2.0 here"
begin 30
build_release 0.2.0
old=$(realpath "$build/released/0.2.0/raftd")
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"
issue app ca
add_user app admin
options=(-secret secret -users users)
put=(POST 2 /v3/kv/put -d '{"key":"YQ=="}')

leads_as() { # N
    has_status 200 - GET "$1" /leader && return
    as - POST "$1" /cluster/leader --location-trusted -u ":$(token app)" -d "n$1"
    return 1
}

raftd=$old start 1 -name n1 "${options[@]}" -tls-cert cert.pem
eventually "the old member is ready" 10 has_status 200 - GET 1 /readyz
start 2 -name n2 "${options[@]}" "${with_certificates[@]}" -join "https://localhost:$(port 1)"
eventually "a token is forwarded to it" 20 has_status 200 - "${put[@]}" -H "Authorization: $(token app)"
gets 503 'the leader is too old for client certificates: upgrade it' app "${put[@]}"
gets 200 '"count":"1"' app POST 2 /v3/kv/range -d '{"key":"YQ=="}'

eventually "the new member takes the lead" 30 leads_as 2
gets 200 '' app "${put[@]}"

stop 1
start 1 "${options[@]}" "${with_certificates[@]}"
eventually "the upgraded member leads" 30 leads_as 1
eventually "and takes a certificate's request at once" 10 has_status 200 app "${put[@]}"
as app GET 1 /cluster
equals "before the changeover" 4 "$(number format)"
finish
