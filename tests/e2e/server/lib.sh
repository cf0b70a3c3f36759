# lib.sh -- for the tests of upgrades, whose members run different programs with the same `options`.
# shellcheck shell=bash
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

options=(-log-max-entries 200)
# shellcheck disable=SC2034 # for the tests
all_agree='("map_agrees":true.*){3}'

# run PROGRAM N [OPTION...]: starts or restarts member N.
run() {
    [ -z "${pids[$2]:-}" ] || stop "$2"
    raftd=$1 start "$2" -name "n$2" "${options[@]}" "${@:3}"
    eventually "member $2 is ready" 10 ready "$2"
}

# lead N: makes it the leader.
lead() {
    leads "$(port "$1")" && return 0
    http POST "$1" /cluster/leader -L -d "n$1"
    return 1
}

# shows N PATTERN: whether /cluster there matches.
shows() {
    look "$1" /cluster && [[ $body =~ $2 ]]
}

dump_format() {
    http GET "$1" /backup
    od -An -tu4 -j8 -N4 "$dir/body" | tr -d ' '
}

# refusal_of PROGRAM N DATADIR [OPTION...]: what it says when it is started as member N, and ends.
refusal_of() {
    timeout "$patience" "$1" -p "$(port "$2")" -peer-port "$(peer_port "$2")" "${options[@]}" "${@:4}" "$3" 2>&1
}
