#!/usr/bin/env bash
# raftd preflight beside a real etcd that is running, and holds its ports and file locks.
. "$(dirname "$0")/../servers.sh"
need_programs etcd etcdctl
begin 20
use_memory
cd "$dir" || exit 1
export TMPDIR=$dir
quick=(--heartbeat-interval=10 --election-timeout=100)

save() { eventually "etcd saves a snapshot" 20 at "$1" snapshot save etcd.db; } # N
files() { find m1 -type f -exec cksum {} + && find m1 -printf '%p %T@\n'; }
repeat() { head -c "$2" /dev/zero | tr '\0' "$1"; } # CHARACTER COUNT

# preflight STATUS N FLAG...: checks etcd.db with the flags of server N.
preflight() {
    local status=0
    set_flags "$2"
    "$raftd" preflight "${snapshot:-etcd.db}" "${flags[@]}" "${@:3}" >report 2>&1 || status=$?
    equals "the exit status is $1" "$1" $status
}

finds() { matches "it finds \"$1\"" "$1" "$(grep -E -- "$1" report || cat report)"; }
refuses() { equals "it has $1 refusals" "$1" "$(grep -c ^refused: report)"; }

# ---- a takeover that works ----

real_etcd 1 "$(listing_of 1)" "${quick[@]}"
eventually "etcd accepts a write" 20 at 1 put a b
for n in 1 2 3 4 5 6; do noise 1000000 "$n" | at 1 put "large$n" >/dev/null; done
check "etcd grants a lease" at 1 lease grant 3600
save 1
kill -STOP "${pids[1]}" # it keeps its ports and locks, but changes no file
before=$(files)
ETCD_SNAPSHOT_COUNT=5 ETCD_UNHEARD_OF=1 RAFTD_COLOUR=a \
    preflight 0 1 --quota-backend-bytes=$((16 << 20)) --max-request-bytes=500000
equals "etcd's directory is unchanged" "$before" "$(files)"
kill -CONT "${pids[1]}"
finds '^ignored: flags without effect: snapshot-count$'
finds '^ignored: unknown settings: ETCD_UNHEARD_OF$'
finds '^ignored: variables that are no options of raftd: .*RAFTD_COLOUR'
finds '^different: member/snap/db is no longer updated'
finds '^note: .*pause of roughly [0-9]+ s'
finds '^different: the TTL of 1 lease restarts'
finds '^different: a value has 1000000 bytes'
finds '^different: the quota is 60 MiB, of which the data uses up to 6 MiB'
finds '^note: the member that imports needs up to [0-9]+ MiB.* snapshot for other members 0,'
finds '^A takeover would work'

printf '%s\n' "name: m1" "data-dir: m1" "listen-client-urls: $(url 1)" "listen-peer-urls: $(peer 1)" >etcd.yml
matches "the manual's commands work" 'A takeover would work' \
    "$(PATH=${raftd%/*}:$PATH ETCDCTL_ENDPOINTS=$(url 1) bash -ec "$(example 'Checking a takeover in advance')" 2>&1)"

# ---- JWTs ----

for options in pub-key=a.pub,sign-method=RS256 sign-method=ES256,priv-key=,pub-key=priv-key.pub; do
    preflight 1 1 --auth-token=jwt,$options
    finds '^refused: --auth-token has a pub-key but no priv-key'
    refuses 1
done
for options in pub-key=a.pub,priv-key=a.key,sign-method=RS256 priv-key=a.key,sign-method=HS256; do
    preflight 0 1 --auth-token=jwt,$options
    finds '^different: login tokens are not JWTs'
done
preflight 0 1 --auth-token=simple,pub-key=a.pub

# ---- all errors in the flags, in one run ----

use_peer_tls
preflight 1 1 --proxy=on --peer-crl-file=no-crl --enable-v2v3=a --no-such-flag value --auto-compaction-retention=soon \
    --listen-client-urls="https://127.0.0.1:$(port 1),unix://socket:0" --cert-file=missing.pem --key-file=missing.key \
    --advertise-client-urls="https://127.0.0.1:$(port 1)" --heartbeat-interval=900
for text in --proxy no-crl --enable-v2v3 --no-such-flag soon unix://socket missing.pem -heartbeat; do
    finds "^refused: .*$text"
done
refuses 8
finds '^note: .* MiB free, which is enough'
preflight 1 1 --listen-peer-urls=unix://peer:0 --initial-advertise-peer-urls=unix://peer:0
finds '^note: the peer certificate cannot be checked'
refuses 1
preflight 0 1 --peer-cert-allowed-cn=other
finds '^different: peers would reject .*not allowed'
peer_scheme=http peer_tls=()

printf '%s\n' "client-transport-security: {crl: a, auto-tls: true}" "proxy: 'on'" "debug: perhaps" >>etcd.yml
preflight 1 1 --config-file=etcd.yml
finds '^different: .*ineffective_protection: crl in line 5 '
finds '^refused: etcd.yml:7: debug must be'
refuses 2
preflight 1 1 --config-file=missing.yml
finds '^refused: cannot read --config-file'

# ---- the wrong files ----

preflight 1 2
finds "^refused: cannot read etcd's database m2/"
check "the missing directory is not created" test ! -e m2
preflight 1 1 --wal-dir=elsewhere
finds "^refused: etcd's WAL is missing"
preflight 1 1 --name=other
finds '^refused: --data-dir belongs to member "m1"'
cp etcd.db corrupt.db && flip_bit corrupt.db 3000000
for file in missing.db etcd.yml m1/member/snap/db corrupt.db; do
    snapshot=$file preflight 1 1
    finds "^refused: cannot (read|import) the snapshot $file"
done

# ---- the estimate of disk space suffices ----

preflight 0 1
needed=$(sed -En 's/.*imports needs up to ([0-9]+) MiB.*/\1/p' report)
if may_mount; then
    small_disk m3 256
    cp -a --sparse=never m1/member m3
    fallocate -l $(($(df -m --output=avail m3 | tail -n 1) - needed - 1))M m3/filler
    fallocate -l 2M m3/more
    preflight 1 1 --data-dir=m3
    finds "^refused: m3 has only [0-9]+ MiB free, and needs $needed MiB"
    rm m3/more
    preflight 0 1 --data-dir=m3
    as_etcd 3
    await 3
    check "raftd accepts a write with that much space" at 3 put c d
    kill9 3
    preflight 1 1 --data-dir=m3
    finds '^refused: raftd already has data'
else
    skip_part "a small disk needs a mount namespace"
fi

# ---- all problems in the data, in one run ----

for n in {7..17}; do noise 1000000 "$n" | at 1 put "large$n" >/dev/null; done
for key in a b; do at 1 put "$(repeat $key 5000)" v >/dev/null; done
check "etcd adds a role with a long name" at 1 role add "$(repeat r 300)"
at 1 role add short >/dev/null
check "and a permission for a long key" at 1 role grant-permission short read "$(repeat k 5000)"
check "and raises an alarm" curl -sf -o /dev/null "$(url 1)/v3/maintenance/alarm" \
    -d '{"action": "ACTIVATE", "memberID": 1, "alarm": "CORRUPT"}'
save 1
RAFTD_MAX_DB_SIZE=16M preflight 1 1
finds '^refused: the key a+\.\.\. has 5000 bytes'
finds '^refused: the key b+\.\.\. has 5000 bytes'
finds '^refused: member 1 has a CORRUPT alarm'
finds '^refused: the data needs up to 17 MiB, and writes are rejected at 15 MiB'
finds '^skipped: 0 users and 1 role'
finds '^skipped: 1 permission'
refuses 4
wipe 1

# ---- members ----

for n in 1 2; do real_etcd $n "$(listing_of 1 2)" "${quick[@]}" --initial-cluster-token=second; done
eventually "two members accept a write" 20 at 1 put a b
preflight 1 1
finds '^refused: the snapshot lacks member'
save 1
preflight 0 2
finds '^note: a member that receives the data needs up to [0-9]+ MiB'
preflight 0 2 --initial-advertise-peer-urls="$(peer 4)"
preflight 0 2 --initial-advertise-peer-urls=http://m2.invalid:2380
preflight 1 2 --{listen,initial-advertise}-peer-urls="$(peer 4)"
finds "^refused: etcd's cluster knows this member at 127.0.0.1:$(peer_port 2)"

rename() { # NAME
    kill9 2
    real_etcd 2 "${quick[@]}" --enable-v2 --name="$1"
    eventually "member 2 is renamed to $1" 20 at 2 put a b
    eventually "member 1 has applied that" 20 at 1 get a
    save 1
}
rename m1
preflight 1 1
finds "^refused: etcd's member .* is also named m1"
rename m/2
preflight 0 2 --name=m/2
check "a member gets two peer URLs" at 1 member update "$(id_of 1 2)" --peer-urls="$(peer 2),$(peer 4)"
save 1
preflight 0 1
check "a client writes a v2 key" curl -sf -o /dev/null -X PUT "$(url 2)/v2/keys/old" -d value=1
eventually "member 1 has logged it" 20 at 1 get a
preflight 1 1
finds "^refused: .* keys of etcd's v2 API"
refuses 1
wipe 1 2

# After a restore by etcd 3.4, a snapshot still lists the members of the old cluster.
check "etcdctl restores that snapshot" etcdctl snapshot restore etcd.db --data-dir=m1 --name=m1 "$(listing_of 1)" \
    --initial-advertise-peer-urls="$(peer 1)"
real_etcd 1 "${quick[@]}"
eventually "the restored member accepts a write" 20 at 1 put a b
save 1
preflight 0 1
eventually "a learner is added" 20 at 1 member add m2 --learner --peer-urls="$(peer 2)"
preflight 1 1
finds '^refused: the snapshot lacks member'
save 1
preflight 0 1
finds '^note: member .* has never started'
wipe 1
finish
