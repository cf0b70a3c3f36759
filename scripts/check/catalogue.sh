#!/usr/bin/env bash
# Compares the faults of tests/CATALOGUE with the tests: it must be complete, and each
# test that it names must exist and be run. Run by make check.
set -eu
cd "${top_srcdir:-$(dirname "$0")/../..}"

lines="A1-13 B1-12 C1-12 D1-10 E1-8 F1-10 G1-16 H1-15"
layers='raft|sim|wire|store|net|server|http|front|api|etcd|e2e|nemesis|fuzz'

# All names that a line may contain: programs and scripts of tests/RUNS, and with a colon the tests
# in them, or the mutants of the simulator.
declare -A known=()
while IFS= read -r test; do
    known[${test#tests/}]=yes
done < <(grep -o '^tests/[^ ]*' tests/RUNS)
while IFS=: read -r file test; do
    file=${file#tests/}
    [ -z "${known[${file%.c}]:-}" ] || known[${file%.c}:$test]=yes
done < <(grep -roE 'START_TEST\([A-Za-z0-9_]+' --include='*.c' tests | sed 's/START_TEST(//')
while IFS= read -r mutant; do
    known[sim/mutants.sh:$mutant]=yes
done < <(sed -nE 's/^ *X\(([A-Z0-9_]+),.*/\1/p' tests/raft_mutants.h tests/server_mutants.h)

# For each line of the catalogue, including the indented lines below it: its name and the tests in
# it, or "Impossible:".
declare -A catalogue=()
while read -r id tests; do
    catalogue[$id]=$tests
done < <(awk -v test="(^|[ (])($layers)/[a-z_/-]+([.]sh)?(:[A-Za-z0-9_]+)?" '
    function end_row(    names) {
        if (id == "") return
        names = row ~ /Impossible:/ ? " Impossible:" : ""
        while (match(row, test)) {
            if (names == " Impossible:") names = ""
            names = names " " substr(row, RSTART, RLENGTH)
            row = substr(row, RSTART + RLENGTH)
        }
        gsub(/[(]/, "", names)
        print id names
        id = ""
    }
    /^[A-H][0-9]+ / { end_row(); id = $1; row = $0; next }
    id != "" && /^ / { row = row " " $0; next }
    { end_row() }
    END { end_row() }' tests/CATALOGUE)

bad=0
wrong() {
    echo "tests/CATALOGUE: $1"
    bad=1
}
for range in $lines; do
    for ((i = 1; i <= ${range#*-}; i++)); do
        id=${range:0:1}$i
        if [ -z "${catalogue[$id]+there}" ]; then
            wrong "$id is missing"
        elif [ -z "${catalogue[$id]}" ]; then
            wrong "$id names no test, and does not say why it cannot be"
        elif [ "${catalogue[$id]}" != "Impossible:" ]; then
            for test in ${catalogue[$id]}; do
                [ -n "${known[$test]:-}" ] || wrong "$id: there is no $test"
            done
        fi
    done
done
exit $bad
