#!/usr/bin/env bash
# A web application in Chromium uses a cluster from another origin (-cors), with TLS and a token.
. "$(dirname "$0")/../etcd/lib.sh"
begin 11
. "$top/tests/e2e/console/lib.sh"
cd "$dir" || exit 1
umask 077

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=member \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout key.pem -out cert.pem 2>openssl.out
trusted=$(openssl pkey -in key.pem -pubout -outform der | openssl dgst -sha256 -binary | base64)
add_user web write
form_cluster https -users users -tls-cert cert.pem -tls-key key.pem -tls-ca cert.pem -cors "http://127.0.0.1:$(port 4)"
in_browser "only the listed origin can use the API" cors.py "$trusted" "$(token web)" "$(named_example page.js)"
finish
