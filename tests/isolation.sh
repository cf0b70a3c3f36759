#!/usr/bin/env bash
# tests/timed.sh and e2e/lib.sh: however an end-to-end test ends, it leaves no process, mount or
# file, and its exit status is true. Each case runs with namespaces, if possible, and without.
# shellcheck disable=SC2016 # the inner tests expand these
. "$(dirname "$0")/e2e/lib.sh"
begin 0
export top_builddir=$build INNER_LIB=$top/tests/e2e/lib.sh INNER_REPORT=$dir/report
unset RAFTD_TEST_KEEP

# start_inner COMMANDS: starts a test of these commands; `runner` is its timed.sh, which leads a
# process group.
start_inner() {
    rm -f "$INNER_REPORT"
    printf '%s\n' '. "$INNER_LIB"' "$1" >"$dir/inner.sh"
    setsid "$top/tests/timed.sh" bash "$dir/inner.sh" >"$dir/inner.out" 2>&1 &
    runner=$!
}

# ends_with WHAT STATUS [REGEX]: waits for the inner test; its output must match.
ends_with() {
    wait "$runner" 2>/dev/null
    equals "$1: the status is $2" "$2" $?
    [ $# -lt 3 ] || matches "$1: the output says why" "$3" "$(sed 's/^/> /' "$dir/inner.out")"
}

# start_busy COMMANDS: a test with a member, a writer, a daemon, a child without its environment, a
# mount and a directory that cannot be read. It runs the commands after `proceed`.
start_busy() {
    rm -f "$INNER_REPORT.proceed"
    start_inner '
        begin 1
        use_memory
        ! may_mount || small_disk "$dir/node.1" 64
        start_cluster 1
        start_writer a 1
        (setsid bash -c "exec -a $TEST_MEMORY/daemon sleep 900" &)
        (exec -c -a "$TEST_MEMORY/child" sleep 900 &)
        mkdir -p "$TMPDIR/closed/below" && chmod 0 "$TMPDIR/closed"
        printf "%s\n" "$TEST_SCRATCH" "$TEST_MEMORY" >"$dir/report" && cp "$dir/report" "$INNER_REPORT"
        for _ in {1..9000}; do [ -e "$INNER_REPORT.proceed" ] && break; sleep 0.1; done
        '"$1"
    wait_for "$patience" test -s "$INNER_REPORT" || abort "the inner test starts: $(<"$dir/inner.out")"
    matches "a running test has processes and files" 'cmdline.*raftd-test' "$(remains)"
}

proceed() {
    touch "$INNER_REPORT.proceed"
}

# Prints the processes, mount tables and files that name a scratch directory of the inner test.
remains() {
    local directory
    grep -lsFf "$INNER_REPORT" /proc/[0-9]*/{cmdline,environ,mounts}
    while read -r directory; do
        [ ! -e "$directory" ] || echo "$directory"
    done <"$INNER_REPORT"
}

nothing_remains() {
    [ -z "$(remains)" ]
}

leaves_nothing() { # WHAT STATUS [REGEX]
    ends_with "$@"
    eventually "$1: no process, mount or file is left" 5 nothing_remains
    remains
}

check_endings() { # WHAT
    start_busy finish
    proceed
    leaves_nothing "$1, a normal end" 0

    start_busy 'kill -KILL $$'
    proceed
    leaves_nothing "$1, kill -9 of the test" 137

    start_busy finish
    kill -KILL "$runner"
    leaves_nothing "$1, kill -9 of timed.sh" 137

    start_busy finish
    kill -KILL -- "-$runner"
    leaves_nothing "$1, kill -9 of its process group" 137

    start_busy finish
    kill -TERM "$runner"
    leaves_nothing "$1, SIGTERM" 143 '--- node.1.log'

    RAFTD_TEST_DEADLINE=0.5s start_inner 'sleep 900'
    ends_with "$1, a test that hangs" 124 'not ok - .*deadline is 0.5s'
}

# ---- clean-up ----

RAFTD_TEST_NAMESPACES=no check_endings "without namespaces"
RAFTD_TEST_NAMESPACES=no start_inner 'begin 1; small_disk "$dir/node.1" 1; finish'
ends_with "without namespaces, a test that mounts" 77 'SKIPPED: it mounts'

if may_mount; then
    check_endings "with namespaces"
    small_disk "$dir/memory" 8192
    TMPDIR=$dir/memory TEST_MEMORY=$dir/memory start_inner 'df -m --output=size "$TMPDIR" "$TEST_MEMORY" | tail -n 2 | xargs'
    ends_with "scratch space in memory has a fixed size" 0 '> 2048 2048'
    start_inner 'begin 1; small_disk "$dir/node.1" no-size; finish'
    ends_with "a failed mount" 1 'not ok 1 - a disk'
else
    skip_part "the cases with namespaces, which need root"
fi

for result in 0 1; do
    RAFTD_TEST_KEEP=failed start_inner 'touch "$TMPDIR/evidence"; exit '$result
    ends_with "RAFTD_TEST_KEEP=failed" $result
    equals "it keeps the files of $result tests" $result "$(find "$TMPDIR" -name evidence | wc -l)"
done

# ---- results ----

start_inner 'begin 1; trap "true; cleanup" EXIT; not_ok wrong; finish'
ends_with "a false statement, and a trap that loses the status" 1
start_inner 'begin 1; exit 0'
ends_with "a test that never reaches its end" 1
start_inner 'begin 1; (not_ok wrong); finish'
ends_with "a false statement in a subshell" 1
start_inner 'begin 1; not_ok wrong; skip "the rest"'
ends_with "a false statement before a skip" 1
RAFTD_TEST_PORTS=$base RAFTD_TEST_SLOTS=1 start_inner 'patience=0; begin 1; finish'
ends_with "no free ports" 1 'not ok 1 - ports are free'
start_inner 'ulimit -f 1024; begin 1; mkdir "$dir/node.1"; fill_disk 1; finish'
ends_with "filling a disk that is not the test's own" 1 'not ok 1 - .* is a small disk'
finish
