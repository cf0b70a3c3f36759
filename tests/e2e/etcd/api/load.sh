#!/usr/bin/env bash
# The loads of scripts/bench/etcd.sh, small and on one member. Their generator checks each answer,
# so this also tests lists at one revision beside updates, watches with previous values, ranges
# after writes, and mutual exclusion.
. "$(dirname "$0")/../lib.sh"
begin 34
use_memory
start_cluster 1

generate() { # MODE [OPTION...]
    "${raftd%/*}/tests/bench/etcd_load" "$(port 1),$(port 1)" "$1" keys=3000 value=600 calls=8 seconds=1 "${@:2}"
}

errors_of() {
    generate "$@" | cut -d ' ' -f 6
}

counts_of() { # the successful calls and the errors
    generate "$@" | cut -d ' ' -f 5,6
}

equals "the first read fails while its key is missing" 1 "$(generate first || echo $?)"
matches "a read of a key that is missing is an error" '^[1-9]' "$(errors_of get)"
equals "the keys are written" 0 "$(errors_of fill)"
equals "and read" 0 "$(errors_of get)"
equals "each has its own value" 3000 "$(curl -sf -m "$patience" --noproxy '*' "http://127.0.0.1:$(port 1)/v3/kv/range" \
    -d '{"key": "AA==", "range_end": "AA=="}' | grep -o '"value":"[^"]*"' | sort -u | wc -l)"
matches "a page with another count is an error" '^[1-9]' "$(errors_of list keys=3001)"

errors_of update watches=64 >"$dir/errors" &
helpers+=($!)
equals "each page of a list beside updates has its keys and its count" 0 "$(errors_of list calls=2)"
wait $!
equals "each update holds, and has one event" 0 "$(<"$dir/errors")"
equals "keys are written under a lease, with one event per watched key" 0 "$(errors_of put lease=1 key_watches=2000)"
equals "a load with a count makes exactly that many calls" '100 0' "$(counts_of put count=100)"
equals "transactions of 100 keys name no key twice" '20 0' "$(counts_of batch count=20 keys=200)"
matches "skewed updates at a fixed rate hold, and do not exceed that rate" '^([1-4]?[0-9]|50)\.[0-9]* .* 0$' \
    "$(generate update rate=50 skew=1 warm_up=0)"

equals "each edit sees its Put, counts once, and has one event" '500 0' "$(counts_of edit count=500 watches=64)"
equals "also with JSON values" '500 0' "$(counts_of edit count=500 json=1)"
equals "an edit may see a later Put of its key" '500 0' "$(counts_of edit count=500 keys=640 skew=1 calls=64)"
equals "an edit that finds other keys under its prefix is an error" '0 20' "$(counts_of edit count=20 keys=64)"
equals "each job is the first in its queue, and is deleted" '100 0' "$(counts_of job count=100)"
check "a job is left in the first queue" curl -sf -m "$patience" --noproxy '*' "http://127.0.0.1:$(port 1)/v3/kv/put" \
    -d "{\"key\": \"$(printf /jobs/0000000000/0 | base64)\"}"
equals "a job behind that one is an error" '0 20' "$(counts_of job count=20 calls=1)"
equals "locks are taken and released" '100 0' "$(counts_of lock count=100)"
equals "a contended lock has one holder at a time, and no caller waits after the end" 0 "$(errors_of lock locks=1 warm_up=0)"
matches "callers that share a lease hold a lock together, which is an error" '^[1-9]' \
    "$(errors_of lock locks=1 lease=1 count=100)"

matches "the baseline without a server makes writes" '^[1-9][0-9]*\.[0-9]* .* 0$' \
    "$("${raftd%/*}/tests/bench/bare_write" "$dir" 1)"

# One self-signed certificate serves as the CA, the server and the client.
check "a certificate is created" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc \
    -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout "$dir/client.key" -out "$dir/client.crt"
cp "$dir/client.crt" "$dir/ca.crt"
stop 1
start 1 -tls-cert "$dir/client.crt" -tls-key "$dir/client.key" -tls-client-ca "$dir/ca.crt"
eventually "the first read after a restart succeeds over TLS" 20 generate first tls="$dir"
matches "a list over TLS has no errors, and reports memory but no figures for an unknown disk" \
    ' 0 - - ([-0-9.]+ ){3}([1-9][0-9.]+ ){2}[0-9.]+ - [0-9.]+$' \
    "$(generate list tls="$dir" pid="${pids[1]}" | paste -s -d ' ')"
equals "new keys are created" 0 "$(errors_of create count=200 tls="$dir")"
equals "also 100 in one transaction" '20 0' "$(counts_of batch-new count=20 tls="$dir")"
equals "also with a new lease for each transaction" '20 0' "$(counts_of batch-expiring count=20 tls="$dir")"
equals "also long ones" '20 0' "$(counts_of batch-new count=20 padding=600 tls="$dir")"
equals "the history is compacted repeatedly" '3 0' "$(counts_of compact count=3 calls=1 tls="$dir")"
equals "transactions put and delete keys" '20 0' "$(counts_of batch-churn count=20 tls="$dir")"
equals "single keys are deleted" 0 "$(errors_of churn count=200 tls="$dir")"
equals "large values are written in transactions that the server accepts" 0 \
    "$(errors_of fill keys=100 value=200000 tls="$dir")"

# measure_with_steal PERCENTAGE...: one measurement, whose attempts have that much steal time. Each
# passes $report to note_report.
measure_with_steal() (
    local shares=("$@") stolen_ticks=0 idle_ticks=0 count=0
    write_ticks() {
        echo "cpu 0 0 0 $idle_ticks 0 0 0 $stolen_ticks 0 0" >"$RAFTD_BENCH_STAT"
    }
    # shellcheck disable=SC2317 # called by repeat_if_disturbed
    attempt() {
        stolen_ticks=$((stolen_ticks + shares[count]))
        idle_ticks=$((idle_ticks + 100 - shares[count]))
        count=$((count + 1))
        write_ticks
        note_report "${report:-}"
        echo "attempt $count" >>"$dir/results"
    }
    RAFTD_BENCH_STAT=$dir/stat
    write_ticks
    . "$top/scripts/bench/steal.sh"
    echo earlier >"$dir/results"
    repeat_if_disturbed "$dir/results" attempt 2>/dev/null
    report_steal | cat "$dir/results" - | paste -s -d ';'
)

equals "a measurement on a quiet machine is kept" \
    'earlier;attempt 1;Steal time: 10% of the run, at most 10% of a measurement; 0 repeated' "$(measure_with_steal 10)"
equals "a disturbed one is replaced" \
    'earlier;attempt 2;Steal time: 23% of the run, at most 2% of a measurement; 1 repeated' "$(measure_with_steal 44 2)"
matches "the third is kept, with a warning" '^earlier;attempt 3;.*at most 11% of a measurement; 2 repeated;The host was busy' \
    "$(measure_with_steal 44 30 11)"
matches "an attempt with failed calls is kept" '^earlier;attempt 1;.*at most 44%' \
    "$(report='9 1 2 3 27 5' measure_with_steal 44 2)"
matches "a quiet warm-up does not hide a disturbed interval" '^earlier;attempt 3;.*at most 11%' \
    "$(report=$'9 1 2 3 27 0\n- - - - - - - 50 - 10.2' measure_with_steal 1 1 1)"

tables=$(printf 'put %s %s load %s 1 2 3 4 %s\n' raftd 1 900 0 etcd 1 100 0 raftd 2 1000 0 etcd 2 500 7 \
    raftd 3 800 0 etcd 3 200 0 | LC_ALL=C awk -f "$top/scripts/bench/etcd-tables.awk" || echo "status $?")
matches "the tables show medians, and the median of the ratios" 'put +900 +200 +4\.00 ' "$tables"
matches "failed calls are reported, and fail the benchmark" 'etcd, round 2: 7 status 1' "${tables//$'\n'/ }"
tables=$(printf 'put other %s load 1 1 2 3 4 0 - - - - - - - - - - log %s 0.5\n' 1 4 2 8 |
    LC_ALL=C awk -v other=other -f "$top/scripts/bench/etcd-tables.awk")
matches "the writes to each file are the means of the rounds" 'put +other +log +6\.00 +0\.50' "$tables"
tables=$(printf '%s %s %s load 2 1 5 3 4 0 - - - - - - - - - - log 9 3\n' put raftd 3 put etcd 3 \
    quiet raftd 1 quiet etcd 1 | LC_ALL=C awk -f "$top/scripts/bench/etcd-tables.awk")
matches "a line with one round shows the rates and latencies of that round" \
    'quiet +2\.00 +2\.00 +1\.00 +5\.00 +5\.00 ' "$tables"
matches "a line with one round shows the writes to each file in that round" 'quiet +etcd +log +9\.00 +3\.00' "$tables"
tables=$(printf '%s\n' 'put - - values JSON' 'put raftd 1 load 9 1 2 3 4 0 - - - - - - - - - - log 9 3' |
    LC_ALL=C awk -f "$top/scripts/bench/etcd-tables.awk")
equals "each of the four tables shows the kind of values" 4 "$(grep -c '^ *put  *JSON ' <<<"$tables")"
finish
