#!/usr/bin/env bash
# Measures three members of raftd beside three of etcd, through gRPC, with the same generator: many
# keys, large objects, and lists beside writes. Each round measures both in turn; the table has
# medians. tests/bench/README has the method and the results.
#
#   scripts/bench/etcd.sh [-rounds N] [-seconds N] [-etcd PROGRAM] [-raftd PROGRAM] [STORE...]
#
# -rounds (3), -seconds of each measurement (4). -etcd: by default the newest that Debian has,
# which is unpacked in the build directory. -raftd: by default the one of this tree. The stores are
# small (10 000 keys of 256 bytes), objects (30 000 of 4000) and million (of 256); by default all.
set -eu
. "$(dirname "$0")/../lib.sh"

usage() {
    sed -n '2,/^set/{/^#/s/^# \{0,1\}//p}' "$0"
    exit "$1"
}

rounds=3 seconds=4 etcd='' raftd=$build/raftd stores=()
while [ $# -gt 0 ]; do
    case $1 in
    -rounds | -seconds | -etcd | -raftd)
        [ $# -ge 2 ] || usage 64 >&2
        declare "${1#-}=$2"
        shift
        ;;
    small | objects | million) stores+=("$1") ;;
    -h | -help | --help) usage 0 ;;
    *) usage 64 >&2 ;;
    esac
    shift
done
[ ${#stores[@]} -gt 0 ] || stores=(small objects million)

declare -A contents=([small]='keys=10000 value=256' [objects]='keys=30000 value=4000' [million]='keys=1000000 value=256')
# The store, the name in the table, the load that is measured, and the load beside it. A fifth
# field, "bare", puts tests/bench/bare_write.c in the place of raftd.
loads='
small|Put|put|
small|Put, one at a time|put calls=1|
small|the same, bare|put calls=1||bare
small|Put beside a list|put|list calls=1
small|Range of a key|get|
small|Put under a lease|put lease=1|
objects|update, 64 watches|update watches=64|
objects|list|list calls=1|
objects|list beside updates|list calls=1|update calls=8
million|Put, a million keys|put|
million|list of a million|list calls=1|'

first_port=${RAFTD_BENCH_PORT:-4101}
etcd_ports=($((first_port + 21)) $((first_port + 22)) $((first_port + 23)))
scratch=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-bench.XXXXXX")
home=$scratch/members
results=$scratch/results
generator=$build/tests/bench/etcd_load
. "$top/scripts/members.sh"
declare -A pids=([raftd]='' [etcd]='' [bare]='')

kill_member() {
    end_member "$1" KILL
}

# shellcheck disable=SC2086 # a list of words
stop_both() {
    local pid
    each_member kill_member
    for pid in ${pids[etcd]}; do
        kill -KILL $pid 2>/dev/null || true
        wait_for 10 is_gone $pid
    done
    pids[etcd]=''
    rm -rf "$home"
}
trap 'stop_both; rm -rf "$scratch"' EXIT

# ---- etcd ----

# The package of Debian's unstable release, from the mirror that this machine uses. apt keeps its
# lists for that apart from those of the machine, and installs nothing.
unpack_newest_etcd() { # DIRECTORY
    local mirror apt=$scratch/apt
    # shellcheck disable=SC2016 # a variable of apt
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
    [ -n "$mirror" ] || die "apt knows no mirror of Debian: run apt-get update, or name an etcd with -etcd"
    mkdir -p "$apt/lists/partial" "$apt/parts" "$1"
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror unstable main" >"$apt/sources.list"
    local options=(-o "Dir::Etc::SourceList=$apt/sources.list" -o "Dir::Etc::SourceParts=$apt/parts"
        -o "Dir::State::Lists=$apt/lists" -o "Dir::Cache=$apt" -o Acquire::Languages=none)
    quietly "apt-get update for Debian unstable" apt-get "${options[@]}" update
    (cd "$apt" && quietly "the download of etcd" apt-get "${options[@]}" download etcd-server/unstable)
    dpkg-deb -x "$apt"/etcd-server_*.deb "$1"
}

start_etcd() {
    local port list=''
    for port in "${etcd_ports[@]}"; do list+=${list:+,}m$port=http://127.0.0.1:$((port + 10)); done
    for port in "${etcd_ports[@]}"; do
        "$etcd" --name "m$port" --data-dir "$home/etcd.$port" --log-level error --initial-cluster "$list" \
            --quota-backend-bytes $((8 << 30)) \
            --listen-client-urls "http://127.0.0.1:$port" --advertise-client-urls "http://127.0.0.1:$port" \
            --listen-peer-urls "http://127.0.0.1:$((port + 10))" \
            --initial-advertise-peer-urls "http://127.0.0.1:$((port + 10))" >"$home/etcd.$port.log" 2>&1 &
        pids[etcd]+=" $!"
        disown # nobody need tell that it was killed
    done
}

# ---- one measurement ----

leader_of() { # SYSTEM: the port
    local port ports=("${etcd_ports[@]}")
    [ "$1" = etcd ] || ports=("$(port_of 1)" "$(port_of 2)" "$(port_of 3)")
    for port in "${ports[@]}"; do
        curl -s -m 2 "http://127.0.0.1:$port/v3/maintenance/status" -d '{}' |
            grep -q '"member_id":"\([0-9]*\)".*"leader":"\1"' && echo "$port" && return 0
    done
    return 1
}

# As a batch process the generator does not take the processor from a server that has just answered:
# clients elsewhere could not.
generate() { # PORT STORE MODE [OPTION...]
    # shellcheck disable=SC2086 # a list of words
    chrt -b 0 "$generator" "$1" "$3" ${contents[$2]} seconds="$seconds" "${@:4}"
}

# Prints the processors' ticks in all, idle, and taken by the host of a virtual machine, and the
# disk's sectors written and ms busy.
counters() {
    awk '/^cpu / { printf "%d %d %d ", $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9, $5 + $6, $9 }' /proc/stat
    awk -v device="$(stat -c '%Hd %Ld' "$scratch")" '$1 " " $2 == device { written = $10; busy = $13 }
        END { printf "%.0f %.0f\n", written, busy }' /proc/diskstats
}

# Prints the memory of each process in KB, without mapped files, until $scratch/ended exists.
sample_memory() { # PID...
    local pid name size
    until [ -e "$scratch/ended" ] || [ ! -d "$scratch" ]; do
        for pid; do
            while read -r name size _; do
                [ "$name" != RssAnon: ] || echo "$size"
            done <<<"$(<"/proc/$pid/status")"
        done
        pause 0.2
    done
}

# measure SYSTEM STORE LOAD BESIDE: prints calls a second, p99 in ms, errors, the largest memory of
# a member in MB, per cent busy of processors and of the disk, MB a second to the disk, and the per
# cent of the processors' time that the host took.
# shellcheck disable=SC2086 # lists of words
measure() {
    local port before after line beside=0
    [ "$1" = bare ] || port=$(wait_for 30 leader_of "$1") || die "$1 has no leader"
    sync -f "$scratch"
    rm -f "$scratch/ended"
    sample_memory ${pids[$1]} >"$scratch/memory" &
    [ -z "$4" ] || generate "$port" "$2" $4 seconds=$((seconds + 1)) >"$scratch/beside" &
    before=$(counters)
    if [ "$1" = bare ]; then
        line=$("$build/tests/bench/bare_write" "$scratch" "$seconds") || die "bare_write has failed"
    else
        line=$(generate "$port" "$2" $3) || die "the load '$3' on $1 has failed"
    fi
    after=$(counters)
    touch "$scratch/ended"
    wait
    [ -z "$4" ] || read -r _ _ _ _ _ beside <"$scratch/beside" || die "the load '$4' on $1 has failed"
    awk -v memory="$(sort -n "$scratch/memory" | tail -n 1)" -v beside="$beside" -v processors="$(nproc)" '{
        ticks = $12 - $7; idle = $13 - $8; stolen = $14 - $9; sectors = $15 - $10; disk_ms = $16 - $11
        seconds = ticks / 100 / processors
        print $1, $3, $6 + beside, memory / 1024, 100 - 100 * (idle + stolen) / ticks, disk_ms / 10 / seconds,
            sectors / 2048 / seconds, 100 * stolen / ticks }' <<<"$line $before $after"
}

# ---- the table ----

median() { # of an expression of awk over the rounds: raftd has $1 to $8, etcd $9 to $16
    awk "{ print $1 }" "$results" | sort -g |
        awk '{ all[NR] = $1 } END { print (all[int((NR + 1) / 2)] + all[int(NR / 2) + 1]) / 2 }'
}

# shellcheck disable=SC2016 # expressions of awk
print_line() { # NAME
    printf '%-20s %7.0f %7.1f %6.1f %7.1f %7.1f %6.0f %5.0f %5.0f %5.0f %5.0f %6.0f %6s\n' "$1" \
        "$(median '$1')" "$(median '$9')" "$(median '$9 ? $1 / $9 : 0')" "$(median '$2')" "$(median '$10')" \
        "$(cut -d ' ' -f 4 "$results" | sort -g | tail -n 1)" "$(cut -d ' ' -f 12 "$results" | sort -g | tail -n 1)" \
        "$(median '$5')" "$(median '$6')" "$(median '$7')" "$(median '$8')" \
        "$(awk '{ ours += $3; theirs += $11 } END { print ours "/" theirs }' "$results")"
}

# shellcheck disable=SC2086 # lists of words
install_packages $packages_to_build $packages_to_run
build_tree "$build"
quietly "make in tests/bench" make -C "$build" tests/bench/etcd_load tests/bench/bare_write
if [ -z "$etcd" ]; then
    etcd=$build/newest-etcd/usr/bin/etcd
    [ -x "$etcd" ] || unpack_newest_etcd "$build/newest-etcd"
fi
export LC_ALL=C

say "$("$raftd" -version | head -n 1), $("$etcd" --version | head -n 1); $rounds x $seconds s each"
say "$(nproc) processors, $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1), $(uname -r), data on $(stat -f -c %T "$scratch")"
say "                      calls a second           p99 ms       memory MB   under raftd, busy"
say "                       raftd    etcd  ratio   raftd    etcd  raftd  etcd  CPU% disk%  MB/s steal% errors"
for store in "${stores[@]}"; do
    start_members 3
    pids[raftd]="$(pid_of 1) $(pid_of 2) $(pid_of 3)"
    start_etcd
    for system in etcd raftd; do
        port=$(wait_for 30 leader_of $system) || die "$system has no leader"
        [[ $(generate "$port" "$store" fill calls=4) == *' 0' ]] || die "$system has not taken all keys"
    done
    while IFS='|' read -r of_store name load beside system; do
        [ "$of_store" = "$store" ] || continue
        for ((round = 1; round <= rounds; round++)); do
            ours=$(measure "${system:-raftd}" "$store" "$load" "$beside")
            theirs=$(measure etcd "$store" "$load" "$beside")
            echo "$ours $theirs"
        done >"$results"
        print_line "$name"
    done <<<"$loads"
    stop_both
done
