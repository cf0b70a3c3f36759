#!/usr/bin/env bash
# one-test.sh NAME [CASE]: builds and runs one test for scripts/test, and prints its output. It ends
# with 0 if the test has passed, and with 77 if it was skipped.
set -eu
. "$(dirname "$0")/common.sh"

[ $# -eq 1 ] || [ $# -eq 2 ] || die "give one test, and at most one of its cases"
name=${1#./} only_case=${2:-}
name=${name%.c} name=${name%.sh}

mapfile -t tests < <(awk '/^[a-z]/ { print $1 }' "$top/tests/RUNS")
found=() similar=()
for test in "${tests[@]}"; do
    [[ /${test%.sh} != */"$name" ]] || found+=("$test")
    [[ $test != *"${name##*/}"* ]] || similar+=("$test")
done
if [ ${#found[@]} -eq 0 ]; then
    [ ${#similar[@]} -eq 0 ] || die "no test is named $1; did you mean: ${similar[*]}"
    die "$1 is neither a part (see the head of scripts/test) nor a test of tests/RUNS"
fi
[ ${#found[@]} -eq 1 ] || die "$1 is the name of several tests: ${found[*]}"
test=${found[0]}

if [ -n "$only_case" ]; then
    [[ $test != *.sh ]] || die "$test is a script, which runs as a whole"
    cases=$(sed -n 's/^START_TEST(\(.*\)).*/\1/p' "$top/$test.c")
    grep -qxF -- "$only_case" <<<"$cases" || die "$test has no case $only_case, but these:"$'\n'"$cases"
    export ONLY_CASE=$only_case
fi

mapfile -t to_install < <("$top/scripts/lib/packages-of.sh" install "$test")
mapfile -t to_unpack < <("$top/scripts/lib/packages-of.sh" unpack "$test")
install_to_build "${to_install[@]}"
export TEST_PROGRAMS=${TEST_PROGRAMS:-$build/programs}
[ ${#to_unpack[@]} -eq 0 ] || "$top/tests/unpack.sh" "$TEST_PROGRAMS" "${to_unpack[@]}"
build_tree "$build" --enable-werror
if [[ $test == tests/e2e/* || $test == tests/nemesis/* ]]; then
    quietly "make e2e-tools in $build" make -C "$build" -j"$(nproc)" e2e-tools
fi

result=$build/${test%.sh}
rm -f "$result.trs" "$result.log"
quietly "the build of $test" make -C "$build" -j"$(nproc)" "${test%.sh}.log"
cat "$result.log"
! grep -q '%: Checks: 0,' "$result.log" || die "nothing ran: the list at the end of $test.c lacks that case"
case $(sed -n 's/^:test-result: *//p' "$result.trs" | head -n 1) in
PASS) exit 0 ;;
SKIP) exit 77 ;;
*) exit 1 ;;
esac
