#!/usr/bin/env bash
# Measures raftctl archive. Three members take writes in turn with no observer, with a watch of all
# keys, with the archiver's watch alone, and with an archiver. Then a large base with many changes
# is archived and rebuilt.
#
#   scripts/bench/archive.sh [ROUNDS [KEYS]]
#
# The defaults are 8 rounds, and 1000000 keys of 1000 bytes with as many changes.
set -eu
. "$(dirname "$0")/lib.sh"

rounds=${1:-8} keys=${2:-1000000}
seconds=3
all=$(mktemp -d "${RAFTD_BENCH_DIR:-${TMPDIR:-/tmp}}/raftd-archive.XXXXXX")
home=$all/small raftd=$build/raftd first_port=${RAFTD_BENCH_PORT:-4181}
. "$top/scripts/lib/members.sh"
export RAFTCTL_SERVERS=localhost:$first_port RAFTCTL_TIMEOUT=10m
observer=

stop_observer() {
    [ -n "$observer" ] || return 0
    kill "$observer"
    wait "$observer" 2>/dev/null || true
    observer=
}

kill_member() {
    end_member "$1" KILL
}
trap 'stop_observer; each_member kill_member; rm -rf "$all"' EXIT

# shellcheck disable=SC2086 # a list of words
install_to_build $packages_to_run
build_tree "$build"
quietly "make in tests/bench" make -C "$build" tests/bench/make_dump tests/bench/load

# cpu_us PID...: their CPU time so far.
cpu_us() {
    local pid
    for pid; do cat "/proc/$pid/stat"; done | awk -v hz="$(getconf CLK_TCK)" '{ n += $14 + $15 } END { printf "%.0f\n", n * 1e6 / hz }'
}

# The observer and its children.
observer_pids() {
    echo "$observer" "$(cat "/proc/$observer/task/$observer/children")"
}

# The sum of their peaks of resident memory, in MB, with shared libraries counted each time.
observer_mb() {
    local pid
    for pid in $(observer_pids); do cat "/proc/$pid/status" 2>/dev/null; done | awk '/^VmHWM/ { n += $2 } END { printf "%.0f\n", n / 1000 }'
}

applied() {
    curl -s "localhost:$first_port/status" | grep -oP '"applied":\K\d+'
}

# has_archived REVISION: it also notes the archiver's memory.
has_archived() {
    observer_mb >>"$all/memory"
    [ "$(sed -n 's/^raftd_archive_newest_revision.* //p' "$all/archive/archive.prom")" -ge "$1" ]
} 2>/dev/null

await_archive() {
    wait_for 600 has_archived "$(applied)" || die "the archive does not catch up: $(tail -n 3 "$all/archive.log")"
}

start_observer() { # none|watch|details|archive
    case $1 in
    watch)
        curl -sN -o /dev/null "localhost:$first_port/db/?watch&since=$(applied)" &
        observer=$!
        ;;
    details)
        curl -sN -o /dev/null "localhost:$first_port/db/?watch&details&since=$(applied)" &
        observer=$!
        ;;
    archive)
        rm -rf "$all/archive" "$all/memory"
        "$build/raftctl" archive "$all/archive" 2>>"$all/archive.log" &
        observer=$!
        await_archive
        ;;
    esac
}

# measure none|watch|details|archive: adds the rate, and the members' CPU time per write.
measure() {
    local members before first rate
    members=$(each_member pid_of)
    start_observer "$1"
    # shellcheck disable=SC2086 # a list of words
    before=$(cpu_us $members) first=$(applied)
    rate=$("$build/tests/bench/load" "127.0.0.1:$first_port" 64 $seconds put 10000)
    echo "${rate%% *}" >>"$all/$1.rate"
    # shellcheck disable=SC2086
    awk "BEGIN { print ($(cpu_us $members) - $before) / ($(applied) - $first) }" >>"$all/$1.cpu"
    if [ "$1" = archive ]; then
        before=$EPOCHREALTIME
        wait_for 600 grep -qs "^{\"revision\":$(applied)," "$all"/archive/*.jsonl
        awk "BEGIN { print $EPOCHREALTIME - $before }" >>"$all/lag"
        observer_mb >>"$all/peaks"
    fi
    stop_observer
}

start_members 3 >/dev/null
order=(none watch details archive)
for ((round = 0; round < rounds; round++)); do
    for kind in "${order[@]}"; do measure "$kind"; done
    order=("${order[@]:1}" "${order[0]}")
done
printf '%-10s %18s %26s\n' observer 'writes per second' "members' CPU us per write"
for kind in none watch details archive; do
    printf '%-10s %18.0f %26.1f\n' $kind "$(median <"$all/$kind.rate")" "$(median <"$all/$kind.cpu")"
done
for kind in details archive; do
    printf 'CPU time, %s / watch, median of the rounds: %.2f\n' $kind \
        "$(paste "$all/$kind.cpu" "$all/watch.cpu" | awk '{ print $1 / $2 }' | median)"
done
printf 'the archiver, in the worst round: %s MB; the last write is in its file after %.2f s\n' \
    "$(sort -n "$all/peaks" | tail -n 1)" "$(sort -g "$all/lag" | tail -n 1)"
each_member kill_member

# ---- a large store ----

home=$all/large
mkdir "$home"
"$build/tests/bench/make_dump" "$keys" 1000 | quietly "the restore" "$raftd" restore - "$home/node.1"
start_members 1 -max-db-size 8G >/dev/null
start_observer archive
seq -f "{\"key\":\"key/%09.0f\",\"value\":\"$(printf %0256d 0)\"}" 0 $((keys - 1)) | shuf | "$build/raftctl" import - >/dev/null
await_archive
echo "the archiver, with a base of $keys keys and as many changes: $(sort -n "$all/memory" | tail -n 1) MB"
stop_observer
each_member kill_member
rm -rf "$home"

sync
for file in "$all"/archive/*; do dd "if=$file" iflag=nocache count=0 2>/dev/null; done
du -m --apparent-size "$all"/archive/*.dump | awk '{ print "the base: " $1 " MiB" }'
python3 - "$build/raftctl" backup -archive "$all/archive" "$all/rebuilt.dump" <<'END'
import resource, subprocess, sys, time
begun = time.monotonic()
subprocess.run(sys.argv[1:], check=True)
peak = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1000
print(f"the rebuild, with a cold page cache: {time.monotonic() - begun:.1f} s, {peak:.0f} MB")
END
report_steal
