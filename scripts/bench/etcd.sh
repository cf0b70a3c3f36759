#!/usr/bin/env bash
# Compares three members of raftd with three of etcd, over gRPC, with the same load generator. Each
# round measures both in turn. tests/bench/README describes the method, the lines and the results.
#
#   scripts/bench/etcd.sh [OPTION...] [STORE | LINE]...
#
# By default it measures all lines, or on cloud disks those that -list marks.
#
#   -disk cloud       give each member a modelled cloud disk instead of the local one; needs FUSE
#   -rounds N         rounds per line (1)
#   -seconds N        length of each measurement (3; on cloud disks 6)
#   -warm-up N        seconds of load before each measurement (1; on cloud disks 3; more for the
#                     lines in which raftd's update queue takes longer to level off)
#   -age N            writes before each of the three compactions that age a store (20000); may be 0
#                     and is divided by 100 for the stores of large values
#   -plaintext        do not use TLS for clients and peers
#   -etcd PROGRAM     by default Debian's newest, which is unpacked in the build directory
#   -other PROGRAM    compare with this raftd instead of etcd
#   -raftd PROGRAM    by default the one of this tree. With this option nothing is installed or
#                     built: first run `make bench-tools` in the build directory ($RAFTD_BUILD).
#   -list             print the stores and their lines
set -eu
. "$(dirname "$0")/lib.sh"

million='keys=1000000 value=256'
declare -A contents=([small]='keys=10000 value=256' [objects]='keys=30000 value=4000' [million]=$million
    [bulk]=$million [growing]=$million [deleting]=$million [leased]=$million
    [long]='keys=200000 value=256 padding=600' [large]='keys=200 value=200000'
    [distant]='keys=10000 value=256' [idle]='keys=2000 value=2000')
contents+=([objects-json]="${contents[objects]} json=1" [large-json]="${contents[large]} json=1")
# The store, the name of the line, "cloud" if it is a default line on cloud disks, its measure_
# function, and the two arguments of that function.
lines='small|put|cloud|leader|put
small|put-spread||spread|put
small|put-single|cloud|leader|put calls=1
small|bare-single||bare|put calls=1
small|put-beside-list|cloud|leader|put|list calls=1
small|range||leader|get
small|put-10000-watches||leader|put key_watches=10000
small|lock-single|cloud|leader|lock calls=1
small|lock-contended|cloud|leader|lock calls=16 locks=1
small|edit-single|cloud|leader|edit calls=1
small|edit|cloud|leader|edit
small|job-single|cloud|leader|job calls=1
objects|update-500|cloud|leader|update watches=64 rate=500
objects|update-64-watches|cloud|leader|update watches=64
objects|update-compacting|cloud|leader|update watches=64|compact calls=1 rate=1 period=3 seconds=12
objects|list|cloud|leader|list calls=1
objects|range-object|cloud|leader|get
objects|list-beside-update|cloud|leader|list calls=1|update calls=8
objects|churn|cloud|leader|churn
objects|create|cloud|leader|create
objects-json|update-json|cloud|leader|update watches=64
objects-json|list-json|cloud|leader|list calls=1
objects-json|range-object-json|cloud|leader|get
large|put-large|cloud|leader|put calls=8
large-json|put-large-json|cloud|leader|put calls=8
million|put-million|cloud|leader|put
million|list-million||leader|list calls=1
million|restart-follower||restart|follower
million|restart-all||restart|all
million|churn-million|cloud|leader|churn
million|create-million|cloud|leader|create
bulk|batch-million|cloud|leader|batch calls=8
growing|batch-new-million|cloud|leader|batch-new calls=8
growing|range-after-batch|cloud|leader|get
growing|create-after-batch|cloud|leader|create
growing|restart-after-batch||restart|follower
deleting|batch-churn|cloud|leader|batch-churn calls=8
leased|batch-expiring|cloud|leader|batch-expiring calls=8 seconds=40
leased|batch-one-lease|cloud|leader|batch-new calls=8 lease=1
long|batch-long|cloud|leader|batch calls=8
long|batch-new-long|cloud|leader|batch-new calls=8
distant|put-distant||leader|put rate=700
distant|range-distant||leader|get rate=700
idle|quiet|cloud|once|put calls=1 rate=2 keys=12 value=500 warm_up=15 seconds=60'

# A shorter warm-up would flatter raftd, which postpones work until its update queue has filled.
declare -A long_warm_ups=([update-64-watches]=20 [churn]=15 [put-million]=60 [churn-million]=45 [batch-million]=60
    [update-compacting]=20 [batch-new-million]=30 [batch-churn]=45 [batch-expiring]=45 [batch-one-lease]=30 [batch-long]=15
    [update-json]=20)

arguments=("$@")
disk=local rounds=1 seconds='' warm_up='' age=20000 scheme=https other=etcd selected=''
declare -A programs=()
while [ $# -gt 0 ]; do
    case $1 in
    -disk | -rounds | -seconds | -warm-up | -age)
        [ $# -ge 2 ] || usage 64 >&2
        option=${1#-}
        declare "${option/-/_}=$2"
        shift
        ;;
    -raftd | -etcd | -other)
        [ $# -ge 2 ] || usage 64 >&2
        programs[${1#-}]=$(command -v "$2") || die "$2 is not a program"
        [ "$1" = -raftd ] || other=${1#-}
        shift
        ;;
    -plaintext) scheme=http ;;
    -list) exec awk -F '|' '{ printf "%-12s %-20s %s\n", $1, $2, $3 }' <<<"$lines" ;;
    -h | -help | --help) usage 0 ;;
    *)
        cut -d '|' -f 1,2 <<<"$lines" | tr '|' '\n' | grep -qxF -- "$1" || usage 64 >&2
        selected+=" $1 "
        ;;
    esac
    shift
done
[ -z "$warm_up" ] || long_warm_ups=()
# A slow disk needs longer measurements, because a server can buffer its first writes.
case $disk in
local) : "${seconds:=3}" "${warm_up:=1}" ;;
cloud) : "${seconds:=6}" "${warm_up:=3}" ;;
*) usage 64 >&2 ;;
esac
[[ "$rounds $seconds $warm_up $age" =~ ^([1-9][0-9]* ){2}[0-9]+\ (0|[1-9][0-9]*)$ ]] || usage 64 >&2
[[ $disk = local || $selected != *' bare-single '* ]] || die "bare-single needs the local disk"

# The cloud disks are mounted in a private mount namespace, which ends with this script.
if [ "$disk" = cloud ] && [ "${RAFTD_BENCH_UNSHARED:-}" != $$ ]; then
    unshare=(unshare --mount --propagation private)
    [ "$(id -u)" = 0 ] || unshare+=(--map-root-user)
    RAFTD_BENCH_UNSHARED=$$ exec "${unshare[@]}" "$BASH" "$0" "${arguments[@]}"
fi

scratch=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-bench.XXXXXX")
. "$top/scripts/bench/etcd-clusters.sh"
trap 'remove_clusters; rm -rf "$scratch"' EXIT

# As a batch process the generator does not take the processor from a server that has just answered:
# clients elsewhere could not.
generate() { # PORTS 'MODE [OPTION...]' [OPTION...]
    local mode=${2%% *}
    [ $scheme = http ] || set -- "$@" tls="$pki"
    # shellcheck disable=SC2086 # lists of words
    chrt -b 0 "$build/tests/bench/etcd_load" "$1" $mode ${contents[$store]} seconds="$seconds" \
        warm_up="${long_warm_ups[$measured_line]:-$warm_up}" ${2#"$mode"} "${@:3}"
}

# Each compaction discards the history before the latest writes, so that the store reuses scattered
# free pages, as it does after a long time in service.
fill_and_age() { # SYSTEM
    local leader compactions revision response writes="calls=256 count=$age"
    [[ $store != large* ]] || writes="calls=8 count=$(((age + 99) / 100))"
    leader=$(leader_of "$1")
    [[ $(generate "$leader" 'fill calls=4') == *' 0' ]] || die "$1 has not taken all keys"
    for ((compactions = 0; age > 0 && compactions < 3; compactions++)); do
        response=$(call_gateway 60 "$leader" kv/range '{"key": "AA=="}') || true
        [[ $response =~ \"revision\":(\"[0-9]+\") ]] || die "$1 does not report its revision: $response"
        revision=${BASH_REMATCH[1]}
        [[ $(generate "$leader" "put $writes") == *' 0' ]] || die "$1 has not taken all writes"
        response=$(call_gateway 120 "$leader" kv/compaction "{\"revision\": $revision, \"physical\": true}") || true
        [[ $response == *'"header"'* ]] || die "$1 does not compact: $response"
    done
}

# shellcheck disable=SC2086 # lists of words
create_clusters() {
    local system job jobs=()
    create_disks ${ports[raftd]} ${ports[$other]}
    set_disks unlimited
    [ "$store" != distant ] || create_links ${ports[raftd]} ${ports[$other]}
    for system in raftd $other; do
        start_members $system ${ports[$system]}
        fill_and_age $system &
        jobs+=($!)
    done
    for job in "${jobs[@]}"; do wait "$job"; done
    pause 1 # for the last commits
    set_disks limited
}

# ---- one measurement of $system, whose leader is on port $leader ----

record() { # KIND FIGURES: see etcd-tables.awk
    echo "$line $system $round $1 ${2//$'\n'/ }" >>"$scratch/results"
    note_report "$2"
}

has_started() { # PID
    [ -e "$scratch/started" ] || is_gone "$1"
}

run_load() { # PORTS LOAD CONCURRENT-LOAD
    local port figures measured=()
    [ "$disk" = cloud ] || measured=("disk=$scratch")
    for port in ${ports[$system]}; do
        measured+=("pid=${pids[port]}")
        [ "$disk" = local ] || measured+=("cloud=$home/$port")
    done
    if [ -n "$3" ]; then
        rm -f "$scratch/started"
        generate "$1" "$3" started="$scratch/started" >"$scratch/beside" &
        until has_started $!; do pause 0.005; done
    fi
    figures=$(generate "$1" "$2" "${measured[@]}") || die "the load '$2' on $system has failed"
    record load "$figures"
    if [ -n "$3" ]; then
        wait $! || die "the load '$3' on $system has failed"
        record beside "$(<"$scratch/beside")"
    fi
}

measure_leader() {
    run_load "$leader" "$@"
}

measure_once() {
    [ "$round" -gt 1 ] || measure_leader "$@"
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

is_selected() {
    if [ -z "$selected" ]; then
        [ "$disk" = local ] || [ -n "$on_cloud" ]
    else
        [[ $selected == *" $store "* || $selected == *" $line "* ]] && [ "$disk $method" != 'cloud bare' ]
    fi
}

record_kind_of_values() {
    local kind=random
    [[ ${contents[$store]} != *json=1* ]] || kind=JSON
    [ "${load%% *}" = lock ] || echo "$line - - values $kind" >>"$scratch/results"
}

if [ -z "${programs[raftd]:-}" ]; then
    # shellcheck disable=SC2086 # a list of words
    install_to_build $packages_to_run openssl libfuse3-dev
    build_tree "$build"
    quietly "make bench-tools" make -C "$build" bench-tools
    programs[raftd]=$build/raftd
fi
[ -x "$build/tests/bench/etcd_load" ] || die "the load generator is missing: run make -C $build bench-tools"
if [ -z "${programs[$other]:-}" ]; then
    programs[etcd]=$build/newest-etcd/usr/bin/etcd
    [ -x "${programs[etcd]}" ] || unpack_newest_etcd "$build/newest-etcd"
fi
export LC_ALL=C
make_certificates

[ "$disk" = cloud ] && storage='modelled cloud disks' || storage=$(file_system_of "$scratch")
say "    $(version_of raftd), $(version_of "$other"); $scheme; age $age; $rounds x $seconds s after $warm_up s each"
say "    $(describe_machine), data on $storage"
filled=''
while IFS='|' read -r store line on_cloud method load beside; do
    is_selected || continue
    say "measuring $line (after $SECONDS s)" >&2
    if [ "$store" != "$filled" ]; then
        measured_line=none
        remove_clusters
        create_clusters
        filled=$store
    fi
    record_kind_of_values
    measured_line=$line # for the long warm-up of the first round
    for ((round = 1; round <= rounds; round++)); do
        # raftd comes last, because it would drain its update queue during a long turn of etcd.
        for system in "$other" raftd; do
            leader=$(leader_of "$system")
            [ "$disk" = cloud ] || sync -f "$scratch"
            repeat_if_disturbed "$scratch/results" "measure_$method" "$load" "$beside"
            # Without a write, raftd would also drain the queue during the rounds of a read line.
            generate "$(leader_of "$system")" 'put calls=1 count=1' >/dev/null
        done
        measured_line=none
    done
done <<<"$lines"
say "    $(report_steal)"
awk -v other="$other" -f "$top/scripts/bench/etcd-tables.awk" "$scratch/results"
