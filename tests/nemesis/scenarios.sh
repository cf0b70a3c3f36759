#!/usr/bin/env bash
# The nemesis runs of scripts/test: a few short ones with fixed plans, which together have every
# group of faults except power cuts (tests/e2e/store/power-cut.sh), three at a time. Longer ones:
# scripts/soak/soak.sh. The test of their checkers comes first.
set -u
build=${top_builddir:?}
python=/usr/bin/python3
[ -x $python ] || { echo "SKIPPED: $python is not installed (apt-get install python3)" && exit 77; }
runs=0 failed=0

# report STATUS WHAT OUTPUT
report() {
    runs=$((runs + 1))
    if [ "$1" = 0 ]; then
        echo "ok $runs - $2"
    else
        failed=$((failed + 1))
        echo "not ok $runs - $2"
    fi
    printf '%s\n' "$3"
}

# scenario WHAT OPTION...
scenario() {
    local what=$1 output status=0
    shift
    output=$($python "$(dirname "$0")/nemesis.py" -build "$build" "$@" 2>&1) || status=$?
    if [ $status = 77 ]; then # -namespaces comes last
        echo "${output/SKIPPED/SKIPPED in part}: through connections instead"
        set -- "${@:1:$#-1}"
        status=0
        output=$($python "$(dirname "$0")/nemesis.py" -build "$build" "$@" 2>&1) || status=$?
    fi
    report $status "$what" "$output"
}

output=$($python "$(dirname "$0")/test_checkers.py" 2>&1)
report $? "the checkers reject doctored histories" "$output"

if grep -qE '__(asan|tsan)_init' "$build/raftd"; then
    faults=process,link,members
    ! grep -q 'failpoint:' "$build/raftd" || faults=$faults,failpoint
    scenario "processes end at chosen places, links break, members change" -seed 1 -seconds 12 -faults "$faults" \
        -history 1M
else
    scenario "processes end, links break, minutes pass" -seed 1 -seconds 9 -faults process,link -haste 10
    scenario "five members, links of every shape" -seed 2 -seconds 9 -faults link -members 5 -namespaces
    scenario "authentication is enabled while processes end and links break" -seed 4 -seconds 9 \
        -faults auth,process,link
    scenario "disks fail and processes end" -seed 3 -seconds 9 -faults disk,process
    scenario "clocks go wrong, descriptors and memory run out, links break" -seed 123 -seconds 9 \
        -faults clock,descriptors,memory,link
    scenario "members change while processes end and links break" -seed 5 -seconds 9 -faults members,process,link \
        -history 1M
    scenario "members are added and start late or never, while processes end and links break" -seed 11 -seconds 9 \
        -faults places,process,link -lanes 2 -log 200
    scenario "two of five lose their disks and rejoin, old directories turn up" -seed 9 -seconds 9 \
        -faults rejoin,process,link -members 5 -lanes 2
    scenario "watches fall behind a short log and history, leaders hand over, minutes pass" -seed 7 -seconds 5 \
        -faults halves,lead -lanes 2 -log 100 -history 256K -haste 15
    scenario "an archive's member has a full disk, a slow link or a wrong clock" -seed 5576 -seconds 14 \
        -faults archive -lanes 1
fi
if [ -n "${TEST_NAMESPACES:-}" ]; then
    scenario "DNS is silent or slow, addresses change, processes end" -seed 6 -seconds 5 -faults dns,process
else
    echo "SKIPPED in part: DNS faults need root and namespaces"
fi
echo "$((runs - failed)) ok, $failed not ok"
[ $failed -eq 0 ]
