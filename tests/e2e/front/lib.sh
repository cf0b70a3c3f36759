# lib.sh -- for the tests of client certificates; sourced after `begin`. It makes the
# CA `ca`, the members' certificate cert.pem and their secret in the present directory.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables are from lib.sh, and for the tests
umask 077
cat >issue.conf <<'END'
[ca]
default_ca = any
[any]
database = issued
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = any_name
unique_subject = no
copy_extensions = copy
[any_name]
END
: >issued
new_key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -utf8)

# make_ca NAME: NAME.crt and NAME.key of a root.
make_ca() {
    openssl req -x509 "${new_key[@]}" -days 30 -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" 2>>openssl.out
}

# issue NAME CA [SUBJECT [EXTENSION]]: NAME.crt and NAME.key, valid between the dates `from`
# and `to`.
issue() {
    openssl req -new "${new_key[@]}" -subj "${3:-/CN=$1}" ${4:+-addext "$4"} -keyout "$1.key" -out request 2>>openssl.out
    sign "$1" "$2"
}

# sign NAME CA: NAME.crt, with the subject and the key of the last `issue`.
sign() {
    openssl ca -config issue.conf -batch -notext -preserveDN -cert "$2.crt" -keyfile "$2.key" -in request -out "$1.crt" \
        -startdate "$(date -u -d "${from:-1 hour ago}" +%Y%m%d%H%M%SZ)" \
        -enddate "$(date -u -d "${to:-30 days}" +%Y%m%d%H%M%SZ)" 2>>openssl.out || not_ok "openssl makes $1.crt"
}

# as NAME METHOD N PATH [CURL-OPTION...]: sets status and body, by a request with that certificate,
# or with none for "-".
as() {
    local shown=()
    [ "$1" = - ] || shown=(--cert "$1.crt" --key "$1.key")
    : >body
    status=$(curl -s -g -m "$patience" --cacert ca.crt "${shown[@]}" -o body -D headers -w '%{http_code}' -X "$2" "${@:5}" \
        "https://localhost:$(port "$3")$4")
    body=$(<body)
}

# gets STATUS EXTENDED-REGEX NAME METHOD N PATH [CURL-OPTION...]: states the answer.
gets() {
    as "${@:3}"
    matches "$4 $6 as $3 answers $1${2:+, $2}" "^$1 .*$2" "$status $body"
}

has_status() { # STATUS NAME METHOD N PATH [CURL-OPTION...]
    as "${@:2}"
    [ "$status" = "$1" ]
}

# etcdctl_as NAME N ARGUMENT...: prints its output and its errors.
etcdctl_as() {
    local shown=()
    [ "$1" = - ] || shown=(--cert "$1.crt" --key "$1.key")
    timeout "$patience" etcdctl --endpoints "https://localhost:$(port "$2")" --cacert ca.crt "${shown[@]}" "${@:3}" 2>&1
}

make_ca ca
issue server ca /CN=localhost subjectAltName=DNS:localhost,IP:127.0.0.1
cat server.crt server.key ca.crt >cert.pem
cp ca.crt clients.pem
openssl rand -hex 32 >secret
with_certificates=(-tls-cert cert.pem -tls-ca ca.crt -tls-client-ca clients.pem)
