#!/usr/bin/env bash
# Watches: each change once, in order, none left out, at any member; slow readers; and the ways in
# which a stream ends. The clients that compare lines are in watch.py.
. "$(dirname "$0")/../lib.sh"
begin 4
export CA=$dir/cert.pem
clients=(timeout 300 python3 "$top/tests/e2e/api/watch.py")
declare -A streams=() long_waits=()

url() {
    echo "http://localhost:$(port "$1")"
}

# follow N: curl writes the stream of the prefix end/ at that member to a file.
follow() {
    : >"$dir/stream.$1"
    curl -s -N -m $((5 * patience)) "$(url "$1")/db/?prefix=end/&watch" >>"$dir/stream.$1" &
    streams[$1]=$!
    eventually "a stream begins at member $1" 5 grep -q revision "$dir/stream.$1"
}

# ends N WHAT PATTERN: that stream ends with its last chunk, and its lines match.
ends() {
    check "the stream of member $1 ends $2" wait "${streams[$1]}"
    matches "with its last line" "$3" "$(<"$dir/stream.$1")"
}

# meanwhile WHAT CASE N: in the background. The client ends with its member at the latest.
meanwhile() {
    "${clients[@]}" "$2" "$(url "$3")" &
    long_waits[$1]=$!
}

if [ -z "$short" ]; then
    for n in 6 7; do
        start $n
        eventually "member $n, alone, is ready" 10 ready $n
    done
    meanwhile "a reader that takes nothing is cut off after 30 s" stalled 6
    meanwhile "a reader that takes little is not" trickle 7
    meanwhile "a stream without changes tells the revision every 10 s" quiet 7
fi
start_cluster 3
all=("$(url 1)" "$(url 2)" "$(url 3)")

# ---- requests ----

for query in since=1 'watch=0&since=1' watch=2 'watch&'{since=,since=x,since=-1,limit=1,after=a,prefix=%z,recursive,snice=1,details}; do
    answers GET 2 "/db/?$query" 400
done
matches "the right name is given" since "$body"
answers GET 2 '/db/key?watch' 400
matches "a watch of one key names that of a listing" 'prefix=' "$body"
answers GET 2 '/db/?watch=no' 200
equals "that is a listing" "" "$body"
answers HEAD 2 '/db/?watch' 200

# ---- lines ----

check "each kind of change comes, also behind each revision at each member" "${clients[@]}" kinds "${all[@]}"
check "a member that is not at the revision yet waits" "${clients[@]}" newest "${all[@]}"
for n in 1 2; do
    for stale in '' '&stale'; do
        answers GET $n "/db/?watch&since=$((10 ** 9))$stale" 410
        matches "a revision that the cluster has not reached is refused" 'has not reached' "$body"
    done
done
check "streams that begin or move under load miss and repeat nothing" "${clients[@]}" under_load "${all[@]}"
check "500 watches get their changes, and end when their clients leave" "${clients[@]}" many "$(url 3)"

start 4 -log-max-entries 400
eventually "a member with a short log is ready" 10 ready 4
check "a watch with details has attributes, leases, origins and times" "${clients[@]}" details "$(url 4)"
check "large values come whole, also with HTTP/1.0" "${clients[@]}" large "$(url 4)"
check "a reader that pauses misses nothing, and holds up no other" "${clients[@]}" paused "$(url 4)"
check "one that falls behind the log goes on" "${clients[@]}" behind_log "$(url 4)"
check "one that the compact revision passes is told so; an idle one goes on" "${clients[@]}" behind_compact_revision "$(url 4)"
check "values that many readers pause in are read again" "${clients[@]}" crowd "$(url 4)"

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost -keyout "$dir/key.pem" -out "$CA" 2>/dev/null
start 5 -tls-cert "$CA" -tls-key "$dir/key.pem"
secure=https://localhost:$(port 5)
eventually "a member with TLS is ready" 10 curl -s -f -m "$patience" -o /dev/null --cacert "$CA" "$secure/readyz"
check "large values come whole with TLS" "${clients[@]}" large "$secure"
check "a reader may pause with TLS" "${clients[@]}" paused "$secure"
has_pusher() { # one ends when it is idle
    grep -qs watch-pusher /proc/"${pids[3]}"/task/*/comm
}
wait_for $((60 * slow)) has_pusher &
looking=$!
check "300 watches of one prefix get all changes, while some of them leave" "${clients[@]}" fan_out "$(url 3)"
check "other threads than the event loop's have sent to them" wait "$looking"
check "the same with TLS" "${clients[@]}" fan_out "$secure"
check "their streams end in order when the member stops" "${clients[@]}" stop "$secure" "${pids[5]}"
eventually "it ends" 10 ended 5
equals "with status 0" 0 "$exit_status"

# ---- PUT /backup ----

answers PUT 1 /db/end/a 201 -L -d 1
since=$(etag)
answers GET 1 /backup 200
mv "$dir/body" "$dir/backup"
for n in 1 2 3; do follow $n; done
put_backup 1 "$dir/backup"
equals "a backup is restored" 200 "$status"
for n in 1 2 3; do
    ends $n "after the restore" '\{"gone":true,"floor":[0-9]+\}$'
    answers GET $n "/db/?watch&since=$since" 410 -H 'Accept: application/json'
    matches "which names the floor" '"floor":[0-9]+,"floor_time":"' "$body"
done

# ---- a stop, another leader, and none ----

revision='\{"revision":[0-9]+\}'
for n in 1 2 3; do follow $n; done
stop 3
equals "a member stops with a stream open" 0 "$exit_status"
ends 3 "at the stop" "$revision.$revision\$"
start 3
eventually "it is ready again" 10 ready 3
answers PUT 1 /db/end/b 201 -L -d 1
since=$(($(etag) - 1))
answers GET 3 '/db/?prefix=end/' 200
answers HEAD 3 "/db/?watch&since=$since" 200
stop 3
start 3
eventually "after another restart" 10 ready 3
answers HEAD 3 "/db/?watch&since=$since" 200

# Member 2 keeps its stream through a change of leader.
stop 1
check "another leader takes a write" write_until end/c 1 2 3
eventually "the stream goes on" 5 grep -q end/c "$dir/stream.2"
equals "and has left out nothing" "end/a end/b end/c" "$(grep -o 'end/.' "$dir/stream.2" | uniq | xargs)"

if [ -z "$short" ]; then
    began=$(now_ms)
    kill9 3
    answers GET 2 '/db/?watch' 503
    ends 2 "without a leader" "$revision.$revision\$"
    check "not before 5 s" test $(($(now_ms) - began)) -ge 4500
    answers GET 2 "/db/?watch&since=$since" 503
fi
for what in "${!long_waits[@]}"; do check "$what" wait "${long_waits[$what]}"; done
finish
