#!/usr/bin/env bash
# Reads of the past in a cluster of release 0.2.0 and this one, which has no history yet.
. "$(dirname "$0")/lib.sh"
has_release 0.2.0 || skip "the history of git has no release 0.2.0 here"
begin 34
build_release 0.2.0
old=$build/released/0.2.0/raftd new=$raftd

run "$old" 1
run "$new" 2 -join "localhost:$(port 1)"
eventually "the new member leads" 30 lead 2
answers PUT 2 /db/a 201 -L -d 1
first=$(etag)
answers POST 2 /v3/lease/grant 200 -d '{"TTL":60}'
answers PUT 2 /db/b 201 -L -d 1
present=$(etag)

# ---- etcd's API ----

answers POST 2 /v3/kv/compaction 200 -d "{\"revision\":$present}"
answers POST 2 /v3/kv/compaction 200 -d "{\"revision\":$present}" # so the first has had no effect
for keys in '"key":"YQ=="' '"key":"YQ==","range_end":"Yg=="'; do
    answers POST 2 /v3/kv/range 200 -d "{$keys,\"revision\":$present}"
    http POST 2 /v3/kv/range -d "{$keys,\"revision\":$first}"
    matches "an older revision is compacted" 'has been compacted' "$body"
done
http POST 2 /v3/maintenance/hashkv -d "{\"revision\":$first}"
matches "also for HashKV" 'has been compacted' "$body"
answers POST 1 /v3/maintenance/hashkv 200 -d '{}'
hash=$(number hash)
answers POST 2 /v3/maintenance/hashkv 200 -d '{}'
equals "both releases have the same hash" "$hash" "$(number hash)"

# The bounds of a range may be longer than the keys that this format has.
stem=$(printf 'k%.0s' {1..480})
answers PUT 2 "/db/$stem" 201 -L -d 1
answers PUT 2 /db/l 201 -L -d 1
bounds="\"key\":\"$(printf %s "$stem$stem" | base64 -w0)\",\"range_end\":\"$(printf %s "l$stem$stem" | base64 -w0)\""
answers POST 2 /v3/kv/deleterange 200 -d "{$bounds}"
answers GET 1 "/db/$stem" 200
answers GET 1 /db/l 404

# ---- raftctl ----

# raftctl_at N WORD...: prints the message of raftctl, and its exit status.
raftctl_at() {
    "$build/raftctl" -servers "localhost:$(port "$1")" -timeout "$patience" "${@:2}" 2>&1
    echo "status $?"
}
for words in "get a -at $first" "get none -at $first" "ls -at $first" 'history a' "undo $first -yes"; do
    # shellcheck disable=SC2086 # a list of words
    matches "the old member is no use for $words" '^raftctl: [^ ]* keeps no history.*status 2$' "$(raftctl_at 1 $words)"
    # shellcheck disable=SC2086 # a list of words
    matches "and the new one waits for it" '^raftctl: .*format 5.*status 3$' "$(raftctl_at 2 $words)"
done
for n in 1 2; do
    answers PUT 2 /db/gone/a 201 -L -d 1
    matches "without a history member $n gets no advice to undo" $'\nDeleted 1 key\\.\nstatus 0$' \
        "$(raftctl_at $n del -prefix gone/ -yes)"
done
finish
