#!/usr/bin/env bash
# TLS for clients: turned on in a running cluster, member after member; a join over https; new
# files, with and without SIGHUP.
. "$(dirname "$0")/../lib.sh"
begin 26
cd "$dir" || exit 1

new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc)

# make_certificates: a new CA, and localhost.pem with certificate and key.
make_certificates() {
    "${new[@]}" -days 3650 -subj /CN=raftd -keyout ca.key -out ca.pem &&
        "${new[@]}" -days 365 -CA ca.pem -CAkey ca.key -subj /CN=localhost -keyout localhost.pem -out localhost.pem \
            -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE
} 2>make.log
check "openssl makes certificates" make_certificates

url() { # N PATH
    echo "https://localhost:$(port "$1")$2"
}
secure() { # CURL-OPTION...: its answer; nothing for an error
    curl -s -f -g -m "$patience" --cacert ca.pem "$@"
}
secure_ready() {
    secure "$(url "$1" /readyz)" >/dev/null
}
with_tls=(-tls-cert localhost.pem -tls-ca ca.pem)

start_cluster 3
check "a plain cluster takes writes" write_until key plain 1 2 3

# ---- turned on, one after the other ----

second_leads() {
    secure -L -d "$second" "$(url 2 /cluster/leader)" &&
        [ "$(secure -o /dev/null -w '%{http_code}' -X PUT -d x "$(url 2 /db/key)")" != 307 ]
}
second=$(curl -s -m "$patience" "localhost:$(port 2)/status" | sed -nE 's/.*"name": ?"([^"]*)".*/\1/p')

# Each member has its turn as a follower, between plain and encrypted ones, and a write through it
# arrives wherever the leader is. Members 1 and 3 both follow when 3 restarts, so they exchange no
# messages of Raft.
for n in 1 2 3; do
    ((n < 3)) || eventually "member 2 leads" 10 second_leads
    stop $n
    start $n "${with_tls[@]}"
    eventually "member $n speaks TLS" 10 secure_ready $n
    check "a write through member $n arrives" secure -L -X PUT -d "from $n" "$(url $n /db/key)"
    equals "and is read there" "from $n" "$(secure "$(url $n /db/key)")"
    for ((m = n + 1; m <= 3; m++)); do
        check "so does one through the plain member $m" secure -L -X PUT -d "from $m" "http://localhost:$(port $m)/db/key"
    done
done
knows_that_all_speak_tls() {
    [ "$(secure "$(url 1 /cluster)" | grep -oE '"tls": ?true' | wc -l)" = 3 ]
}
eventually "/cluster of a follower says that all speak TLS" 10 knows_that_all_speak_tls
for n in 1 2 3; do
    [ "$(curl -s --cacert ca.pem -o /dev/null -w '%{http_code}' -X PUT -d x "$(url $n /db/key)")" = 307 ] || continue
    matches "a redirection leads to https" "^https://localhost:" \
        "$(curl -s --cacert ca.pem -o /dev/null -w '%{redirect_url}' -X PUT -d x "$(url $n /db/key)")"
done
check "the log has the https address" logged 1 "Listening at: https://localhost:$(port 1)"

# Many records in both directions, in the event loop and through a worker.
noise 1000000 >large
check "a large value is written" secure -L -X PUT --data-binary @large "$(url 1 /db/large)"
secure "$(url 1 /db/large)" >large.back
check "and read" cmp large large.back
secure "$(url 1 /backup)" >backup
check "a backup is whole" "$raftd" verify backup

# ---- who is refused ----

answers GET 1 /db/key 400
matches "a plain request is told the https address" "https://localhost:$(port 1)" "$body"
curl -s -m "$patience" "$(url 1 /livez)"
equals "a client that does not know the CA refuses" 60 $?
curl -s -m "$patience" --cacert ca.pem --tls-max 1.1 --ciphers DEFAULT@SECLEVEL=0 "$(url 1 /livez)"
equals "TLS 1.1 is refused" 35 $?

# ---- joining ----

start 4 -tls-ca ca.pem -join "https://localhost:$(port 1)"
eventually "a server joins over https" 10 ready 4
start 5 "${with_tls[@]}" -join "localhost:$(port 2)" -admin "$(port 8)"
eventually "and one whose list has no https" 10 secure_ready 5
check "its -admin port speaks TLS, too" secure -o /dev/null "https://localhost:$(port 8)/metrics"
start 6 -join "https://localhost:$(port 1)" -join-timeout $((400 * slow))
eventually "one that does not trust the CA ends" 10 ended 6
check "and logs what to do" logged 6 "-tls-ca"

# ---- new files ----

serial() { # N: of the certificate that it shows
    openssl s_client -connect "localhost:$(port "$1")" </dev/null 2>/dev/null | openssl x509 -noout -serial
}
# reloaded TEXT: sends SIGHUP, and waits for a new line with that text.
reloaded() {
    local lines
    lines=$(wc -l <node.1.log)
    kill -HUP "${pids[1]}"
    wait_for "$patience" awk -v text="$1" "NR > $lines && index(\$0, text) { found = 1 } END { exit !found }" node.1.log
}
coproc session { openssl s_client -quiet -connect "localhost:$(port 1)" 2>/dev/null; }
helpers+=("$session_PID")
say_to_session() {
    printf 'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n' >&"${session[1]}"
    while IFS= read -r -t $((10 * slow)) line <&"${session[0]}"; do
        [[ $line != 'HTTP/1.1 200 '* ]] || return 0
    done
    return 1
}
check "a client opens a connection" say_to_session
before=$(serial 1)
cp localhost.pem old.pem
make_certificates
check "the files are read again" reloaded "certificates were read again"
check "another certificate is shown" [ "$before" != "$(serial 1)" ]
check "which the new CA vouches for" secure_ready 1
check "the connection stays" say_to_session
ends=$(date -d "$(openssl x509 -in localhost.pem -noout -enddate | cut -d= -f2)" +%s)
equals "a metric has its end" "$ends" \
    "$(secure "$(url 1 /metrics)" | sed -n 's/^raftd_tls_certificate_expiry_timestamp_seconds //p')"

now=$(serial 1)
openssl req -newkey rsa:2048 -noenc -subj /CN=localhost -keyout key.pem -out request.pem 2>/dev/null
openssl x509 -req -in request.pem -CA ca.pem -CAkey ca.key -days -1 -out expired.pem 2>/dev/null
(umask 077 && cat expired.pem key.pem >localhost.pem)
check "an expired certificate is noticed, and named" reloaded "localhost.pem or a certificate in its chain has expired"
echo nonsense >localhost.pem
check "so is a file without one" reloaded "cannot be used"
equals "the last good one stays in use" "$now" "$(serial 1)"

# The certificate of a member that restarts may have expired meanwhile: the others need the member.
cp old.pem localhost.pem
openssl x509 -req -in request.pem -CA ca.pem -CAkey ca.key -days 13 -out soon.pem 2>/dev/null
(umask 077 && cat soon.pem key.pem >localhost.pem)
stop 1
start 1 "${with_tls[@]}"
eventually "a certificate that ends in 13 days is reported" 10 logged 1 "clients refuse the certificate from its end on"

# ---- files as Kubernetes mounts them, from an issuing CA that ends before its leaves ----

for n in 1 2 3 4 5; do kill9 $n; done
"${new[@]}" -days 10 -CA ca.pem -CAkey ca.key -subj /CN=issuer -keyout issuer.key -out issuer.pem 2>/dev/null
# mount_files DIRECTORY HOST
mount_files() {
    mkdir "$1"
    "${new[@]}" -days 365 -CA issuer.pem -CAkey issuer.key -subj /CN=member -keyout "$1/key" -out "$1/cert" \
        -addext "subjectAltName=DNS:$2" -addext basicConstraints=critical,CA:FALSE 2>/dev/null
    cat issuer.pem >>"$1/cert"
    openssl rand -hex 32 >>secrets
    cp secrets "$1/secret"
    echo "$1 - sha256:$(printf token | sha256sum | cut -c -64)" >"$1/users"
    chmod 440 "$1"/*
    ln -s "$1" next && mv -T next mounted
}
mount_files first localhost
mounted=(-tls-cert mounted/cert -tls-key mounted/key -tls-ca issuer.pem -secret mounted/secret -users mounted/users)
cat >strict.cnf <<'EOF'
openssl_conf = init
[init]
ssl_conf = ssl
[ssl]
system_default = strict
[strict]
MinProtocol = TLSv1.3
EOF
OPENSSL_CONF=$dir/strict.cnf start 7 "${mounted[@]}"
eventually "a member starts with files of mode 0440" 10 secure_ready 7
start 9 "${mounted[@]}" -join "https://localhost:$(port 7)"
eventually "another joins, and trusts the issuer without its root" 10 secure_ready 9
check "that one speaks TLS 1.2" secure -o /dev/null --tls-max 1.2 "$(url 9 /livez)"
secure --tls-max 1.2 "$(url 7 /livez)"
equals "one whose system forbids it does not" 35 $?
equals "the metric has the end of the issuer" "$(date -d "$(openssl x509 -in issuer.pem -noout -enddate | cut -d= -f2)" +%s)" \
    "$(secure -u :token "$(url 7 /metrics)" | sed -n 's/^raftd_tls_certificate_expiry_timestamp_seconds //p')"
eventually "which is reported" 10 logged 7 "clients refuse the certificate from its end on"
greps_nothing "the host is right" 'for another host' node.7.log
mount_files second other
for what in 'secret was' 'certificates were' 'users were'; do
    eventually "after a swap of links the $what read again" 10 logged 7 "the $what read again"
done
equals "the new certificate is shown" "$(openssl x509 -in second/cert -noout -serial)" "$(serial 7)"
check "with a warning that it is for another host" logged 7 "for another host"
matches "which -check has, too" "for another host" "$("$raftd" -check "${mounted[@]}" -p "$(port 6)" -peer-port "$(peer_port 6)" new 2>&1)"
finish
