# results.sh -- counts and reports the results of scripts/test, which sources it after common.sh.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of common.sh

passed=0 failed=0
skips=()              # a line for each test, or part of a test, that could not run here
declare -A started=() # by the name of the test, without ".sh"

# note_skips NAME LOG
note_skips() {
    local line
    while read -r line; do
        skips+=("${line%%:*}: $1:${line#*:}")
    done < <(grep -a '^SKIPPED' "$2")
}

# count_results DIRECTORY: adds up what the test programs in that build tree reported. A libcheck
# program counts as its checks, a script as its "ok" and "not ok" lines, anything else as one.
count_results() {
    local trs name log result counts ok bad
    while read -r trs; do
        log=${trs%.trs}.log name=${trs#"$1"/}
        name=${name%.trs}
        started[$name]=yes
        note_skips "$name" "$log"
        result=$(sed -n 's/^:test-result: *//p' "$trs" | head -n 1)
        counts=$(awk '
            /%: Checks: [0-9]+, Failures: [0-9]+, Errors: [0-9]+/ {
                match($0, /Checks: .*/)
                split(substr($0, RSTART), part, /[^0-9]+/)
                bad += part[3] + part[4]; ok += part[2] - part[3] - part[4]
            }
            /^ok / { ok++ }
            /^not ok / { bad++ }
            END { print ok + 0, bad + 0 }' "$log")
        ok=${counts% *} bad=${counts#* }
        [ "$bad" -eq 0 ] || result=FAIL
        case $result in
        PASS) [ "$ok" -gt 0 ] || ok=1 ;;
        SKIP)
            grep -aq '^SKIPPED' "$log" || skips+=("SKIPPED: $name: see $log")
            ok=0
            ;;
        *)
            say "FAILED: $name: see $log"
            grep -aE -m 10 '^not ok |:[0-9]+:[FE]:' "$log" || true
            tail -n 40 "$log"
            [ "$bad" -gt 0 ] || bad=1
            ;;
        esac
        passed=$((passed + ok)) failed=$((failed + bad))
    done < <(find "$1" -name '*.trs' -not -path '*/_build/*' | sort)
}

# count_lines FILE: adds up the "ok" and "not ok" lines in it.
count_lines() {
    passed=$((passed + $(grep -c '^ok ' "$1" || true)))
    failed=$((failed + $(grep -c '^not ok ' "$1" || true)))
}

fail() {
    say "FAILED: $1"
    failed=$((failed + 1))
}

# ---- durations ----

# A line for each test and each other step: elapsed seconds, CPU seconds, the part, the name.
times=$build/times.tsv

# timed PART STEP COMMAND...: runs it in a subshell, and records its duration.
timed() {
    local TIMEFORMAT='%1R %1U %1S'
    { { time { ("${@:3}") >&4 2>&5 4>&- 5>&-; }; } 2>&1 | record_time "$1" "$2"; } 4>&1 5>&2
    return "${PIPESTATUS[0]}"
}

# record_time PART NAME: reads elapsed, user and system seconds.
record_time() {
    tr , . | LC_ALL=C awk -v OFS='\t' -v part="$1" -v name="$2" '{ print $1, $2 + $3, part, name }' >>"$times"
}

# record_test_times PART DIRECTORY: from the last lines that tests/timed.sh has written to the logs.
record_test_times() {
    local name
    while read -r name; do
        sed -n 's/^timed: //p' "$2/$name.log" | tail -n 1 | record_time "$1" "$name"
    done < <(find "$2" -name '*.trs' -not -path '*/_build/*' -printf '%P\n' | sed 's/[.]trs$//')
}

name_costliest() {
    say "elapsed    CPU  (seconds; the full table is $times)"
    LC_ALL=C sort -k 2,2rn "$times" | awk -F '\t' '
        NR <= 15 { printf "%7.0f %6.0f  %s: %s\n", $1, $2, $3, $4 }
        { cpu += $2 }
        END { printf "%14.0f  all %d steps and tests\n", cpu, NR }'
}

# ---- omissions ----

# name_omitted: the tests of tests/RUNS that no part has started, by directory.
name_omitted() {
    local test
    while read -r test; do
        [ -n "${started[${test%.sh}]:-}" ] || echo "${test%/*} ${test##*/}"
    done < <(awk '/^[a-z]/ { print $1 }' "$top/tests/RUNS") |
        awk '{ names[$1] = names[$1] " " $2 } END { for (d in names) print "    " d ":" names[d] }' |
        sort | fmt -s -w 100
}

# name_skipped [PART...]: all that this run has not checked; these parts were not in it.
name_skipped() {
    local omitted
    omitted=$(name_omitted)
    [ $# -eq 0 ] || say "parts that are not in this run: $*"
    if [[ " ${!started[*]}" == *' tests/'* && -n $omitted ]]; then
        say "tests that are not in this run (see tests/RUNS):"
        say "$omitted"
    fi
    [ ${#skips[@]} -eq 0 ] || printf '%s\n' "${skips[@]}" | sort -u
}
