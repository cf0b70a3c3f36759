#!/usr/bin/env bash
# The recipes of raftd-recipes(7), as the rendered page has them, in shell and in Python: with
# competing copies, lost answers, a killed leader, a killed holder of a lock, and no majority.
# shellcheck disable=SC2016,SC2317 # commands for other shells; functions that `eventually` calls
. "$(dirname "$0")/../lib.sh"
for tool in mandoc python3 setpriv; do
    command -v $tool >/dev/null || skip "$tool is not installed"
done
begin 27
raftd=$(realpath "$raftd")
python=$(python3 -c 'import sys; print(sys.executable)')
languages=(sh py)

# A file begins with a comment that names it, and ends where the text is indented less.
mandoc -Tutf8 "$top/man/raftd-recipes.7" | awk -v dir="$dir" '
    /^ +# [a-z]+\.(sh|py)( |$)/ { file = dir "/" $2; margin = index($0, "#") }
    match($0, /[^ ]/) && RSTART < margin { file = "" }
    file != "" { print substr($0, margin) >file }'
cd "$dir" || exit 1
equals "the page has each recipe in both languages" \
    "$(echo {count,follow,lead,once,put,raftd}.sh {count,follow,lead,once,put,raftd}.py)" "$(echo [a-z]*.sh [a-z]*.py)"

# spawn FILE ARGUMENT...: a recipe in the background, as $!. Its session includes the timers of
# lead.sh, so that the test can end them.
sessions=()
spawn() {
    local program=sh
    [[ $1 == *.sh ]] || program=$python
    TMPDIR=$dir setsid "$program" "$@" &
    sessions+=($!)
}
end_sessions() {
    local status=$? id
    for id in "${sessions[@]}"; do
        if is_own "$id" || [ ! -e "/proc/$id" ]; then kill -KILL -- "-$id" 2>/dev/null; fi
    done
    return "$status"
}
trap 'end_sessions; cleanup' EXIT

# succeed PID...: whether all end with status 0.
succeed() {
    local pid
    for pid; do
        wait_for "$patience" is_gone "$pid" && wait "$pid" || return
    done
}

run() {
    spawn "$@"
    succeed $! || echo "failed: $*"
}

holds() { cmp -s "$1" <(printf %s "$2"); }
write() { check "$1 is written" write_until "$1" "$2" "${!pids[@]}"; }

start_cluster 3
MEMBERS="localhost:$(port 1) localhost:$(port 2) localhost:$(port 3)"
export MEMBERS

# ---- the answer to the first write is lost ----

"$python" - "$(port 4)" >lost 2>proxy.err <<'END' &
import http.server, sys
from raftd import ask

class Proxy(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status, etag, body = ask("GET", self.path)
        self.send_response(status)
        self.send_header("ETag", f'"{etag}"')
        self.end_headers()
        self.wfile.write(body)

    def do_PUT(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        ask(self.command, self.path, body, {k: v for k, v in self.headers.items() if k.startswith("If-")})
        print(self.path, flush=True)

    do_POST = do_PUT

http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Proxy).serve_forever()
END
helpers+=($!)
eventually "a proxy that drops the answers to writes runs" 10 curl -sf -m "$patience" -o /dev/null "127.0.0.1:$(port 4)/livez"

# prints WHAT EXPECTED FILE ARGUMENT...
prints() {
    run "${@:3}" >out
    equals "$3 $1" "$2" "$(<out)"
}

lossy="127.0.0.1:$(port 4) $MEMBERS"
text=$'a "b" \\ $c\nd'
for l in "${languages[@]}"; do
    MEMBERS=$lossy prints "knows its own value after a lost answer" ran "once.$l" "lost-$l" echo ran
    MEMBERS=$lossy prints "knows its own lock" ran "lead.$l" "lost-$l" 900 echo ran
    MEMBERS=$lossy prints "does not count twice" 1 "count.$l" "lost-$l"
    MEMBERS=$lossy prints "learns that it took effect" "written before" "put.$l" "first-$l" order "$text$l"
    eventually "the value is unchanged" 5 test_value 1 order "$text$l"
    run "put.$l" "second-$l" order later >out
    prints "is repeated after another write" "written before" "put.$l" "first-$l" order "$text$l"
    eventually "and does not undo it" 5 test_value 1 order later
done
eventually "all these answers were lost" 5 has_lines lost 8

# ---- competing copies, while the leader is killed ----

# The command of a holder. It notes its token, itself and its recipe, or that it is not alone.
cat >hold <<'END'
exec 9>"$1.held"
flock -n 9 || echo "$1" >>overlaps
echo "$TOKEN $$ $PPID" >>"$1"
exec sleep 900
END
: >overlaps

# holder NAME: sets token, command and recipe to those of the last holder.
holder() { read -r token command recipe < <(tail -n 1 "$1"); }

for l in "${languages[@]}"; do
    spawn "follow.$l" app/conf "conf-$l" cp "conf-$l" "loaded-$l"
    for _ in 1 2 3; do
        spawn "lead.$l" "long-$l" 900 sh hold "long-$l"
    done
    eventually "a copy of lead.$l leads" 10 has_lines "long-$l" 1
    check "follow.$l makes no file without the key" [ ! -e "conf-$l" ]
done

followed() { holds loaded-sh "$1" && holds loaded-py "$1"; }
write app/conf "$text"$'\n\n'
eventually "both files follow the key, and the commands see them" 10 followed "$text"$'\n\n'

for round in 1 2; do
    eventually "there is a leader" 10 has_leader
    killed=$(leader) || killed=1
    copies=()
    for l in "${languages[@]}" "${languages[@]}"; do
        for _ in 1 2 3; do
            spawn "count.$l" counter >>numbers
            copies+=($!)
        done
        spawn "once.$l" "day-$round" echo "$round" >>days
        copies+=($!)
        spawn "put.$l" "round-$round" order "$round" >>"puts-$round"
        copies+=($!)
    done
    eventually "counting has begun" 20 has_lines numbers $((12 * round - 11))
    kill9 "$killed"
    check "round $round: all copies succeed without member $killed" succeed "${copies[@]}"
    check "at most one copy has written" [ "$(grep -cx written "puts-$round")" -le 1 ]
    write app/conf "$round"
    eventually "both files follow" 10 followed "$round"
    start "$killed"
    eventually "member $killed is back, with that write" 10 test_value "$killed" order "$round"
done
equals "each number was given out once" "$(seq 24)" "$(sort -n numbers)"
eventually "the counter has the last one" 5 test_value 1 counter 24
equals "each day's job ran once" "$(seq 2)" "$(<days)"

answers DELETE 1 /db/app/conf 204 -L
for l in "${languages[@]}"; do
    holder "long-$l"
    equals "lead.$l has had one holder all the time" 1 "$(wc -l <"long-$l")"
    check "whose command still runs" kill "$command"
    eventually "when that ends, the lock is passed on before its time" 10 has_lines "long-$l" 2
    answers POST 1 /txn 412 -L -d "{\"key\":\"lock/long-$l\",\"etag\":$token}"
    holder "long-$l"
    answers POST 1 /txn 200 -L -d "{\"key\":\"lock/long-$l\",\"etag\":$token,\"value\":\"taken\"}"
    eventually "a holder whose lock was replaced ends its command" 10 is_gone "$command"
done
check "the files have outlasted the key" followed 2
write app/conf ""
eventually "and follow a new one with an empty value" 10 followed ""

# ---- locks whose time runs out ----

# On a busy machine a holder may give up at any time. As a service manager would, this starts
# another copy then.
ttl=$slow
declare -A candidates=()
has_holders() { # LANGUAGE COUNT
    local i
    for i in 1 2; do
        [ -z "${candidates[$1$i]:-}" ] || is_gone "${candidates[$1$i]}" || continue
        spawn "lead.$1" "short-$1" "$ttl" sh hold "short-$1"
        candidates[$1$i]=$!
    done
    has_lines "short-$1" "$2"
}

declare -A first_seen=()
outlasts_ttl() { # LANGUAGE
    has_holders "$1" 1 && holder "short-$1" || return
    [ $((SECONDS - ${first_seen[$token]:=$SECONDS})) -gt $((ttl + 1)) ] && runs "$command"
}

declare -A before=()
for l in "${languages[@]}"; do
    eventually "lead.$l holds a lock of $ttl s" 10 has_holders "$l" 1
    holder "short-$l"
    first_seen[$token]=$SECONDS
done
for l in "${languages[@]}"; do
    eventually "lead.$l renews it beyond that time" 20 outlasts_ttl "$l"
    before[$l]=$(wc -l <"short-$l")
    kill -KILL "$recipe"
done
for l in "${languages[@]}"; do
    eventually "a killed lead.$l gets a successor" 20 has_holders "$l" $((${before[$l]} + 1))
done
kill9 1
kill9 2
for l in "${languages[@]}"; do
    eventually "without a majority lead.$l ends its command" 5 flock -n "short-$l.held" true
    check "its tokens have grown" sort -c -n -u "short-$l"
done
equals "no two commands ran under one lock" "" "$(<overlaps)"
finish
