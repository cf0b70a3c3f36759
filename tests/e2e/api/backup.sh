#!/usr/bin/env bash
# Backup, restore and verify with real members: the content of a backup, slow clients and killed
# ones, corrupt files, a restore that is killed, and a restored cluster that new members can join
# and old ones cannot.
. "$(dirname "$0")/../lib.sh"
begin 12
many=3000
large=40 rounds="1 2 3"
[ -z "$short" ] || { many=600 large=30 rounds="1 2"; }

# listing N: all pairs of that member, without their ETags.
listing() {
    curl -s -m "$patience" -H 'Accept: application/x-ndjson' "localhost:$(port "$1")/db/" | sed 's/"etag":[0-9]*,//' | md5sum
}

verify() {
    "$raftd" verify "$@" >"$dir/verify.out" 2>&1
}
restore() {
    "$raftd" restore "$@" >"$dir/restore.out" 2>&1
}
backup() { # N FILE [CURL-OPTION...]
    status=$(curl -s -m "$patience" -D "$dir/headers" -o "$2" -w '%{http_code}' "${@:3}" "localhost:$(port "$1")/backup")
}

start_cluster 3
equals "small values" $many "$(put_many 1 small 1 $many)"
noise 1000000 >"$dir/large"
equals "large values" $large "$(put_many 1 large 1 $large "$dir/large")"
answers PUT 1 '/db/%00%FF%22%0A/x' 201 -L --data-binary $'\xff\xfe"'
answers PUT 1 /db/empty 201 -L
id=$(cluster_id 1)

# ---- what a backup contains ----

start_writer load 1 2 3
for n in 1 2 3; do
    answers PUT 1 "/db/just-before-$n" 201 -L -d "$n"
    backup "$n" "$dir/$n.dump"
    equals "member $n gives a backup" 200 "$status"
    check "which is whole" verify "$dir/$n.dump"
    check "and has what was acknowledged just before" grep -aq "just-before-$n" "$dir/$n.dump"
    equals "of the cluster" "$id" "$(header Raftd-Cluster)"
    matches "with the index of its header" "$(header Raftd-Index) of term" "$(cat "$dir/verify.out")"
    equals "and in its name" "attachment; filename=\"raftd-$id-$(header Raftd-Index).dump\"" "$(header Content-Disposition)"
done
stop_writers
nothing_is_under_way() { # the writers' last requests, too
    local before
    before=$(applied_of 1)
    sleep 0.5
    [ "$(applied_of 1)" = "$before" ] && [ "$(applied_of 2)" = "$before" ] && [ "$(applied_of 3)" = "$before" ]
}
eventually "nothing is under way" 20 nothing_is_under_way
backup 2 "$dir/all.dump"
backup 3 "$dir/all.ndjson" -H 'Accept: application/x-ndjson'
equals "in lines, too" 200 "$status"
check "which are whole" verify "$dir/all.ndjson"
equals "two members give the same bytes" "$(backup 1 "$dir/one.dump" && md5sum <"$dir/one.dump")" "$(md5sum <"$dir/all.dump")"
expected=$(listing 1)

# ---- slow clients ----

# Not curl --limit-rate: that reads megabytes at once, and the rest may fit into the sockets.
read_slowly() {
    local member round
    exec {member}<>"/dev/tcp/127.0.0.1/$(port 1)"
    printf 'GET /backup HTTP/1.1\r\nHost: localhost\r\n\r\n' >&"$member"
    for ((round = 0; round < 3000; round++)); do
        head -c 25000 <&"$member" || return
        pause 0.2
    done
}
slow_backup() {
    rm -f "$dir/slow"
    read_slowly >"$dir/slow" &
    helpers+=($!)
    eventually "a slow client gets its first bytes" 20 grep -qsa '^HTTP/1.1 200 ' "$dir/slow"
}
# used: the store's file without the history, which grows with each overwrite.
used() {
    look 1 /status
    echo $(($(number store_file) - $(number bytes)))
}
backup_answers() { # STATUS
    [ "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' "localhost:$(port 1)/backup")" = "$1" ]
}
slow_backup
slow_backup
check "with two slow clients a third one must wait" backup_answers 429
before=$(used)
for round in $rounds; do
    done_now=$(put_many 1 large 1 $large "$dir/large")
    [ "$done_now" = $large ] || not_ok "overwrites of round $round: $done_now of $large"
done
after=$(used)
echo "# the store's file: $before bytes before, $after after overwriting everything while two clients were slow"
check "they prevent no reuse of pages" [ "$after" -lt $((before * 2 + 20000000)) ]
prints_nothing "the temporary file has no name" find "$dir/node.1" -name "scratch*"
stop_writers # kills the two
eventually "the place of a killed client is free again" 20 backup_answers 200
slow_backup
stop 1
equals "a stop does not wait for a slow client" 0 "$exit_status"
stop_writers
start 1
eventually "and it is back" 10 ready 1

# ---- corrupt files ----

size=$(stat -c %s "$dir/all.dump")
faults=0
step=$((size / 60))
cp "$dir/all.dump" "$dir/bad"
for ((at = 0; at < size; at += step)); do
    flip_bit "$dir/bad" $at
    verify "$dir/bad" && echo "# byte $at of $size was changed, and verify did not see it" && faults=$((faults + 1))
    flip_bit "$dir/bad" $at
done
flip_bit "$dir/bad" $((size / 2))
verify "$dir/bad"
equals "each change of a byte is seen" 0 $faults
matches "and where it was" 'bad: at byte [0-9]+, after [0-9]+ records?: ' "$(cat "$dir/verify.out")"
restore "$dir/bad" "$dir/node.7"
equals "such a file is not restored" 1 $?
check "and nothing is left" [ ! -e "$dir/node.7" ]
head -c $((size - 1)) "$dir/all.dump" >"$dir/bad"
check "a file cut short is no backup" [ "$(verify "$dir/bad"; echo $?)" = 1 ]
restore - "$dir/node.7" <"$dir/bad"
equals "nor restored from a pipe" 1 $?
sed 's/small-7"/small-8"/' "$dir/all.ndjson" >"$dir/bad"
check "lines that were changed are seen" [ "$(verify "$dir/bad"; echo $?)" = 1 ]
verify "$dir/node.2"
equals "a directory in use is not looked at" 1 $?
matches "but its user is named" 'in use.*process' "$(cat "$dir/verify.out")"

# ---- files as editors, Windows and tools leave them ----

{ printf '\xef\xbb\xbf'; sed 's/$/\r\n\r/' "$dir/all.ndjson"; } | head -c -4 >"$dir/edited"
check "a byte-order mark, CRLF, empty lines and a missing last newline are accepted" verify "$dir/edited"
restore "$dir/edited" "$dir/node.7"
equals "to a restore, too" 0 $?
rm -rf "$dir/node.7"
iconv -f UTF-8 -t UTF-16 "$dir/all.ndjson" >"$dir/edited"
check "UTF-16 with a byte-order mark is accepted" verify "$dir/edited"
iconv -f ISO-8859-1 -t UTF-16 "$dir/all.dump" >"$dir/edited"
verify "$dir/edited"
matches "but not for a dump" 'corrupted by PowerShell' "$(cat "$dir/verify.out")"
for file in all.dump all.ndjson; do
    gzip -c "$dir/$file" >"$dir/edited"
    verify "$dir/edited"
    matches "$file in gzip is refused with a hint" 'edited: line 1: .*not a backup.*compressed' "$(cat "$dir/verify.out")"
    restore - "$dir/node.7" <"$dir/edited"
    matches "and not restored" 'the standard input: line 1: .*not a backup.*compressed' "$(cat "$dir/restore.out")"
done

# ---- a restore that is killed ----

for ms in 5 20 50 100 200 400; do
    rm -rf "$dir/node.7"
    "$raftd" restore "$dir/all.dump" "$dir/node.7" >/dev/null 2>&1 &
    pid=$!
    sleep "$(printf '0.%03d' $ms)"
    kill -KILL $pid 2>/dev/null
    wait $pid 2>/dev/null
    if [ -e "$dir/node.7/raftd" ]; then
        check "after $ms ms it is done" verify "$dir/node.7"
    elif [ -e "$dir/node.7/kv" ] || [ -e "$dir/node.7/log" ]; then
        timeout "$patience" "$raftd" -p "$(port 7)" -peer-port "$(peer_port 7)" "$dir/node.7" >"$dir/start.out" 2>&1
        equals "what it leaves after $ms ms does not start" 1 $?
    else
        ok "after $ms ms nothing was made yet"
    fi
done
rm -rf "$dir/node.7"

# ---- a restored cluster ----

restore -name hugo "$dir/all.dump" "$dir/node.4"
equals "a backup is restored" 0 $?
check "into a directory that is sound" verify "$dir/node.4"
restore "$dir/all.dump" "$dir/node.4"
equals "but into no directory that holds something" 1 $?
restore - "$dir/node.5" <"$dir/all.ndjson"
equals "lines from a pipe, too" 0 $?
start 5
eventually "which serves" 10 ready 5
equals "the same" "$expected" "$(listing 5)"
stop 5
for n in 1 2 3; do kill9 $n; done
check "a killed member's directory is sound" verify "$dir/node.2"
matches "and its position is printed" 'sound: member .* keys as of entry' "$(cat "$dir/verify.out")"

# It has the addresses of old member 1, where old member 2 still looks for that one.
mv "$dir/node.1" "$dir/old.1"
mv "$dir/node.4" "$dir/node.1"
start 1
eventually "the restored cluster leads alone" 10 ready 1
equals "with all" "$expected" "$(listing 1)"
differs "in a cluster of its own" "$id" "$(cluster_id 1)"
start 2
eventually "an old member is refused: this is another cluster" 20 grep -qi 'another cluster' "$dir/node.2.log" "$dir/node.1.log"
check "which still has one vote" has_voters "$(port 1)" 1
answers PUT 1 /db/new 201 -d cluster
kill9 2
rm -rf "$dir/node.2"
start 2 -join "localhost:$(port 1)"
rm -rf "$dir/node.3"
start 3 -join "localhost:$(port 1)"
eventually "members with empty directories join" 20 has_voters "$(port 1)" 3
eventually "and have all" 20 test_value 3 new cluster
check "byte for byte" test "$(listing 3)" = "$(listing 1)"
finish
