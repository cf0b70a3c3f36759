#!/usr/bin/env bash
# Runs the fuzz targets in tests/fuzz with clang's libFuzzer, the address and undefined behaviour
# sanitizers, and all invariants checked.
#
#   scripts/soak/fuzz.sh SECONDS [TARGET...]    runs each target (default: all) for that time
#   scripts/soak/fuzz.sh corpus [TARGET...]     runs each input of tests/fuzz/corpus once
#   scripts/soak/fuzz.sh repeat TARGET HEX      repeats one input, as printed by a failure
#   scripts/soak/fuzz.sh keep TARGET...         adds a minimal set of the new inputs to the corpus
#
# The inputs that a run finds stay in BUILD-fuzz/grown, and the next run continues from them, with
# another seed each time. So a search is not a part of scripts/test, which runs "corpus".
# FUZZ_JOBS is the number of targets that run at once (2), and FUZZ_CC the compiler (clang-22).
set -eu
. "$(dirname "$0")/../lib/common.sh"

tree=$build-fuzz
corpus=$top/tests/fuzz/corpus
grown=$tree/grown
jobs=${FUZZ_JOBS:-2}
export ASAN_OPTIONS=detect_leaks=1 UBSAN_OPTIONS=print_stacktrace=1

mapfile -t all < <(cd "$top/tests/fuzz" && printf '%s\n' fuzz_*.c | sed 's/^fuzz_//; s/\.c$//')

build_fuzzers() {
    local compiler=${FUZZ_CC:-clang-22}
    command -v "$compiler" >/dev/null || die "fuzzing needs $compiler: apt-get install $packages_to_fuzz"
    CC=$compiler configure_tree "$tree" --enable-fuzzers --enable-invariants --enable-werror
    quietly "make in $tree" make -C "$tree" -j"$(nproc)" "${@/#/tests/fuzz/fuzz_}"
}

# unpack CORPUS DIRECTORY: writes a file for each input.
unpack() {
    local line number=0
    mkdir -p "$2"
    [ -e "$1" ] || return 0
    while read -r line; do
        number=$((number + 1))
        printf '%b' "$line" >"$2/$number"
    done < <(grep -v '^#' "$1" | sed 's/../\\x&/g')
}

# hex FILE: prints it as one line.
hex() {
    od -An -v -tx1 "$1" | tr -d ' \n'
}

# fuzz_one TARGET SECONDS|corpus: prints one line with the result, more if it failed.
fuzz_one() {
    local name=$1 log=$tree/fuzz_$1.log found=$tree/found/$1 input status=0
    local work=(-max_total_time="$2" -max_len=4096 -len_control=20 "$grown/$name")
    [ "$2" != corpus ] || work=(-runs=0 -seed=1)
    rm -rf "$found" "$tree/seeds/$name"
    mkdir -p "$found" "$grown/$name"
    unpack "$corpus/$name" "$tree/seeds/$name"
    RAFTD_TEST_DEADLINE=$((${2/corpus/0} + 900)) "$top/tests/timed.sh" \
        "$tree/tests/fuzz/fuzz_$name" -timeout=300 -rss_limit_mb=2048 -reload=0 -artifact_prefix="$found/" \
        "${work[@]}" "$tree/seeds/$name" >"$log" 2>&1 || status=$?
    if [ $status -eq 0 ]; then
        say "ok $name: $(sed -n 's/^Done \([0-9]*\) runs in \([0-9]*\) .*/\1 inputs in \2 s/p' "$log")"
        return 0
    fi
    say "not ok $name: $log has all of this:"
    grep -vE '^(#[0-9]|INFO|NOTE|MS:)' "$log" | head -n 60
    for input in "$found"/*; do
        [ ! -s "$input" ] || say "to repeat it: scripts/soak/fuzz.sh repeat $name $(hex "$input")"
    done
    return 1
}

fuzz_all() {
    local seconds=$1 name running=0 failed=0
    shift
    build_fuzzers "$@"
    for name; do
        if [ $running -ge "$jobs" ]; then
            wait -n || failed=$((failed + 1))
            running=$((running - 1))
        fi
        fuzz_one "$name" "$seconds" &
        running=$((running + 1))
    done
    while [ $running -gt 0 ]; do
        wait -n || failed=$((failed + 1))
        running=$((running - 1))
    done
    [ $failed -eq 0 ]
}

repeat() {
    local work
    work=$(mktemp -d)
    build_fuzzers "$1"
    say "$2" >"$work/hex"
    unpack "$work/hex" "$work"
    "$tree/tests/fuzz/fuzz_$1" "$work/1"
    rm -rf "$work"
}

# Keeps inputs with a comment, and the others unless smaller ones reach the same code.
keep() {
    local name=$1 input work
    work=$(mktemp -d)
    build_fuzzers "$name"
    grep -A 1 '^#' "$corpus/$name" 2>/dev/null | grep -v '^--$' >"$work/told" || true
    unpack "$work/told" "$work/best"
    unpack "$corpus/$name" "$work/seeds"
    mkdir -p "$grown/$name" "$work/new"
    "$tree/tests/fuzz/fuzz_$name" -set_cover_merge=1 -use_counters=0 -max_len=1024 "$work/new" "$work/best" "$work/seeds" \
        "$grown/$name" >"$work/log" 2>&1 || { tail "$work/log"; die "the inputs of $name cannot be merged"; }
    for input in "$work"/new/*; do
        [ ! -s "$input" ] || say "$(hex "$input")"
    done | awk '{ print length($0), $0 }' | sort -n | cut -d ' ' -f 2 | grep -vxFf "$work/told" >"$work/rest" || true
    cat "$work/told" "$work/rest" >"$corpus/$name"
    rm -rf "$work"
    say "$corpus/$name: $(grep -vc '^#' "$corpus/$name") inputs"
}

case ${1:-} in
repeat)
    [ $# -eq 3 ] || die "usage: scripts/soak/fuzz.sh repeat TARGET HEX"
    repeat "$2" "$3"
    ;;
keep)
    shift
    for name; do keep "$name"; done
    ;;
corpus | [1-9]*)
    seconds=$1
    shift
    [ $# -gt 0 ] || set -- "${all[@]}"
    fuzz_all "$seconds" "$@"
    ;;
*) die "usage: scripts/soak/fuzz.sh SECONDS [TARGET...] (one of: ${all[*]})" ;;
esac
