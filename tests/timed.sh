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
grace=10 # seconds between SIGTERM and SIGKILL, in which a test can print its logs
memory_mib=2048
memory_parent=${TEST_MEMORY:-/dev/shm} # a nested test stays within the space of the outer one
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
    [ -w "$memory_parent" ] && [ "$(df -m --output=avail "$memory_parent" | tail -n 1)" -ge $memory_mib ]
}

# Sets `scratch` and `memory`. Files that are to be kept cannot be on a private mount. /var/tmp is
# on disk even where /tmp is not.
name_directories() {
    local name=raftd-test.$SRANDOM
    scratch=$(realpath -m "${TMPDIR:-/var/tmp}")/$name
    memory=$scratch
    if [ -z "$keep" ] && memory_has_space; then
        memory=$memory_parent/$name
    fi
    [ -z "${RAFTD_TEST_IN_MEMORY:-}" ] || scratch=$memory
}

# Some tests start programs as another user.
make_directories() {
    mkdir -m 755 "$scratch" || return
    [ "$memory" = "$scratch" ] || mkdir -m 755 "$memory"
}

# signal_all SIGNAL VARIABLE: sends it to the processes in whose environment that variable names the
# scratch directory. Fails if there are none.
signal_all() {
    local found
    mapfile -t found < <(grep -lszxF "$2=$scratch" /proc/[0-9]*/environ | cut -d / -f 3)
    [ ${#found[@]} -gt 0 ] || return 1
    kill "-$1" "${found[@]}" 2>/dev/null || true
}

# signal_until_gone SIGNAL VARIABLE: the same repeatedly, for the grace period at most.
signal_until_gone() {
    local end=$((SECONDS + grace))
    while signal_all "$@" && [ $SECONDS -le $end ]; do sleep 0.1; done
}

# be_cleaner SCRATCH MEMORY: reads the test's process group and then its exit status, or the end of
# the input if timed.sh was interrupted. A trap would not run after kill -9; this process does,
# since it has a session of its own.
be_cleaner() {
    local scratch=$1 memory=$2 group status
    read -r group
    if ! read -r status; then
        # Only timeout(1) has this variable, and it forwards the signal to the test.
        signal_all TERM TEST_TIMER
        signal_until_gone 0 TEST_TIMER
    fi
    [ -z "$group" ] || kill -KILL -- "-$group" 2>/dev/null
    # This finds process 1 of the namespaces, or else the daemons that have left the group.
    signal_until_gone KILL TEST_SCRATCH
    case $keep:$status in
    :* | failed: | failed:0 | failed:77)
        chmod -Rf u+rwX "$scratch" "$memory"
        rm -rf --one-file-system "$scratch" "$memory"
        ;;
    *) rm -df "$scratch" 2>/dev/null || echo "kept: $scratch" ;;
    esac
    exit
}

# Returns when the cleaner has left this process group, so that no signal for the group reaches it.
start_cleaner() {
    local fields=()
    exec {to_cleaner}> >(exec env -u TEST_SCRATCH setsid "$BASH" "$0" --cleaner "$scratch" "$memory")
    cleaner=$!
    until [ "${fields[4]:-}" = "$cleaner" ]; do
        sleep 0.002
        read -ra fields <"/proc/$cleaner/stat" || return
    done
}

wait_for_cleaner() {
    exec {to_cleaner}>&-
    wait "$cleaner"
}

# end_by SIGNAL: a calling shell stops only if this one dies of the signal.
end_by() {
    trap - "$1"
    wait_for_cleaner
    kill "-$1" $$
}

run_test() {
    local isolated=() niceness=0 status=0
    # These only compute, and leave the processors to tests whose members have timers. They can
    # therefore take ten times as long as they do alone.
    [[ $1 != *tests/@(raft|sim)/* ]] || niceness=10 deadline=${RAFTD_TEST_DEADLINE:-45m}
    # The first of these also builds the machines' disk and the packages.
    [[ $* != *machine/*.sh* ]] || deadline=${RAFTD_TEST_DEADLINE:-90m}
    if [ "${RAFTD_TEST_NAMESPACES:-}" != no ] && "${namespaces[@]}" true 2>/dev/null; then
        isolated=("${namespaces[@]}" "$BASH" "$0" --init)
    fi
    unset RAFTD_TEST_{DEADLINE,IN_MEMORY,NAMESPACES} RAFTD_NO_INSTALL # raftd warns of unknown variables

    TEST_SCRATCH=$scratch TMPDIR=$scratch TEST_MEMORY=$memory TEST_NAMESPACES=${isolated:+yes} \
        "${isolated[@]}" env TEST_TIMER="$scratch" timeout --verbose --kill-after $grace "$deadline" \
        env -u TEST_TIMER nice -n $niceness "$@" </dev/null {to_cleaner}>&- &
    echo $! >&"$to_cleaner"
    wait $! || status=$?
    echo $status >&"$to_cleaner"

    [ $status != 124 ] || echo "not ok - the test timed out; its deadline is $deadline (RAFTD_TEST_DEADLINE)"
    if ! wait_for_cleaner; then
        echo "not ok - the scratch directory is removed"
        status=1
    fi
    return $status
}

usage() {
    echo "usage: [RAFTD_TEST_KEEP=1|failed] [RAFTD_TEST_DEADLINE=15m] $0 TEST [ARGUMENT...]" >&2
    exit 64
}

case ${1:-} in
--init) be_init "${@:2}" ;;
--cleaner) be_cleaner "${@:2}" ;;
'' | -*) usage ;;
esac
[[ $keep =~ ^(1|failed)?$ ]] || usage

name_directories
start_cleaner || exit 99 # automake's status for a hard error
trap 'end_by INT' INT
trap 'end_by TERM' TERM
make_directories || exit 99
TIMEFORMAT=$'\ntimed: %1R %1U %1S'
time run_test "$@"
