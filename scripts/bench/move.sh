#!/usr/bin/env bash
# Measures the work that moves a whole store: a backup, its restore, and a new member. One member of
# raftd and one of Debian's newest etcd take turns, with the same flags and keys and without TLS.
# tests/bench/README has the results.
#
#   scripts/bench/move.sh [ROUNDS [KEYS [VALUE-BYTES]]]
#
# The defaults are 3 rounds, and 250000 keys of 4000 bytes, which need 5 GB of disk space.
set -eu
. "$(dirname "$0")/lib.sh"

rounds=${1:-3} keys=${2:-250000} value_size=${3:-4000}
if [[ $# -gt 3 || ! "$rounds $keys $value_size " =~ ^([1-9][0-9]* ){3}$ ]]; then
    usage 64 >&2
fi

other=etcd disk=local scheme=http
tools=$build/newest-etcd/usr/bin
declare -A programs=([raftd]=$build/raftd [etcd]=$tools/etcd)
scratch=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-move.XXXXXX")
. "$top/scripts/bench/etcd-clusters.sh"
trap 'remove_clusters; rm -rf "$scratch"' EXIT

# etcd keeps 5000 entries before its last snapshot. After more, a new member needs the snapshot.
export ETCD_SNAPSHOT_COUNT=1000
later_writes=7000

etcdctl() { # PORT ARGUMENT...
    "$tools/etcdctl" --command-timeout 10m --endpoints "127.0.0.1:$1" "${@:2}"
}

generate() { # MODE [OPTION...]
    [[ $("$build/tests/bench/etcd_load" "$port" "$@" keys="$keys" value="$value_size") == *' 0' ]] ||
        die "the load '$*' on $system has failed"
}

fill() {
    generate fill calls=4
    generate put calls=4 count=$later_writes
    quietly "the last write" etcdctl "$port" put last 1
}

# note_time WHAT COMMAND...
note_time() {
    local began ticks
    sync -f "$scratch"
    ticks=$(cpu_ticks)
    began=$EPOCHREALTIME
    "${@:2}"
    awk -v row="$1|$system" "BEGIN { print row \"|\" $EPOCHREALTIME - $began }" >>"$scratch/results"
    note_steal "$(steal_since "$ticks")"
}

time_program() { # WHAT COMMAND...
    note_time "$1" quietly "$1 on $system" "${@:2}"
}

has_last_key() { # PORT
    check_running "$1"
    pause 0.1 # so that the requests leave the processors to the members
    [[ $(call_gateway 2 "$1" kv/range '{"key": "bGFzdA==", "serializable": true}') == *'"kvs"'* ]]
}

check_keys() { # PORT
    local response
    response=$(call_gateway 60 "$1" kv/range '{"key": "AA==", "range_end": "AA==", "count_only": true, "serializable": true}')
    [[ $response == *"\"count\":\"$((keys + 1))\""* ]] || die "the new member of $system lacks keys: $response"
}

measure_backups() {
    time_program "etcdctl snapshot save" etcdctl "$port" snapshot save "$home/backup"
    time_program "a copy of that file, with dd and fsync" dd if="$home/backup" of="$home/copy" bs=1M conv=fsync
    rm "$home/copy"
    if [ "$system" = raftd ]; then
        rm "$home/backup"
        time_program "raftctl backup" "$build/raftctl" -servers "127.0.0.1:$port" -timeout 10m backup "$home/backup"
        time_program "raftd restore, or etcdutl" "$build/raftd" restore "$home/backup" "$home/restored"
    else
        time_program "raftd restore, or etcdutl" "$tools/etcdutl" snapshot restore "$home/backup" --data-dir "$home/restored"
    fi
    rm -r "$home/backup" "$home/restored"
}

start_learner() { # PORT
    ETCD_INITIAL_CLUSTER_STATE=existing start_members "$system" "$1"
    wait_for 600 has_last_key "$1" || die "the new member of $system does not get the last key"
}

measure_learner() {
    local learner=$((port + 1))
    quietly "member add" etcdctl "$port" member add "m$learner" --learner \
        --peer-urls "http://127.0.0.1:$((learner + peer_offset))"
    ports[$system]="$port $learner"
    create_disks $learner
    note_time "a new learner, until it has the last key" start_learner $learner
    check_keys $learner
}

measure() {
    port=${ports[$system]%% *}
    ports[$system]=$port
    create_disks "$port"
    start_members "$system" "$port"
    leader_of "$system" >/dev/null
    fill
    measure_backups
    measure_learner
    remove_clusters
}

median_of() { # WHAT SYSTEM
    awk -F '|' -v row="$1|$2" '$1 "|" $2 == row { print $3 }' "$scratch/results" | median |
        awk '{ printf "%.1f", $1 }'
}

# shellcheck disable=SC2086 # a list of words
install_to_build $packages_to_run
build_tree "$build"
quietly "make in tests/bench" make -C "$build" tests/bench/etcd_load
[ -x "$tools/etcdctl" ] || unpack_newest_etcd "$build/newest-etcd"
export LC_ALL=C

for ((round = 1; round <= rounds; round++)); do
    for system in raftd etcd; do repeat_if_disturbed "$scratch/results" measure; done
done
say "$(version_of raftd), $(version_of etcd); $keys keys of $value_size random bytes; medians of $rounds rounds"
say "$(describe_machine), data on $(file_system_of "$scratch")"
printf '%-42s %7s %7s\n' seconds raftd etcd
while read -r what; do
    printf '%-42s %7s %7s\n' "$what" "$(median_of "$what" raftd)" "$(median_of "$what" etcd)"
done < <(awk -F '|' '!seen[$1]++ { print $1 }' "$scratch/results")
report_steal
