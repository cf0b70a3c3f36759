#!/usr/bin/env bash
# Measures the HTTP API of three members on this machine with 1, 8, 64 and 256 requests at a time
# (PUT, GET, and nine GETs for each PUT): requests a second, latency, CPU time, memory. civetweb
# alone is the reference for the machine. Each round measures all in turn; the table has medians.
# tests/bench/README has the method and the results.
#
#   scripts/bench/http.sh [-rounds N] [-seconds N] [-connections "N ..."] [-json FILE]
#
# -rounds (1), -seconds of each measurement (10), -connections ("1 8 64 256"): requests at a time,
# each on a connection of its own, -json: the medians as JSON, too.
set -eu
. "$(dirname "$0")/lib.sh"

seconds=10 rounds=1 connections="1 8 64 256" json=''
while [ $# -gt 0 ]; do
    case $1 in
    -seconds | -rounds | -connections | -json)
        [ $# -ge 2 ] || usage 64 >&2
        declare "${1#-}=$2"
        shift
        ;;
    -h | -help | --help) usage 0 ;;
    *) usage 64 >&2 ;;
    esac
    shift
done

first_port=${RAFTD_BENCH_PORT:-4101}
keys=${RAFTD_BENCH_KEYS:-1000}
home=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-bench.XXXXXX")
raftd=$build/raftd
. "$top/scripts/lib/members.sh"
results=$home/results # system, what, connections, requests/s, p50 and p99 in ms, CPU s for 1000, errors
bare=''

clean_up() {
    kill_one() {
        end_member "$1" KILL
    }
    each_member kill_one
    [ -z "$bare" ] || kill -KILL "$bare" 2>/dev/null || true
    rm -rf "$home"
}
trap clean_up EXIT

# shellcheck disable=SC2086 # a list of words
install_to_build $packages_to_run
build_tree "$build"
quietly "make in tests/bench" make -C "$build" tests/bench/bare tests/bench/load

# cpu_ms PID...: CPU time that these processes have used so far.
cpu_ms() {
    local pid total=0 ticks
    for pid; do
        # The second field is the name in brackets, which may hold blanks; 14 and 15 are user and
        # system time.
        ticks=$(sed 's/.*) //' "/proc/$pid/stat" | awk '{ print $12 + $13 }')
        total=$((total + ticks))
    done
    echo $((total * 1000 / $(getconf CLK_TCK)))
}

# Of its own, and with the pages of files that the kernel happens to have mapped for it.
memory_of() {
    awk '/^RssAnon/ { own = $2 } /^VmRSS/ { all = $2 }
        END { printf "%.1f MB of its own, %.1f MB with mapped files", own / 1024, all / 1024 }' "/proc/$1/status"
}

# load WHAT CONNECTIONS PORT: prints requests/s, p50, p99 and the longest latency in ms, requests,
# errors.
load() {
    local what=${1,,}
    what=${what%%-*} # a GET at a follower is a GET
    # As a batch process it does not take the processor from a server that has just answered:
    # clients elsewhere could not.
    chrt -b 0 "$build/tests/bench/load" "127.0.0.1:$3" "$2" "$seconds" "$what" "$keys"
}

# measure SYSTEM WHAT CONNECTIONS PORT PID...: a line into $results.
measure() {
    repeat_if_disturbed "$results" measure_once "$@"
}

measure_once() {
    local system=$1 what=$2 count=$3 port=$4 before after out
    shift 4
    before=$(cpu_ms "$@")
    out=$(load "$what" "$count" "$port")
    after=$(cpu_ms "$@")
    note_report "$out"
    awk -v name="$system $what $count" -v cpu=$((after - before)) \
        '{ print name, $1, $2, $3, $5 ? cpu / $5 : 0, $6 }' <<<"$out" >>"$results"
}

# leadership: who leads, and since which term.
leadership() {
    for n in 1 2 3; do
        curl -s -m 2 "http://localhost:$(port_of "$n")/status"
    done | grep -oE '"role":"leader","leader":"[^"]*"|"term":[0-9]*' | sort -u
}

# measure_raftd WHAT CONNECTIONS: at the leader, or at a follower. A member that stops to lead
# redirects, and faster than it would answer: that counts for nothing.
measure_raftd() {
    local before port
    before=$(leadership)
    leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)") || die "no member leads"
    port=$leader_port
    [[ $1 != *follower ]] || port=$((leader_port == first_port ? first_port + 1 : first_port))
    # shellcheck disable=SC2086 # a list of words
    measure raftd "$1" "$2" "$port" $pids
    [ "$(leadership)" != "$before" ] || return 0
    say "left out, for the leader has changed: $(tail -n 1 "$results")" >&2
    sed -i '$d' "$results"
}

# medians FORMAT-OF-A-LINE: one line for each system, what and connections.
medians() {
    sort -s -k1,2 -k3,3n "$results" | awk -v format="$1" '
        function median(list, n,    i, j, t) {
            for (i = 2; i <= n; i++)
                for (j = i; j > 1 && list[j - 1] > list[j]; j--) { t = list[j]; list[j] = list[j - 1]; list[j - 1] = t }
            return n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
        }
        function put(    f, m) {
            for (f = 4; f <= 7; f++) {
                for (m = 1; m <= n; m++) one[m] = all[f, m]
                middle[f] = median(one, n)
            }
            printf format "\n", part[1], part[2], part[3], middle[4], middle[5], middle[6], middle[7], errors
        }
        $1 " " $2 " " $3 != name { if (n) put(); n = 0; errors = 0; name = $1 " " $2 " " $3; split(name, part, " ") }
        { n++; errors += $8; for (f = 4; f <= 7; f++) all[f, n] = $f }
        END { if (n) put() }'
}

start_members 3
leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)")
pids="$(pid_of 1) $(pid_of 2) $(pid_of 3)"
leader_pid=$(pid_of $((leader_port - first_port + 1)))
"$build/tests/bench/bare" $((first_port + 10)) 256 &
bare=$!
disown
wait_for 5 port_is_taken $((first_port + 10)) || die "tests/bench/bare does not listen"

say "$(describe_machine), data on $(file_system_of "$home"), $rounds x $seconds s each"
say "resident memory of the leader, idle: $(memory_of "$leader_pid")"
# So that every GET finds its key. Without "next" curl would send all values so far as one.
for ((i = 1; i <= keys; i++)); do
    [ $i -eq 1 ] || echo next
    printf 'url = "http://localhost:%s/db/bench-%s"\nrequest = PUT\ndata = "%0256d"\nsilent\nfail\n' "$leader_port" "$i" 0
done | curl -K -
leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)")
# Files that grow for the first time take longer to flush than those that are written again.
seconds=5 load put 64 "$leader_port" >/dev/null
for ((round = 1; round <= rounds; round++)); do
    for count in $connections; do
        measure_raftd PUT "$count"
    done
    for count in $connections; do
        measure_raftd GET "$count"
        measure_raftd GET-at-follower "$count"
    done
    for count in $connections; do
        measure_raftd mixed "$count"
    done
    for count in $connections; do
        measure civetweb PUT "$count" $((first_port + 10)) "$bare"
    done
done
printf '%-10s %-16s %7s %11s %9s %9s %11s %7s\n' "" "" "at once" requests/s "p50 ms" "p99 ms" "CPU s/1000" errors
medians '%-10s %-16s %7d %11.0f %9.2f %9.2f %11.3f %7d'
say "resident memory of the leader, after the load: $(memory_of "$leader_pid"); its data: $(du -sm "$home/node.$((leader_port - first_port + 1))" | cut -f 1) MB"
report_steal
[ -z "$json" ] || {
    echo '['
    medians '{"system":"%s","request":"%s","connections":%d,"per_second":%.1f,"p50_ms":%.3f,"p99_ms":%.3f,"cpu_s_per_1000":%.4f,"errors":%d},' |
        sed '$s/,$//'
    echo ']'
} >"$json"
