#!/usr/bin/env bash
# raftd restore and raftd verify with the snapshots of a real etcd, and with the file of a dead one.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl gzip
begin 16
use_memory
cd "$dir" || exit 1

data() { # COMMAND N
    $python "$top/tests/e2e/etcd/migration/import.py" "$1" "$(port "$2")"
}

at() { # N ARGUMENT...
    etcdctl --endpoints "127.0.0.1:$(port "$1")" "${@:2}"
}

revision() { # N
    at "$1" get none -w fields | sed -n 's/^"Revision" : //p'
}

save() { # FILE [OPTION...]
    at 9 snapshot save "$@" >save.out 2>&1 || not_ok "etcd saves $1: $(cat save.out)"
}

# said ARGUMENT...: the output of raftd, and its exit status.
said() {
    timeout "$patience" "$raftd" "$@" 2>&1 | tee -a commands.log
    echo "status ${PIPESTATUS[0]}"
}

refused() { # WHAT FILE PATTERN
    matches "verify names $1" "$3.*status 1\$" "$(said verify "$2")"
    matches "so does restore" "$3.*status 1\$" "$(said restore "$2" refused)"
    check "which leaves nothing" test ! -e refused
}

# changed FILE OFFSET: a copy, with one bit changed there.
changed() {
    $python -c 'import sys; d = bytearray(sys.stdin.buffer.read()); d[int(sys.argv[1])] ^= 1; sys.stdout.buffer.write(d)' \
        "$2" <"$1" >changed
}

has_data() { # N FILE
    start "$1"
    eventually "member $1 is ready" 10 ready "$1"
    data show "$1" >shown
    check "and has etcd's keys, revisions, versions and leases" cmp "$2" shown
}

start_etcd
save empty
matches "an etcd without writes" '^empty: a whole snapshot of etcd: 0 keys and 0 leases as of revision 1.*status 0$' \
    "$(said verify empty)"
for value in 1 2 3; do at 9 put k $value; done >/dev/null
at 9 del k >/dev/null
save deleted
matches "old revisions are counted" '0 keys .* revision 5.Skipped: 4 old revisions, and' "$(said verify deleted)"
at 9 compact --physical 5 >/dev/null
save compacted
matches "the revision outlasts the compaction of its change" '0 keys .* revision 5.Skipped: [01] old' "$(said verify compacted)"

# Of etcd 3.5.30: put a 1; snapshot save; etcdutl snapshot restore --bump-revision 1000000000
# --mark-compacted; put b 2; put b 3; compact; defrag; snapshot save.
matches "an etcd that was restored with a revision bump" '2 keys and 0 leases as of revision 1000000004 .*status 0$' \
    "$(gunzip -c "$top/tests/e2e/etcd/migration/bumped.db.gz" | said restore - bumped)"

# ---- all kinds of keys ----
check "etcd is filled" data fill 9
data show 9 >expected
keys=$(grep -vc '^lease ' expected) last=$(revision 9)
check "it has $keys keys" test "$keys" -gt 150
save full
matches "verify counts them" "$keys keys and 204 leases as of revision $last.Skipped[^:]*:[^:]*members..status 0\$" "$(said verify full)"
matches "so does restore" "$keys keys and 204 leases as of revision $last of etcd are now .*Skipped.*status 0\$" \
    "$(said restore full node.1)"
equals "no temporary file stays" "kv lock log raftd" "$(cd node.1 && echo *)"
matches "the directory is sound" "sound.* $keys keys.*status 0\$" "$(said verify node.1)"
has_data 1 expected
check "revisions go on above etcd's" test "$(revision 1)" -gt "$last"
matches "an old revision is compacted" 'has been compacted' "$(at 1 get old --rev "$last" 2>&1)"
matches "a lease can be renewed" 'TTL\(900\)' "$(at 1 lease keep-alive --once 1)"
answers POST 1 /v3/lease/revoke 200 -d '{"ID":-7}'
answers GET 1 /db/leased 404

gzip -1 -c full >full.gz
matches "a pipe works" "$keys keys.*status 0\$" "$(gunzip -c full.gz | said restore - node.2)"
has_data 2 expected
stop 2
matches "also for verify" "$keys keys.*status 0\$" "$(gunzip -c full.gz | said verify -)"

# ---- what is refused ----
refused gzip full.gz 'not a backup.*compressed'
tar -cf empty.tar empty
refused tar empty.tar 'not a backup.*unpack'
truncate -s 1G zeros
(
    [ -n "$sanitized" ] || ulimit -d 100000
    said verify zeros
    said restore - refused < <(cat zeros)
) >zeros.out
equals "zeros are refused, in little memory" 2 "$(grep -c 'line 1: it is not a backup' zeros.out)"
mkfifo open-pipe
exec {pipe}<>open-pipe
echo 'the first line is not all that comes' >&$pipe
matches "a pipe is refused before it ends" 'line 1: it is not a backup.*status 1$' "$(said verify open-pipe)"
exec {pipe}>&-
matches "a pipe that goes on after the snapshot is not copied for ever" 'the input continues far beyond.*status 1$' \
    "$(ulimit -f 100000 && cat empty /dev/zero | said verify -)"
answers HEAD 1 /backup 200
cluster=$(header Raftd-Cluster)
answers PUT 1 /backup 400 -H "If-Match: \"$cluster\"" -T <(head -c 20000 full)
matches "PUT /backup refuses a truncated snapshot" 'truncated.*nothing was changed' "$body"
answers PUT 1 /backup 200 -H "If-Match: \"$cluster\"" -T full
matches "and restores a whole one" '"keys":[1-9]' "$body"
stop 1
matches "a directory in use stays" 'node.1.*status 1$' "$(said restore full node.1)"
matches "as it was" 'sound.*status 0$' "$(said verify node.1)"
matches "verify names its temporary directory" "temporary file in $dir/none: No such.*status 1\$" \
    "$(TMPDIR=$dir/none said verify full)"
if without_tmp true; then
    check "and needs no /tmp" without_tmp "$raftd" verify empty
else
    skip_part "a read-only /tmp, which needs namespaces"
fi
matches "a write that fails is named" 'cannot be written.*status 1$' "$(ulimit -f 3000 && said restore full refused)"
check "and leaves nothing" test ! -e refused

size=$(stat -c %s full)
for length in 30 5000 $((size / 2 & ~4095)) $((size - 33)) $((size - 1)); do
    head -c $length full >part
    refused "a cut at byte $length" part 'part: it is truncated'
done
for offset in 50 $((size / 2)) $((size - 1)); do
    changed full $offset
    refused "a wrong bit at byte $offset" changed 'changed: it is corrupt'
done
refused "a running etcd" etcd/member/snap/db 'a running etcd.*etcdctl snapshot save'
refused "etcd's directory" etcd 'its file etcd/member/snap/db'

# ---- etcd is dead ----
kill_own "${helpers[0]}"
wait "${helpers[0]}" 2>/dev/null
matches "the file of a dead etcd" "$keys keys .* revision $last .*no checksum.*status 0\$" \
    "$(said restore etcd/member/snap/db node.3)"
has_data 3 expected
stop 3
head -c -32 full >bare
changed bare $(($(getconf PAGESIZE) + 50))
refused "a corrupt second head" changed 'corrupt at byte .*meta page'
root=$(($(od -An -t u8 -j 32 -N 8 bare) * $(getconf PAGESIZE)))
for offset in 0 8 10 20; do # its number, kind and count, and the place of its first key
    changed bare $((root + offset))
    refused "a wrong bit at byte $offset of a page" changed "corrupt at byte $root: "
done
$python -c 'import sys; sys.stdout.buffer.write(sys.stdin.buffer.read().replace(bytes.fromhex(sys.argv[1]), bytes.fromhex(sys.argv[2])))' \
    fffffffffffffff908f9 fffffffffffffffa08fa <bare >lost # the lease -7 becomes -6
matches "a key whose lease is lost is kept" "$keys keys and 204 leases .*[1-9][0-9]* keys have a lease that etcd has lost.*status 0\$" \
    "$(said restore lost node.6)"
grep -abo 'from before the compaction' bare >offsets
while IFS=: read -r offset _; do
    changed bare $((offset - 1)) # the size of that value; free pages may have copies of it
    mv changed bare
done <offsets
refused "a corrupt key without a checksum" bare 'corrupt at byte [0-9]+: a change of a key'

# ---- limits, and users ----
rm -r etcd node.?
start_etcd --max-request-bytes 40000000
check "etcd takes what raftd does not" data excess 9
save excess
refused "each key beyond a limit" excess \
    'key huge of revision 3 has 4 bytes, and its value 33554433.*(key long%0Ak+\.\.\. of revision 2 has 4097 bytes.*){2}value: 3; delete'
check "they are deleted or replaced" data mend 9
{
    at 9 user add root:secret && at 9 user add other:secret && at 9 role add root &&
        at 9 user grant-role root root && at 9 role add app && at 9 user grant-role other app &&
        at 9 role grant-permission app --prefix readwrite app/ && at 9 role grant-permission app read config &&
        at 9 role grant-permission app --from-key write z && at 9 user add certified --no-password &&
        at 9 role add "$(printf 'r%.0s' {0..200})" && at 9 user grant-role other "$(printf 'r%.0s' {0..200})" &&
        at 9 snapshot save disabled && at 9 auth enable
} >/dev/null 2>&1
save mended --user root:secret
matches "then the snapshot is taken, with notes" \
    '1 key and .*5 old revisions.*Imported: 3 users, 2 roles; authentication is enabled.*without a password: 1.*skipped: 0 users and 1 role .* 2097152 bytes.*-max-value-size.*status 0$' \
    "$(said restore mended node.4)"
matches "the directory has the users" 'sound.*it has 3 users, 2 roles; authentication is enabled.status 0$' "$(said verify node.4)"
start 4
eventually "member 4 is ready" 10 ready 4
matches "it asks for a user" 'user name is empty' "$(at 4 get config 2>&1)"
matches "and for etcd's password" 'authentication failed' "$(at 4 --user other:wrong get config 2>&1)"
equals "a role's prefix can be written" OK "$(at 4 --user other:secret put app/k v 2>&1)"
equals "and its open range" OK "$(at 4 --user other:secret put zz v 2>&1)"
matches "which cannot be read" 'permission denied' "$(at 4 --user other:secret get zz 2>&1)"
matches "nor can its single key be written" 'permission denied' "$(at 4 --user other:secret put config v 2>&1)"
equals "root may do everything" v "$(at 4 --user root:secret get zz --print-value-only 2>&1)"
at 4 --user root:secret snapshot save again >save.out 2>&1
matches "and root's snapshot has the users" 'it has 3 users, 2 roles; authentication is enabled' "$(said verify again)"
stop 4

# ---- the users of an etcd that never enabled authentication ----
matches "restore says that they are inactive" '3 users.*cannot log in.*auth enable' "$(said restore disabled node.6)"
umask 077
echo "boss admin sha256:$(printf token | sha256sum | cut -c -64)" >users
echo "guest read sha256:$(printf guest | sha256sum | cut -c -64)" >>users
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=root -keyout key -out cert 2>/dev/null
gets() { # STATUS PATH [CURL-OPTION...]
    [ "$(curl -sk -m "$patience" -o body -w '%{http_code}' "${@:3}" "https://localhost:$(port 6)$2")" = "$1" ]
}
status_matches() { # EXTENDED-REGEX USER:TOKEN
    [[ $(curl -s -m "$patience" -u "$2" "http://localhost:$(port 6)/status") =~ $1 ]]
}
reports_inactive_users() { gets 200 /status -u boss:token && grep -q users_inactive body; }
reports_no_inactive_users() { gets 200 /status -u boss:token && ! grep -q users_inactive body; }
start 6 -users users
eventually "member 6 is ready" 10 ready 6
eventually "it logs the administrator" 2 grep -q 'administrator in the store: name=root .*active=no' node.6.log
matches "who cannot log in" 'authentication failed' "$(at 6 --user root:secret get config 2>&1)"
eventually "an administrator sees who is locked out" 10 status_matches ': certified, other, root \(3 in total.*raftctl auth enable' boss:token
check "other users see no name" status_matches '"users_inactive"[^}]*an administrator can see their names' guest:guest
check "a password is set" at 6 --user boss:token user passwd other --interactive=false <<<secret
equals "which activates that user" OK "$(at 6 --user other:secret put app/k v 2>&1)"
eventually "and removes it from the condition" 10 status_matches ': certified, root \(2 in total' boss:token
stop 6
start 6 -users users -tls-cert cert -tls-key key -tls-client-ca cert
eventually "member 6 is ready" 10 gets 200 /readyz
check "root's password is still refused" gets 401 /db/app/k -u root:secret
check "and so is its certificate" gets 401 /db/app/k --cert cert --key key
matches "with the cause" 'is inactive' "$(cat body)"
check "the users are listed" gets 200 /users -u boss:token
matches "root as inactive" '"name":"root"[^}]*"inactive":true' "$(cat body)"
equals "and no user of the file" 0 "$(grep -c '"name":"boss"[^}]*"inactive"' body)"
eventually "the condition outlasts a restart" 10 reports_inactive_users
check "the operator enables authentication" gets 200 /users/checks -u boss:token -d '{"on":true}'
check "then the password is accepted" gets 200 /db/app/k -u root:secret
check "and the certificate" gets 200 /db/app/k --cert cert --key key
eventually "and the condition clears" 10 reports_no_inactive_users
stop 6
kill_own "${helpers[-1]}"
wait "${helpers[-1]}" 2>/dev/null
rm -r etcd excess mended

# ---- memory, which a sanitizer takes much more of, and progress ----
[ -z "$sanitized" ] || finish
start_etcd
check "etcd has many revisions" data many 9
save many
output=$(ulimit -d 16000 && said restore many node.5)
matches "they are restored in 16 MB" '20000 keys .* 20000 old revisions.*status 0$' "$output"
matches "with progress" 'SHA-256: 50%.*revisions: 50%.*keys: 50%.*keys: 100%' "$output"
check "of few lines" test "$(wc -l <<<"$output")" -lt 40
start 5
eventually "member 5 is ready" 10 ready 5
equals "each key has its last value" "20000 2" "$(at 5 get '' --prefix --print-value-only | uniq -c | xargs)"
finish
