#!/usr/bin/env bash
# PUT /backup replaces all data of a running cluster by a backup, under load. No read sees a
# mixture. If the leader or another member is killed during the restore, if the client disconnects,
# or if the file is corrupt, the old data stay. A member that was stopped catches up with a snapshot
# taken during the restore.
. "$(dirname "$0")/../lib.sh"
begin 13
limits=(-log-max-entries 500 -log-max-size 1M -threads 60)
many=20000
rounds=6
[ -z "$short" ] || { many=4000 rounds=3; }

# lines NAME: a backup in lines, with $many keys k-0000000.. whose values begin with NAME, and one
# key NAME.
lines() {
    awk -v name="$1" -v n=$many 'BEGIN {
        fill = sprintf("%400s", ""); gsub(/ /, "x", fill)
        print "{\"raftd_backup\":1}"
        for (i = 0; i < n; i++) printf "{\"key\":\"k-%07d\",\"value\":\"%s%s\"}\n", i, name, fill
        printf "{\"key\":\"name\",\"value\":\"%s\"}\n{\"count\":%d}\n", name, n + 1
    }'
}

# put N FILE [CURL-OPTION...]: PUT /backup through member N; repeated while there is no leader, as
# may happen on a busy machine.
put() {
    wait_for "$patience" there_was_a_leader "$@" || true
}
there_was_a_leader() {
    status=$(curl -s -m "$patience" -o "$dir/body" -w '%{http_code}' -T "$2" -H "If-Match: \"$id\"" "${@:3}" "http://localhost:$(port "$1")/backup")
    body=$(cat "$dir/body")
    [ "$status" != 503 ]
}

# states N QUERY FILE: a consistent view of member N: the different values of its keys k-, and how
# many of them. Fails if the answer is incomplete.
states() {
    curl -s -m "$patience" -o "$3" -H 'Accept: application/x-ndjson' "localhost:$(port "$1")/db/?prefix=k-$2" || return 1
    awk -F '"value":"' '{ sub(/x*"}$/, "", $2); seen[$2]++ } END { for (v in seen) printf " %d %s ", seen[v], v }' "$3"
}
state_of_leader() {
    states "$(leader)" '' "$dir/listing" | awk '{ print $2 }'
}
is_state() {
    [ "$(states "$1" '' "$dir/listing")" = " $many $2 " ]
}

# watcher N: reads member N again and again; each state that it sees is a line of $dir/seen.N.
watcher() {
    local seen
    while :; do
        seen=$(states "$1" '&stale' "$dir/listing.$1") && echo "$seen" >>"$dir/seen.$1"
        sleep 0.3 # a listing takes a tenth of a second of a processor
    done
}
start_watcher() {
    : >"$dir/seen.$1"
    watcher "$1" 2>/dev/null &
    helpers+=($!)
}

for n in 1 2 3; do lines "state$n" >"$dir/$n.ndjson"; done
start_cluster 3 "${limits[@]}"
id=$(cluster_id 1)

# ---- what is refused ----

http PUT 1 /backup --data-binary @"$dir/1.ndjson"
equals "without the cluster's id it is refused" 428 "$status"
http PUT 1 /backup --data-binary @"$dir/1.ndjson" -H 'If-Match: "12345"'
equals "with another cluster's, too" 412 "$status"
matches "which is named" "this is cluster $id, not 12345: nothing was changed" "$body"

# ---- it replaces all ----

answers PUT 1 /db/before 201 -L -d 1
put 1 "$dir/1.ndjson" -L
equals "a backup is restored" 200 "$status"
matches "with the number of keys" "\"keys\":$((many + 1)),\"index\":[0-9]+" "$body"
check "the old keys are gone" test_value 2 before "raftd: no such key"
for n in 1 2 3; do eventually "member $n has it" 10 is_state $n state1; done
curl -s -o "$dir/state1.dump" "localhost:$(port 2)/backup"
follower=$(followers | head -n 1)
put "$follower" "$dir/2.ndjson"
equals "a follower redirects" 307 "$status"
put "$follower" "$dir/2.ndjson" -L
equals "and curl -L follows" 200 "$status"
check "a linearizable read sees it everywhere at once" is_state "$follower" state2
put 1 "$dir/state1.dump" -L
equals "a dump does as well" 200 "$status"
for n in 1 2 3; do check "at member $n" is_state $n state1; done

# ---- a dump with a seal, as etcd's clients save it ----

cp "$dir/state1.dump" "$dir/sealed"
truncate -s %512 "$dir/sealed"
digest=$(sha256sum <"$dir/sealed" | cut -c 1-64 | sed 's/../\\x&/g')
printf %b "$digest" >>"$dir/sealed"
{ head -c -32 "$dir/sealed" && printf %032d 0; } >"$dir/wrong-seal"
{ cat "$dir/sealed" && echo; } >"$dir/long-seal"
# statuses FILE: of verify, of restore from a pipe, and of PUT with and without a length.
statuses() {
    "$raftd" verify "$1" >/dev/null
    printf '%s ' $?
    "$raftd" restore - "$1.node" >/dev/null 2>&1 < <(cat "$1")
    printf '%s ' $?
    put 1 "$1" -L
    printf '%s ' "$status"
    put 1 "$1" -L -H 'Transfer-Encoding: chunked'
    echo "$status"
}
equals "a sealed dump is a backup" "0 0 200 200" "$(statuses "$dir/sealed")"
equals "but not with another digest" "1 1 400 400" "$(statuses "$dir/wrong-seal")"
equals "nor with a byte behind it" "1 1 400 400" "$(statuses "$dir/long-seal")"

# ---- what is no good ----

size=$(stat -c %s "$dir/state1.dump")
for at in 3 40 $((size / 3)) $((size / 2)) $((size - 2)); do
    cp "$dir/state1.dump" "$dir/bad"
    flip_bit "$dir/bad" $at
    put 1 "$dir/bad" -L
    matches "a byte changed at $at is found" '400 raftd: the backup is invalid' "$status $body"
done
head -c $((size / 2)) "$dir/state1.dump" >"$dir/bad"
put 1 "$dir/bad" -L
equals "a file cut short, too" 400 "$status"
lead=$(leader)
curl -s -m 2 --limit-rate 1k -o /dev/null -T "$dir/2.ndjson" -H "If-Match: \"$id\"" "localhost:$(port "$lead")/backup"
taken() {
    put "$lead" "$dir/1.ndjson"
    [ "$status" != 409 ]
}
eventually "another restore can begin after a client disconnected" 60 taken
equals "for the next" 200 "$status"
for n in 1 2 3; do check "nothing else was changed at member $n" is_state $n state1; done

# ---- under load, and with kill -9 in the middle ----

for n in 1 2 3; do start_watcher $n; done
start_writer load 1 2 3
put 1 "$dir/2.ndjson" -L
equals "a restore under load" 200 "$status"
was=state2
outcomes=
for ((round = 1; round <= rounds; round++)); do
    next=$((round % 3 + 1))
    curl -s -L -m "$patience" -o "$dir/body" -w '%{http_code}' -T "$dir/$next.ndjson" -H "If-Match: \"$id\"" \
        "http://localhost:$(port 1)/backup" >"$dir/code" 2>/dev/null &
    client=$!
    sleep "$(awk -v r=$round -v takes="${sanitized:+5}" 'BEGIN { printf "%.2f", (0.15 + 0.12 * r) * (takes ? takes : 1) }')"
    if [ $((round % 3)) = 0 ]; then victim=$(followers | head -n 1); else victim=$(leader) || victim=1; fi
    kill9 "$victim"
    wait $client
    code=$(cat "$dir/code")
    outcomes+=" $code"
    start "$victim" "${limits[@]}"
    eventually "round $round: all are ready again" 30 ready "$victim"
    eventually "and there is a leader" 20 has_leader
    now=$(state_of_leader)
    case $code in
    200) equals "round $round: it was done" "state$next" "$now" ;;
    503) equals "round $round: surely nothing was changed" "$was" "$now" ;;
    *) matches "round $round: it was done or not ($code)" "^($was|state$next)\$" "$now" ;;
    esac
    was=$now
    for n in 1 2 3; do eventually "member $n, too" 30 is_state $n "$now"; done
done
echo "# answers with a member killed:$outcomes"
stop_writers
for n in 1 2 3; do
    greps_nothing "member $n never showed a mixture" -vE "^( $many [a-z]+[0-9]+ ?)?\$" "$dir/seen.$n"
done
echo "# looked $(cat "$dir"/seen.* | grep -c state) times"

# The next leader abandons a restore that was not completed: a stopped member's directory has no
# staged records.
put 1 "$dir/1.ndjson" -L
equals "the next restore is done" 200 "$status"

# small COUNT: so many small writes that the first half of the log is compacted.
small() {
    awk -v url="http://localhost:$(port "$(leader)")/db/small-" -v n="$1" 'BEGIN {
        for (i = 1; i <= n; i++) {
            if (i > 1) print "next"
            printf "url = \"%s%d\"\nrequest = PUT\nsilent\noutput = /dev/null\n", url, i
            printf "data-binary = \"x\"\nwrite-out = \"%%{http_code}\\n\"\n"
        }
    }' >"$dir/puts"
    curl -Z --parallel-max 16 -K "$dir/puts" 2>/dev/null | grep -c '^20'
}

# ---- a member that was away gets there by a dump ----

kill_until_missed 3
eventually "the others have a leader" 20 has_leader
put 1 "$dir/2.ndjson" -L
equals "with one member down it is done" 200 "$status"
missed=$(number index)
equals "small writes fill the log" 1200 "$(small 1200)"
for n in 1 2; do eventually "member $n compacts it" 20 begins_behind $n "$missed"; done
put 1 "$dir/3.ndjson" -L
equals "and again" 200 "$status"
curl -s -L -m "$patience" -o /dev/null -T "$dir/1.ndjson" -H "If-Match: \"$id\"" "http://localhost:$(port 1)/backup" &
client=$!
start 3 "${limits[@]}" # in the middle of it
wait $client
eventually "a member started meanwhile has it" 60 is_state 3 state1
matches "by a snapshot" "snapshot transfer begins|installed snapshot" "$(cat "$dir/node.3.log")"
answers PUT 2 /db/after 201 -L -d 1
eventually "and gets later writes" 10 test_value 3 after 1
for n in 1 2 3; do stop $n; done
for n in 1 2 3; do check "the directory of member $n is sound" "$raftd" verify "$dir/node.$n"; done
hash_of() {
    "$raftd" verify "$dir/node.$1" | grep -oE 'hash [0-9a-f]+' # the last one stopped may have a no-op more
}
equals "and the same" "$(hash_of 1)" "$(hash_of 2)"

# ---- limits ----

start 5 -max-db-size 16M
eventually "a small server" 10 ready 5
id=$(cluster_id 5)
lines state9 >"$dir/9.ndjson"
head -c 30000000 /dev/zero >"$dir/bad"
answers PUT 5 /db/kept 201 -d 1
put 5 "$dir/bad"
matches "a large file that is no backup is refused" '^400 .*not a backup' "$status $body"

# thirty_times VALUE-FILE: prints a backup in lines.
thirty_times() {
    echo '{"raftd_backup":1}'
    awk '{ for (i = 1; i <= 30; i++) printf "{\"key\":\"large-%02d\",\"value\":\"%s\"}\n", i, $0 }' "$1"
    echo '{"count":30}'
}
text_noise 1000000 >"$dir/value"
thirty_times "$dir/value" >"$dir/large"
put 5 "$dir/large"
matches "a backup larger than -max-db-size is refused" '^507 .*-max-db-size' "$status $body"
check "and changes nothing" test_value 5 kept 1
if [ "$size" -gt 8000000 ]; then
    put 5 "$dir/state1.dump"
    equals "a backup that fits is restored" 200 "$status"
    answers PUT 5 /db/kept 201 -d 1
    put 5 "$dir/state1.dump"
    matches "a backup that does not fit beside the old data is refused" '507 .*-max-db-size' "$status $body"
fi
check "nothing was changed" test_value 5 kept 1

# The limit applies to the compressed values.
printf %01000000d 7 >"$dir/value"
thirty_times "$dir/value" >"$dir/large"
put 5 "$dir/large"
matches "a larger backup is restored if its values compress" '^200 .*"keys":30\b' "$status $body"
answers GET 5 /backup 200
mv "$dir/body" "$dir/large"
check "its dump is larger than -max-db-size, too" [ "$(stat -c %s "$dir/large")" -gt 30000000 ]
put 5 "$dir/large"
matches "and is restored" '^200 .*"keys":30\b' "$status $body"
answers GET 5 /db/large-30 200
check "a value is whole" cmp -s "$dir/value" "$dir/body"
answers PUT 5 /db/kept 201 -d 1

# A key with a time takes its space twice: the store has an index of them.
start 6 -max-db-size 16M
eventually "another small server" 10 ready 6
{
    echo '{"raftd_backup":1}'
    printf '{"key":"%0470d","value":"","ttl":3600}\n' {1..16000}
    echo '{"count":16000}'
} >"$dir/timed"
put_backup 6 "$dir/timed"
equals "a backup whose index does not fit is refused" 507 "$status"
check "and writes go on" write_until after 1 6

# ---- raftd restore ----

answers GET 5 /db/kept 200
old_etag=$(etag)
for form in octet-stream x-ndjson; do
    answers GET 5 /backup 200 -H "Accept: application/$form"
    index=$(header Raftd-Index)
    rm -rf "$dir/node.7"
    check "raftd restore takes it ($form)" "$raftd" restore "$dir/body" "$dir/node.7"
    start 7
    eventually "the new cluster is ready" 10 ready 7
    answers GET 7 /db/kept 200
    equals "a key keeps its ETag" "$old_etag" "$(etag)"
    answers PUT 7 /db/kept 204 -d 2 -H "If-Match: \"$old_etag\""
    check "ETags go on more than 10^12 higher" test $(($(etag) - index)) -gt $((10 ** 12))
    answers GET 7 "/db/?watch&since=$index" 410
    stop 7
done
finish
