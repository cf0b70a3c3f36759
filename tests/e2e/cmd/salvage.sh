#!/usr/bin/env bash
# The only voter with a corrupt store refuses key requests and changes nothing (CATALOGUE A12). The
# test follows its advice: raftd recover -salvage keeps what verifies and reports the rest.
. "$(dirname "$0")/../lib.sh"
begin 11
small_address_space
use_memory
corrupt_store=$build/tests/e2e/tools/corrupt_store
advice='stop raftd and run raftd recover -salvage DATADIR'
data=$dir/node.1

recover() {
    output=$("$raftd" recover "$@" 2>&1)
}

is_quarantined() {
    reports_condition 1 store_quarantined
}

# refuses METHOD PATH [OPTION...]: either the scrub or the applier has found the corruption.
refuses() {
    answers "$1" 1 "$2" 503 "${@:3}"
    matches "with the cause and the next step" "quarantined .(a record is corrupt|entry [0-9]+ cannot be applied).*$advice" "$body"
}

# ---- a log that goes back to its first entry loses nothing ----

start 1
eventually "member 1 is ready" 10 ready 1
stop 1
cp -a "$data/log" "$dir/earlier-log"
start 1
eventually "member 1 is ready again" 10 ready 1
equals "keys are written" 200 "$(put_many 1 key 1 200)"
stop 1

cp -a "$data" "$dir/copy"
recover -salvage -before 5 "$dir/copy"
matches "an entry that was applied is not discarded" 'has applied all of its entries' "$output"
truncate -s $((2 * $(getconf PAGESIZE))) "$dir/copy/kv/data.mdb"
check "a store that crashes its reader is salvaged" recover -salvage "$dir/copy"
matches "from the log" ' 200 keys' "$("$raftd" verify "$dir/copy")"
rm -r "$dir/copy"
cp -a "$data" "$dir/copy"
cp -a "$dir/earlier-log/." "$dir/copy/log"
recover -salvage "$dir/copy"
matches "a log that has lost entries does not replace the store" 'the store is ahead of the log' "$output"

check "a record is corrupted" "$corrupt_store" bit "$data/kv" key-7 150
start 1
eventually "the scrub finds it" 20 is_quarantined
stop 1
mkdir "$dir/etcd"
ln -s "$data" "$dir/etcd/raftd-data"
matches "verify accepts etcd's --data-dir" 'kv: it is quarantined' "$("$raftd" verify "$dir/etcd")"
check "and so does the salvage" recover -salvage "$dir/etcd"
matches "which rebuilds the store from the log" 'No key, lease or user was lost' "$output"
start 1
eventually "the member serves the key again" 10 test_value 1 key-7 key-7

# ---- the new cluster's log does not ----

answers POST 1 /v3/lease/grant 200 -d '{"ID":7,"TTL":600}'
answers POST 1 /v3/kv/put 200 -d '{"key":"bGVhc2Vk","lease":7}'
answers PUT 1 /db/odd%0A%1Bkey 201 -d odd
answers GET 1 /db/key-7 200
revision=$(etag)
stop 1
cp -a "$data/kv" "$dir/earlier-kv"
start 1
eventually "member 1 is ready" 10 ready 1
# In one entry, so that the number of keys does not depend on when the corruption is found.
answers POST 1 /txn 200 --data-binary $'{"key":"only-in-log","value":"acknowledged"}\n{"key":"key-8","delete":true}'
answers PUT 1 /db/key-7 204 -H "If-Match: \"$revision\"" -d swapped
kill9 1
rm -r "$data/kv"
cp -a "$dir/earlier-kv" "$data/kv" # as after a power failure
for key in key-7 $'odd\n\ekey'; do
    check "a record is corrupted" "$corrupt_store" bit "$data/kv" "$key" 150
done

start 1
eventually "the corruption is found" 20 is_quarantined
stop 1
original=$(cksum <"$data/kv/data.mdb")
start 1
eventually "the member listens again" 20 look 1 /livez
matches "the log has the next step" "ERROR.*$advice" "$(cat "$dir/node.1.log")"
matches "so has raftctl status" "$advice" "$("$build/raftctl" -servers "localhost:$(port 1)" status 2>&1 | tr -s '\n ' ' ')"
for path in /db/key-1 '/db/key-1?stale' /db/missing '/db/?prefix=key' '/db/?watch' /history /backup '/backup?stale'; do
    refuses GET "$path"
done
refuses PUT /db/key-7 -H 'If-None-Match: *' -d new
refuses DELETE /db/key-1
refuses POST /txn -d '{"key":"a","value":"b"}'
refuses POST /v3/kv/range -d '{"key":"YQ=="}'
for path in /livez /status /metrics /cluster; do answers GET 1 $path 200; done
answers GET 1 /readyz 503
stop 1
equals "the store is unchanged" "$original" "$(cksum <"$data/kv/data.mdb")"

recover -force-new-cluster "$data"
equals "a new cluster does not inherit the corruption" 1 $?
matches "and the command names the option" "raftd recover -salvage $data" "$output"
rm -r "$data"/recover-*
if may_mount; then
    small_disk "$dir/node.3" 64
    cp -a "$data/." "$dir/node.3"
    log_kib=$(du -k --apparent-size "$data/log" | cut -f 1)
    for free_kib in 100 $((log_kib + 8)); do # too little for the log, and for the store
        fill_disk 3 "$free_kib"
        recover -salvage "$dir/node.3"
        matches "a salvage fails on a full disk" 'space for a second copy' "$output"
        prints_nothing "and leaves no copy that takes more space" find "$dir/node.3" -name 'recover-*'
        free_disk 3
    done
else
    skip_part "a full disk needs root and namespaces"
fi
check "the store is salvaged" recover -salvage "$data"
matches "the report names the lost key" 'Lost: key key-7' "$output"
matches "escapes the other" 'Lost: key odd%0A%1Bkey' "$output"
matches "counts the rest" 'Salvaged 200 of 202 keys and 1 of 1 lease' "$output"
equals "and names the entry that tested the lost key" 1 "$(grep -c '^Uncertain: entry' "$data"/recover-*/report.txt)"
matches "whose value is saved" '"key":"key-7".*swapped' "$(cat "$data"/recover-*/uncertain.jsonl)"
equals "the original is kept" "$original" "$(cat "$data"/recover-*/kv/data.mdb | cksum)"
check "the result is valid" "$raftd" verify "$data"
start 1
eventually "the member is ready" 10 ready 1
check "it has the other keys" test_value 1 key-200 key-200
check "and the write that was only in the log" test_value 1 only-in-log acknowledged
answers GET 1 /db/key-8 404
answers GET 1 /db/key-7 404
answers POST 1 /v3/lease/timetolive 200 -d '{"ID":7,"keys":true}'
matches "the lease has its key" bGVhc2Vk "$body"

# ---- a server that joins makes the voter read its whole store ----

equals "more keys than the scrub verifies at once" 200 \
    "$(seq -f '{"key":"many-%g","value":"v"}' 50000 | curl -s -o /dev/null -w '%{http_code}' --data-binary @- "localhost:$(port 1)/txn")"
answers PUT 1 /db/zz 201 -d last
stop 1
check "the last record is corrupted" "$corrupt_store" bit "$data/kv" zz 150
start 1
eventually "the member is ready" 10 ready 1
start 2 -join "localhost:$(port 1)"
eventually "the snapshot quarantines the store" 20 grep -q 'quarantined.*while a snapshot was written' "$dir/node.1.log"
answers GET 1 /livez 200
kill9 2
stop 1
recover -salvage "$data"
equals "other members need a confirmation" 1 $?
check "with which it is salvaged" recover -salvage -force-new-cluster "$data"

# ---- an unreadable store, and a lost administrator whose last change is only in the log ----

start 1
eventually "the member is ready" 10 ready 1
for name in root ann; do
    answers POST 1 /v3/auth/user/add 200 -d "{\"name\":\"$name\",\"password\":\"secret-$name\"}"
done
answers POST 1 /v3/auth/user/grant 200 -d '{"user":"root","role":"root"}'
stop 1
rm -r "$dir/earlier-kv"
cp -a "$data/kv" "$dir/earlier-kv"
start 1
eventually "the member is ready" 10 ready 1
answers POST 1 /v3/auth/enable 200 -d '{}'
kill9 1
rm -r "$data/kv"
cp -a "$dir/earlier-kv" "$data/kv"
check "the administrator is corrupted" "$corrupt_store" user "$data/kv" root 150
printf 'unreadable\nit has an invalid page\n' >"$data/kv.doubt" # as after a fault in LMDB
start 1
eventually "the store is set aside" 20 grep -q "to-do=\"if no other voter.*$advice" "$dir/node.1.log"
stop 1
check "it is salvaged all the same" recover -salvage "$data"
matches "without the administrator" 'Lost: user root' "$output"
start 1
eventually "the member is ready" 10 ready 1
answers GET 1 /db/key-1 401
answers POST 1 /v3/auth/authenticate 200 -d '{"name":"ann","password":"secret-ann"}'
stop 1
echo "rescue admin sha256:$(printf token | sha256sum | cut -c -64)" >"$dir/users"
start 1 -users "$dir/users"
eventually "the member is ready" 10 ready 1
answers GET 1 /db/key-1 200 -u :token
stop 1

# ---- the only member of a removed member's configuration is another server ----

start 4 -name removed
eventually "member 4 is ready" 10 ready 4
start 5 -join "localhost:$(port 4)"
eventually "member 5 is a voter" 10 has_voters "$(port 4)" 2
check "member 4 is removed" "$build/raftctl" -servers "localhost:$(port 4),localhost:$(port 5)" members remove removed -yes
eventually "and exits" 10 ended 4
recover -salvage "$dir/node.4"
matches "its salvage needs a confirmation" 'add -force-new-cluster' "$output"
finish
