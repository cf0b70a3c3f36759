#!/usr/bin/env bash
# Trouble that a member would show only at its next start or failure is in raftctl status and in
# /metrics, and leaves both with its cause.
. "$(dirname "$0")/../etcd/lib.sh"
begin 3
cd "$dir" || exit 1
. "$top/tests/e2e/front/lib.sh"
raftctl=$build/raftctl

# ask_status [OPTION...]: sets `said` and `status`.
ask_status() {
    said=$("$raftctl" status "$@" 2>&1)
    status=$?
}

has() { # CODE
    ask_status
    [[ $said == *"[$1]"* ]]
}

has_none() { # [BUT-CODE]; nor does the disk count, which the test does not choose
    ask_status
    [ "$status" = 0 ] && ! grep -v "disk_nearly_full${1:+\|$1}" <<<"$said" | grep -qE '^(warning|critical): '
}

# shows CODE EXTENDED-REGEX: that condition comes, with such a line.
shows() {
    eventually "status shows $1" 10 has "$1"
    matches "with cause and next step" "$2" "$(grep -F "[$1]" <<<"$said")"
}

# install NAME: that certificate becomes the member's.
install() {
    cat "$1.crt" "$1.key" ca.crt >cert.pem
}

serves() { # NAME
    [ "$(openssl s_client -connect "localhost:$(port 1)" </dev/null 2>/dev/null | openssl x509 -noout -serial)" = \
        "$(openssl x509 -in "$1.crt" -noout -serial)" ]
}

# ---- files that are read again ----

"$raftctl" token admin -out admin.token | sed 's/ - / admin /' >users
"$raftctl" token report -out report.token >>users
cp users users.good
cp secret secret.good
with_all=(-name a -secret secret -users users "${with_certificates[@]}")
export RAFTCTL_SERVERS RAFTCTL_CA=ca.crt RAFTCTL_TOKEN_FILE=admin.token
RAFTCTL_SERVERS=https://localhost:$(port 1)
start 1 "${with_all[@]}"
eventually "a sound member has no condition" 10 has_none

printf 'web read:"a/" sha256:%064d\n' 1 >>users
shows doubtful_right '^warning: a: users:3: .*quotation marks are part of the keys\); leave them out'
ask_status -token-file report.token
matches "others do not learn which" 'probably a mistake; an administrator can see the details \[doubtful_right' "$said"
cp users.good users
eventually "a corrected permission ends that" 10 has_none

printf 'web hidden\x01 sha256:%064d\n' 1 >>users
shows users_file_refused '^warning: a: .*would prevent the next start; correct it: users:3: unknown permission hidden\? '
matches "the last line and the exit status stay" '^0 can lose 0 more members$' "$status ${said##*$'\n'}"
matches "info has it" users_file_refused "$("$raftctl" info)"
matches "so has a metric" 'raftd_condition\{code="users_file_refused",severity="warning"\} 1' "$("$raftctl" metrics)"
ask_status -token-file report.token
matches "others learn nothing of the file" 'next start; an administrator can see the cause \[users_file_refused' "$said"
: >secret
echo nonsense >cert.pem
shows secret_file_refused 'a file given by -secret was rejected'
shows tls_files_refused 'cert.pem" cannot be used'
cp users.good users
cp secret.good secret
install server
eventually "sound files end them" 10 has_none

# ---- dates and names of certificates ----

localhost=(/CN=localhost subjectAltName=DNS:localhost)
from='1 day' issue tomorrow ca "${localhost[@]}"
install tomorrow
shows certificate_held_back 'cert.pem is not valid before 2.*; do not restart'
check "the valid one stays in use" serves server
from='4 seconds' to='2 days' issue brief ca "${localhost[@]}"
install brief
eventually "one that waits is taken when it begins" 10 serves brief
shows certificate_ends 'expires at 2.*; renew cert.pem'
issue foreign ca /CN=other subjectAltName=DNS:other,IP:127.0.0.1
install foreign
has_at_address() { # CODE
    [[ $(curl -s -k -m "$patience" -u ":$(<admin.token)" "https://127.0.0.1:$(port 1)/status") == *"\"$1\""* ]]
}
eventually "one for another host is reported" 10 has_at_address certificate_other_host
install server

openssl req -x509 "${new_key[@]}" -days 2 -subj /CN=clients -keyout old.key -out old.crt 2>>openssl.out
cat old.crt ca.crt >clients.pem
shows client_authority_ends "CA clients expires at 2.*; renew it, or remove it from clients.pem"
openssl req -x509 -key old.key -days 90 -subj /CN=clients >>clients.pem
eventually "its renewed form ends that" 10 has_none

stop 1
install tomorrow
start 1 "${with_all[@]}" -tls-ca old.crt
eventually "a start takes a certificate that has not begun, and says so" 10 has_at_address certificate_invalid
check "and that the members' CA ends" has_at_address member_authority_ends
stop 1

# ---- a cluster whose stores fill up ----

unset RAFTCTL_CA RAFTCTL_TOKEN_FILE
export RAFTD_MAX_DB_SIZE=16M RAFTD_SECRET=secret
rm -r node.1
RAFTCTL_SERVERS=localhost:$(port 1)
start_cluster 3
noise 200000 >value
keys=0

put_one() {
    http PUT 1 "/db/k$((keys++))" -L --data-binary @value
}

fills_until() { # CODE
    put_one
    has "$1"
}

advises_higher_quota() {
    has options_differ && [[ $status == 0 && $said == *"raise this member's -max-db-size"* && $said != *"delete keys"* ]]
}

refuses_a_byte() {
    put_one
    http PUT 1 /db/small -L -d x
    [ "$status" = 507 ]
}

for _ in {1..60}; do put_one; done
eventually "a store of more than 80% is reported" 20 fills_until store_nearly_full
equals "while it can be written" 0 "$status"

stop 3
start 3 -history-time 30d -history-size 4M -max-db-size 1G
shows options_differ '^warning: .* has -history-time (30d .this leader: 1d|1d .this leader: 30d)., -max-db-size (1G|16M) '
eventually "members with a lower quota are told to raise it, not to delete keys" 10 advises_higher_quota
stop 3
start 3
eventually "equal options end that" 20 has_none 'store_nearly_full\|history_cut_for_\|_space'

eventually "at last all writes are refused" 30 refuses_a_byte
shows no_space '^critical: .*keys can only be deleted; delete keys'
matches "so status says, and exits with 3" '^3 nothing can be written: ' "$status ${said##*$'\n'}"
matches "a refused put leads there" 'no space.*raftctl status' "$("$raftctl" put small x 2>&1)"
answers DELETE 1 '/db/?prefix=k' 200 -L
# Its old values push all earlier changes out of the history of so small a store.
eventually "a deletion ends that" 20 has_none history_cut_for_

stop 3
start 3 -users users
RAFTCTL_TOKEN_FILE=admin.token shows users_differ 'has different users from this leader; give all'
finish
