#!/usr/bin/env bash
# -tls-client-ca, with curl, raftctl and etcdctl: alone, and then with -users.
. "$(dirname "$0")/../etcd/lib.sh"
need_programs etcdctl openssl jq
need_modules grpc
begin 27
. "$top/tests/e2e/ctl/lib.sh"
. "$top/tests/e2e/front/lib.sh"

make_ca other
issue app ca /CN=app extendedKeyUsage=clientAuth
issue root ca
issue untrusted other /CN=app
issue web-server ca /CN=app extendedKeyUsage=serverAuth
from='2 days ago' to='1 day ago' issue expired ca /CN=app
from='1 day' issue early ca /CN=app
issue twice ca /CN=app/CN=root
issue nameless ca /O=nobody
issue odd ca $'/CN=J\xc3\xb6 "x" user=root\n\e[31m'
odd_shown='J%C3%B6%20%22x%22%20user%3Droot%0A%1B%5B31m'
issue middle ca /CN=middle basicConstraints=CA:TRUE
issue alone middle /CN=app
cat alone.crt middle.crt >chained.crt && cp alone.key chained.key
from='2 days ago' to='1 day ago' issue old-middle ca /CN=old-middle basicConstraints=CA:TRUE
issue orphan old-middle /CN=app && cat old-middle.crt >>orphan.crt
issue by-leaf app /CN=root && cat app.crt >>by-leaf.crt

# The system trusts `other`, which must not count.
export SSL_CERT_FILE=$dir/other.crt

find_roles() {
    local n
    for n in 1 2 3; do
        if has_status 200 - GET $n /leader; then leader=$n; else follower=$n; fi
    done
}

last_writer() { # KEY
    as root GET "$leader" "/history/$1?limit=1" -H 'Accept: application/x-ndjson'
    head -n 1 body | jq -r .user
}

# ---- without -users ----

form_cluster https "${with_certificates[@]}"
find_roles
for path in /livez /readyz /health /version; do gets 200 '' - GET 1 $path; done
gets 200 '' untrusted GET 1 /readyz
for path in /db/a /db/ '/db/?watch' /history/ /backup /status /metrics /cluster; do
    gets 401 'a client certificate signed by a CA' - GET "$leader" "$path"
done
gets 401 'a client certificate signed by a CA' - PUT "$leader" /db/a -d 1 -H 'Authorization: Bearer any'
gets 401 'needs only the cluster.s -secret' - DELETE "$leader" /cluster/members/1
gets 401 'a client certificate signed by a CA' - POST "$follower" /v3/kv/put -d '{"key":"YQ=="}'
gets 404 '' app GET "$leader" /db/a
gets 201 '' app PUT "$follower" /db/a -L -d 1
equals "the history has the common name" app "$(last_writer a)"
gets 200 '' app GET "$follower" /db/a -H 'Authorization: Bearer ignored'
gets 200 '' chained GET "$follower" /db/a --tls-max 1.2
gets 200 '' nameless POST "$follower" /v3/kv/put -d '{"key":"YQ=="}'

# A worker has these.
noise 1000000 >large
gets 201 '' app PUT "$leader" /db/large -T large
as app GET "$follower" /backup 2>/dev/null
check "a backup is whole" "$raftd" verify body

gets 401 'of app is signed by an unknown CA.*-tls-client-ca' untrusted GET 1 /db/a
gets 401 'unknown CA.*intermediate' alone GET 1 /db/a
gets 401 'not valid for client authentication.*clientAuth' web-server GET 1 /db/a
gets 401 'not valid for client authentication' web-server GET 1 /db/a --tls-max 1.2
gets 401 'has expired: renew it' expired GET 1 /db/a
equals "the next request gets a new connection" close "$(header Connection)"
gets 401 'not yet valid' early GET 1 /db/a
gets 401 'an expired CA' orphan GET 1 /db/a
gets 401 'not a CA' by-leaf GET 1 /db/a
gets 401 'several common names' twice GET 1 /db/a
check "the log has the cause" logged 1 'reason="the client certificate of app is not valid for client authentication'
issue forged other /CN=forged
gets 401 'of forged is signed by an unknown CA' forged GET 1 /db/a
gets 200 '"users":' root GET 1 /activity
prints_nothing "a refused certificate names no user in /activity" jq '.users[] | select(.user == "forged")' body

equals "etcdctl writes through a follower" OK "$(etcdctl_as app "$follower" put b 1)"
equals "in its name" app "$(last_writer b)"
matches "and keeps a lease alive there" 'keepalived' \
    "$(etcdctl_as app "$follower" lease keep-alive --once "$(etcdctl_as app "$follower" lease grant 60 | cut -d' ' -f2)")"
matches "it needs a certificate" 'Unauthenticated.*a client certificate signed by a CA' "$(etcdctl_as - "$follower" put b 2)"
matches "and learns what is wrong with one" 'unknown CA' "$(etcdctl_as untrusted "$follower" get b)"

# A program that keeps its channel must get the chance to show a renewed certificate.
timeout "$patience" $python - "localhost:$(port 1)" >grpc.out 2>&1 <<'END'
import sys, grpc
files = [open(name, "rb").read() for name in ("ca.crt", "expired.key", "expired.crt")]
call = grpc.secure_channel(sys.argv[1], grpc.ssl_channel_credentials(*files)).unary_unary("/etcdserverpb.Lease/LeaseLeases")
for _ in range(2):
    print(call.future(b"", wait_for_ready=True).exception().details())
END
equals "each call with an expired certificate is told so" 2 "$(grep -c 'has expired: renew it' grpc.out)"
equals "on a new connection" 2 "$(grep LeaseLeases node.1.log | grep -o 'address=[^ ]*' | sort -u | wc -l)"

equals "a name is text" OK "$(etcdctl_as odd "$follower" put odd 1)"
equals "in the history" $'J\xc3\xb6 "x" user=root\n\e[31m' "$(last_writer odd)"
as odd POST "$leader" /cluster/leader -d none
eventually "and one word in the log" 5 logged "$leader" "request of an administrator: user=$odd_shown address="

# No session is resumed, so each connection shows its certificate.
for version in -tls1_2 -tls1_3; do
    rm -f session
    printf 'GET /db/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' |
        openssl s_client -connect "localhost:$(port 1)" $version -cert app.crt -key app.key -ign_eof -sess_out session \
            >s_client.out 2>&1
    check "openssl $version reads a key" grep -q 'HTTP/1.1 200' s_client.out
    check "and gets no session to resume" test ! -s session
done

# ---- raftctl ----

gives 2 'CA with -ca' ls -cert app.crt -key app.key
export RAFTCTL_CA=ca.crt
gives 2 'provide a certificate in -cert' get a
gives 2 'provide a certificate in -cert' ls
gives 0 '^1$' get b -cert app.crt -key app.key
gives 2 'not valid for client authentication' ls -cert web-server.crt -key web-server.key
cat chained.crt chained.key >both.pem
RAFTCTL_CERT=both.pem gives 0 '' put c 1
for file in ca.crt chained.crt chained.key cert.pem; do
    iconv -t UTF-16 $file >wide.$file
done
gives 0 '^1$' get b -ca wide.ca.crt -cert wide.chained.crt -key wide.chained.key
check "raftd reads PEM in UTF-16, too" "$raftd" -check -port "$(port 9)" -peer-port "$(peer_port 9)" \
    -tls-cert wide.cert.pem -tls-ca wide.ca.crt -tls-client-ca wide.ca.crt node.9
RAFTCTL_CERT=app.crt RAFTCTL_KEY=app.key gives 0 '"can_lose":1' status -json
gives 0 'user=root' history odd -cert both.pem
check "with no control character" test "${said//$'\e'/}" = "$said"
gives 64 '-key requires -cert' ls -key app.key
gives 74 'specify the key file with -key' ls -cert app.crt
gives 74 'no PEM certificate' ls -cert app.key -key app.crt
gives 74 'does not match the first certificate' ls -cert app.crt -key root.key
gives 74 '-key none: No such file' ls -cert app.crt -key none
openssl pkey -in app.key -aes128 -passout pass:word -out locked.key
gives 74 'no unencrypted PEM key' ls -cert app.crt -key locked.key

# ---- a join needs only the secret; -admin ----

start 4 "${with_certificates[@]}" -secret secret -join "https://localhost:$(port "$follower")" -learner -admin "$(port 14)"
eventually "a server joins" 20 has_status 200 app GET 4 /db/a
gets 401 'a client certificate signed by a CA' - GET 14 /backup
gets 200 '' - GET 14 /livez
gets 200 '' app GET 14 /metrics

# A member without the option is noticed, and passes no unauthenticated client on to the leader.
stop 4
start 4 -tls-cert cert.pem -secret secret -ignore-backup-auth
eventually "the leader refuses what an open member forwards" 20 has_status 401 - POST 4 /v3/kv/put -d '{"key":"YQ=="}'
eventually "and warns of that member" 10 logged "$leader" 'set -tls-client-ca on all members or on none'

# ---- with -users ----

for n in 1 2 3 4; do stop $n; done
printf '%s\n' 'app write:app/' "$odd_shown read:odd" >users
add_user root admin
add_user reader read
form_cluster https "${with_certificates[@]}" -users users
find_roles
issue guest ca /CN=system:guest
bearer=(-H "Authorization: Bearer $(token reader)") wrong=(-H "Authorization: Bearer $(token wrong)")

gets 201 '' app PUT "$follower" /db/app/1 -L -d 1
gets 403 'app may not write' app PUT "$leader" /db/a -d 1
gets 403 'app may not' app GET "$leader" /backup
gets 204 '' root PUT "$leader" /db/a -d 1 # its line has a token, too
gets 200 '' odd GET 1 /db/odd
gets 403 "$odd_shown may not read" odd GET 1 /db/a
gets 401 'system:guest is not in -users' guest GET 1 /status
gets 401 'no common name' nameless GET 1 /status
gets 401 'unknown CA' untrusted GET 1 /db/app/1
gets 401 'a client certificate, or a valid token' - GET 1 /status
gets 200 '' - GET 1 /db/a "${bearer[@]}"
gets 200 '' expired GET 1 /db/a "${bearer[@]}"
gets 403 'reader may not write' root PUT "$leader" /db/a -d 1 "${bearer[@]}"
gets 401 'authentication required: provide a valid token' root GET 1 /db/a "${wrong[@]}"
gets 401 'invalid auth token' root POST "$follower" /v3/kv/put -d '{"key":"YQ=="}' "${wrong[@]}"

equals "the leader gives etcdctl the permissions of its name" OK "$(etcdctl_as app "$follower" put app/2 1)"
matches "and no more" 'permission denied' "$(etcdctl_as app "$follower" put a 1)"
matches "a name that is no user is told so" 'system:guest is not in -users' "$(etcdctl_as guest "$follower" put app/2 1)"
equals "a token wins" OK "$(etcdctl_as app "$follower" --user "root:$(token root)" put a 2)"
equals "also in the history" root "$(last_writer a)"
matches "a wrong one is not made up for" 'authentication failed' "$(etcdctl_as root "$follower" --user root:wrong get a)"
gives 2 'system:guest is not in -users' ls -cert guest.crt -key guest.key
gives 2 'in -cert, with its -key, or a valid token in -token-file' ls
finish
