#!/usr/bin/env bash
# Measures how the cost grows with the size of values, the number of members, idle connections and
# keys, and the distance of a member; also the cost of idle members, bulk writes, and the pause in
# writes after kill -9 of the leader. Load generator, members and disks share the machine. Each
# round measures all in turn, in clusters of its own; the table has medians.
#
#   scripts/bench/scale.sh [-rounds N] [-seconds N] [-keys N] [-json FILE] [WHAT...]
#
# WHAT: values members idle keys bulk far failover ttl counters watches (all of these), or large,
# which needs 15 GB of disk space. -rounds (1), -seconds of each measurement (5), -keys in the store
# of "keys" (10000000), -json: the medians as JSON, too.
set -eu
. "$(dirname "$0")/lib.sh"

rounds=1 seconds=5 keys=10000000 json=''
while [ $# -gt 0 ]; do
    case $1 in
    -rounds | -seconds | -keys | -json)
        [ $# -ge 2 ] || usage 64 >&2
        declare "${1#-}=$2"
        shift
        ;;
    -h | -help | --help) usage 0 ;;
    values | members | idle | keys | bulk | far | failover | ttl | counters | watches | large) break ;;
    *) usage 64 >&2 ;;
    esac
    shift
done
[ $# -gt 0 ] || set -- values members idle keys bulk far failover ttl counters watches

first_port=${RAFTD_BENCH_PORT:-4201}
home=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-scale.XXXXXX")
raftd=$build/raftd
. "$top/scripts/lib/members.sh"
results=$home/results # what, which (words joined by dashes), unit, number, p50 and p99 in ms (- if there are none)
helpers=''

end_cluster() {
    kill_one() {
        end_member "$1" KILL
    }
    each_member kill_one
    rm -rf "$home"/node.*
    sync -f "$home" # or the disk is still at it in the next measurement
}
end_helpers() {
    # shellcheck disable=SC2086 # a list of words
    [ -z "$helpers" ] || kill $helpers 2>/dev/null || true
    helpers=''
    rm -f "$home/held"
}
clean_up() {
    end_helpers
    end_cluster
    rm -rf "$home"
}
trap clean_up EXIT

# shellcheck disable=SC2086 # a list of words
install_to_build $packages_to_run
build_tree "$build"
quietly "make slow_link and load" make -C "$build" tests/e2e/tools/slow_link tests/bench/load tests/bench/etcd_load

# start_cluster COUNT [OPTION...]: sets leader_port.
start_cluster() {
    local count=$1 n ports=()
    start_members "$@" >/dev/null
    for ((n = 1; n <= count; n++)); do ports+=("$(port_of "$n")"); done
    leader_port=$(leader_among "${ports[@]}") || die "no leader: see $home"
}

# note WHAT WHICH UNIT NUMBER [P50 P99]
note() {
    echo "$1 $2 $3 $4 ${5:--} ${6:--}" >>"$results"
}

# load WHAT WHICH UNIT FACTOR CONNECTIONS ARGUMENT...: requests a second, times FACTOR. Refused
# requests do not count.
load() {
    local what=$1 which=$2 unit=$3 factor=$4 connections=$5 out
    shift 5
    out=$("$build/tests/bench/load" -timeout 30 "127.0.0.1:$leader_port" "$connections" "$seconds" "$@")
    # shellcheck disable=SC2046 # numbers
    note "$what" "$which" "$unit" $(awk -v factor="$factor" '{ print $1 * factor, $2, $3 }' <<<"$out")
}

# lines COUNT BYTES [NAME]: COUNT keys in the format of POST /db/.
lines() {
    awk -v count="$1" -v value="$(printf "%$2s" "" | tr ' ' v)" -v name="${3:-key}" \
        'BEGIN { for (i = 1; i <= count; i++) printf "{\"key\":\"%s-%d\",\"value\":\"%s\"}\n", name, i, value }'
}
# bulk_write: writes the lines of stdin; prints the seconds.
bulk_write() {
    curl -s -f -X POST -H 'Content-Type: application/x-ndjson' -T - -o /dev/null -w '%{time_total}' "http://localhost:$leader_port/db/" ||
        die "the lines were not taken"
}

# rate_of COUNT: keys a second, for those in $home/lines.
rate_of() {
    bulk_write <"$home/lines" | awk -v n="$1" '{ print n / $1 }'
}

measure_values() {
    local size
    start_cluster 3
    for size in 256 1024 65536 1048576; do
        load PUT "$size-bytes" PUT/s 1 $((size < 1000000 ? 64 : 8)) put 1000 $size
    done
    end_cluster
}

measure_members() {
    local count
    for count in 1 3 5 7; do
        start_cluster $count
        load PUT "$count-members" PUT/s 1 64 put 1000
        end_cluster
    done
}

# paced WHAT COUNT [SECONDS]: starts tests/bench/paced.py, and returns when it begins.
paced() {
    : >"$home/$1"
    "$top/tests/bench/paced.py" "$1" "$leader_port" "${3:-$seconds}" "$2" >"$home/$1" &
    helpers+=" $!"
    wait_for 60 grep -q ready "$home/$1" || die "paced.py $1 does not begin"
}

leader_metric() {
    curl -s "localhost:$leader_port/metrics" | sed -n "s/^$1 //p"
}

measure_ttl() {
    local before
    start_cluster 3
    load PUT plain PUT/s 1 64 put 1000
    end_cluster
    start_cluster 3 # else only the second load would meet the compaction of the log
    load PUT with-ttl PUT/s 1 64 ttl 1000
    paced renew 100000
    before=$(leader_metric process_cpu_seconds_total)
    wait $!
    note cost renewals-at-the-leader %CPU "$(leader_metric process_cpu_seconds_total | awk "{ print (\$1 - $before) * 100 / $seconds }")"
    note PATCH 100000-keys PATCH/s "$(tail -n 1 "$home/renew")"
    end_helpers
    end_cluster
}

# The counters expire each second, as those of a rate limit do.
measure_counters() {
    local count
    for count in 1 1000; do
        start_cluster 3
        load PUT "$count-keys" PUT/s 1 64 put $count 8
        end_cluster
        start_cluster 3
        load increment "$count-keys" POST/s 1 64 increment $count
        end_cluster
    done
}

# The reference for one client beside other loads: it shares only the machine with them.
load_another_cluster() {
    local home=$home/another first_port=$((first_port + 10)) leader_port
    (
        trap end_cluster EXIT
        start_cluster 3
        load PUT one-at-another-cluster PUT/s 1 1 put 1000
    )
}

measure_watches() {
    local before
    start_cluster 3
    load PUT one-client PUT/s 1 1 put 1000
    before=$(leader_metric process_resident_memory_bytes)
    paced watch 10000
    note cost a-watch bytes $((($(leader_metric process_resident_memory_bytes) - before) / 10000))
    wait $!
    note cost 10000-watches-have-read ms "$(tail -n 1 "$home/watch")"
    paced reach 10000
    wait $!
    note cost change-to-10000-watches ms "$(tail -n 1 "$home/reach")"
    paced send 9900 # both ends fit into 20 000 descriptors
    wait $!
    note cost 9900-sends-alone ms "$(tail -n 1 "$home/send")"
    paced watch 10000 $((seconds + 60))
    paced renew 100000 $((seconds + 60))
    load PUT one-beside-both PUT/s 1 1 put 1000
    load_another_cluster
    end_helpers
    end_cluster
}

# hold_connections COUNT: opens connections with one request each, and keeps them open.
hold_connections() {
    local fd i
    ulimit -n $(($1 + 100))
    for ((i = 0; i < $1; i++)); do
        exec {fd}<>"/dev/tcp/127.0.0.1/$leader_port"
        printf 'GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n' >&"$fd"
    done
    : >"$home/held"
    exec sleep 600
}
# cpu_us: CPU time that the members have used so far.
cpu_us() {
    threads_of() {
        cat "/proc/$(pid_of "$1")/task"/*/schedstat
    }
    each_member threads_of | awk '{ ns += $1 } END { printf "%d", ns / 1000 }'
}
measure_idle() {
    local before
    start_cluster 3 -threads 1100
    sleep 2 # until the start is over
    before=$(cpu_us)
    sleep 10
    note idle CPU-of-3-idle-members us/s $((($(cpu_us) - before) / 10))
    load PUT 0-idle-connections PUT/s 1 64 put 1000
    hold_connections 1000 &
    helpers+=" $!"
    disown
    wait_for 30 test -e "$home/held" || die "1000 connections cannot be opened"
    load PUT 1000-idle-connections PUT/s 1 64 put 1000
    end_helpers
    end_cluster
}

measure_keys() {
    local count
    for count in 10000 "$keys"; do
        start_cluster 3
        lines "$count" 256 bench | bulk_write >/dev/null
        load PUT "$count-keys" PUT/s 1 64 put "$count"
        end_cluster
    done
}

large_load() { # MODE
    "$build/tests/bench/etcd_load" "$leader_port" "$@" keys=625000 value=4000 warm_up=0 seconds="$seconds"
}
note_start() { # WHICH N
    local began=${EPOCHREALTIME//[!0-9]/}
    start_member "$2"
    wait_for 900 member_is_ready "$2" || die "member $2 is not ready"
    note cost "$1" ms $(((${EPOCHREALTIME//[!0-9]/} - began) / 1000))
}
measure_large() {
    start_cluster 1
    [[ $(large_load fill calls=4) == *' 0' ]] || die "the keys were not taken"
    end_member 1 KILL
    dd if="$home/node.1/kv/data.mdb" iflag=nocache count=0 status=none # empties its page cache
    note_start large-restart 1
    # shellcheck disable=SC2046 # numbers
    note Range large-cold-cache Range/s $(large_load get)
    note_start large-new-member 2
    note cost large-stalls count "$(cat "$home"/node.*.log | grep -cw stalled)"
    end_cluster
}

measure_bulk() {
    local size count
    for size in 16 256; do
        count=$((size == 16 ? 1000000 : 200000))
        start_cluster 3
        lines $count $size >"$home/lines"
        note bulk "$size-bytes" keys/s "$(rate_of $count)"
        end_cluster
    done
}

# Two voters with a round-trip time of 50 ms: each write waits for both. A request that is one batch
# takes one round trip; a long request takes little more, as its batches are in flight together.
measure_far() {
    link_to $((first_port + 1)) 0
    link_to $((first_port + 10001)) 50
    start_member 1 -election-timeout 2000
    wait_for 30 member_is_ready 1 || die "member 1 is not ready: see $home"
    raftd_at_3 2 -election-timeout 2000
    wait_for 30 has_voters "$first_port" 2 || die "member 2 has no vote: see $home"
    leader_port=$first_port
    load far one-batch-a-round-trip keys/s 1900 1 bulk 1900 256
    lines 400000 256 >"$home/lines"
    note far pipelined keys/s "$(rate_of 400000)"
    load far PUT-256-connections PUT/s 1 256 put 1000
    end_helpers
    end_cluster
}
link_to() {
    "$build/tests/e2e/tools/slow_link" 127.0.0.1 "$1" 127.0.0.3 "$1" 1e9 "$2" &
    helpers+=" $!"
    disown
}
# raftd_at_3 N [OPTION...]: starts a member that listens behind the link.
raftd_at_3() {
    local n=$1 port
    shift
    port=$(port_of "$n")
    setsid nohup "$raftd" -p "$port" -bind 127.0.0.3 -join "localhost:$first_port" "$@" "$home/node.$n" </dev/null >>"$home/node.$n.log" 2>&1 &
    echo $! >"$home/node.$n.pid"
    disown
}

# takes PORT: whether a write succeeds there.
takes() {
    say_to "$1" $'PUT /db/probe HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nConnection: close\r\n\r\n1' 10 &&
        [[ $answer == 'HTTP/1.1 20'* ]]
}

# With the load of 64 clients: the time from the kill to the next acknowledged write. No process is
# started meanwhile, because on a busy machine that would take as long as the election.
measure_failover() {
    local kills=5 victim pid began took n others
    start_cluster 3
    while [ $((kills--)) -gt 0 ]; do
        leader_port=$(leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)") || die "no leader: see $home"
        victim=$((leader_port - first_port + 1))
        pid=$(pid_of $victim)
        others=()
        for n in 1 2 3; do [ $n = $victim ] || others+=("$(port_of $n)"); done
        "$build/tests/bench/load" "127.0.0.1:$leader_port" 64 3 put 1000 >/dev/null &
        sleep 1
        began=${EPOCHREALTIME//[!0-9]/}
        kill -KILL "$pid"
        until takes "${others[0]}" || takes "${others[1]}"; do
            took=$(((${EPOCHREALTIME//[!0-9]/} - began) / 1000))
            [ $took -lt 60000 ] || die "no write was taken for a minute: see $home"
        done
        took=$(((${EPOCHREALTIME//[!0-9]/} - began) / 1000))
        note failover kill-9-of-the-leader ms $took
        wait
        rm -f "$home/node.$victim.pid"
        start_member $victim
        wait_for 30 member_is_ready $victim || die "member $victim is not ready again: see $home"
    done
    end_cluster
}

# medians FORMAT: one line for each measurement, in their order: what, which, unit, median, worst,
# p50, p99.
medians() {
    awk -v format="$1" '
        function median(name, field,    list, i, j, t, n) {
            n = 0
            for (i = 1; i <= count[name]; i++) if (all[name, i, field] != "-") list[++n] = all[name, i, field] + 0
            for (i = 2; i <= n; i++)
                for (j = i; j > 1 && list[j - 1] > list[j]; j--) { t = list[j]; list[j] = list[j - 1]; list[j - 1] = t }
            worst = list[name ~ /^(failover|cost)/ ? n : 1]
            return n == 0 ? 0 : n % 2 ? list[(n + 1) / 2] : (list[n / 2] + list[n / 2 + 1]) / 2
        }
        { name = $1 " " $2 " " $3; if (!count[name]++) order[++names] = name
          for (f = 4; f <= 6; f++) all[name, count[name], f] = $f }
        END {
            for (k = 1; k <= names; k++) {
                split(order[k], part, " ")
                p50 = median(order[k], 5); p99 = median(order[k], 6); middle = median(order[k], 4)
                printf format "\n", part[1], part[2], part[3], middle, worst, p50, p99
            }
        }' "$results"
}

say "$(describe_machine), data on $(file_system_of "$home"), $rounds x $seconds s each"
for ((round = 1; round <= rounds; round++)); do
    for what; do repeat_if_disturbed "$results" "measure_$what"; done
done
printf '%-9s %-26s %-7s %10s %10s %9s %9s\n' "" "" "" median worst "p50 ms" "p99 ms"
medians '%-9s %-26s %-7s %10.0f %10.0f %9.2f %9.2f'
report_steal
[ -z "$json" ] || {
    echo '['
    medians '{"what":"%s","which":"%s","unit":"%s","median":%.1f,"worst":%.1f,"p50_ms":%.3f,"p99_ms":%.3f},' | sed '$s/,$//'
    echo ']'
} >"$json"
