# steal.sh -- steal time: the share of a virtual machine's CPU time that its host withholds. It
# distorts even the ratios within one run, so a benchmark can report it, and repeat a measurement
# that had too much. Sourced after common.sh.
# shellcheck shell=bash

steal_limit=10 # per cent
attempts_limit=3
worst_steal='' # of the measurements that were kept
repetitions=0

cpu_ticks() { # prints the stolen ones, and all
    awk '$1 == "cpu" { print $9, $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9 }' "${RAFTD_BENCH_STAT:-/proc/stat}"
}

steal_since() { # TICKS: prints a percentage, rounded up
    local stolen_before all_before stolen all
    read -r stolen_before all_before <<<"$1"
    read -r stolen all < <(cpu_ticks)
    stolen=$((stolen - stolen_before))
    all=$((all - all_before))
    echo $((all > 0 ? (100 * stolen + all - 1) / all : 0))
}

# note_steal PERCENTAGE: of one timed interval. A long preparation would hide it in the average.
note_steal() {
    [ "$1" -lt "${timed_steal:-0}" ] || timed_steal=$1
}

# note_report FIGURES: the output of a load program (tests/bench/report.h and costs.h).
note_report() {
    local figures errors steal
    read -r -a figures <<<"${1//$'\n'/ }"
    errors=${figures[5]:-0}
    steal=${figures[15]:--}
    [ "$errors" = 0 ] || has_failed_calls=yes
    [ "$steal" = - ] || note_steal "$(awk "BEGIN { print int($steal + 0.999) }")"
}

# repeat_if_disturbed RESULTS COMMAND...: the command appends its figures to the file RESULTS. Only
# those of the last attempt remain there, so an attempt with failed calls is never repeated. Unless
# the command notes the steal time of its intervals, that of the whole attempt counts.
repeat_if_disturbed() {
    local results_file=$1 size_before attempt ticks steal timed_steal has_failed_calls
    shift
    : >>"$results_file"
    size_before=$(stat -c %s "$results_file")
    for ((attempt = 1; ; attempt++)); do
        ticks=$(cpu_ticks) timed_steal='' has_failed_calls=''
        "$@"
        steal=${timed_steal:-$(steal_since "$ticks")}
        [ "$steal" -gt $steal_limit ] || break
        [ -z "$has_failed_calls" ] || break
        [ $attempt -lt $attempts_limit ] || break
        say "repeating a measurement with $steal% of steal time" >&2
        repetitions=$((repetitions + 1))
        truncate -s "$size_before" "$results_file"
    done
    [ "$steal" -lt "${worst_steal:-0}" ] || worst_steal=$steal
}

ticks_at_start=$(cpu_ticks)

report_steal() {
    local steal report
    steal=$(steal_since "$ticks_at_start")
    report="Steal time: $steal% of the run"
    if [ -n "$worst_steal" ]; then
        report+=", at most $worst_steal% of a measurement; $repetitions repeated"
        steal=$worst_steal
    fi
    say "$report"
    [ "$steal" -le $steal_limit ] || say "The host was busy, so these figures are unreliable. Repeat the run later."
}
