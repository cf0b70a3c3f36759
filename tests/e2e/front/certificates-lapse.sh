#!/usr/bin/env bash
# -tls-client-ca while clients are connected: a certificate expires, a CA is replaced, a
# name leaves -users.
. "$(dirname "$0")/../etcd/lib.sh"
need_programs etcdctl openssl
begin 28
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"

# watch NAME: a watch of each kind with that certificate. Their output is in NAME.plain,
# NAME.gateway and NAME.grpc, and `watchers` has their processes.
declare -A watchers=()
watch() {
    local shown=(--cacert ca.crt --cert "$1.crt" --key "$1.key") url
    url=https://localhost:$(port 1)
    curl -sN "${shown[@]}" "$url/db/?prefix=k&watch" >"$1.plain" &
    watchers[$1]=$!
    curl -sN "${shown[@]}" "$url/v3/watch" -d '{"create_request":{"key":"aw==","start_revision":1}}' >"$1.gateway" &
    watchers[$1]+=" $!"
    etcdctl "${shown[@]}" --endpoints "$url" watch k --rev 1 >"$1.grpc" 2>&1 &
    watchers[$1]+=" $!"
    # shellcheck disable=SC2206 # a list of numbers
    helpers+=(${watchers[$1]})
}

has_seen() { # NAME VALUE
    grep -q "$2" "$1.plain" && grep -qF "$(printf %s "$2" | base64)" "$1.gateway" && grep -q "$2" "$1.grpc"
}

has_seen_nothing_of() { # WHAT NAME VALUE
    greps_nothing "$1" -F -e "$3" -e "$(printf %s "$3" | base64)" "$2".{plain,gateway,grpc}
}

has_watches() { # COUNT
    as admin GET 1 /metrics
    [[ $body == *$'\nraftd_watches '$1$'\n'* ]]
}

have_ended() { # NAME
    local pid
    for pid in ${watchers[$1]}; do
        is_gone "$pid" || return 1
    done
}

# put VALUE: returns when the watches of admin, which are never ended, have it.
put() {
    as admin PUT 1 /db/k -d "$1"
    eventually "the watches of admin get $1" 10 has_seen admin "$1"
}

make_ca first
for name in admin web; do issue $name first "/CN=$name" extendedKeyUsage=clientAuth; done
cp first.crt clients.pem
make_ca second
issue guest second
printf '%s\n' 'admin admin' 'web read:k' 'guest read' 'brief read' >users

# ---- files that are refused ----

checked() { # FILE
    "$raftd" -check -p "$(port 1)" -tls-cert cert.pem -tls-client-ca "$1" -users users unused 2>&1
    echo "status $?"
}
matches "-check takes the files" 'status 0$' "$(checked clients.pem)"
matches "it names one that is missing" 'tls-client-ca.*"none".*status 1$' "$(checked none)"
matches "and one without a certificate" '"ca.key" cannot be used: it contains no PEM certificate.*status 1$' "$(checked ca.key)"
openssl x509 -in ca.crt -outform DER -out ca.der
matches "or with one in DER" 'no PEM certificate.*with openssl x509.*status 1$' "$(checked ca.der)"
openssl ca -config issue.conf -cert ca.crt -keyfile ca.key -gencrl -crldays 1 2>>openssl.out | cat ca.crt - >revoking.pem
matches "a revocation list is not ignored" 'revocation list.*status 1$' "$(checked revoking.pem)"

start 1 "${with_certificates[@]}" -users users
eventually "the member is ready" 10 has_status 200 - GET 1 /readyz
watch admin
watch web
put first
eventually "so do those of web" 10 has_seen web first

# ---- a name leaves -users ----

sed -i /^web/d users
eventually "the watches of a name that is gone end" 10 has_watches 3
put unnamed
has_seen_nothing_of "with no further change" web unnamed
gets 401 'web is not in -users' web GET 1 /db/k

# ---- a CA comes and goes ----

gets 401 'unknown CA' guest GET 1 /db/k
cat first.crt second.crt >clients.pem
eventually "a new CA counts without a signal" 10 has_status 200 guest GET 1 /db/k
watch guest
put welcome
eventually "its client watches" 10 has_seen guest welcome

echo corrupt >clients.pem
kill -HUP "${pids[1]}"
eventually "an invalid file is logged" 10 logged 1 'the old certificates stay in use'
gets 200 '' guest GET 1 /db/k
gets 401 '' - GET 1 /db/k

cp first.crt clients.pem
eventually "the watches of a CA that is gone end" 10 have_ended guest
check "the log says why" logged 1 'the CA of its certificate was removed from -tls-client-ca'
put untrusted
has_seen_nothing_of "they got no further change" guest untrusted
check "etcdctl has come again, and was told the cause" grep -q 'unknown CA' guest.grpc

# ---- a certificate expires ----

cat first.crt ca.crt >clients.pem
issue brief ca
eventually "a third CA counts" 10 has_status 200 brief GET 1 /db/k
# A machine that stalls for longer than the certificate lasts gets one that lasts longer.
for seconds in 3 12 48; do
    to="$seconds seconds" issue brief ca
    watch brief
    wait_for $seconds has_seen brief untrusted && break
done
check "a client watches with a certificate that is about to expire" has_seen brief untrusted
eventually "its watches end with it" 20 have_ended brief
check "the log says why" logged 1 'its certificate or a certificate in its chain has expired'
put too-late
has_seen_nothing_of "they got no further change" brief too-late
check "no other client was disconnected" test "$(grep -c 'disconnected: name=admin' node.1.log)" = 0
stop_writers
finish
