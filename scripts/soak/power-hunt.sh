#!/usr/bin/env bash
# Looks for acknowledged writes that are lost by disk faults or power cuts, with other random
# choices each time. Ends at the first fault, and prints how to repeat it: SEED=N makes the same
# choices again.
#
#   scripts/soak/power-hunt.sh cuts [ROUNDS]       power cuts of members under load; as root (500)
#   scripts/soak/power-hunt.sh journals [ROUNDS]   the same on ext4, xfs and btrfs (50); only on a
#                                                  disposable machine: see tests/README
#   scripts/soak/power-hunt.sh states [STATES]     states that a power cut may leave (100000)
#   scripts/soak/power-hunt.sh faults [RUNS]       failing calls on the files of a member (all)
#   scripts/soak/power-hunt.sh flips [FLIPS]       flipped bits in the files of a member (20000)
set -eu
. "$(dirname "$0")/../lib/common.sh"
what=${1:-}
SEED=${SEED:-$(new_seed)}
export SEED top_srcdir=$top top_builddir=$build RAFTD_TEST_DEADLINE=${RAFTD_TEST_DEADLINE:-12h}

# all_succeed: waits for the processes in `pids`, each with a log in $work; prints the logs if one
# failed.
all_succeed() {
    local pid status=0
    for pid in "${pids[@]}"; do wait "$pid" || status=1; done
    [ $status -eq 0 ] || cat "$work"/*.log
    return $status
}

# hunt_states COUNT: 9000 at a time, with a seed of their own: of log, store and installed
# snapshots, of a member, of a restore.
hunt_states() {
    local seen=0 seed=$SEED test
    while [ $seen -lt "$1" ]; do
        pids=()
        for test in tests/store/test_power tests/server/test_power_member tests/server/test_power_restore; do
            RAFTD_CRASH_STATES=2000 SEED=$seed "$top/tests/timed.sh" "$build/$test" >"$work/${test##*/}.log" 2>&1 &
            pids+=($!)
        done
        all_succeed || die "wrong with SEED=$seed"
        seen=$((seen + 9000)) seed=$((seed + 1))
        say "$seen states, none bad"
    done
}

# hunt_faults RUNS: all of them, in four parts at once, because they mostly wait.
hunt_faults() {
    local part
    if [ "$1" != all ]; then
        IOFAULT_RUNS=$1 "$top/tests/e2e/store/io-faults.sh"
        return
    fi
    pids=()
    for part in 1 2 3 4; do
        IOFAULT_RUNS=all IOFAULT_PART=$part/4 "$top/tests/e2e/store/io-faults.sh" >"$work/faults.$part.log" 2>&1 &
        pids+=($!)
    done
    all_succeed || die "a fault was not survived"
    grep -h '^# ' "$work"/*.log
}

# hunt_cuts ROUNDS
hunt_cuts() {
    RAFTD_TEST_KEEP=${RAFTD_TEST_KEEP:-failed} POWER_ROUNDS=$1 "$top/tests/e2e/store/power-cut.sh"
}

work=$(mktemp -d)
trap 'jobs -pr | xargs -r kill; rm -rf "$work"' EXIT
case $what in
cuts) hunt_cuts "${2:-500}" ;;
journals)
    install_packages e2fsprogs xfsprogs btrfs-progs
    POWER_FS="ext4 xfs btrfs" hunt_cuts "${2:-50}"
    ;;
states) hunt_states "${2:-100000}" ;;
faults) hunt_faults "${2:-all}" ;;
flips)
    RAFTD_CRASH_STATES=1 RAFTD_FLIPS=${2:-20000} \
        "$top/tests/timed.sh" "$build/tests/server/test_power_member" 2>"$work/flips" ||
        { grep -vE ' has an invalid page; |a page is corrupt' "$work/flips" && die "wrong with SEED=$SEED"; }
    ;;
*) die "usage: $0 cuts|journals|states|faults|flips [HOW-MANY]" ;;
esac
