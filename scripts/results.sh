# results.sh -- counts and reports the results of scripts/test, which sources it after lib.sh.
# shellcheck shell=bash
# shellcheck disable=SC2154 # variables of lib.sh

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
            tail -n 40 "$log"
            grep -m 10 '^not ok ' "$log" || true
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

# name_slowest DIRECTORY: from the last lines that tests/timed.sh has written to the logs there.
name_slowest() {
    local trs name
    while read -r trs; do
        name=${trs%.trs}
        awk -v name="${name#"$1"/}" '/^timed: / { print $2, $3 + $4, name }' "$name.log"
    done < <(find "$1" -name '*.trs' -not -path '*/_build/*') | sort -rn | awk '
        NR <= 5 { printf "%7.0f s, %4.0f s of a processor: %s\n", $1, $2, $3 }
        { clock += $1; processor += $2 }
        END { printf "%7.0f s, %4.0f s of a processor: all %d together\n", clock, processor, NR }'
}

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
    if [ ${#started[@]} -gt 0 ] && [ -n "$omitted" ]; then
        say "tests that are not in this run (see tests/RUNS):"
        say "$omitted"
    fi
    [ ${#skips[@]} -eq 0 ] || printf '%s\n' "${skips[@]}" | sort -u
}
