#!/usr/bin/env bash
# Many keys at one revision, in a small store: restore -prefix, export and apply, with a watch, the
# undo and a member that restarts. RAFTD_TEST_KEYS=100000 is the size that the manual promises.
. "$(dirname "$0")/../lib.sh"
begin 33
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
export RAFTD_ELECTION_TIMEOUT=10000 # a busy machine takes long to decode and write such entries
count=${RAFTD_TEST_KEYS:-20000}
# A page for each key would be four times as much.
limit=$((count * 1024))
start_named -max-db-size $limit

revisions() {
    ctl ls "$1" -json | grep -oE '"etag":[0-9]+' | cut -d : -f 2 | sort -u
}

has_lines() {
    [ "$(grep -c "$2" "$3")" = "$1" ]
}

awk -v n="$count" 'BEGIN { for (i = 0; i < n; i++) printf "{\"key\":\"big/%d/%d\",\"value\":\"%0100d\"}\n", i % 100, i, i }' >lines
gives 0 "Imported $count keys" import lines
ctl get -prefix big/ >original
ctl backup all.dump
gives 0 "Exported $count keys" export -prefix big/ files
gives 0 "Deleted $count keys" del -prefix big/ -yes

follower=$(followers | head -n 1)
curl -sN "$(at "$follower")/db/?prefix=big/&watch" >watched &
helpers+=($!)
eventually "a watch has begun" 10 test -s watched
gives 0 "create $((count - 20)) more.*raftctl undo" restore -prefix big/ all.dump -yes
revision=${said##* }
equals "all keys have one revision" "$revision" "$(revisions big/)"
check "and their values" cmp original <(ctl get -prefix big/)
eventually "the watch has each of them" 20 has_lines "$count" "\"key\":\"big/.*\"etag\":$revision," watched
stop_writers
gives 0 "$count deleted" undo "$revision" -yes

kill9 "$follower"
gives 0 "create $count keys.*raftctl undo" apply -prefix big/ files -prune -yes
equals "so have those of an apply" "${said##* }" "$(revisions big/)"
start "$follower" -name "kv$follower" -cluster "$RAFTCTL_SERVERS" -max-db-size $limit
eventually "the member is back" 20 is_whole
check "and has them, too" cmp original <(ctl get -prefix big/ -servers "$(at "$follower")")

for i in $(seq $((limit >> 20))); do text_noise $((1 << 20)) >"files/full-$i"; done
gives 3 'no space left' apply -prefix big/ files -yes -in-parts
[ $limit -gt $((60 << 20)) ] || check "what does not fit changes nothing" cmp original <(ctl get -prefix big/)
finish
