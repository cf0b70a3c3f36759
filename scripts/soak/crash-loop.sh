#!/usr/bin/env bash
# kill -9 under load, for as long as you like: three members, writers, and in each round another
# crash (one member, two, all). After each crash all acknowledged writes are looked for. Ends at the
# first lost write, and keeps the directories.
#
#   scripts/soak/crash-loop.sh [ROUNDS]     (50)
rounds=${1:-50}
SEED=${SEED:-$SRANDOM}
export RAFTD_TEST_KEEP=${RAFTD_TEST_KEEP:-failed} RAFTD_TEST_DEADLINE=${RAFTD_TEST_DEADLINE:-$((rounds + 15))m}
. "$(dirname "$0")/../../tests/e2e/lib.sh"
echo "# SEED=$SEED"
begin "${RAFTD_CRASH_SLOT:-20}"

start_cluster 3
start_writer a 1 2 3
start_writer b 2 3 1
for round in $(seq "$rounds"); do
    before=$(acked)
    wait_for $((20 * slow)) more_acked_than $((before + 20)) || not_ok "round $round: no progress"
    case $((RANDOM % 4)) in
    0) victims=$(leader || echo 1) ;;
    1) victims=$((RANDOM % 3 + 1)) ;;
    2) victims="1 $((RANDOM % 2 + 2))" ;;
    3) victims="1 2 3" ;;
    esac
    for n in $victims; do
        kill -KILL "${pids[$n]}"
    done
    for n in $victims; do
        wait "${pids[$n]}" 2>/dev/null
        start "$n"
    done
    for n in 1 2 3; do
        wait_for $((20 * slow)) ready $n || not_ok "round $round: member $n is not ready"
    done
    every_acked_is_found $((RANDOM % 3 + 1)) || not_ok "round $round (killed: $victims)"
    [ $not_oks -eq 0 ] || break
    echo "round $round: killed $victims, $(acked) writes acknowledged so far, all found"
done
stop_writers
every_acked_is_found_everywhere
finish
