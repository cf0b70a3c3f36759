#!/usr/bin/env bash
# The proofs of an archive, as in raftd-recovery(7): the archiver and backup -verify find each kind
# of difference and corruption, and raise no alarm for a healthy archive.
. "$(dirname "$0")/../etcd/lib.sh"
need_programs jq
begin 15
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
. "$top/tests/e2e/operations/lib.sh"
RAFTCTL_SERVERS=$(at 1)
archive=$dir/new/archive

# forge DIRECTORY REGEX REPLACEMENT: edits the changes, and corrects the checksums.
forge() {
    python3 - "$@" <<'END'
import ctypes, glob, re, sys
xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits_withSeed
xxh3.restype, xxh3.argtypes = ctypes.c_uint64, (ctypes.c_char_p, ctypes.c_size_t, ctypes.c_uint64)
edits = 0
for path in glob.glob(sys.argv[1] + "/*.jsonl"):
    done, since, seed = b"", b"", 0
    for line in open(path, "rb").readlines():
        if line.startswith(b'{"key"'):
            line, count = re.subn(sys.argv[2].encode(), sys.argv[3].encode(), line)
            since, edits = since + line, edits + count
        else:
            since += line[:-19]
            seed = xxh3(since, len(since), seed)
            done, since = done + since + b'%016x"}\n' % seed, b""
    open(path, "wb").write(done)
sys.exit(edits == 0)
END
}

nth_base() { # DIRECTORY N, or $ for the last
    find "$1" -name '*.dump' | sort | sed -n "$2p"
}

revision_of() { # BASE
    sed -E 's/.*-r0*([0-9]+)-r[0-9]+-[^-]*-k[0-9]+.dump/\1/' <<<"$1"
}

has_proven_base() { # N: it must be the newest one
    has_bases "$1" && [ "$(gauge proven_revision)" = "$(revision_of "$(nth_base "$archive" "$1")")" ]
}

has_checked_base() { # N: it must be the newest one, and the first of its period
    has_bases "$1" && archiver_said "base of revision $(revision_of "$(nth_base "$archive" "$1")") is intact"
}

gauge_is() { # NAME VALUE
    [ "$(gauge "$1")" = "$2" ]
}

gauge_exceeds() { # NAME VALUE
    [ "$(gauge "$1")" -gt "$2" ] 2>/dev/null
}

# start_for_base [OPTION...]: an archiver takes a base at once if it has missed a change of users.
users=0
start_for_base() {
    ctl user add "user$((++users))" read:app/ >/dev/null 2>&1
    stop 1
    start 1
    eventually "the member has forgotten that change" 10 ready 1
    start_archiver "$@"
}

stop_when_archived() {
    eventually "the changes are archived" 10 has_archived "$(applied_of 1)"
    end_archiver TERM
}

results() { # [OPTION...]
    ctl backup -archive "$archive" -verify -json "$@" | jq -r .result | xargs
}

gives 64 'only with -archive' backup -verify
gives 64 'does not take -verify' backup -archive . -verify some.dump
gives 1 'is not an archive' backup -archive . -verify

# ---- a healthy archive ----

start 1
eventually "a member is ready" 10 ready 1
ctl put old 1
ctl put doomed 1
for id in 5 6 7; do gateway lease/grant "{\"ID\":$id,\"TTL\":3600}"; done
gateway kv/put '{"key":"ZWFybHk=","value":"MQ==","lease":5}'
gateway kv/put '{"key":"cmV1c2Vk","value":"MQ==","lease":7}'
mask=$(umask)
umask 077
start_archiver
umask "$mask"
eventually "the first base is checked" 10 has_checked_base 1
ctl put checked 1
eventually "the metrics are written again" 10 gauge_is newest_revision "$(applied_of 1)"
equals "a check is no proof" "0 0" "$(gauge proven_revision) $(gauge proof_timestamp_seconds)"
eventually "status agrees" 10 says 'archive: reaches .*; no proof yet' status
equals "other users can reach archive.prom" "755 755 644" "$(stat -c %a new "$archive" "$archive/archive.prom" | xargs)"
prints_nothing "and no other file" while_paused find "$archive" -type f ! -name 'archive.prom*' -perm /077
equals "one base is only intact" intact "$(results)"

gateway lease/revoke '{"ID":7}'
for id in 7 8 9; do gateway lease/grant "{\"ID\":$id,\"TTL\":7200}"; done
gateway kv/put '{"key":"cmV1c2Vk","value":"Mg==","lease":7}'
gateway kv/put '{"key":"bGVhc2Vk","value":"MQ==","lease":8}'
ctl put colour blue
ctl put colour green -ttl 3600.5s
ctl put $'odd\e key' secret
ctl del doomed
gateway lease/keepalive '{"ID":5}'
gateway lease/keepalive '{"ID":8}'
stop_when_archived
start_for_base
eventually "the second base is proven, despite renewed, reused and unused leases" 10 has_proven_base 2
check "the archiver says so" archiver_said 'proved the base of revision'
ctl put tail 1
stop_when_archived
gives 0 $'^RESULT .*CLUSTER\nproven +20[^\n]*\nintact +20[^\n]*$' backup -archive "$archive" -verify
PATH=${raftctl%/*}:$PATH type_example archive-verify "s|/var/lib/raftd-archive|'$archive'|"
matches "the manual's command lists the periods" proven "$typed"
equals "the proven period ends at that base" "$(gauge proven_revision)" \
    "$(ctl backup -archive "$archive" -verify -json | jq 'select(.result == "proven").last_revision')"
if may_mount; then
    small_disk read-only 8
    cp "$archive"/* read-only
    mount -o remount,ro read-only
    gives 0 proven backup -archive read-only -verify
else
    skip_part "a read-only archive"
fi

# ---- differences, in files whose checksums are right ----

copy() {
    rm -rf copy && cp -r "$archive" copy
}

while IFS='|' read -r old new expected; do
    copy
    check "$old is replaced" forge copy "$old" "$new"
    gives 1 "differs from its base in .*: the $expected.*disproved +20.*1 disproved base" backup -archive copy -verify
done <<'END'
"secret"|"public"|key odd%1B%20key has another value
("colour","etag":)\d+(.*"created":)(\d+)|\g<1>\3\2\3|key colour has another revision
("colour".*"created":)\d+|\g<1>1|key colour has another creation revision
"version":2|"version":3|key colour has another version
3600500|3600000|key colour has another TTL
"lease":8|"lease":7|key leased has another lease
"key":"doomed"|"key":"absent"|key doomed should not exist
"key":"colour"|"key":"dolour"|key colour is missing
"lease_ttl":7200|"lease_ttl":60|lease 7 has another TTL
"lease_ttl":7200|"lease_ttl":7200,"lease_owner":"eve"|lease 7 has another owner
("lease":8),"lease_etag":\d+,"lease_ttl":\d+|\1|lease 8 lacks its TTL
("lease":7),"lease_etag":\d+,"lease_ttl":\d+|\1|lease 7 lacks its TTL
END

# ---- corrupt and missing files ----

first=copy/$(basename "$(nth_base "$archive" 1)")
second=copy/$(basename "$(nth_base "$archive" 2)")
middle=copy/$(cd "$archive" && grep -l '"key":"doomed"' -- *.jsonl)
last=copy/$(cd "$archive" && grep -l '"key":"tail"' -- *.jsonl)
open=copy/$(cd "$archive" && ls -- *-open.jsonl)

finds() { # EXTENDED-REGEX COMMAND...
    copy
    check "a copy is changed by ${*:2:3}" "${@:2}"
    gives 1 "$1.*verification has failed" backup -archive copy -verify
}
finds "${first#copy/}" truncate -s 0 "$first"
finds "${second#copy/}" truncate -s 0 "$second"
finds "${second#copy/}" truncate -s -1 "$second"
greps_nothing "a local base need not be fetched again" 'fetch it' <<<"$said"
finds 'checksum|hash' flip_bit "$first" $(($(stat -c %s "$first") - 3))
finds 'number of keys does not match' mv "$first" "${first%-k*}-k99.dump"
finds "set $first.corrupt aside" mv "$first" "$first.corrupt"
finds 'header does not match' cp "$first" "$second"
finds 'is truncated' truncate -s 0 "$middle"
finds 'is truncated' truncate -s -1 "$last"
finds 'is truncated' truncate -s 0 "$open"
finds 'checksum does not match' sed -i 's/"tail"/"tale"/' "$last"
finds 'continues after its last checkpoint' truncate -s +1 "$last"
finds 'not a valid change' forge copy '"tail","etag"' '"tail","gate"'
finds 'is missing before .*dump' rm "$middle"
finds 'is missing before .*open.jsonl' rm "$last"
finds 'is missing before .*jsonl' rm "$first" "$second"
copy
printf '{"key":"torn\n{"ke' >>"$open"
gives 0 proven backup -archive copy -verify
cp "$middle" "copy/2020${middle#copy/????}"
gives 0 'warning: the series of copy/2020.* has no base' backup -archive copy -verify

# ---- a base that is ahead of the watch, with a lease that ends before the watch reports it ----

# add_base: gives the stopped archive a base of the present revision.
add_base() {
    local taken series=${first#copy/}
    rm -rf other
    archive=other start_archiver
    archive=other eventually "another archiver takes a base" 10 has_bases 1
    end_archiver TERM
    taken=$(basename other/*.dump)
    mv "other/$taken" "$archive/${series%%-*}-${taken#*-}"
}
gateway lease/grant '{"ID":10,"TTL":3600}'
gateway kv/put '{"key":"YnJpZWY=","value":"MQ==","lease":10}'
add_base
gateway lease/revoke '{"ID":10}'
stop 1 # so that the watch reads the history
start 1
eventually "the member is ready again" 10 ready 1
equals "the base is not proven without the changes" "proven intact intact" "$(results)"
gives 0 intact backup -archive "$archive" -verify
: >node.archiver.log
start_archiver
eventually "the archiver proves it once the changes have arrived" 10 has_proven_base 3
greps_nothing "without an alarm, or giving up the comparison" -E 'disproved|is intact' node.archiver.log
gives 0 'proven.*lack the TTL of 1 lease .*is normal' backup -archive "$archive" -verify

# The watch has reported the key, but not yet the end of its lease.
gateway lease/grant '{"ID":12,"TTL":3600}'
gateway kv/put '{"key":"YnJpZWY=","value":"MQ==","lease":12}'
stop_when_archived
forge "$archive" '("lease":12),"lease_etag":\d+,"lease_ttl":\d+' '\1'
add_base
gateway lease/revoke '{"ID":12}'
stop 1
: >node.archiver.log
RAFTCTL_TIMEOUT=2s start_archiver
eventually "a proof that misses a lease waits for the cluster" 10 archiver_said "needs the cluster's revision"
start 1
eventually "and succeeds when the lease's end has arrived" 20 has_proven_base 4
greps_nothing "without an alarm" disproved node.archiver.log

# ---- a disproof ----

gateway lease/grant '{"ID":11,"TTL":3600}'
gateway kv/put '{"key":"bG9uZw==","value":"MQ==","lease":11}'
stop_when_archived
forge "$archive" '("lease":11),"lease_etag":\d+,"lease_ttl":\d+' '\1'
proven=$(gauge proven_revision)
start_for_base
eventually "the archiver finds a lease that the changes lack" 10 gauge_exceeds disproved_revision 0
disproved=$(revision_of "$(nth_base "$archive" 5)")
equals "the metrics name both bases" "$proven $disproved" "$(gauge proven_revision) $(gauge disproved_revision)"
check "the message names the lease" archiver_said 'error: .* is disproved.*the lease 11 lacks its TTL'
proof_time=$(gauge proof_timestamp_seconds)
end_archiver KILL
rm "$archive/archive.prom"
with_clock start_archiver
eventually "a restart keeps the disproof" 10 gauge_is disproved_revision "$disproved"
equals "and the last proof" "$proven $proof_time" "$(gauge proven_revision) $(gauge proof_timestamp_seconds)"
ctl put later 1
ctl user add later read:app/ >/dev/null 2>&1
with_clock restart_for_base
eventually "a later base is proven" 10 has_proven_base 6
equals "the disproof stays for an alert" "$disproved" "$(gauge disproved_revision)"
echo '500 0' >clock.new && mv clock.new clock
eventually "and ends after a while" 10 gauge_is disproved_revision 0
end_archiver TERM
rm clock
matches "-verify still shows its period" '^proven disproved proven' "$(results 2>/dev/null)"
gives 2 "warning: this backup may be wrong.* and $disproved are disproved" \
    backup -archive "$archive" -revision $((disproved - 1)) doubtful.dump
check "and no backup is written" test ! -e doubtful.dump
gives 0 'may be wrong.*saved' backup -archive "$archive" -revision $((disproved - 1)) doubtful.dump -force=unverified
for sound in "$proven" "$disproved" "$(applied_of 1)"; do
    lacks "revision $sound needs no disproved change" disproved \
        stderr_of ctl backup -archive "$archive" -revision "$sound" -keys-only sound.dump
done

# ---- a corrupt newest base ----

: >node.archiver.log
start_archiver
emptied=$(nth_base "$archive" 6)
: >"$emptied"
eventually "an emptied base is reported" 10 archiver_said "is disproved at revision $(revision_of "$emptied"),.*its base is corrupt"
check "and set aside" [ -e "$emptied.corrupt" ]
eventually "a new base is proven" 20 archiver_said 'proved the base'
eventually "which replaces it" 10 has_proven_base 6

# ---- a missing file ----

ctl put lost 1
stop_when_archived
rm "$(grep -l '"key":"lost"' "$archive"/*.jsonl)"
start_archiver
eventually "a missing file disproves the next base" 10 archiver_said 'is disproved.*a file of changes .* is missing'
end_archiver TERM

# ---- files that become corrupt between the proofs ----

archive=$dir/rotting
: >node.archiver.log
start_archiver
eventually "an archive has a base" 10 has_checked_base 1
ctl put rotten 1
ctl user add second read:app/ >/dev/null 2>&1
restart_for_base -keep 30d
eventually "and a second one" 10 has_proven_base 2
set_key tail 2
find_tail_file() {
    tail_file=$(grep -l '"key":"tail"' "$archive"/*-k*.jsonl 2>/dev/null)
}
eventually "a later file is closed" 10 find_tail_file
printf T | dd of="$tail_file" bs=1 seek="$(grep -bo -m 1 tail "$tail_file" | cut -d : -f 1)" conv=notrunc status=none
emptied=$(nth_base "$archive" 1)
: >"$emptied"
ctl put behind 1
eventually "a corrupt file after the newest base is a disproof" 20 gauge_exceeds disproved_revision 0
check "it is set aside" [ -e "$tail_file.corrupt" ]
check "and so is an emptied older base" [ -e "$emptied.corrupt" ]
eventually "a new base is taken" 10 gauge_is gaps 1
save newest
eventually "so the newest moment is recoverable again" 10 rebuilds newest
eventually "its proof notes the gap" 20 archiver_said 'since the previous base is missing'
end_archiver TERM
gives 1 '2 corrupt files, [1-9] missing' backup -archive "$archive" -verify

previous=$(nth_base "$archive" 2)
flip_bit "$previous" $(($(stat -c %s "$previous") - 3))
: >node.archiver.log
start_for_base
eventually "a corrupt previous base is found" 20 archiver_said 'its base is corrupt'
check "and the log blames it, not the new one" archiver_said "disproved at revision $(revision_of "$previous"),"
end_archiver TERM

# ---- a proof that hangs, and one that lacks space ----

archive=$dir/short
: >node.archiver.log
start_archiver -keep 1s
eventually "a new archive is checked" 10 has_checked_base 1
end_archiver TERM
mkdir temporary
pipe=$archive/20200101T000000Z-c1-r0000000000000001-open.jsonl
mkfifo "$pipe" # only a proof opens the files of an earlier series
TMPDIR=$dir/temporary start_for_base -keep 1s
find_proof() {
    local child
    for child in $(<"/proc/$archiver/task/$archiver/children"); do
        [ "$(cut -d ' ' -f 19 "/proc/$child/stat" 2>/dev/null)" = 19 ] && prover=$child && return
    done
    return 1
}
if (($(nice) < 19)); then
    eventually "a proof runs at the lowest priority" 10 find_proof
else
    skip_part "the priority of a proof"
fi
eventually "the base is there" 10 has_bases 2
ctl put meanwhile 1
eventually "the changes do not wait for the proof" 10 gauge_exceeds newest_revision $(($(applied_of 1) - 1))
eventually "the time of -keep passes" 10 gauge_exceeds newest_timestamp_seconds $((EPOCHSECONDS + 2))
check "the previous base is kept for the proof" has_bases 2
end_archiver KILL
[ -z "${prover:-}" ] || eventually "the proof ends with the archiver" 5 is_gone "$prover"
rm "$pipe"
: >node.archiver.log
if may_mount; then
    small_disk temporary 1
    head -c 1M /dev/zero >temporary/filler
else
    skip_part "a full disk for temporary files"
fi
TMPDIR=$dir/temporary start_archiver -keep 1s
if may_mount; then
    eventually "a proof waits for space" 10 archiver_said 'cannot prove .*too little space'
    equals "which is no disproof" 0 "$(gauge disproved_revision)"
    rm temporary/filler
fi
eventually "the proof is resumed" 20 archiver_said 'proved the base'
eventually "then the previous base expires" 10 has_proven_base 1
prints_nothing "no temporary file remains" ls temporary
end_archiver TERM

# ---- days ----

with_clock start_archiver
echo "1 $((2 * 86400))" >clock.new && mv clock.new clock
eventually "the proof is repeated without a new base" 10 gauge_exceeds proof_timestamp_seconds $((EPOCHSECONDS + 86400))
end_archiver TERM
rm clock

# ---- a restore, and another cluster ----

save all
cluster=$(cluster_id 1)
: >node.archiver.log
start_archiver
ctl restore all.dump -yes >/dev/null
eventually "the base after a restore is checked" 20 has_checked_base 2
check "the cluster's last proof remains" gauge_exceeds proven_revision 0
lose_disk 1
start 1
eventually "the base of a new cluster is checked" 20 has_checked_base 3
eventually "which has no proof yet" 10 gauge_is proven_revision 0
greps_nothing "neither raises an alarm" disproved node.archiver.log
gives 0 'gap: the watch could not resume.*gap: the cluster was replaced' backup -archive "$archive" -verify
equals "-cluster selects the periods" "intact intact" "$(results -cluster "$cluster")"
end_archiver TERM
finish
