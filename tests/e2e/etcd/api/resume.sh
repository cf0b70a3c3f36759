#!/usr/bin/env bash
# Watches of both APIs that need the store's history: after restarts of all members, through a
# snapshot, and through a revision with very many changes. resume.py has the clients in Python.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
need_modules grpc
begin 15
use_memory
export RAFTD_LOG_MAX_ENTRIES=200 SHORT=$short

has_lines() { # FILE COUNT
    [ "$(grep -c . "$dir/$1")" -ge "$2" ]
}

# stream_from N REVISION PATTERN: the lines of curl's watch, until one matches.
stream_from() {
    : >"$dir/stream"
    curl -s -N -m "$patience" "localhost:$(port "$1")/db/?watch&prefix=conf/&since=$2" >>"$dir/stream" &
    eventually "member $1 sends the changes after $2" 5 grep -q "$3" "$dir/stream"
    kill $!
    wait $! 2>/dev/null
}

start_cluster 3

# ---- a quiet watch of a prefix, and a rolling restart ----

answers PUT 1 /db/conf/a 201 -L -d 0
since=$(etag)
: >"$dir/seen"
etcdctl --endpoints "$(endpoints)" watch --prefix --prev-kv --rev $((since + 1)) conf/ >>"$dir/seen" 2>&1 &
helpers+=($!)
eventually "etcdctl watches" 10 has_watch
for n in 1 2 3; do
    stop $n
    start $n
    for m in 1 2 3; do eventually "member $m is ready" 10 ready $m; done
    check "another key is written" write_until other $n 1 2 3
done
check "the watched key is written" write_until conf/a 1 1 2 3
eventually "etcdctl has gone on" 20 has_lines seen 5
equals "with the previous value" "PUT conf/a 0 conf/a 1" "$(head -n 5 "$dir/seen" | xargs)"

for n in 1 2 3; do kill9 $n; done
for n in 1 2 3; do start $n; done
for n in 1 2 3; do eventually "member $n is ready after kill -9" 10 ready $n; done
for n in 1 2 3; do
    stream_from $n $((since - 1)) '"value":"1"'
    equals "both values" "0 1" "$(sed -n 's/.*"value":"\(.*\)".*/\1/p' "$dir/stream" | uniq | xargs)"
done

run_cases resume.py
finish
