#!/usr/bin/env bash
# timed.sh TEST [ARGUMENT...]: runs a test in isolation, so that it can neither hang nor leave a
# process, a mount or a file behind. tests/README, ISOLATION, describes the variables that it reads.
#
# The test gets these variables:
#
#   TEST_SCRATCH, TMPDIR   its scratch directory
#   TEST_MEMORY            a scratch directory in memory if there is space, else the same one
#   TEST_NAMESPACES        "yes" if it has its own PID and mount namespaces, and so may mount
#
# The last line of output has the elapsed, user and system seconds, for scripts/test.
set -u

deadline=${RAFTD_TEST_DEADLINE:-15m}
grace=10s # between SIGTERM and SIGKILL, in which an end-to-end test prints the logs of its members
memory_mib=2048
keep=${RAFTD_TEST_KEEP:-}
namespaces=(unshare --pid --mount --ipc --mount-proc --kill-child)

# be_init COMMAND...: process 1 of the namespaces. It reaps orphans while the command runs. When it
# exits, the kernel kills all other processes and removes the mounts.
be_init() {
    local directory
    for directory in "$TEST_SCRATCH" "$TEST_MEMORY"; do
        if [ -z "$keep" ] && is_in_memory "$directory" && ! mountpoint -q "$directory"; then
            mount -t tmpfs -o "size=${memory_mib}m,mode=755" raftd-test "$directory" || exit 99
        fi
    done
    "$@"
    exit
}

is_in_memory() {
    [ "$(stat -f -c %T "$1")" = tmpfs ]
}

memory_has_space() {
    [ -w /dev/shm ] && [ "$(df -m --output=avail /dev/shm | tail -n 1)" -ge $memory_mib ]
}

# Sets `scratch` and `memory`. Files that are to be kept cannot be on a private mount.
make_directories() {
    memory=
    if [ -z "$keep" ] && memory_has_space; then
        memory=$(mktemp -d -p /dev/shm raftd-test.XXXXXX) || return
    fi
    if [ -n "$memory" ] && [ -n "${RAFTD_TEST_IN_MEMORY:-}" ]; then
        scratch=$memory
    elif ! scratch=$(mktemp -d -p "$(realpath -m "${TMPDIR:-/tmp}")" raftd-test.XXXXXX); then
        rm -df "$memory"
        return 1
    fi
    memory=${memory:-$scratch}
    chmod 755 "$scratch" "$memory" # some tests start programs as another user
}

# kill_test GROUP: kills that process group, and all processes that have inherited the test's
# environment: process 1 of its namespaces, or else the daemons that have left the group.
kill_test() {
    local round found
    [ -z "$1" ] || kill -KILL -- "-$1"
    for ((round = 0; round < 100; round++)); do
        mapfile -t found < <(grep -lszxF "TEST_SCRATCH=$scratch" /proc/[0-9]*/environ | cut -d / -f 3)
        [ ${#found[@]} -gt 0 ] || return 0
        kill -KILL "${found[@]}"
        sleep 0.1
    done
} 2>/dev/null

# be_cleaner SCRATCH MEMORY: reads the test's process group and then its exit status, or the end of
# the input if timed.sh was killed. A trap would not run after kill -9; this process does, since it
# has a session of its own.
be_cleaner() {
    local scratch=$1 memory=$2 group status
    read -r group
    read -r status
    kill_test "$group"
    case $keep:$status in
    :* | failed: | failed:0 | failed:77)
        chmod -Rf u+rwX "$scratch" "$memory"
        rm -rf --one-file-system "$scratch" "$memory"
        ;;
    *) rmdir "$scratch" 2>/dev/null || echo "kept: $scratch" ;;
    esac
    exit
}

wait_for_cleaner() {
    exec {to_cleaner}>&-
    wait "$cleaner"
}

run_test() {
    local command=(timeout --verbose --kill-after "$grace" "$deadline" "$@") has_namespaces='' status=0
    # These only compute, and leave the processors to tests whose members have timers.
    [[ $1 != *tests/@(raft|sim)/* ]] || command=(nice "${command[@]}")
    if [ "${RAFTD_TEST_NAMESPACES:-}" != no ] && "${namespaces[@]}" true 2>/dev/null; then
        command=("${namespaces[@]}" "$BASH" "$0" --init "${command[@]}")
        has_namespaces=yes
    fi

    exec {to_cleaner}> >(exec env -u TEST_SCRATCH setsid "$BASH" "$0" --cleaner "$scratch" "$memory")
    cleaner=$!
    trap 'wait_for_cleaner; exit 1' INT TERM HUP
    TEST_SCRATCH=$scratch TMPDIR=$scratch TEST_MEMORY=$memory TEST_NAMESPACES=$has_namespaces \
        "${command[@]}" </dev/null {to_cleaner}>&- &
    echo $! >&"$to_cleaner"
    wait $! || status=$?
    echo $status >&"$to_cleaner"

    [ $status != 124 ] || echo "not ok - the test ends within its deadline of $deadline (RAFTD_TEST_DEADLINE)"
    if ! wait_for_cleaner; then
        echo "not ok - the scratch directory is removed"
        status=1
    fi
    return $status
}

case ${1:?usage: timed.sh TEST [ARGUMENT...]} in
--init) be_init "${@:2}" ;;
--cleaner) be_cleaner "${@:2}" ;;
esac
make_directories || exit 99 # automake's status for a hard error
TIMEFORMAT=$'\ntimed: %1R %1U %1S'
time run_test "$@"
