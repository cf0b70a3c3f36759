# lib.sh -- for the tests of raftctl; sourced after `begin`. They work in their directory.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables are from lib.sh, and for the tests
cd "$dir" || exit 1
raftctl=$build/raftctl
unset "${!RAFTCTL_@}"

at() {
    echo "localhost:$(port "$1")"
}
RAFTCTL_SERVERS=$(at 1),$(at 2),$(at 3)
export RAFTCTL_SERVERS RAFTCTL_TIMEOUT=$((10 * slow))

ctl() {
    timeout -k 5 $((30 * slow)) "$raftctl" "$@"
}

# gives STATUS EXTENDED-REGEX ARGUMENT...: states raftctl's exit status and output, which is `said`.
gives() {
    local what="raftctl ${*:3}" got
    said=$(ctl "${@:3}" 2>&1)
    got=$?
    echo "$said" >>raftctl.log
    equals "${what:0:70} ends with $1" "$1" $got
    matches "and says what it should" "$2" "$said"
}

# says EXTENDED-REGEX ARGUMENT...
says() {
    [[ $(ctl "${@:2}" 2>&1) =~ $1 ]]
}

# set_key ARGUMENT...: those of put; sets `revision`.
set_key() {
    revision=$(ctl put -json "$@" | tr -dc 0-9)
}

# newest ARGUMENT...: prints the revision in the first row of that history.
newest() {
    ctl history "$@" 2>/dev/null | awk 'NR == 2 { print $1 }'
}

# on_terminal INPUT COMMAND
on_terminal() {
    timeout $((30 * slow)) script -qec "$2" /dev/null <<<"$1"
}

# in_background NAME ARGUMENT...: starts raftctl as `job`, with its output in NAME and NAME.log.
in_background() {
    "$raftctl" "${@:2}" >"$1" 2>"$1.log" &
    job=$!
    helpers+=("$job")
}

# ends WHAT STATUS [PROCESS]
ends() {
    wait_for $((20 * slow)) is_gone "${3:-$job}" || kill_own "${3:-$job}"
    wait "${3:-$job}"
    equals "$1" "$2" $?
}

# start_named [OPTION...]: a cluster of kv1, kv2 and kv3.
start_named() {
    local n
    for n in 1 2 3; do start $n -name kv$n -cluster "$RAFTCTL_SERVERS" "$@"; done
    eventually "three members form a cluster" 20 is_whole
}

is_whole() {
    says '"can_lose":1.*("ready":true.*){3}' status -json
}

# holds FILE WORDS: whether the lines of the file are these words.
holds() {
    [ "$(paste -sd ' ' "$1" 2>/dev/null)" = "$2" ]
}
