#!/usr/bin/env bash
# A rolling upgrade from release 0.1.0 under load, in which one member goes back, and the changeover
# from format 3 to 6 a minute later. It runs twice at the same time: with and without -secret.
. "$(dirname "$0")/lib.sh"
has_release 0.1.0 || skip "the history of git has no release 0.1.0 here"
if [ $# -eq 0 ]; then
    "$0" secret &
    "$0" plain
    status=$?
    wait $! || exit
    exit $status
fi
begin 21
build_release 0.1.0
new=$raftd old=$build/released/0.1.0/raftd
if [ "$1" = secret ]; then
    (umask 077 && openssl rand -hex 32 >"$dir/secret")
    options+=(-secret "$dir/secret")
fi

# new_requests WHAT PATTERN: each request that needs format 4 gets such a status and body.
new_requests() {
    http PUT 1 '/db/new/put?ttl=1h' -L -d 1
    matches "a write with ttl $1" "$2" "$status $body"
    post_lines 1 /txn '{"key":"new/txn","value":"1"}'
    matches "a transaction $1" "$2" "$status $body"
    post_lines 1 /db/ '{"key":"new/bulk","value":"1","ttl":3600}'
    matches "a bulk write with ttl $1" "$2" "$status $body"
    http DELETE 1 '/db/?prefix=none/' -L
    matches "a delete by prefix $1" "$2" "$status $body"
}

# new_backups WHAT PATTERN: the same for both forms of a backup.
new_backups() {
    local form
    for form in dump lines; do
        put_backup 1 "$dir/new.$form"
        matches "a new backup ($form) $1" "$2" "$status $body"
    done
}

run "$new" 5
answers PUT 5 '/db/restored?ttl=1h' 201 -d 1
check "a new cluster has the new format at once" shows 5 '"format":6'
answers GET 5 /backup 200
cp "$dir/body" "$dir/new.dump"
answers GET 5 /backup 200 -H 'Accept: application/x-ndjson'
cp "$dir/body" "$dir/new.lines"
stop 5

awaits_n3='^503 .*store format [4-6].* remove n3$'
run "$old" 1
run "$old" 2 -join "localhost:$(port 1)"
run "$old" 3 -join "localhost:$(port 1)"
start_writer a 1 2 3
run "$new" 1
run "$new" 2
eventually "an upgraded member leads" 10 lead 1
for value in 1 2 3; do
    check "a key is written" write_until again $value 1
done
eventually "/cluster names the old member" 5 shows 1 '"format":3.*"name":"n3"[^}]*"delays_format":true'
equals "backups have the format of the release" 2 "$(dump_format 1)"
cp "$dir/body" "$dir/old.dump"
# The old member cannot take over, as it might on a busy machine.
run "$old" 3 -election-timeout 10000
new_requests "waits for the old member" '^503 .*store format 4.* remove n3$'
new_backups "waits for the old member" "$awaits_n3"
equals "none of them has written a key" "" "$(listing 1 new/)$(listing 1 restored)"
post_lines 1 /db/ '{"key":"bulk","value":"1"}'
equals "a bulk write without ttl need not wait" 200 "$status"
answers PATCH 1 /db/bulk 409 -L
printf '{"raftd_backup":1}\n{"key":"%s12345678","value":""}\n{"count":1}\n' "$(printf '%%FF%.0s' {1..480})" >"$dir/lease"
put_backup 1 "$dir/lease"
matches "the record of a lease is refused, too" "$awaits_n3|^400 " "$status $body"
run "$new" 3
check "the key is written again" write_until again 4 1
run "$old" 3
eventually "the member that went back has the same store" 10 shows "$(leader)" "$all_agree"

began=$SECONDS
run "$new" 3
for n in 1 2 3; do
    eventually "member $n goes over to format 6" 70 shows $n '"format":6'
done
check "not within a minute" test $((SECONDS - began)) -ge 60
check "the key gets a second version" write_until again 5 1
equals "backups have the new format" 4 "$(dump_format 2)"
new_requests "succeeds" '^20[01] '
equals "their keys are there" 3 "$(listing 3 new/ | grep -c '"value":"1"')"

stop 3
matches "the release refuses the directory" 'format 6.*format 3' "$(refusal_of "$old" 3 "$dir/node.3")"
run "$new" 3
matches "the release cannot join" '409.*upgrade the server' \
    "$(refusal_of "$old" 4 "$dir/old" -name n4 -join "localhost:$(port 1)")"
look 1 /cluster
check "and is not listed" test "${body/\"n4\"/}" = "$body"
eventually "all stores are equal" 10 shows "$(leader)" "$all_agree"
run "$new" 4 -join "localhost:$(port 1)"
check "a new member gets the format with its snapshot" shows 4 '"format":6'
stop_writers
every_acked_is_found_everywhere
new_backups "is restored" '^200 '
matches "with the time of its key" '"ttl":3600' "$(listing 4 restored)"
put_backup 1 "$dir/old.dump"
equals "a backup of the old format is restored, too" 200 "$status"
check "with its value" test_value 4 again 3
finish
