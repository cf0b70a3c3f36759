#!/usr/bin/env bash
# A branch page of the store that refers to another valid page hides keys (CATALOGUE A12). The
# member must not report them as missing, and a snapshot repairs it. The only voter is salvaged.
. "$(dirname "$0")/../lib.sh"
begin 15

# corrupt N: the store of that stopped member.
corrupt() {
    check "member $1 gets a wrong page number" \
        "$build/tests/e2e/tools/corrupt_store" branches "$dir/node.$1/kv/data.mdb"
}

# expect_report N
expect_report() {
    eventually "member $1 listens" 20 look "$1" /livez
    answers GET "$1" /readyz 503
    matches "/readyz names the reason" 'quarantined: a page is corrupt$' "$body"
}

start 1
eventually "member 1 is ready" 10 ready 1
stop 1
check "the log no longer begins with its first entry" "$raftd" recover -force-new-cluster "$dir/node.1"
start 1
eventually "member 1 is ready" 10 ready 1
[ "$(od -An -tx4 -j16 -N4 "$dir/node.1/kv/data.mdb")" = ' beefc0de' ] || skip "pages are checked only with LMDB 0.9"
equals "keys are written" 2000 "$(put_many 1 key 1 2000)"
stop 1

lacks "recover accepts the intact store" WARNING "$raftd" recover "$dir/node.1"
corrupt 1
matches "recover warns" 'WARNING: The store has a corrupt page' "$("$raftd" recover "$dir/node.1")"
start 1
expect_report 1
answers GET 1 /db/key-1 503
answers PUT 1 /db/key-1 503 -H 'If-None-Match: *' -d new
matches "raftctl status shows the corruption" 'a page is corrupt' \
    "$("$build/raftctl" -servers "localhost:$(port 1)" status 2>&1)"
stop 1
matches "a salvage finds the hidden keys" 'Salvaged 2000 of 2000 keys' "$("$raftd" recover -salvage "$dir/node.1")"

start 1
eventually "the salvaged member is ready" 10 ready 1
start 2 -join "localhost:$(port 1)"
eventually "a second voter joins" 20 has_voters "$(port 1)" 2
eventually "and has the keys" 10 test_value 2 key-2000 key-2000
stop 2
stop 1
corrupt 1
start 1
expect_report 1
answers GET 1 '/db/key-1?stale' 503
start 2
eventually "a snapshot repairs the store" 40 ready 1
check "the hidden key is back" test_value 1 key-1 key-1
stop 1
check "all pages are valid" "$raftd" verify "$dir/node.1"
finish
