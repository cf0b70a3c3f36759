#!/usr/bin/env bash
# Runs each mutant of tests/raft_mutants.h and tests/server_mutants.h in the simulator: some seed
# must fail. The log is a table: mutant, number of seeds and events, the check that failed, and the
# broken rule. SEEDS: how many seeds a mutant may survive.
set -eu
cd "${top_builddir:-.}"

sim=tests/sim/raftsim_mutant
export sim
export seeds=${SEEDS:-40000}

# With sanitizers it is ten times slower, and they add nothing here: then it is enough that most
# mutants are found.
demand=all
if [ "${CK_FORK:-yes}" = no ]; then
    seeds=${SEEDS:-10}
    demand=ten
fi

# try NAME: a line of the table.
try() {
    local name=${1%%$'\t'*} rule=${1#*$'\t'} out line
    out=$(mktemp)
    if "$sim" --mutant "$name" --seeds "1-$seeds" >"$out" 2>&1; then
        printf 'SURVIVES %-22s %5s seeds: %s\n' "$name" "$seeds" "$rule"
    else
        line=$(grep -a '^FAILED' "$out" | tail -n 1)
        if [ -n "$line" ]; then
            [[ $line =~ seed=([0-9]+)\ .*check=\"([^\"]*)\" ]]
            printf 'killed %-22s %5s seeds %9s events  %-20s %s\n' "$name" "${BASH_REMATCH[1]}" \
                "$(sed -n 's/^events so far: //p' "$out")" "${BASH_REMATCH[2]}" "$rule"
        else
            printf 'SURVIVES %-22s ends without a report: %s\n' "$name" "$(tail -n 3 "$out")"
        fi
    fi
    rm -f "$out"
}
export -f try

table=$(mktemp)
trap 'rm -f "$table"' EXIT
# shellcheck disable=SC2016 # the inner shell expands it
"$sim" --mutants | xargs -d '\n' -P "$(nproc)" -I '{}' bash -c 'try "$1"' try '{}' | tee "$table"
found=$(grep -c '^killed' "$table" || true)
survivors=$(grep -c '^SURVIVES' "$table" || true)
echo "$found mutants found, $survivors not"
[ "$found" -ge 10 ] && { [ "$survivors" -eq 0 ] || [ $demand = ten ]; }
