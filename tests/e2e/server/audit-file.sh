#!/usr/bin/env bash
# The file of -audit-log: restarts, kill -9, rotation, and a disk that hangs or is full.
. "$(dirname "$0")/../etcd/lib.sh"
need_programs jq
begin 17
use_memory
. "$top/tests/e2e/ctl/lib.sh"
RAFTCTL_SERVERS=$(at 1)

serve() { # FILE
    start 1 -audit-log "$1"
    eventually "the member is ready" 10 ready 1
}
put() { curl -sf -m "$patience" -X PUT -d x "localhost:$(port 1)/db/$1" >/dev/null; } # KEY, or a range of curl
has() { grep -qsF "\"key\":\"$2\"" "$1"; }                                           # FILE KEY
is_json() { jq -Rre 'fromjson | .event' "$@" >/dev/null 2>jq.err && [ ! -s jq.err ]; }
events() { jq -r '[.event, .key // empty] | join(":")' "$1" | xargs; }
dropped() { curl -s "localhost:$(port 1)/metrics" | sed -n 's/^raftd_audit_lines_dropped_total //p'; }
# bulk NAME COUNT: sets keys whose lines have 2.5 kB each.
bulk() {
    seq -f "{\"key\":\"$1%g$(printf '%%%%01%.0s' {1..400})\",\"value\":\"\"}" "$2" | post_lines 1 /db/
    has_key() { curl -sf "localhost:$(port 1)/db/?prefix=$1$2&limit=1" | grep -q .; }
    check "$2 keys are set" has_key "$1" "$2"
}

# ---- options ----

matches "-audit-reads needs a file" 'needs -audit-log' "$("$raftd" -check -audit-reads a data 2>&1)"
matches "the file must be outside DATADIR" 'inside DATADIR' "$("$raftd" -check -audit-log data/audit data 2>&1)"
matches "-check warns of a missing directory" 'audit log cannot be written' \
    "$("$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" -audit-log missing/audit data 2>&1)"

# ---- restarts ----

serve log/audit
put a
eventually "a missing directory is a condition" 10 reports_condition 1 audit_log_fails
mkdir log
eventually "it ends when the directory exists" 10 lacks_condition 1 audit_log_fails
stop 1
serve log/audit
put b
eventually "a line is written at once" 10 has log/audit b
equals "an orderly restart loses and repeats nothing" "start put:a stop start put:b" "$(events log/audit)"
equals "only the owner may read the file" 600 "$(stat -c %a log/audit)"
kill9 1
printf '{"time":"2026-' >>log/audit
serve log/audit
put c
eventually "the member continues after kill -9" 10 has log/audit c
check "it has erased the partial line" is_json log/audit
check "without truncating the file" grep -q '^ \{14\}{"time"' log/audit
matches "the crash shows as a start without a stop" 'put:b start (put:b )?put:c$' "$(events log/audit)"
equals "a repeated line is identical" 1 "$(grep '"key":"b"' log/audit | sort -u | wc -l)"
stop 1
printf '  not by raftd' >log/shared
serve log/shared
eventually "a shared file gets a line" 10 grep -q '{"time"' log/shared
check "another program's indented partial line is kept" grep -qx '  not by raftd' log/shared
stop 1
serve log/audit

# ---- rotation ----

put 'r[1-1500]' &
load=$!
for n in 1 2 3; do
    eventually "the file has lines" 10 test -s log/audit
    mv log/audit log/audit.$n
    [ $n = 2 ] || : >>log/audit
    put "rotated$n"
    eventually "the member follows rotation $n without a signal" 10 has log/audit "rotated$n"
done
wait $load
eventually "the last write is recorded" 10 grep -qF '"key":"r1500"' log/audit log/audit.{1..3}
equals "rotation loses and repeats nothing" 1500 "$(cat log/audit* | grep -c '"key":"r[0-9]')"
: >log/audit
put truncated
eventually "the member follows a truncation" 10 has log/audit truncated
equals "and leaves no hole" put:truncated "$(events log/audit)"
stop 1

# ---- a disk that hangs ----

mkfifo pipe
exec {unread}<>pipe
serve pipe
bulk first 1000
eventually "a blocked write is a condition" 10 reports_condition 1 audit_log_fails
equals "the queue holds the lines" 0 "$(dropped)"
denials=1500 path=$(printf 'd%.0s' {1..7000})
curl -s -X PUT -H 'Origin: https://elsewhere.example' "localhost:$(port 1)/db/${path}[1-$denials]" >/dev/null
check "a flood of denials is cut short" test "$(dropped)" -gt 0
check "writes continue" put kept
bulk second 15000
eventually "lost lines are a condition" 10 reports_condition 1 audit_log_gap
check "raftctl status shows both" says 'audit log .* hangs.*audit log has lost [0-9]+ lines' status
lost=$(dropped)
cat pipe >piped &
helpers+=($!)
eventually "the gap is marked" 20 grep -q '"event":"gap"' piped
eventually "the file is written again" 10 lacks_condition 1 audit_log_fails
check "the denials have displaced no change" has piped kept
equals "the mark and the metric agree" "$lost" "$(grep '"gap"' piped | jq -s 'map(.lines) | add')"
equals "every line is either written or counted" $((1000 + denials + 1 + 15000)) \
    $(($(grep -cE '"event":"(put|denied)"' piped) + lost))
look 1 "/history/?prefix=second15000&limit=1"
equals "the mark has the last lost revision" "$(number etag)" "$(grep '"gap"' piped | jq .last_revision)"
kill_own "${helpers[-1]}"
bulk third 100
stop 1
equals "the member stops although the write hangs" 0 "$exit_status"
check "and logs the loss" grep -q 'last lines of the audit log cannot be written' node.1.log
exec {unread}>&-

if [ -z "$sanitized" ]; then # a sanitizer's runtime must be the first library
    printf '%s:*:delay600000\n' resolve all >rules
    LD_PRELOAD=$build/tests/e2e/tools/iofault.so IOF_PATH=$dir/hung IOF_RULES=$dir/rules start 1 -audit-log "$dir/hung"
    eventually "the member starts although the disk hangs" 5 ready 1
    check "and accepts writes" put early
    : >rules
    eventually "which are recorded when the disk responds" 5 has hung early
    stop 1
fi

# ---- a full disk ----

if may_mount; then
    small_disk small 1
    head -c 900K /dev/zero >small/other
    serve small/audit
    tail -n +1 -F small/audit >collected 2>/dev/null &
    helpers+=($!)
    bulk full 200
    eventually "a full disk is a condition" 10 reports_condition 1 audit_log_fails
    check "writes continue" put last
    check "the full disk has no partial line" is_json small/audit
    rm small/other
    eventually "the queue is written when there is space" 10 has small/audit last
    check "no partial line is left" is_json small/audit
    equals "no line is lost or repeated" 200 "$(grep -c '"key":"full' small/audit)"
    eventually "a collector has read each line once" 10 cmp -s collected small/audit
    kill_own "${helpers[-1]}"
    stop 1
    # Reserving space does not anticipate a size limit, so a line is cut off.
    truncate -s $(((1 << 30) - 1000)) small/audit && echo >>small/audit
    serve small/audit
    prlimit --pid "${pids[1]}" --fsize=$((1 << 30))
    bulk more 3
    eventually "the file reaches its limit" 10 reports_condition 1 audit_log_fails
    put emptied
    : >small/audit
    eventually "emptying the file helps" 10 has small/audit emptied
    check "the emptied file begins with a whole line" is_json small/audit
    stop 1
else
    skip_part "a full disk needs root and namespaces"
fi

# ---- standard output is a non-blocking socket, which the server log shares ----

python3 -c 'import os, socket, subprocess, sys
ours, theirs = socket.socketpair()
subprocess.Popen(["cat"], stdin=theirs)
ours.setblocking(False)
for fd in 1, 2: os.dup2(ours.fileno(), fd)
os.execv(sys.argv[1], sys.argv[1:])' "$raftd" -p "$(port 1)" -peer-port "$(peer_port 1)" -log-format json \
    -audit-log /dev/stdout streamed >stream &
pids[1]=$!
eventually "the member starts with a socket" 10 ready 1
bulk socket 500
put %E2%80%A8a%E2%80%A9
eventually "the socket receives the lines, with escaped line separators" 10 has stream '\u2028a\u2029'
stop 1
check "both logs have whole lines" is_json stream

# ---- started as etcd ----

url=http://127.0.0.1:$(port 1) peer=http://127.0.0.1:$(peer_port 1)
RAFTD_AUDIT_LOG=etcd.audit RAFTD_AUDIT_READS='*' "$raftd" etcd --data-dir etcd.data --listen-client-urls "$url" \
    --advertise-client-urls "$url" --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" >>node.1.log 2>&1 &
pids[1]=$!
eventually "the member starts as etcd" 10 ready 1
put e
eventually "a write is recorded" 10 has etcd.audit e
check "a key is read" test_value 1 e x
stop 1
equals "the variables set the options" "start put:e read:e stop" "$(events etcd.audit)"
finish
