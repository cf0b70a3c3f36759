#!/usr/bin/env bash
# raftd dev: its prompt, its ends, and -detach, with which scripts/quickstart starts its members.
# shellcheck disable=SC2317 # functions that `eventually` calls
. "$(dirname "$0")/../lib.sh"
begin 14
raftd=$(realpath "$raftd")
cd "$dir" || exit 1
dev=("$raftd" dev -dir "$dir" -port "$(port 1)")
mkfifo keyboard

open_prompt() {
    "${dev[@]}" <keyboard >dev.log 2>&1 &
    pids[dev]=$!
    exec {keyboard}>keyboard
    eventually "three members are ready" 20 all_ready
}
type_line() { echo "$1" >&"$keyboard"; }
says() { eventually "it says '$1'" 10 grep -q "$1" dev.log; }
all_ready() { ready 1 && ready 2 && ready 3; }
all_gone() { for file in node.?.pid; do is_gone "$(<"$file")" || return 1; done; }
ends() {
    eventually "$1 ends it" 20 ended dev
    equals "with status $2" "$2" "$exit_status"
    eventually "and no member is left" 5 all_gone
    exec {keyboard}>&-
}
refuses() { # PATTERN OPTION...
    matches "raftd dev ${*:2} is refused" "$1" "$("${dev[@]}" "${@:2}" 2>&1 </dev/null || echo "status $?")"
}

RAFTD_CORS=https://app.test open_prompt
says "http://localhost:$(port 1)/ui"
check "a write is taken" write_until k 1 1 2 3
refuses 'is in use.*status 1$'
refuses 'is in use.*status 1$' -detach -dir other
refuses 'takes a number.*status 64$' -port 65535
refuses 'cannot create.*status 1$' -dir no/such
type_line $'stop d\nstop\nstop ab\nstop a b\nhalt a\nstart c'
says '^c | is already running'
equals "each wrong line gets the commands" 6 "$(grep -c '^commands: ' dev.log)"

lesson=$(sed -n 's/^lesson: \([^ ]*\).*/\1/p' dev.log | head -n 1)
lesson_says() { # STATUS PATH CURL-OPTION...
    equals "/${*:2} gets status $1" "$1" "$(curl -s -m "$patience" -o /dev/null -w '%{http_code}' "${@:3}" "$lesson$2")"
}
lesson_says 200 "" -H 'Sec-Fetch-Site: cross-site'
answers POST 1 /db/k 200 -L -d 1 -H 'Origin: https://app.test'
for header in 'Sec-Fetch-Site: '{cross,same}-site "Origin: http://localhost:$(port 1)" 'Origin: '{null,https://app.test} 'Host: rebound.example'; do
    lesson_says 403 command -d 'kill a' -H "$header"
    lesson_says 403 steps -H "$header"
done
lesson_says 404 command -X GET -d 'kill a'
for line in '' quit 'kill f' 'cut a a' 'cut a d' 'cut a b c' "kill a$(printf %300s b)"; do
    lesson_says 400 command -d "$line"
done
lesson_says 409 command -d 'remove a'
lesson_says 409 command -d 'add a'
mkdir node.4
lesson_says 409 command -d 'add d'
lesson_says 400 command -d 'remove d'
check "a directory that raftd dev did not create is left alone" rmdir node.4
lesson=http://localhost:$(port 1)/ lesson_says 404 command -d 'kill a'
equals "the lesson listens on loopback only" 0100007F \
    "$(awk -F '[ :]+' -v port="$(printf %04X "${lesson//[^0-9]/}")" '$4 == port && $7 == "0A" { print $3 }' /proc/net/tcp)"
check "no rejected request has had an effect" all_ready

type_line $'cut a b\r\ncut c a'
says '^c | is disconnected from a'
check "the majority takes a write" write_until cut 1 2 3
lesson=http://localhost:$(port 1)/ lesson_says 404 'db/cut?stale'
type_line $'restore b a\nrestore a c'
eventually "a has caught up after the partition" 10 test_value 1 cut 1
type_line "write a"
says '^a | acknowledged the write of lesson/'

type_line "stop b"
says '^b | the process has exited'
type_line "pause b"
says '^b | is not running'
check "two members take a write" write_until k 2 1 3
type_line $'start b\npause a'
eventually "a is paused" 5 grep -q ') T ' "/proc/$(<node.1.pid)/stat"
check "b and c take a write" write_until k 3 2 3
type_line $'resume a\nkill c'
says '^c | the process has exited'
eventually "a has caught up" 10 test_value 1 k 3
type_line $'pause b\nquit'
ends "quit, with a paused member," 0
greps_nothing "the whole log of b was shown" -vxFf <(sed -n 's/^b | //p' dev.log) node.2.log
equals "without colours, in a file" 0 "$(grep -c $'\033' dev.log)"

open_prompt
eventually "the data have stayed" 10 test_value 3 k 3
type_line "add d"
eventually "d has been added" 30 has_voters "$(port 4)" 4
kill -INT "${pids[dev]}"
ends SIGINT 0
open_prompt
kill -KILL "${pids[dev]}"
ends SIGKILL 137
check "the end of the input ends it" timeout "$patience" "${dev[@]}" </dev/null
timeout "$patience" "${dev[@]}" <>keyboard | true
matches "so does a closed output" '^(0|141)$' "${PIPESTATUS[0]}"
eventually "and its members end" 20 all_gone
echo quit | timeout "$patience" script -qec "${dev[*]@Q}" terminal >/dev/null
equals "on a terminal each member has its colour" 4 "$(grep -o $'\033\[3.m' terminal | sort -u | wc -l)"
eventually "they end with the terminal" 20 all_gone

RAFTD_THREADS=many refuses 'many.*has exited.*status 1$' -detach -dir failing
detach() {
    check "-detach returns" "${dev[@]}" -detach
    mapfile -t helpers < <(cat node.[1234].pid)
    eventually "and leaves a, b and c running" 20 all_ready
    eventually "and d, too" 20 ready 4
}
detach
before=("${helpers[@]}")
kill -KILL "${before[0]}"
eventually "a is killed" 5 is_gone "${before[0]}"
detach
equals "the others were left alone" "${before[*]:1}" "${helpers[*]:1}"
check "quickstart stops them" env RAFTD_QUICKSTART_DIR="$dir" "$top/scripts/quickstart" stop
for pid in "${helpers[@]}"; do
    check "process $pid has ended" is_gone "$pid"
done

mv node.1 dev
matches "a DATADIR that is called dev is refused" 'write \./dev' "$(RAFTD_PORT=$(port 1) timeout 10 "$raftd" dev 2>&1 </dev/null)"
finish
