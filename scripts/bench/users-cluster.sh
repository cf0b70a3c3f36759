# users-cluster.sh -- three members with an administrator, for users.sh and sharing.sh. Sourced
# after lib.sh.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # shared with common.sh, members.sh and the benchmark

take_options() { # sets `rounds` and `seconds`
    while [ $# -gt 0 ]; do
        case $1 in
        -rounds | -seconds)
            [ $# -ge 2 ] || usage 64 >&2
            declare -g "${1#-}=$2"
            shift 2
            ;;
        -h | -help | --help) usage 0 ;;
        *) usage 64 >&2 ;;
        esac
    done
}

raftd=$build/raftd
first_port=${RAFTD_BENCH_PORT:-4101}
scratch=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-bench.XXXXXX")
home=$scratch/members
. "$top/scripts/lib/members.sh"

kill_member() {
    end_member "$1" KILL
}
trap 'each_member kill_member; rm -rf "$scratch"' EXIT

raftctl() {
    RAFTCTL_SERVERS=localhost:$port RAFTCTL_TOKEN_FILE=$scratch/admin.token "$build/raftctl" "$@"
}

prepare_build() {
    # shellcheck disable=SC2086 # a list of words
    install_to_build $packages_to_run
    build_tree "$build"
    export LC_ALL=C
}

start_with_administrator() { # OPTION...: sets `port` to the leader's.
    start_members 3 "$@"
    port=$(wait_for 30 leader_among "$(port_of 1)" "$(port_of 2)" "$(port_of 3)") || die "there is no leader"
    quietly "raftctl user add" "$build/raftctl" -servers "localhost:$port" user add -out "$scratch/admin.token" admin admin
}
