#!/usr/bin/env bash
# CAs while they are rotated, for clients, members and raftctl; and files of them that are
# corrupt.
. "$(dirname "$0")/../etcd/lib.sh"
begin 29
. "$top/tests/e2e/ctl/lib.sh"
. "$top/tests/e2e/front/lib.sh"

# As OpenSSL 1 and many scripts make them: only a name leads from a certificate to its issuer.
printf '%s\n' '[plain]' authorityKeyIdentifier=none subjectKeyIdentifier=none >>issue.conf
sed -i '/^\[any\]/a x509_extensions = plain' issue.conf

for name in old new untrusted; do
    make_ca same
    mv same.crt $name.crt && mv same.key $name.key
    issue of-$name $name
done
from='2 days ago' to='1 day ago' issue expired new
issue web-server new /CN=app extendedKeyUsage=serverAuth
issue by-leaf of-new && cat of-new.crt >>by-leaf.crt

# One issuer in three forms: ended, renewed, and signed by a root that is not trusted.
issue middle ca /CN=middle basicConstraints=CA:TRUE
from='2 days ago' to='1 day ago' sign middle-ended ca
sign middle-crossed untrusted
issue leaf middle
shows() { # NAME CERTIFICATE...
    cat leaf.crt "${@:2}" >"$1.crt" && cp leaf.key "$1.key"
}
shows renewed middle.crt
shows ended middle-ended.crt
shows crossed middle-crossed.crt middle.crt

# detour NAME CA ISSUER-EXTENSION [EXTENSION]: a client whose first issuer leads to no
# CA, so only the search finds its chain.
detour() {
    issue "$1-issuer" "$2" '' "basicConstraints=CA:TRUE"$'\n'"$3"
    sign decoy untrusted
    issue "$1" "$1-issuer" '' "${4:-}"
    cat decoy.crt "$1-issuer.crt" "$2.crt" >>"$1.crt"
}
only_example='nameConstraints=permitted;DNS:example.org'
detour within ca "$only_example" subjectAltName=DNS:app.example.org
detour beyond ca "$only_example" subjectAltName=DNS:app.example.net
detour of-web ca extendedKeyUsage=serverAuth
detour of-signer ca keyUsage=digitalSignature
detour with-root untrusted ''
issue last ca /CN=last basicConstraints=CA:TRUE,pathlen:0
detour too-deep last ''
detour rejected ca ''
openssl x509 -in rejected-issuer.crt -addreject clientAuth -out distrusted.pem
from='2 days ago' to='1 day ago' issue ended-root ca /CN=ended-root basicConstraints=CA:TRUE
detour of-ended ended-root ''

cat old.crt new.crt ca.crt middle-ended.crt distrusted.pem >clients.pem
start 1 "${with_certificates[@]}" -secret secret
eventually "the member is ready" 10 has_status 200 - GET 1 /readyz
for name in of-old of-new renewed crossed within; do gets 200 '' $name GET 1 /status; done
gets 200 '' of-new GET 1 /status --tls-max 1.2
gets 401 'unknown CA' of-untrusted GET 1 /status
gets 401 'has expired: renew it' expired GET 1 /status
gets 401 'not valid for client authentication' web-server GET 1 /status
gets 401 'not a CA' by-leaf GET 1 /status
gets 401 'an expired CA' ended GET 1 /status
gets 401 'an expired CA' of-ended GET 1 /status
gets 401 'unknown CA' with-root GET 1 /status
gets 401 'may not sign client certificates' of-web GET 1 /status
for name in beyond too-deep; do gets 401 'is not valid: openssl verify' $name GET 1 /status; done
gets 401 'not a CA' of-signer GET 1 /status
gets 401 'marks as not trusted' rejected GET 1 /status

# ---- the certificate of a member ----

issue server middle /CN=localhost subjectAltName=DNS:localhost
cat server.crt middle-ended.crt middle.crt server.key >next.pem && mv next.pem cert.pem
shows_renewed_issuer() {
    openssl s_client -connect "localhost:$(port 1)" </dev/null 2>&1 | grep -q 'i:CN *= *middle'
}
eventually "a member takes a chain with an ended issuer beside its renewed form" 10 shows_renewed_issuer

RAFTCTL_SERVERS=https://$(at 1)
export RAFTCTL_CERT=of-new.crt RAFTCTL_KEY=of-new.key
gives 0 '' put a 1 -ca clients.pem
gives 2 'certificate' put a 2 -ca untrusted.crt
gives 2 '127.0.0.1' put a 2 -ca clients.pem -servers "https://127.0.0.1:$(port 1)"
start 2 -tls-cert cert.pem -tls-ca clients.pem -tls-client-ca clients.pem -secret secret -learner -join "$RAFTCTL_SERVERS"
eventually "a server that trusts the same file joins" 20 has_status 200 of-new GET 2 /db/a
start 3 -tls-cert cert.pem -tls-ca clients.pem -secret secret -learner -join "https://127.0.0.1:$(port 1)"
eventually "but not by an address that the certificate lacks" 20 logged 3 'IP address mismatch'
stop 3

# ---- corrupt files ----

checked() { # OPTION...
    "$raftd" -check -p "$(port 3)" -tls-cert cert.pem "$@" unused 2>&1
}
second=$(($(wc -l <ca.crt) + 1))
head -n 4 old.crt | cat ca.crt - >cut-last.pem
head -n 4 old.crt | cat ca.crt - new.crt >cut-middle.pem
sed 3d old.crt | cat ca.crt - >lacks-line.pem
head -c -1 ca.crt | cat - old.crt >glued.pem
cat server.key >>cut-middle.pem
for file in cut-last.pem cut-middle.pem lacks-line.pem; do
    matches "the line in $file is named" "\"$file\" cannot be used: line $second .* truncated" "$(checked -tls-client-ca $file)"
done
matches "also for -tls-ca" "line $((second - 1)) lacks a newline" "$(checked -tls-ca glued.pem)"
matches "and for -tls-cert" "line $second .* truncated" "$(checked -tls-cert cut-middle.pem)"
gives 2 "-ca cut-last.pem: line $second .* truncated" get a -ca cut-last.pem
head -n 4 old.crt | cat of-new.crt - >cut-chain.pem
gives 2 '-cert cut-chain.pem: line .* truncated' get a -ca clients.pem -cert cut-chain.pem
head -n 2 of-new.key >cut.key
gives 74 '-key cut.key: line 1 .* truncated' get a -ca clients.pem -key cut.key
finish
