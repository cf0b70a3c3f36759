#!/usr/bin/env bash
# Runs all tests that find more the longer they run, in turn, for as long as you like.
#
#   scripts/soak/soak.sh HOURS [PART...]     the default parts, or only those named
#
# A part is a function soak_NAME below. It runs for some minutes, with other random choices each
# time, and fails if it found a fault; its output then says how to repeat it, and that command
# belongs in tests/SEEDS. To add a part, write the function and put its name into `parts`. A part
# that still runs at the end of the time is stopped, and does not count. Only the nemesis finishes
# its current run, because it evaluates the history at the end.
set -eu
. "$(dirname "$0")/../lib/common.sh"

parts=(nemesis nemesis_busy nemesis_failpoints record sim power_cuts power_states io_faults flips flipped_members fuzz
    explore byzantine yields table)
# Loop devices on FUSE can hang the kernel, so this part runs only if it is named (tests/README).
unsafe_parts=(power_journals)
usage="usage: $0 HOURS [PART...]; parts: ${parts[*]}; for a disposable machine: ${unsafe_parts[*]}"
hours=${1:?$usage}
shift
export RAFTD_TEST_DEADLINE=${RAFTD_TEST_DEADLINE:-2h}
timed=$top/tests/timed.sh

# Real members under four faults at a time (tests/nemesis).
soak_nemesis() {
    run_nemesis "$build" $((RANDOM % 2 * 2 + 3)) 4
}

# The same with a build that ends at chosen places.
soak_nemesis_failpoints() {
    run_nemesis "$build-failpoints" 3 3
}

# One fault at a time and many clients: more answers to forwarded writes are lost.
soak_nemesis_busy() {
    run_nemesis "$build" 3 1 -clients 48 -history 4M
}

run_nemesis() {
    local status=0
    for _ in 1 2 3 4 5; do
        [ $SECONDS -lt $end ] || break
        /usr/bin/python3 "$top/tests/nemesis/nemesis.py" -build "$1" -members "$2" -lanes "$3" -seconds 60 "${@:4}" || status=1
    done
    return $status
}

# Recordings of real members, and of new seeds in the simulator, must repeat themselves
# (tests/e2e/cmd/record.sh, tests/sim/test_replay).
soak_record() {
    local first
    first=$(new_seed)
    RAFTSIM_SEEDS=$first-$((first + 10000)) CK_DEFAULT_TIMEOUT=3600 "$timed" "$build/tests/sim/test_replay" &&
        top_builddir=$build "$top/tests/e2e/cmd/record.sh"
}

# Random false messages from a byzantine peer (tests/server/test_byzantine_peer).
soak_byzantine() {
    RAFTD_BYZANTINE_SEED=$(new_seed) RAFTD_BYZANTINE_RUNS=500 CK_DEFAULT_TIMEOUT=3600 "$timed" "$build/tests/server/test_byzantine_peer"
}

# Six minutes of new seeds in the simulator.
soak_sim() {
    "$top/scripts/soak/sim-hunt.sh" 0.1 "$build"
}

# Power cuts, crash states, failing calls and flipped bits (scripts/soak/power-hunt.sh).
soak_power_cuts() {
    "$top/scripts/soak/power-hunt.sh" cuts 100
}

soak_power_journals() {
    "$top/scripts/soak/power-hunt.sh" journals 20
}

soak_power_states() {
    "$top/scripts/soak/power-hunt.sh" states 36000
}

soak_io_faults() {
    "$top/scripts/soak/power-hunt.sh" faults 200
}

soak_flips() {
    "$top/scripts/soak/power-hunt.sh" flips 10000
}

# The same in files of a real member (tests/e2e/store/integrity.sh).
soak_flipped_members() {
    FLIP_ROUNDS=20 FLIP_SEED=$(new_seed) top_builddir=$build "$top/tests/e2e/store/integrity.sh"
}

# Each target for half a minute; the next time continues from the inputs found.
soak_fuzz() {
    "$top/scripts/soak/fuzz.sh" 30
}

# All states within three terms, and new runs of three members within them (tests/raft/explore.c).
soak_explore() {
    "$timed" "$build/tests/raft/explore" --terms 3 --entries 1 --crashes 1 --runs 500000 --first-run "$(new_seed)"
}

# The tests of the thread sanitizer, with threads that give way at other places (tests/yield.h).
soak_yields() {
    YIELD_SEED=$(new_seed) "$top/scripts/test" tsan
}

# The tests that tests/RUNS gives to "soak", with a new seed.
soak_table() {
    local seed
    seed=$(new_seed)
    say "SEED=$seed"
    "$top/tests/unpack.sh" "${TEST_PROGRAMS:-$build/programs}" soak
    SEED=$seed make -s -C "$build" -k -j"$(nproc)" check-run RUN=soak
}

part_is_gone() {
    ! kill -0 -- "-$group" 2>/dev/null
}

# end_part: stops the part and all processes that it has started; each cleans up after itself.
end_part() {
    part_is_gone || kill -TERM -- "-$group"
    wait_for 120 part_is_gone || kill -KILL -- "-$group"
}

# run_part NAME: in a process group, so that all of it can be stopped.
run_part() {
    set -m
    "soak_$1" &
    set +m
    group=$!
    trap 'end_part; exit 1' INT TERM HUP
    while runs $group && [[ $SECONDS -lt $end || $1 == nemesis* ]]; do sleep 1; done
    if runs $group; then
        end_part
        say "$1 was ended: the time is over"
        return 0
    fi
    wait $group
}

for part in "$@"; do
    case " ${parts[*]} ${unsafe_parts[*]} " in *" $part "*) ;; *) die "no such part: $part; $usage" ;; esac
done
[ $# -eq 0 ] || parts=("$@")
build_tree "$build"
quietly "make nemesis" make -C "$build" nemesis check TESTS=
quietly "make e2e-tools" make -C "$build" e2e-tools
build_tree "$build-failpoints" --enable-failpoints
quietly "make nemesis" make -C "$build-failpoints" nemesis

end=$((SECONDS + $(awk -v h="$hours" 'BEGIN { print int(h * 3600) }'))) # building takes what it takes
rounds=0 wrong=0 skipped=()
while [ $SECONDS -lt $end ] && [ ${#parts[@]} -gt 0 ]; do
    for i in "${!parts[@]}"; do
        [ $SECONDS -lt $end ] || break
        part=${parts[i]} status=0
        say "== $part, after $((SECONDS / 60)) minutes"
        run_part "$part" || status=$?
        if [ $status = 77 ]; then
            skipped+=("$part")
            unset 'parts[i]'
            continue
        fi
        rounds=$((rounds + 1))
        [ $status = 0 ] || { wrong=$((wrong + 1)) && say "WRONG: $part"; }
    done
done
[ ${#skipped[@]} -eq 0 ] || say "SKIPPED: ${skipped[*]}"
say "$rounds rounds, $wrong wrong"
[ $wrong -eq 0 ] && [ $rounds -gt 0 ]
