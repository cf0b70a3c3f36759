#!/usr/bin/env bash
# raftd-security(7): a plain cluster is secured, and gets other users, another secret, a new CA,
# and one that raftctl init has not made.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
begin_machines
hosts=(alpha beta gamma)

# printed NUMBER: that command of raftctl init.
printed() {
    $python -c 'import json, sys; print(json.load(sys.stdin)["commands"][int(sys.argv[1])])' "$1" <init.json
}

# all_have_logged COUNT TEXT
all_have_logged() {
    local host
    for host in "${hosts[@]}"; do
        [ "$(grep -c "$2" "node.$host.log")" -ge "$1" ] || return 1
    done
}

is_refused() { # RAFTCTL-ARGUMENT...
    pause 0.2
    raftctl "$@" >/dev/null 2>&1
    [ $? = 2 ]
}

# ---- a running cluster ----

check "the packages are made" make_packages
raftctl init -json "${hosts[@]}" >init.json
check "and installed" type_line "$(printed 0)"
for host in "${hosts[@]}"; do
    printf '%s\n' "RAFTD_HOST=$host" RAFTD_CLUSTER=alpha,beta,gamma RAFTD_TRUSTED_NETWORK=1 \
        >>"$machines/$host/etc/default/raftd"
    check "$host starts without any security" ssh "root@$host" systemctl enable --now raftd
done
export RAFTCTL_SERVERS=alpha,beta,gamma
await_cluster "they form a cluster"
eventually "it takes a write" 20 raftctl put k v
members=$(raftctl members list | cut -f 1,3)

check "the directories are copied" type_line "$(printed 1)"
type_example secure
check "the shell is set up" type_line "$(printed 2)"
await_cluster "the members find each other with the secret"
equals "they are the same" "$members" "$(raftctl members list | cut -f 1,3)"
eventually "and have the key" 20 prints v raftctl get k
matches "a plain request gets the https address" 'https://beta:4001.*400$' "$(curl -s -m "$patience" -w '%{http_code}' beta:4001/db/k)"

# ---- users ----

type_example send
raftctl init client web read >init.out
type_printed init.out
cp raftd-cluster/web/cert.pem web.pem
eventually "a client is admitted" 20 prints v raftctl -servers gamma -cert web.pem get k
type_example users
for host in "${hosts[@]}"; do
    eventually "$host shuts it out" 20 is_refused -servers "$host" -cert web.pem get k
    eventually "and takes the token" 20 prints v env -u RAFTCTL_CERT raftctl -servers "$host" -token-file report.token get k
done

# ---- the secret ----

old=$(<raftd-cluster/alpha/secret)
for step in 1 2 3; do
    type_example secret "$step!d"
    eventually "all members have read it" 20 all_have_logged $step 'the secret was read again'
    check "one member connects again" ssh root@beta systemctl restart raftd
    await_cluster "and is taken"
done
matches "one secret is left" '^[0-9a-f]{64}$' "$(<"$machines/gamma/etc/raftd/secret")"
check "which is not the old one" [ "$old" != "$(<"$machines/gamma/etc/raftd/secret")" ]

# ---- the next CA ----

cp raftd-cluster/admin/cert.pem stolen.pem
for phase in 1 2 3; do
    type_example rotate-ca "$phase!d"
    echo "$typed" >rotate.out
    type_printed rotate.out
    for host in "${hosts[@]}"; do
        check "$host serves after phase $phase" prints v raftctl -servers "$host" get k
    done
done
for host in "${hosts[@]}"; do
    check "$host refuses the earlier certificate" is_refused -servers "$host" -cert stolen.pem get k
done
reloads=$(grep -c 'the certificates were read again' node.*a.log | cut -d : -f 2 | sort -n | tail -n 1)

# ---- another CA ----

new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 30)
signed=(-CA own.pem -CAkey own.key -addext basicConstraints=CA:FALSE)
cp raftd-cluster/admin/cert.pem old-admin.pem
{
    "${new[@]}" -subj /CN=own -keyout own.key -out own.pem
    tee -a raftd-cluster/*/ca.pem <own.pem >/dev/null
    send ca.pem
    eventually "all members trust both CAs" 20 all_have_logged $((reloads + 1)) 'the certificates were read again'
    for host in "${hosts[@]}"; do
        "${new[@]}" "${signed[@]}" -subj "/CN=$host" -addext "subjectAltName=DNS:$host" -addext extendedKeyUsage=serverAuth \
            -keyout "raftd-cluster/$host/cert.pem" -out "raftd-cluster/$host/cert.pem"
    done
    "${new[@]}" "${signed[@]}" -subj /CN=admin -addext extendedKeyUsage=clientAuth -keyout "$RAFTCTL_CERT" -out "$RAFTCTL_CERT"
} 2>openssl.out
send cert.pem
tee raftd-cluster/*/ca.pem <own.pem >/dev/null
send ca.pem
for host in "${hosts[@]}"; do
    eventually "$host works with the new one alone" 20 prints v raftctl -servers "$host" get k
    eventually "and refuses the old one" 20 is_refused -servers "$host" -cert old-admin.pem get k
done
finish_machines
