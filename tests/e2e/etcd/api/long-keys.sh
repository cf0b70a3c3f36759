#!/usr/bin/env bash
# Keys of up to 4096 bytes with curl, raftctl and etcdctl: in their order, in watches, with times
# and leases, and through a snapshot, a restart, backups and restores.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
begin 14
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
export LC_ALL=C RAFTD_LOG_MAX_ENTRIES=100 RAFTD_MAX_VALUE_SIZE=1K # a line of JSON is then mostly its key

# repeat COUNT TEXT
repeat() {
    local blanks
    printf -v blanks "%$1s" ''
    echo "${blanks// /$2}"
}

# same WHAT EXPECTED ACTUAL: as `equals`, but a failure does not print thousands of bytes.
same() {
    if [ "$2" = "$3" ]; then ok "$1"; else not_ok "$1: expected ${#2} bytes, got ${#3}: ${3:0:100}"; fi
}

# pairs N: all its keys and values, without their ETags.
pairs() {
    http GET "$1" /db/ -H 'Accept: application/x-ndjson'
    sed 's/"etag":[0-9]*,//' "$dir/body"
}

is_absent() { # KEY
    http GET "$lead" "/db/$1"
    [ "$status" = 404 ]
}

start_cluster 3
lead=$(leader) other=$(followers | head -n 1)
ETCDCTL_ENDPOINTS=$(at "$other")
export ETCDCTL_ENDPOINTS
stem=$(repeat 4095 k) binary=$(repeat 4095 %FF)

# ---- curl ----

answers PUT "$other" "/db/$binary%00" 307 -d first
same "the redirection has the whole key" "http://$(at "$lead")/db/$binary%00" "$(header Location)"
answers PUT "$other" "/db/$binary%00" 201 -L -d first
answers PUT "$other" "/db/$binary%FF" 201 -L -d last
check "a follower reads it" test_value "$other" "$binary%00" first
answers PUT "$lead" "/db/$binary%FF%FF" 414 -d more
matches "which names the limit" 4096 "$body"
answers GET "$other" "/db/?prefix=$binary&after=$binary%00" 200
same "a request has room for two keys" "$binary%FF" "$body"
answers GET "$other" "/db/?prefix=$binary&limit=1" 200 -H 'Accept: application/json'
same "a page names the key after which it goes on" "$binary%00\"}" "${body#*\"next\":\"}"

# Around the ends of the store's segments.
for size in 1 479 480 481 482 488 511 512 983 984 985 4095; do
    printf '%s\n' "${stem:0:size}" "${stem:0:size}a" "${stem:0:size}z"
done | sort -u >keys
post_lines "$other" /db/ < <(sort -r keys | sed 's/.*/{"key":"&","value":"bulk"}/')
equals "a bulk write takes them" 200 "$status"
answers GET "$other" /db/?prefix=k 200
same "and they are listed in their order" "$(<keys)" "$body"
post_lines "$other" /db/ "{\"key\":\"$binary%00\",\"value\":\"first\"}"
equals "also with each byte encoded" 200 "$status"
like_lease=$(repeat 480 %FF)12345678 # in release 0.2.0
post_lines "$other" /txn "{\"key\":\"$like_lease\",\"value\":\"no lease\",\"etag\":0}" "{\"key\":\"${stem}t\",\"value\":\"txn\"}"
equals "so does a transaction" 200 "$status"

: >watched
curl -sN -m "$patience" "$(at "$other")/db/?prefix=$stem&watch" >>watched &
helpers+=($!)
eventually "a watch lists the keys of a long prefix" 10 grep -q '^{"revision"' watched
answers GET "$other" "/db/${stem}a" 200
etag=$(header ETag) # now, because the next request replaces the headers
curl -s -m "$patience" -H "If-None-Match: $etag" "$(at "$other")/db/${stem}a?wait=$patience" >waited &
helpers+=($!)
answers PUT "$lead" "/db/${stem}a" 204 -d changed
eventually "a wait ends with the change" 10 grep -qsx changed waited
answers PUT "$lead" "/db/${stem}e?ttl=1s" 201 -d brief
eventually "a long key expires, and the watch says so" 10 grep -q "^{\"key\":\"${stem}e\".*\"expired\":true" watched
answers PUT "$lead" "/db/${stem}r?ttl=1h" 201 -d renewed
answers PATCH "$lead" "/db/${stem}r" 204
answers PUT "$lead" "/db/${stem:0:700}/gone" 201 -d 1
answers DELETE "$lead" "/db/?prefix=${stem:0:700}/" 200
equals "a long prefix is deleted, and nothing else" 1 "$(number deleted)"
deletion=$(header Raftd-Index)
answers GET "$other" "/db/${stem:0:700}/gone?at=$((deletion - 1))" 200
answers GET "$other" "/db/?prefix=${stem:0:700}/&at=$((deletion - 1))" 200
same "a listing of the past has the deleted key" "${stem:0:700}/gone" "$body"
answers GET "$other" "/history/${stem:0:700}/gone" 200
equals "the history has its changes" 2 "$(grep -c "^{\"key\":\"${stem:0:700}/gone\"" <<<"$body")"

# ---- raftctl ----

check "raftctl undoes the deletion" ctl undo "$deletion" -yes
check "and the key is back" test_value "$other" "${stem:0:700}/gone" 1
check "raftctl puts" ctl put "$binary%01" by-raftctl
equals "gets" by-raftctl "$(ctl get "$binary%01")"
same "lists" "$binary%00 $binary%01 $binary%FF" "$(ctl ls "$binary" | xargs)"
check "locks" ctl lock "${stem:0:4000}" -- true
check "deletes" ctl del "$binary%01"
gives 64 '4096 bytes' get "${stem}kk"

# ---- etcdctl ----

equals "etcdctl puts" OK "$(etcdctl put "${stem}c" by-etcdctl)"
equals "gets" by-etcdctl "$(etcdctl get "${stem}c" --print-value-only)"
matches "and is told the limit" 'at most 4096 bytes' "$(etcdctl put "${stem}cc" v 2>&1)"
http GET "$other" /db/?prefix=k
same "its range has the order of the listing" "$body" "$(etcdctl get --prefix k --keys-only | grep .)"
same "bounds may be longer than any key" "${stem}c" "$(etcdctl get "${stem}a$stem" "${stem}c$stem" --keys-only)"
next_revision=$(($(applied_of "$lead") + 1))
etcdctl watch --prefix "$stem" --prev-kv --rev "$next_revision" >events &
helpers+=($!)
printf '%s\n' "value(\"${stem}c\") = \"by-etcdctl\"" '' "put ${stem}c by-txn" '' '' >request
equals "a transaction compares" "SUCCESS OK" "$(etcdctl txn <request | xargs)"
eventually "a watch has the change" 10 has_lines events 5
same "with the previous value" "PUT ${stem}c by-etcdctl ${stem}c by-txn" "$(xargs <events)"
read -r _ lease _ < <(etcdctl lease grant 1000)
read -r _ revoked _ < <(etcdctl lease grant 1000)
equals "a long key takes a lease" OK "$(etcdctl put "${stem}l" leased --lease "$lease")"
equals "another one, too" OK "$(etcdctl put "${stem}m" leased --lease "$revoked")"
check "the lease lists it" grep -qF "keys([${stem}l])" <(etcdctl lease timetolive --keys "$lease")
check "a lease is revoked" etcdctl lease revoke "$revoked"
check "and its key is deleted" is_absent "${stem}m"
stop_writers

# ---- a snapshot and a restart ----

kill_until_missed "$other"
last=$(applied_of "$lead")
equals "many keys begin alike" 600 "$(put_many "$lead" "${stem:0:600}" 1 600)"
eventually "the leader has compacted what it misses" 10 begins_behind "$lead" $((last + 1))
expected=$(pairs "$lead")
start "$other"
eventually "the member is back" 20 ready "$other"
check "by a snapshot" grep -q "snapshot transfer begins" "node.$other.log"
same "with all keys" "$expected" "$(pairs "$other")"
eventually "the stores are equal" 20 three_stores_agree
equals "it counts the keys" "$(wc -l <<<"$expected")" "$(number_of "$other" keys)"
kill9 "$other"
check "its directory is sound" "$raftd" verify "node.$other"
start "$other"
eventually "it starts again" 20 ready "$other"

# ---- backups ----

check "raftctl makes a backup" ctl backup all.dump
curl -s -m "$patience" -H 'Accept: application/x-ndjson' -o all.lines "$(at "$lead")/backup"
for form in dump lines; do
    check "raftd verify takes the $form" "$raftd" verify "all.$form"
    check "raftd restore, too" "$raftd" restore "all.$form" node.4
    start 4
    eventually "the new cluster serves" 10 ready 4
    same "all keys" "$expected" "$(pairs 4)"
    stop 4
    rm -rf node.4

    answers DELETE "$lead" '/db/?all' 200 -L
    answers PUT "$lead" "/db/${stem}x" 201 -L -d 'not in the backup'
    put_backup "$lead" "all.$form"
    equals "the running cluster takes the $form" 200 "$status"
    same "and has just its keys" "$expected" "$(pairs "$other")"
    check "with their lease" grep -qF "keys([${stem}l])" <(etcdctl lease timetolive --keys "$lease")
done
eventually "the stores are equal" 20 three_stores_agree

# ---- a store that becomes full ----

# With their index such keys take three times their size.
start 5 -max-db-size 16M
eventually "a small store serves" 10 ready 5
post_lines 5 /db/ < <(noise 4000000 | od -An -v -w2000 -tx8 | tr -d ' ' | sed 's/.*/{"key":"&","value":"","ttl":3600}/')
equals "a bulk write is refused before its entries cannot be applied" 507 "$status"
answers DELETE 5 '/db/?all' 200
check "it has had most of the space" test "$(number deleted)" -gt 1000
finish
