#!/usr/bin/env bash
# The simulator with the seeds from 1 to 11000, the same in every run. SEEDS=N chooses another
# number of them, FIRST=N another first one. scripts/soak/sim-hunt.sh tries new ones.
set -eu
cd "${top_builddir:-.}"

first=${FIRST:-1}
seeds=${SEEDS:-11000}
# Sanitizers are slow, and what they find hardly depends on the number of seeds.
[ "${CK_FORK:-yes}" = yes ] || seeds=${SEEDS:-500}
echo "seeds $first-$((first + seeds - 1))"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# One seed in a hundred is run twice; both runs must be the same.
jobs=$(nproc)
pids=()
for ((i = 0; i < jobs; i++)); do
    range=$((first + seeds * i / jobs))-$((first + seeds * (i + 1) / jobs - 1))
    tests/sim/raftsim --seeds "$range" --again 100 >"$work/$i" 2>&1 &
    pids+=($!)
done
bad=0
for pid in "${pids[@]}"; do
    wait "$pid" || bad=1
done
if [ $bad -ne 0 ]; then
    for log in "$work"/*; do
        grep -aq ' events/s$' "$log" || tail -n 250 "$log"
    done
    exit 1
fi

awk '
    { seeds += $1; events += $3; seconds += $3 / $5 }
    END { printf "%d seeds, %d events, %d events a second of a processor\n", seeds, events, events / seconds }' "$work"/*
