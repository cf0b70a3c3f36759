# lib.sh -- for end-to-end tests: starts and stops real members, with their ports and directories,
# and sends requests with curl.
#
# A test sources it, calls `begin SLOT` (the first set of ports to try), starts members by number,
# and states what must hold with `check`, `equals`, `matches` or `eventually`, which print one "ok"
# or "not ok" line each. To state that something is absent, it uses `prints_nothing`, `lacks` or
# `greps_nothing`, because a command that fails also prints nothing. Its last line is `finish`. A
# test that is started by hand restarts itself through tests/timed.sh, which removes its processes,
# mounts and files however it ends.
# shellcheck shell=bash
# shellcheck disable=SC2034 # variables are for the tests
set -u
[ -n "${TEST_SCRATCH:-}" ] || exec "$(dirname "${BASH_SOURCE[0]}")/../timed.sh" "$BASH" "$0" "$@"
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/lib/common.sh"
. "$top/scripts/lib/releases.sh"

build=${top_builddir:-$build}
raftd=$build/raftd
first_port_of_all=${RAFTD_TEST_PORTS:-20000} # and those of all slots that follow it: 1000
ports_per_slot=40
slots=${RAFTD_TEST_SLOTS:-25}

# No test depends on the speed of the machine. A test waits for an event, with a limit that only a
# hang reaches: `patience` seconds, or the seconds of an idle machine times `slow`. A build with
# sanitizers is slower. It does fewer rounds (`short`), and so does RAFTD_TEST_SHORT=yes.
short=${RAFTD_TEST_SHORT:-}
unset RAFTD_TEST_SHORT # raftd warns of unknown variables
sanitized=
slow=6
if grep -qE '__(asan|tsan)_init' "$raftd" 2>/dev/null; then
    sanitized=yes short=yes
    slow=15
fi
patience=$((20 * slow))
ask_seconds=$slow

# The leader stays although a busy machine does not schedule it for a moment, and a read waits for
# four of these. A test that assumes nothing about who leads may unset it.
export RAFTD_ELECTION_TIMEOUT=1000

# slow_clock: members that `start` starts later get a clock at a quarter of the real rate, which
# extends all their timeouts and TTLs. It is for tests whose requests need seconds of CPU time, and
# is the default with the thread sanitizer.
slow_clock() {
    clock_library=$build/tests/nemesis/clock.so
    export CLOCK_RATE=0.25
}

# real_clock: for tests that compare a member's durations with those of a client.
real_clock() {
    clock_library=
}

if grep -qs __tsan_init "$raftd"; then slow_clock; else real_clock; fi
export ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 # allows preloaded libraries

oks=0 not_oks=0
all_ok=$TEST_SCRATCH/all-ok.$$ # a file, so that "not ok" in a subshell can remove it
finished=
declare -A pids=()
helpers=()
exit_status=

begin() {
    [ -x "$raftd" ] || skip "$raftd is not built"
    command -v curl >/dev/null || skip "curl is not installed"
    command -v openssl >/dev/null || skip "openssl is not installed"
    [ -x /usr/bin/python3 ] || skip "python3 is not installed"
    exec {slot_lock}>/dev/null
    wait_for "$patience" take_slot "$1" ||
        abort "ports are free: other tests use all from $first_port_of_all on (RAFTD_TEST_PORTS moves them)"
    dir=$(mktemp -d "$TEST_SCRATCH/e2e.XXXXXX") || abort "the test has a directory"
    export E2E_DIRECTORY=$dir # for is_own
    touch "$all_ok"
    trap cleanup EXIT
    trap 'exit 1' INT TERM HUP
}

# use_memory: puts the test's directory into memory, if there is a file system for that: for tests
# that need no durable disk, and would only wait for a slow one.
use_memory() {
    rmdir "$dir"
    dir=$(mktemp -d "$TEST_MEMORY/e2e.XXXXXX") || abort "the test has a directory in memory"
    E2E_DIRECTORY=$dir
}

# without_tmp COMMAND...: runs it as in a container with a read-only root. It fails on a
# machine that allows no namespaces.
without_tmp() {
    # shellcheck disable=SC2016 # the other shell expands these
    timeout "$patience" env -u TMPDIR unshare -rm sh -ec \
        'for d in /tmp /var/tmp; do mount --rbind $d $d && mount -o remount,bind,ro $d; done; exec "$@"' sh "$@"
}

# take_slot N: sets `base` to the ports of that slot, or of the next one that no other test on this
# machine uses. This process and the members that it starts hold the lock.
take_slot() {
    local n candidates=()
    for ((n = $1; n < $1 + slots; n++)); do
        candidates+=($((first_port_of_all + n % slots * ports_per_slot)))
    done
    base=$("$top/tests/e2e/tools/lock_port.py" "${candidates[@]}" <&"$slot_lock")
}

# skip REASON: ends a test that this machine or this build cannot run.
skip() {
    echo "SKIPPED: $*"
    exit 77
}

# skip_part WHAT: the test continues without that; scripts/test lists it.
skip_part() {
    echo "SKIPPED in part: $*"
}

# has_node: whether PATH has Node.js 26 or later.
has_node() {
    node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)' 2>/dev/null
}

# need_programs NAME...: skips the test if one of them is missing.
need_programs() {
    local name
    for name; do
        command -v "$name" >/dev/null || skip "$name is missing: see scripts/test and tests/unpack.sh"
    done
}

# need_shim LIBRARY: sets `shim` to its path, or skips the test if members cannot preload it.
need_shim() {
    [ -z "$sanitized" ] || skip "a sanitizer's runtime and a preloaded library do not go together"
    shim=$build/$1
    [ -e "$shim" ] || skip "$shim is not built"
}

# is_own PID: whether that is a child of this test, or a process that names its directory. The ids
# of processes that have ended come round within a minute on a busy machine, most often as threads
# of another test's members, and a signal for a thread reaches its whole process.
is_own() {
    local status
    status=$(cat "/proc/$1/status" 2>/dev/null) || return 1
    [[ $status == *$'\nTgid:\t'$1$'\n'* ]] || return 1
    [[ $status == *$'\nPPid:\t'$$$'\n'* ]] || grep -qszF "$dir" "/proc/$1/environ" "/proc/$1/cmdline"
}

# kill_own PID...: kill -9 for those that still are this test's.
kill_own() {
    local pid
    for pid; do
        ! is_own "$pid" || kill -KILL "$pid" 2>/dev/null
    done
}

cleanup() {
    local status=$? n
    kill_own "${pids[@]}" "${helpers[@]}"
    wait 2>/dev/null
    [ $status -ne 0 ] || [ -n "$finished" ] || not_ok "the test reaches its end"
    rm "$all_ok" 2>/dev/null || status=1
    if [ $status -ne 0 ]; then
        for n in "$dir"/node.*.log; do
            [ ! -e "$n" ] || { echo "--- $(basename "$n")" && tail -n 25 "$n"; }
        done
    fi
    exit $status
}

# finish: stops all members; fails if a statement was false, or if a sanitizer or assertion
# complained.
finish() {
    local n
    for n in "${!pids[@]}"; do
        stop "$n"
        equals "member $n stops in an orderly way" 0 "$exit_status"
    done
    if grep -lE 'ERROR: (Address|Leak)Sanitizer|WARNING: ThreadSanitizer|runtime error:|assertion|CHECK failed' "$dir"/*.log 2>/dev/null; then
        grep -hE -A 25 'ERROR: (Address|Leak)Sanitizer|WARNING: ThreadSanitizer|runtime error:|assertion|CHECK failed' "$dir"/*.log | head -n 80
        not_ok "no sanitizer or assertion complained"
    fi
    echo "$oks ok, $not_oks not ok, $SECONDS s"
    finished=yes
    [ $not_oks -eq 0 ]
    exit
}

# named_example NAME [FILE...]: prints the block after the comment "example: NAME", from the manual
# or from those files.
named_example() {
    sed -n "/^\.\\\\\" example: $1\$/,/^\.Ed/{ /^\./d; s/^\\\\&//; s/\\\\e/\\\\/g; p; }" \
        "$top"/man/*.7 "${@:2}"
}

# small_address_space: limits all later programs to 39 bits, as on many ARM boards.
small_address_space() {
    [ -n "$sanitized" ] || ulimit -v $((512 << 20))
}

# ---- small disks ----

may_mount() {
    [ -n "$TEST_NAMESPACES" ]
}

need_mounts() {
    may_mount || skip "it mounts file systems, which needs root and namespaces"
}

# small_disk DIRECTORY MIB: mounts a file system of that size there, until the test ends.
small_disk() {
    need_mounts
    mkdir -p "$1"
    mount -t tmpfs -o "size=$2m" raftd-small-disk "$1" || abort "a disk of $2 MiB is mounted on $1"
}

# fill_disk N [KIB]: another program fills the small disk of member N, except for KIB KiB. raftd
# tolerates a file of this name.
fill_disk() {
    local disk=$dir/node.$1 source size free
    read -r source size free < <(df -k --output=source,size,avail "$disk" | tail -n 1)
    [ "$source" = raftd-small-disk ] || abort "$disk is a small disk, which may be filled"
    if [ $# -eq 1 ]; then
        head -c "${size}K" /dev/zero >>"$disk/lost+found" 2>/dev/null
    elif [ "$free" -gt "$2" ]; then
        touch "$disk/lost+found"
        fallocate -o "$(stat -c %s "$disk/lost+found")" -l $((free - $2))K "$disk/lost+found"
    fi
}

# log_shrinks_to N MIB KIB: fills member N's disk except for KIB KiB, and tells whether the log's
# LMDB file took at most MIB MiB. Polled, it also fills the space that the log has just returned.
# An idle log keeps 4 MiB of free pages plus half of the disk's free space. So MIB must be at least
# -log-max-size + 4 MiB + KIB / 2.
log_shrinks_to() {
    local bytes
    bytes=$(number_of "$1" log_file) || return 1
    fill_disk "$1" "$3"
    [ "$bytes" -le $(($2 << 20)) ]
}

# free_disk N: undoes fill_disk.
free_disk() {
    rm -f "$dir/node.$1/lost+found"
}

# ---- chance ----

# Every run makes the same choices; SEED=N makes others. Bash seeds each subshell again, so only the
# shell of the test itself may draw from RANDOM.
SEED=${SEED:-1}
RANDOM=$SEED

# noise BYTES [NAME]: prints bytes that look random. They depend only on the arguments and the seed.
# A value that must take space needs such bytes, because members compress the others.
noise() {
    head -c "$1" /dev/zero | openssl enc -aes-128-ctr -nosalt -pbkdf2 -iter 1 -pass "pass:$SEED $*"
}

# text_noise BYTES [NAME]: the same, with characters that JSON need not escape. LZ4 only shortens
# repetitions, so it does not shrink them either.
text_noise() {
    noise "$@" | base64 -w 0 | tr +/ -_ | cut -z -b "-$1" | tr -d '\0'
}

# flip_bit FILE OFFSET: corrupts a byte, whatever its value; a second call restores it.
flip_bit() {
    local byte
    byte=$(od -An -tu1 -j "$2" -N1 "$1")
    printf %b "\\x$(printf %02x $((byte ^ 32)))" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

# ---- statements ----

ok() {
    oks=$((oks + 1))
    echo "ok $((oks + not_oks)) - $1"
}

not_ok() {
    not_oks=$((not_oks + 1))
    echo "not ok $((oks + not_oks)) - $1"
    rm -f "$all_ok"
}

# abort WHAT: a false statement after which the test cannot continue.
abort() {
    not_ok "$1"
    exit 1
}

# check WHAT COMMAND...
check() {
    local what=$1
    shift
    if "$@"; then ok "$what"; else not_ok "$what (failed: $*)"; fi
}

# equals WHAT EXPECTED ACTUAL
equals() {
    if [ "$2" = "$3" ]; then ok "$1"; else not_ok "$1: expected '$2', got '$3'"; fi
}

# differs WHAT OLD NEW: neither may be empty, as the output of a failed command is.
differs() {
    if [[ -n $2 && -n $3 && $2 != "$3" ]]; then ok "$1"; else not_ok "$1: was '$2', is '$3'"; fi
}

# matches WHAT EXTENDED-REGEX ACTUAL
matches() {
    if [[ $3 =~ $2 ]]; then ok "$1"; else not_ok "$1: '$3' does not match '$2'"; fi
}

# prints_nothing WHAT COMMAND...: it must succeed, and its standard output must be empty or consist
# of newlines.
prints_nothing() {
    lacks "$1" . "${@:2}"
}

# lacks WHAT EXTENDED-REGEX COMMAND...: it must succeed, and no line of its standard output may
# match. It runs in a subshell with pipefail, so a failure within a function's pipeline counts.
lacks() {
    local lacks_output # the command sees this variable, so the name must not hide one of the test's
    if lacks_output=$(set -o pipefail && "${@:3}"); then
        LC_ALL=C greps_nothing "$1" -E -e "$2" < <(printf %s "$lacks_output")
    else
        not_ok "$1 (failed with status $?: ${*:3})${lacks_output:+: ${lacks_output:0:1000}}"
    fi
}

# greps_nothing WHAT GREP-ARGUMENT...: grep must read all its files, and select no line.
greps_nothing() {
    local found
    found=$(grep -a "${@:2}")
    case $? in
    0) not_ok "$1: found '${found:0:1000}'" ;;
    1) ok "$1" ;;
    *) not_ok "$1 (failed: grep ${*:2})" ;;
    esac
}

# stderr_of COMMAND...: prints its standard error, and discards its standard output.
stderr_of() {
    { "$@" >/dev/null; } 2>&1
}

# eventually WHAT SECONDS COMMAND...: it must succeed within so many seconds of an idle machine.
eventually() {
    local what=$1 seconds=$(($2 * slow))
    shift 2
    if wait_for "$seconds" "$@"; then ok "$what"; else not_ok "$what, within $seconds s (failed: $*)"; fi
}

# fails COMMAND...: whether it fails; its output is discarded.
fails() {
    ! "$@" &>/dev/null
}

has_lines() { # FILE COUNT
    [ -e "$1" ] && [ "$(wc -l <"$1")" -ge "$2" ]
}

# ---- members ----

port() {
    echo $((base + $1))
}

peer_port() {
    echo $((base + 20 + $1))
}

# start N [OPTION...]: member N on its ports, in the background.
start() {
    local n=$1
    shift
    LD_PRELOAD="${LD_PRELOAD:-} $clock_library" \
        "$raftd" -p "$(port "$n")" -peer-port "$(peer_port "$n")" "$@" "$dir/node.$n" >>"$dir/node.$n.log" 2>&1 </dev/null &
    pids[$n]=$!
}

# start_cluster COUNT [OPTION...]: member 1 alone, then the others join it; returns when all have a
# vote.
start_cluster() {
    local count=$1 n
    shift
    start 1 "$@"
    eventually "member 1 is ready" 10 ready 1
    for ((n = 2; n <= count; n++)); do
        start "$n" "$@" -join "localhost:$(port 1)"
        eventually "member $n is ready" 10 ready "$n"
    done
    eventually "all $count have a vote" 10 has_voters "$(port 1)" "$count"
}

ready() {
    is_ready "$(port "$1")"
}

# logged N EXTENDED-REGEX: whether that member's log has such a line.
logged() {
    grep -qE -- "$2" "$dir/node.$1.log"
}

# log_mentions N EXTENDED-REGEX: the same, ignoring case.
log_mentions() {
    grep -qiE -- "$2" "$dir/node.$1.log"
}

# ended N: whether its process has ended; exit_status is then its status.
ended() {
    runs "${pids[$1]}" && return 1
    wait "${pids[$1]}" 2>/dev/null
    exit_status=$?
    unset "pids[$1]"
}

# stop N: SIGTERM; exit_status is its status, or "still running".
stop() {
    kill -TERM "${pids[$1]}" 2>/dev/null
    if ! wait_for "$patience" ended "$1"; then
        exit_status="still running"
        kill9 "$1"
    fi
}

kill9() {
    kill -KILL "${pids[$1]}" 2>/dev/null
    wait "${pids[$1]}" 2>/dev/null
    unset "pids[$1]"
}

lose_disk() {
    kill9 "$1"
    rm -rf "$dir/node.$1"
}

# link_to PORT BYTES-A-SECOND [ARGUMENT...]: forwards that port to a member with -bind 127.0.0.3.
link_to() {
    "$build/tests/e2e/tools/slow_link" 127.0.0.1 "$1" 127.0.0.3 "$@" &
    helpers+=($!)
}

# kill_until_missed N: returns when the leader has stopped keeping its log for that member, so that
# the writes that follow leave it in need of a snapshot, however fast they are.
kill_until_missed() {
    kill9 "$1"
    eventually "the leader misses member $1" 10 leader_misses_one
}

leader_misses_one() {
    local n
    n=$(leader) && look "$n" /cluster && [[ $body == *'"active":false'* ]]
}

# begins_behind N INDEX: whether that member has compacted its log beyond the index.
begins_behind() {
    [ "$(number_of "$1" log_first)" -gt "$2" ] 2>/dev/null
}

# has_incoming N BYTES: whether that member has received at least so much of a snapshot.
has_incoming() {
    [ "$(stat -c %s "$dir/node.$1/incoming" 2>/dev/null || echo 0)" -ge "$2" ]
}

# is_paused N: by SIGSTOP. It would not answer.
is_paused() {
    local state=
    { read -r state <"/proc/${pids[$1]}/stat"; } 2>/dev/null
    [[ $state == *') T '* ]]
}

# test_value N KEY VALUE: whether a read at that member returns this value.
test_value() {
    [ "$(curl -s -m "$patience" "localhost:$(port "$1")/db/$2")" = "$3" ]
}

# leader: the number of the running member that leads; fails if there is none.
leader() {
    local n
    for n in "${!pids[@]}"; do
        if ! is_paused "$n" && leads "$(port "$n")"; then
            echo "$n"
            return 0
        fi
    done
    return 1
}

has_leader() {
    leader >/dev/null
}

leads_now() {
    [ "$(leader)" = "$1" ]
}

has_stepped_down() {
    local now
    now=$(leader) && [ "$now" != "$1" ]
}

# followers: the numbers of the running members that do not lead.
followers() {
    local n
    for n in "${!pids[@]}"; do
        leads "$(port "$n")" || echo "$n"
    done
}

# ---- requests ----

# http METHOD N PATH [CURL-OPTION...]: sets status, body and, for `header`, the headers of the
# answer.
http() {
    local method=$1 n=$2 path=$3
    shift 3
    [ "$method" != HEAD ] || set -- --head "$@"
    : >"$dir/body"
    status=$(curl -s -g -m "$patience" --path-as-is -o "$dir/body" -D "$dir/headers" -w '%{http_code}' -X "$method" "$@" \
        "http://localhost:$(port "$n")$path")
    { body=$(<"$dir/body"); } 2>/dev/null # it complains of zero bytes, and leaves them out
}

# header NAME: its value in the last answer of `http`; upper and lower case are the same.
header() {
    tr -d '\r' <"$dir/headers" | sed -n "s/^$1: *//Ip" | tail -n 1
}

# lacks_header WHAT EXTENDED-REGEX: the last request of `http` must have had an answer, in which no
# header has such a name.
lacks_header() {
    if [ "$status" = 000 ]; then not_ok "$1: no answer"; else greps_nothing "$1" -iE "^($2):" "$dir/headers"; fi
}

# number NAME: the value of a number in the JSON text of the last body.
number() {
    [[ $body =~ \"$1\":\ *([0-9]+) ]] && echo "${BASH_REMATCH[1]}"
}

# answers METHOD N PATH STATUS [CURL-OPTION...]: sends a request, and states its status.
answers() {
    local method=$1 n=$2 path=$3 expected=$4
    shift 4
    http "$method" "$n" "$path" "$@"
    equals "$method ${path:0:60} answers $expected" "$expected" "$status"
}

# etag: that of the last answer of `http`, without its quotes.
etag() {
    header ETag | tr -d '"'
}

base64_of() {
    printf %s "$1" | base64
}

# post_lines N PATH [LINE...]: as `http`, at the leader; without a LINE it sends standard input.
post_lines() {
    if [ $# -gt 2 ]; then printf '%s\n' "${@:3}"; else cat; fi >"$dir/lines"
    http POST "$1" "$2" -L -m "$patience" -H 'Content-Type: application/x-ndjson' --data-binary @"$dir/lines"
}

# listing N PREFIX: prints these keys as JSON Lines; fails unless the status is 200.
listing() {
    http GET "$1" "/db/?prefix=$2" -H 'Accept: application/x-ndjson'
    echo "$body"
    [ "$status" = 200 ]
}

# put_backup N FILE: as `http`; replaces the data of that member's cluster.
put_backup() {
    look "$1" /cluster
    http PUT "$1" /backup -L -m "$patience" -H "If-Match: \"$(number cluster)\"" -T "$2"
}

# look N PATH: puts the answer of member N, with its head, into `body`, using `ask`; fails if it is
# empty. The shell reads one byte at a time, which takes seconds for a response as long as /metrics.
look() {
    ask "$(port "$1")" "$2" "$patience"
    body=$answer
    [ -n "$body" ]
}

# metric_of N PATTERN: prints the value of the metric whose name and labels match.
metric_of() {
    curl -s -m "$patience" "http://localhost:$(port "$1")/metrics" | sed -n "s/^$2 //p"
}

# reports_condition N CODE
reports_condition() {
    look "$1" /status && [[ $body == *"\"code\":\"$2\""* ]]
}

# lacks_condition N CODE: whether that member's /status responds, and does not report the condition.
lacks_condition() {
    status_lacks "$1" "\"code\":\"$2\""
}

# status_lacks N TEXT: whether that member's /status responds, and does not contain the text.
status_lacks() {
    look "$1" /status && [[ $body == 'HTTP/1.1 200 '* && $body != *"$2"* ]]
}

# cluster_has N REGEX: whether /cluster at that member matches.
cluster_has() {
    curl -s -m "$patience" "localhost:$(port "$1")/cluster" | grep -q -- "$2"
}

# cluster_has_not N REGEX: whether /cluster at that member responds, and does not match.
cluster_has_not() {
    local cluster
    cluster=$(curl -sf -m "$patience" "localhost:$(port "$1")/cluster") || return 1
    [[ $cluster == *'"members":'* ]] || return 1
    grep -q -- "$2" <<<"$cluster"
    [ $? -eq 1 ]
}

# three_stores_agree: whether the leader reports that the stores of three members are equal.
three_stores_agree() {
    local n
    n=$(leader) && look "$n" /cluster && [[ $body =~ (\"map_agrees\":true.*){3} ]]
}

cluster_id() {
    look "$1" /cluster && number cluster
}

term_of() {
    look "$1" /status
    number term
}

# metrics_are_well_formed FILE: checks Prometheus text: one TYPE line before the samples of each
# metric, valid names and values, no duplicates.
metrics_are_well_formed() {
    awk '
        /^# TYPE / { if (type[$3]++ || $4 !~ /^(counter|gauge|histogram|summary|untyped)$/) { print "bad: " $0; bad = 1 } next }
        /^# HELP / || /^$/ { next }
        {
            name = $0; sub(/[{ ].*/, "", name)
            value = $0; sub(/^[^{ ]*([{][^}]*[}])? /, "", value)
            family = name; sub(/_(bucket|sum|count)$/, "", family)
            if (name !~ /^[a-zA-Z_:][a-zA-Z0-9_:]*$/ || value !~ /^([-+]?[0-9.]+([eE][-+]?[0-9]+)?|[-+]Inf|NaN)$/ ||
                !(type[name] || type[family]) || seen[substr($0, 1, length($0) - length(value))]++) {
                print "bad: " $0; bad = 1
            }
        }
        END { exit bad || NR == 0 }' "$1"
}

now_ms() {
    echo $((${EPOCHREALTIME//[!0-9]/} / 1000))
}

# write_until KEY VALUE N...: tries these members in turn until one acknowledges the write. An
# attempt is given up soon at first, because a member may be paused, and then later and later.
write_until() {
    local key=$1 value=$2 n end=$((SECONDS + patience)) attempt=2 code
    shift 2
    while [ $SECONDS -lt $end ]; do
        for n; do
            code=$(curl -s -L -m $attempt -o /dev/null -w '%{http_code} %{exitcode}' -X PUT --data-binary "$value" \
                "http://localhost:$(port "$n")/db/$key")
            case $code in
            20?' '*) return 0 ;;
            *' 28') attempt=$((attempt * 2)) ;; # curl's status for a timeout
            esac
        done
        pause 0.01
    done
    return 1
}

# ---- samples: a value for each form in which a store can have it ----

sample_kinds=(small repetitive large random)

# sample KIND [NAME]: prints a text. A store has a separate table for values above 32 KiB.
sample() {
    local piece size count
    case $1 in
    small) size=100 count=1 ;;
    repetitive) size=1000 count=60 ;; # below 32 KiB only when it is compressed
    large) size=40000 count=3 ;;      # above 32 KiB even when it is compressed
    random) size=40000 count=1 ;;     # above 32 KiB, and incompressible
    esac
    piece=$(text_noise "$size" "$*")
    while ((count-- > 0)); do printf %s "$piece"; done
}

# sample_file KIND NAME: prints the path of a file with that sample.
sample_file() {
    local file=$dir/sample.$1.$2
    [ -e "$file" ] || sample "$@" >"$file"
    echo "$file"
}

# put_samples N PREFIX NAME: sets the key PREFIX/KIND for each kind; fails if a write does.
put_samples() {
    local kind
    for kind in "${sample_kinds[@]}"; do
        http PUT "$1" "/db/$2/$kind" -L --data-binary "@$(sample_file "$kind" "$3")"
        [[ $status == 20? ]] || return 1
    done
}

# has_samples N PREFIX NAME [QUERY]: whether that member returns these values.
has_samples() {
    local kind urls=() files=()
    for kind in "${sample_kinds[@]}"; do
        urls+=("localhost:$((base + $1))/db/$2/$kind${4:+?$4}")
        files+=("$(sample_file "$kind" "$3")")
    done
    curl -sf -m "$patience" "${urls[@]}" | cmp -s - <(cat "${files[@]}")
}

# ---- load: writers that remember what was acknowledged ----

# put_line PORT KEY: sets the key to its own name and a newline, through that member or the leader
# that it names; fails if the write is not acknowledged. It starts no process: a curl for each write
# would take the processors from the members.
put_line() {
    local location='Location: http://localhost:([0-9]+)/' request="PUT /db/$2 HTTP/1.1"$'\r\n'"Host: localhost"$'\r\n'"Connection: close"$'\r\n'"Content-Length: $((${#2} + 1))"
    request+=$'\r\n\r\n'$2$'\n'
    say_to "$1" "$request" 6 || return
    if [[ $answer == 'HTTP/1.1 307 '* && $answer =~ $location ]]; then
        say_to "${BASH_REMATCH[1]}" "$request" 6 || return
    fi
    [[ $answer == 'HTTP/1.1 20'* ]]
}

# writer NAME N...: writes NAME-1, NAME-2, ... through these members in turn until it is ended, at
# most 50 a second. Each value is the key and a newline, and each acknowledged key is a line of
# $dir/acked.NAME. Start it with `start_writer`.
writer() {
    local name=$1 i=0
    shift
    while :; do
        i=$((i + 1))
        if put_line $((base + $1)) "$name-$i"; then
            echo "$name-$i" >>"$dir/acked.$name"
        fi
        set -- "${@:2}" "$1"
        pause 0.02
    done
}

start_writer() {
    : >>"$dir/acked.$1"
    writer "$@" 2>/dev/null &
    helpers+=($!)
}

stop_writers() {
    local pid
    for pid in "${helpers[@]}"; do
        kill_own "$pid" # SIGTERM may be blocked: see `runs`
        wait "$pid" 2>/dev/null
    done
    helpers=()
}

acked() {
    cat "$dir"/acked.* 2>/dev/null | wc -l
}

more_acked_than() {
    [ "$(acked)" -gt "$1" ]
}

# every_acked_is_found N: reads each acknowledged key from that member, and compares the values. A
# read that finds no leader is repeated.
every_acked_is_found() {
    local urls
    cat "$dir"/acked.* | sort >"$dir/expected"
    urls=$(sed "s|.*|url = \"http://localhost:$(port "$1")/db/&\"|" "$dir/expected")
    curl -s -f --retry 10 --retry-delay 1 -m "$patience" -K - <<<"$urls" >"$dir/found"
    if ! cmp -s "$dir/expected" "$dir/found"; then
        echo "lost or wrong at member $1, among $(wc -l <"$dir/expected"):"
        diff "$dir/expected" "$dir/found" | head -n 5
        return 1
    fi
}

every_acked_is_found_everywhere() {
    local n
    for n in "${!pids[@]}"; do
        check "member $n has all $(acked) acknowledged writes" every_acked_is_found "$n"
    done
}

# put_many N NAME FIRST LAST [FILE]: writes the keys NAME-FIRST .. NAME-LAST through member N, 16 at
# a time, and prints how many were acknowledged. A value is its key, or the content of FILE. If a
# leader was lost meanwhile, all are written again, a few times.
put_many() {
    local n=$1 name=$2 first=$3 last=$4 file=${5:-} tries taken at_once=16
    # Each write waits for those before it, five seconds at most: with a sanitizer that is too
    # little for sixteen files.
    [ -z "$file" ] || [ -z "$sanitized" ] || at_once=1
    awk -v url="http://localhost:$(port "$n")/db/$name-" -v name="$name" -v a="$first" -v b="$last" -v file="$file" '
        BEGIN {
            for (i = a; i <= b; i++) {
                if (i > a) print "next"
                printf "url = \"%s%d\"\nrequest = PUT\nlocation\nsilent\noutput = /dev/null\n", url, i
                printf "write-out = \"%%{http_code}\\n\"\n"
                if (file != "") printf "data-binary = \"@%s\"\n", file
                else printf "data-binary = \"%s-%d\"\n", name, i
            }
        }' >"$dir/puts"
    for tries in 1 2 3 4 5; do
        taken=$(curl -Z --parallel-max $at_once -K "$dir/puts" 2>/dev/null | grep -c '^20')
        [ "$taken" -le $((last - first)) ] || break
        sleep "$tries"
    done
    echo "$taken"
}

# applied_of N: the index of the last entry that member N has applied.
applied_of() {
    number_of "$1" applied
}

has_applied() { # N INDEX
    [ "$(applied_of "$1")" -ge "$2" ] 2>/dev/null
}

# number_of N FIELD: that number in the member's /status.
number_of() {
    look "$1" /status
    number "$2"
}
