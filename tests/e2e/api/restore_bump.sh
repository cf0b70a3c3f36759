#!/usr/bin/env bash
# PUT /backup of another cluster's backup: revisions jump above all that the other cluster gave out,
# and no watch of that cluster goes on in silence. Members that have the revision bump's entry need
# no snapshot; one that was away gets there by one.
. "$(dirname "$0")/../lib.sh"
begin 14
use_memory
key='"key":"aw=="'

# etcd_watch N REVISION FILE: watches the key k in the background, once the watch is created.
etcd_watch() {
    curl -sN -m "$patience" "localhost:$(port "$1")/v3/watch" -o "$3" \
        -d "{\"create_request\":{$key,\"start_revision\":$2}}" &
    helpers+=($!)
    eventually "a watch from revision $2 is created" 10 grep -qs '"created":true' "$3"
}

bumps_at() {
    grep -c 'the log leaps' "$dir/node.$1.log"
}

created_at() {
    http POST "$1" /v3/kv/range -d "{$key}"
    grep -o '"create_revision":"[0-9]*"' <<<"$body"
}

# ---- the cluster that is lost; it has written on after its backup ----

start 9
eventually "the old cluster is ready" 10 ready 9
for n in {1..40}; do put_line "$(port 9)" "filler-$n"; done
answers PUT 9 /db/k 201 -d old
created=$(created_at 9)
curl -s -m "$patience" -o "$dir/dump" "localhost:$(port 9)/backup"
curl -s -m "$patience" -o "$dir/lines" -H 'Accept: application/x-ndjson' "localhost:$(port 9)/backup"
answers PUT 9 /db/k 204 -d lost
token=$(etag)
stop 9

# ---- a new cluster, of which one member is away ----

start_cluster 3
lead=$(leader)
read -r near away < <(followers | xargs)
kill_until_missed "$away"
term=$(term_of "$lead")
etcd_watch "$near" "$token" "$dir/open"
began=$(now_ms)
put_backup "$lead" "$dir/dump"
equals "it takes the backup" 200 "$status"
answers GET "$near" /db/k 200
check "a restored key has an ETag above the revision bump" test $(($(etag) - token)) -gt $((10 ** 12 + began - 100))
equals "and keeps the revision of its creation" "$created" "$(created_at "$near")"
answers PUT "$lead" /db/k 204 -d new
check "a new fencing token is higher than the lost ones" test "$(etag)" -gt $((token + 10 ** 12))
equals "the revision bump took no election" "$term" "$(term_of "$lead")"
equals "the follower performs the bump by itself" 1 "$(bumps_at "$near")"
equals "and installs no snapshot" 0 "$(grep -c 'installed snapshot' "$dir/node.$near.log")"

eventually "a watch that waited for its revision is cancelled" 10 grep -q '"compact_revision"' "$dir/open"
etcd_watch "$lead" "$token" "$dir/resumed"
eventually "and so is one that resumes" 10 grep -q '"compact_revision"' "$dir/resumed"
greps_nothing "neither has had an event" -l '"events"' "$dir/open" "$dir/resumed"
answers GET "$near" "/db/?watch&since=$token" 410

start "$away"
eventually "the member that was away catches up" 20 test_value "$away" 'k?stale' new
eventually "all stores are equal" 10 three_stores_agree

# ---- when the revision is bumped, and when not ----

curl -s -m "$patience" -o "$dir/own" "localhost:$(port "$lead")/backup"
put_backup "$lead" "$dir/own"
equals "its own backup needs no revision bump" "200 1" "$status $(bumps_at "$lead")"
printf '{"raftd_backup":1}\n{"count":0}\n' >"$dir/plain"
put_backup "$lead" "$dir/plain"
equals "nor do lines of no cluster" "200 1" "$status $(bumps_at "$lead")"
printf '{"raftd_backup":1,"index":%d}\n{"count":0}\n' $((2 ** 52 + 1)) >"$dir/absurd"
put_backup "$lead" "$dir/absurd"
matches "a revision that leaves no room is refused" '^400 .*2\^52' "$status $body"
began=$(now_ms)
put_backup "$lead" "$dir/lines"
equals "the other cluster's lines bump the revision again" "200 2" "$status $(bumps_at "$lead")"
check "by the clock" test "$(number index)" -gt $((10 ** 12 + began))

for n in 1 2 3; do kill9 "$n"; done
for n in 1 2 3; do start "$n"; done
for n in 1 2 3; do eventually "after kill -9 member $n has the backup" 20 test_value "$n" k old; done
for n in 1 2 3; do
    stop "$n"
    check "and its directory is sound" "$raftd" verify "$dir/node.$n"
done

# ---- the end of a process between the jumps of store and log ----

if grep -q failpoint:store-bumped "$raftd"; then
    python3 -c 'import struct, sys; sys.stdout.buffer.write(struct.pack("60sI", b"failpoint:store-bumped", 1))' \
        >"$dir/failpoint"
    FAILPOINT=$dir/failpoint start 4
    eventually "another cluster is ready" 10 ready 4
    answers PUT 4 /db/kept 201 -d 1
    high=$((10 ** 14))
    printf '{"raftd_backup":1,"index":%d}\n{"count":0}\n' $high >"$dir/high"
    put_backup 4 "$dir/high"
    eventually "it ends when its store has jumped" 10 ended 4
    check "its directory is sound" "$raftd" verify "$dir/node.4"
    cp -a "$dir/node.4" "$dir/unapplied"
    rm -r "$dir/unapplied/kv"
    joined=$("$raftd" recover -force-new-cluster "$dir/unapplied" | sed -n 's/.* as of entry \([0-9]*\).*/\1/p')
    check "raftd recover goes on above a revision bump that only the log has" test "$joined" -gt $((high + 2 * 10 ** 12))
    start 4
    eventually "it starts again" 10 ready 4
    answers PUT 4 /db/kept 204 -d 2
    check "with its keys, and above the revision bump" test "$(etag)" -gt $high
fi
finish
