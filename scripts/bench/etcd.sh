#!/usr/bin/env bash
# Compares three members of raftd with three of etcd, over gRPC, with the same load generator. Each
# round measures both in turn. tests/bench/README describes the method, the lines and the results.
#
#   scripts/bench/etcd.sh [OPTION...] [STORE | LINE]...        by default all lines
#
#   -rounds N         rounds per line (3)
#   -seconds N        length of each measurement, after one second of warm-up (2)
#   -plaintext        do not use TLS for clients and peers
#   -etcd PROGRAM     by default Debian's newest, which is unpacked in the build directory
#   -raftd PROGRAM    by default the one of this tree
#   -list             print the stores and their lines
set -eu
. "$(dirname "$0")/../lib.sh"

usage() {
    sed -n '2,/^set/{/^#/s/^# \{0,1\}//p}' "$0"
    exit "$1"
}

declare -A contents=([small]='keys=10000 value=256' [objects]='keys=30000 value=4000' [million]='keys=1000000 value=256')
# The store, the name of the line, its measure_ function, and the two arguments of that function.
lines='small|put|leader|put
small|put-spread|spread|put
small|put-single|leader|put calls=1
small|bare-single|bare|put calls=1
small|put-beside-list|leader|put|list calls=1
small|range|leader|get
small|range-spread|spread|get
small|put-10000-watches|leader|put key_watches=10000
small|put-lease|leader|put lease=1
objects|update-64-watches|leader|update watches=64
objects|list|leader|list calls=1
objects|list-beside-update|leader|list calls=1|update calls=8
million|put-million|leader|put
million|list-million|leader|list calls=1
million|restart-follower|restart|follower
million|restart-all|restart|all'

rounds=3 seconds=2 scheme=https etcd='' raftd=$build/raftd selected=''
while [ $# -gt 0 ]; do
    case $1 in
    -rounds | -seconds | -etcd | -raftd)
        [ $# -ge 2 ] || usage 64 >&2
        declare "${1#-}=$2"
        shift
        ;;
    -plaintext) scheme=http ;;
    -list) exec awk -F '|' '{ printf "%-8s %s\n", $1, $2 }' <<<"$lines" ;;
    -h | -help | --help) usage 0 ;;
    *)
        cut -d '|' -f 1,2 <<<"$lines" | tr '|' '\n' | grep -qxF -- "$1" || usage 64 >&2
        selected+=" $1 "
        ;;
    esac
    shift
done
[[ $rounds =~ ^[1-9][0-9]*$ && $seconds =~ ^[1-9][0-9]*$ ]] || usage 64 >&2

scratch=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-bench.XXXXXX")
. "$top/scripts/bench/etcd-clusters.sh"
trap 'remove_clusters; rm -rf "$scratch"' EXIT

# As a batch process the generator does not take the processor from a server that has just answered:
# clients elsewhere could not.
generate() { # PORTS 'MODE [OPTION...]' [OPTION...]
    [ $scheme = http ] || set -- "$@" tls="$pki"
    # shellcheck disable=SC2086 # lists of words
    chrt -b 0 "$build/tests/bench/etcd_load" "$1" $2 ${contents[$store]} seconds="$seconds" "${@:3}"
}

create_clusters() {
    local system leader
    for system in etcd raftd; do
        # shellcheck disable=SC2086 # a list of words
        start_members $system ${ports[$system]}
        leader=$(leader_of $system)
        [[ $(generate "$leader" 'fill calls=4') == *' 0' ]] || die "$system has not taken all keys"
    done
}

# ---- one measurement of $system, whose leader is on port $leader ----

record() { # KIND FIGURES: see etcd-tables.awk
    echo "$line $system $round $1 ${2//$'\n'/ }" >>"$scratch/results"
}

has_started() { # PID
    [ -e "$scratch/started" ] || is_gone "$1"
}

run_load() { # PORTS LOAD CONCURRENT-LOAD
    local port figures servers=()
    for port in ${ports[$system]}; do servers+=("pid=${pids[port]}"); done
    if [ -n "$3" ]; then
        rm -f "$scratch/started"
        generate "$1" "$3" started="$scratch/started" >"$scratch/beside" &
        until has_started $!; do pause 0.005; done
    fi
    figures=$(generate "$1" "$2" disk="$scratch" "${servers[@]}") || die "the load '$2' on $system has failed"
    record load "$figures"
    if [ -n "$3" ]; then
        wait $! || die "the load '$3' on $system has failed"
        record beside "$(<"$scratch/beside")"
    fi
}

measure_leader() {
    run_load "$leader" "$@"
}

measure_spread() {
    run_load "${ports[$system]// /,}" "$@"
}

# tests/bench/bare_write.c takes the place of raftd.
measure_bare() {
    local figures
    if [ "$system" = raftd ]; then
        figures=$("$build/tests/bench/bare_write" "$scratch" "$seconds")
    else
        figures=$(generate "$leader" "$1")
    fi
    record load "$figures"
}

await_read() { # PORT
    local end=$((SECONDS + 120))
    until port_is_taken "$1" && generate "$1" first 2>>"$home/$1.log"; do
        check_running "$1"
        [ $SECONDS -lt $end ] || die "$system serves no read on port $1: $(tail -n 5 "$home/$1.log")"
        pause 0.01
    done
}

# shellcheck disable=SC2086 # lists of words
measure_restart() { # follower | all
    local port follower began_us restarted=${ports[$system]}
    for port in ${ports[$system]}; do
        await_read $port
        [ $port = "$leader" ] || follower=$port
    done
    [ "$1" = all ] || restarted=$follower
    kill_members $restarted
    began_us=${EPOCHREALTIME/./}
    start_members "$system" $restarted
    await_read $follower
    record restart $(((${EPOCHREALTIME/./} - began_us) / 1000))
    for port in $restarted; do await_read $port; done
}

# ---- main ----

# shellcheck disable=SC2086 # lists of words
install_packages $packages_to_build $packages_to_run openssl
build_tree "$build"
quietly "make in tests/bench" make -C "$build" tests/bench/etcd_load tests/bench/bare_write
if [ -z "$etcd" ]; then
    etcd=$build/newest-etcd/usr/bin/etcd
    [ -x "$etcd" ] || unpack_newest_etcd "$build/newest-etcd"
fi
export LC_ALL=C
make_certificates
detect_raftd_flags

say "    $("$raftd" -version | head -n 1), $("$etcd" --version | head -n 1); $scheme; $rounds x $seconds s each"
say "    $(nproc) processors, $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1), $(uname -r), data on $(stat -f -c %T "$scratch")"
filled=''
while IFS='|' read -r store line method load beside; do
    [[ -z $selected || $selected == *" $store "* || $selected == *" $line "* ]] || continue
    say "measuring $line (after $SECONDS s)" >&2
    if [ "$store" != "$filled" ]; then
        remove_clusters
        create_clusters
        filled=$store
    fi
    for ((round = 1; round <= rounds; round++)); do
        for system in raftd etcd; do
            leader=$(leader_of $system)
            sync -f "$scratch"
            "measure_$method" "$load" "$beside"
        done
    done
done <<<"$lines"
awk -f "$top/scripts/bench/etcd-tables.awk" "$scratch/results"
