#!/usr/bin/env bash
# While the flush of the leader's store hangs, writes are decided, answered and read back from
# memory. The store comes to the same results afterwards: when the flush ends, after kill -9, and
# through raftd recover. A member whose flush hangs for long says so, and is not ready.
. "$(dirname "$0")/../lib.sh"
begin 18
need_shim tests/e2e/tools/iofault.so

start_shimmed() {
    : >"$dir/rules"
    LD_PRELOAD=$shim IOF_PATH=$dir/node.1/kv IOF_RULES=$dir/rules start 1
    eventually "the member is ready" 10 ready 1
}

is_stalled() {
    look 1 /status && [[ $body == *"stalled: a write to the store"* ]]
}

start_shimmed
for end in flush restart recover; do
    answers PUT 1 /db/$end/stored 201 -d 1
    stored=$(etag)
    answers PUT 1 /db/$end/deleted 201 -d 1

    # A read of the history makes the store commit, and waits for that.
    answers GET 1 "/history/?prefix=$end/" 200
    committed=$body
    echo 'sync:*:delay600000' >"$dir/rules"
    answers PUT 1 /db/$end-hangs 201 -d 1
    answers GET 1 /history/ 000 -m 1

    answers PUT 1 /db/$end/new 201 -d 1 -H 'If-None-Match: *'
    new=$(etag)
    check "the write is read back" test_value 1 $end/new 1
    answers PUT 1 /db/$end/new 412 -d 2 -H 'If-None-Match: *'
    answers DELETE 1 /db/$end/deleted 204
    answers GET 1 /db/$end/deleted 404
    answers DELETE 1 /db/$end/deleted 404
    lines=("{\"key\":\"$end/new\",\"etag\":$new,\"value\":\"3\",\"ttl\":3600}"
        "{\"key\":\"$end/stored\",\"etag\":$stored,\"value\":\"3\"}")
    post_lines 1 /txn "${lines[@]}"
    equals "a transaction sees the keys of memory and of the store" 200 "$status"
    revision=$(number revision)
    expected="{\"key\":\"$end/new\",\"etag\":$revision,\"ttl\":3600,\"value\":\"3\"}
{\"key\":\"$end/stored\",\"etag\":$revision,\"value\":\"3\"}"
    post_lines 1 /txn "${lines[@]}"
    equals "its repetition fails" "412 $expected" "$status $body"
    answers PATCH 1 /db/$end/new 204
    equals "a listing sees the keys of memory and of the store" "$expected" "$(listing 1 $end/)"
    http GET 1 "/history/?prefix=$end/&stale"
    equals "the store has committed none of this" "$committed" "$body"

    if [ $end = flush ]; then
        eventually "the member notices the stall" 30 is_stalled
        answers GET 1 /readyz 503
        : >"$dir/rules"
        eventually "the member is ready again" 30 ready 1
    else
        kill9 1
        [ $end = restart ] || matches "recover finds entries that the store lacks" 'Entr(y|ies) [0-9]+ .*only member' \
            "$("$raftd" recover -force-new-cluster "$dir/node.1")"
        start_shimmed
    fi
    equals "after the $end the store has what was answered" "$expected" "$(listing 1 $end/)"
done
stop 1
check "the directory is sound" "$raftd" verify "$dir/node.1"
finish
