#!/usr/bin/env bash
# An entry that a member cannot apply is named, and raftd recover -before makes a cluster without
# it. operations/disaster.sh types the manual's recipe for three members.
. "$(dirname "$0")/../lib.sh"
begin 11
[ -z "$sanitized" ] || skip "the runtime of a sanitizer must be loaded first"
bad_key=$build/tests/e2e/tools/bad_key.so
RAFTCTL_SERVERS=localhost:$(port 1)
export RAFTCTL_SERVERS RAFTCTL_TIMEOUT=${patience}s

recover() {
    BAD_KEY=bad LD_PRELOAD=$bad_key "$raftd" recover "$@" "$dir/node.1" >"$dir/recover.out" 2>&1
}

etcd() { # PATH REQUEST
    answers POST 1 "/v3/$1" 200 -d "$2"
}

# ---- an error of LMDB ----

start 1
eventually "the member is ready" 10 ready 1
answers PUT 1 /db/early 201 -d 1
stop 1
cp -a "$dir/node.1/kv" "$dir/early.kv"
start 1
eventually "it is ready again" 10 ready 1
answers PUT 1 /db/before 201 -d 2
answers PUT 1 /db/bad 201 -d 3
failed=$(etag)
answers PUT 1 /db/line%0Aend%FF 201 --data-binary $'\xff\n'
answers PUT 1 '/db/timed?ttl=1h' 201 -d 4
answers PUT 1 /db/timed 204 -d 5 -H 'If-Match: *'
post_lines 1 /db/ '{"key":"bulk/1","value":"6"}' '{"key":"bulk/2","value":"7","ttl":3600}'
answers DELETE 1 /db/early 204
etcd lease/grant '{"ID":7,"TTL":3600}'
etcd kv/put '{"key":"bG9jaw==","value":"eA==","lease":7}' # lock
# If "a" is absent, then set "then", else "else".
etcd kv/txn '{"compare":[{"key":"YQ==","target":"VERSION","version":0}],
    "success":[{"request_put":{"key":"dGhlbg==","value":"OA=="}}],
    "failure":[{"request_put":{"key":"ZWxzZQ==","value":"OQ=="}}]}'
kill9 1
rm -r "$dir/node.1/kv" && mv "$dir/early.kv" "$dir/node.1/kv" # as after a power failure

BAD_KEY=bad LD_PRELOAD=$bad_key start 1
eventually "the member ends at that entry" 10 ended 1
equals "with status 1" 1 "$exit_status"
matches "it names the entry, LMDB's error and the recipe" "entry $failed .*MDB_CURSOR_FULL.*raftd recover -before $failed" \
    "$(<"$dir/node.1.log")"

recover -before "$failed"
equals "-before alone is a usage error" 64 $?
recover -force-new-cluster -before soon
equals "and so is a word for the entry" 64 $?
for wrong in 1 $((failed + 1000)); do
    recover -force-new-cluster -before $wrong
    equals "entry $wrong is refused" 1 $?
    matches "with those that it takes" 'unapplied entries, [0-9]+ to [0-9]+' "$(<"$dir/recover.out")"
done
check "and nothing was changed" [ ! -e "$(echo "$dir"/node.1/recover-*)" ]
recover -force-new-cluster
equals "without -before recover fails, too" 1 $?
matches "and names the entry" "entry $failed .*MDB_CURSOR_FULL.*-before $failed" "$(<"$dir/recover.out")"

recover -force-new-cluster -before "$failed"
equals "with it there is a new cluster" 0 $?
said=$(<"$dir/recover.out")
matches "a deletion is reported" 'entry [0-9]+ deletes key="early"' "$said"
matches "and a key with a lease" 'entry [0-9]+ sets, with a lease, key="lock"' "$said"
matches "and the conditions" 'set 6 keys, 2 of them under a condition' "$said"
later=$(sed -n 's/^ *raftctl import //p' <<<"$said")
matches "the failed write is in a file of its own" '^\{"key":"bad","etag":[0-9]+,"value":"3"\}$' \
    "$(<"${later%/*}/failed.jsonl")"
BAD_KEY=bad LD_PRELOAD=$bad_key start 1
eventually "the member is ready" 10 ready 1
equals "with all that came before" "before early" "$("$build/raftctl" ls | xargs)"
check "the later keys are imported" "$build/raftctl" import "$later"
equals "all of them" 7 "$("$build/raftctl" ls | wc -l)"
check "with any bytes" test_value 1 line%0Aend%FF $'\xff'
check "the last value of each" test_value 1 timed 5
check "and the branch of success" test_value 1 'then' 8
answers PATCH 1 /db/bulk/2 204
stop 1

# ---- a crash, after which the store counts as corrupt ----

: >"$dir/node.1.log"
BAD_KEY=bad BAD_KEY_SIGNAL=$(kill -l SEGV) LD_PRELOAD=$bad_key start 1
eventually "the member is ready" 10 ready 1
answers PUT 1 /db/kept 201 -d 1
http PUT 1 /db/bad -d 2
eventually "it crashes at the bad key" 10 ended 1
failed=$(grep -oP 'raftd recover -before \K[0-9]+' "$dir/node.1.log")
matches "and names the entry" '^[0-9]+$' "$failed"
start 1
eventually "the next start sets the store aside" 10 [ -d "$dir/node.1/kv.damaged" ]
kill9 1
recover -force-new-cluster -before "$failed"
equals "recover takes it back" 0 $?
start 1
eventually "the member is ready" 10 ready 1
check "with the oldest key" test_value 1 early 1
check "and the newest" test_value 1 kept 1
check "its store is not in doubt" [ ! -e "$dir/node.1/kv.doubt" ]
finish
