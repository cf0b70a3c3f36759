#!/usr/bin/env bash
# Power cuts of one member, several, or all under load, on simulated disks that lose what was not
# flushed: every acknowledged write is found afterwards (CATALOGUE A3, A5). A member whose
# flushes do nothing must be detected.
#
# POWER_ROUNDS=N cuts N times (20): more than half of them in a cluster of three, the others in one
# of five. POWER_FS="ext4 xfs btrfs" uses these file systems on the disks, in turn: after a cut each
# is mounted again, and replays its journal. That puts loop devices on FUSE, and is for a disposable
# machine (tests/README). SEED=N chooses other members and moments.
. "$(dirname "$0")/../lib.sh"
read -ra file_systems <<<"${POWER_FS:-}"
need_mounts
[ -z "$sanitized" ] || skip "power cuts: done with the plain build"
disk=$build/tests/e2e/tools/power_disk
[ -x "$disk" ] || skip "power cuts: power_disk is not built (apt-get install libfuse3-dev)"
[ -w /dev/fuse ] || skip "power cuts: this machine has no /dev/fuse that we may use"
begin 23
unset RAFTD_ELECTION_TIMEOUT
rounds=${POWER_ROUNDS:-20}
queue_round=12 # by this round, a power cut must have hit a store with queued updates

declare -A disks=()
cuts=0 cuts_with_queue=0
disk_of=$dir/node # .N: where the disk of member N is mounted
[ ${#file_systems[@]} -eq 0 ] || disk_of=$dir/disk

# ---- disks ----

is_mounted() {
    [ -e "$disk_of.$1/.power" ]
}

is_mounted_or_ended() {
    is_mounted "$1" || ! runs "${disks[$1]}"
}

is_unmounted() {
    ! mountpoint -q "$disk_of.$1"
}

plug_in() {
    mkdir -p "$disk_of.$1"
    "$disk" "$disk_of.$1" $((SEED * 10 + $1)) >>"$dir/disk.$1.log" 2>&1 &
    disks[$1]=$!
    wait_for "$patience" is_mounted_or_ended "$1" && is_mounted "$1" || return
    [ ${#file_systems[@]} -eq 0 ] || make_file_system "$1"
}

# ---- file systems on them ----

# attach N: prints its loop device, whose sectors have the size that the disk writes atomically.
attach() {
    losetup -f --show -b 4096 "$disk_of.$1/image"
}

make_file_system() {
    local device image=$disk_of.$1/image fs=${file_systems[$1 % ${#file_systems[@]}]} status=0
    echo blocks >"$disk_of.$1/.power"
    truncate -s 400M "$image"
    sync "$image" "$disk_of.$1"
    mkdir -p "$dir/node.$1"
    device=$(attach "$1") || return
    "mkfs.$fs" -q "$device" >>"$dir/disk.$1.log" 2>&1 || status=$?
    losetup -d "$device"
    [ $status -eq 0 ] && mount_image "$1"
}

# mount_image N: the loop device is detached when the file system is unmounted.
mount_image() {
    local device status=0
    device=$(attach "$1") || return
    mount "$device" "$dir/node.$1" || status=$?
    losetup -d "$device"
    return $status
}

is_detached() {
    [ -z "$(losetup -j "$disk_of.$1/image")" ]
}

# unmount_images N...: does nothing if the disks are used without a file system.
unmount_images() {
    local n
    [ ${#file_systems[@]} -ne 0 ] || return 0
    for n; do
        # Not mountpoint: it fails on a file system that has shut down after the cut.
        ! grep -qF "/${dir##*/}/node.$n " /proc/self/mounts || wait_for "$patience" umount "$dir/node.$n"
        wait_for "$patience" is_detached "$n" || not_ok "the file system of member $n releases its disk"
    done
}

# unplug_all: kills the members that still run, then stops the disks.
unplug_all() {
    local n
    for n in "${!pids[@]}"; do kill9 "$n"; done
    unmount_images "${!disks[@]}"
    for n in "${!disks[@]}"; do
        kill -TERM "${disks[$n]}" 2>/dev/null
        wait "${disks[$n]}" 2>/dev/null
        is_unmounted "$n" || umount -l "$disk_of.$n" 2>/dev/null
    done
    disks=()
}

cleanup_disks() {
    local status=$? n
    touch "$dir/enough"
    for n in "${!disks[@]}"; do
        [ -z "${RAFTD_TEST_KEEP:-}" ] || cp -r "$dir/node.$n" "$dir/kept.$n"
    done
    unplug_all
    return "$status"
}
trap 'cleanup_disks; cleanup' EXIT

# switch WORD N...
switch() {
    local word=$1 n
    shift
    for n; do echo "$word" >"$disk_of.$n/.power"; done
}

# cut_power N...: at all of them at the same time.
cut_power() {
    local n
    switch cut "$@"
    for n; do kill -KILL "${pids[$n]}" 2>/dev/null; done
    for n; do
        wait "${pids[$n]}" 2>/dev/null
        unset "pids[$n]"
    done
    unmount_images "$@"
    cuts=$((cuts + $#))
}

# power_on N...
power_on() {
    local n
    switch on "$@"
    [ ${#file_systems[@]} -ne 0 ] || return 0
    for n; do mount_image "$n" || not_ok "the file system of member $n can be mounted again"; done
}

# ---- load ----

# The value of key R-I: the key, and usually some more bytes. Most values are small. Each batch also
# has compressible and incompressible ones, which are stored in less and in more than 32 KiB.
text_noise 34000 >"$dir/noise"
value_of='function value_of(key, i) {
        if (i == 200) return key noise noise
        if (i == 75) return key noise
        if (i % 100 == 50) return key substr(noise, 1, 9000)
        return key substr(filling, 1, i % 100 == 25 ? 9000 : i % 7 * 30)
    }
    BEGIN {
        for (filling = "x"; length(filling) < 9000;) filling = filling filling
        getline noise <(ENVIRON["E2E_DIRECTORY"] "/noise")
    }'

# create_drafts NAME MEMBERS: creates the keys of a batch, so that its writes are updates, which a
# store queues. A draft that arrives late has no effect. The last one is large, so that its update
# passes a value to the history.
create_drafts() {
    local url create=(-sL -m 10 -X PUT -H 'If-None-Match: *')
    url=http://localhost:$(port $((RANDOM % $2 + 1)))/db/$1
    timeout --foreground 30 curl -Z --parallel-max 16 "${create[@]}" -d draft "$url-[1-199]" \
        --next "${create[@]}" -d "@$dir/noise" "$url-200" >/dev/null 2>&1
}

# write_batch NAME MEMBERS: writes 200 keys through all members in turn; each acknowledged one is a
# line of $dir/acked. max-time does not cover the transfers that curl has queued, so the batch has a
# limit, too; stdbuf keeps the lines whole if it is reached.
write_batch() {
    awk -v name="$1" -v members="$2" -v base="$base" "$value_of"'
        BEGIN {
            for (i = 1; i <= 200; i++) {
                if (i > 1) print "next"
                key = name "-" i
                printf "url = \"http://localhost:%d/db/%s\"\nrequest = PUT\nlocation\nsilent\noutput = /dev/null\n", base + 1 + i % members, key
                printf "max-time = 10\nwrite-out = \"%%{http_code} %s\\n\"\ndata-binary = \"%s\"\n", key, value_of(key, i)
            }
        }' | timeout --foreground 30 stdbuf -oL curl -Z --parallel-max 16 -K - 2>/dev/null |
        sed -n 's/^20[0-9] //p' >>"$dir/acked"
    [ "${PIPESTATUS[1]}" != 124 ] || echo "# batch $1: curl was stopped after 30 s"
}

# write_until_enough MEMBERS: the disks are in memory, so a round that hangs must not fill them. The
# writer ends with the test, or after far more writes than the rounds need.
write_until_enough() {
    local batch=0
    while [ ! -e "$dir/enough" ] && runs $$ && ! more_acked_than $((rounds * 50000)); do
        batch=$((batch + 1))
        [ $((batch % 3)) = 0 ] || create_drafts "$(printf '%06d' $batch)" "$1"
        write_batch "$(printf '%06d' $batch)" "$1"
        sleep 0.02
    done
}

acked_count() {
    wc -l <"$dir/acked"
}

more_acked_than() {
    [ "$(acked_count)" -gt "$1" ]
}

# list N PREFIX: writes the listing to $dir/part. It fails without a leader, or if the leader is
# lost meanwhile.
list() {
    curl -fs -m "$patience" -H 'Accept: application/x-ndjson' "localhost:$(port "$1")/db/?prefix=$2" >"$dir/part"
}

# has_all N FILE: whether member N has each key of FILE, and no other value than was written for any
# key near them. Lists the keys of a hundred batches at a time, so that no listing takes long.
has_all() {
    local prefix
    : >"$dir/found"
    while read -r prefix; do
        if ! wait_for "$patience" list "$1" "$prefix"; then
            echo "# member $1 cannot be asked"
            return 1
        fi
        cat "$dir/part" >>"$dir/found"
    done < <(cut -c1-4 "$2" | sort -u)
    awk -F'"' "$value_of"'
        NR == FNR { expected[$0] = 1; next }
        {
            i = $4; sub(/.*-/, "", i)
            if ($10 == (i == 200 ? noise : "draft")) next
            if ($10 != value_of($4, i)) { print "# wrong: " substr($0, 1, 80); bad = 1 }
            delete expected[$4]
        }
        END {
            for (key in expected) { lost++; one = key }
            if (lost > 0) print "# lost: " lost " keys, one is " one
            exit bad || lost > 0
        }' "$2" "$dir/found"
}

# ---- a cluster and its rounds ----

start_on_disks() {
    local members=$1 n
    for ((n = 1; n <= members; n++)); do plug_in $n || not_ok "the disk of member $n is there"; done
    start 1 -log-max-entries 1500
    wait_for "$patience" ready 1 || not_ok "member 1 is ready"
    for ((n = 2; n <= members; n++)); do start $n -log-max-entries 1500 -join "localhost:$(port 1)"; done
    wait_for "$patience" has_voters "$(port 1)" "$members" || not_ok "all $members have a vote"
}

# choose_victims MEMBERS ROUND: sets `victims` to the leader, two members, and all in turn.
choose_victims() {
    local one=$((RANDOM % $1 + 1)) distance=$((RANDOM % ($1 - 1)))
    case $(($2 % 3)) in
    0) mapfile -t victims < <(seq "$1") ;;
    1) victims=("$(leader || echo $one)") ;;
    2) victims=("$one" $(((one + distance) % $1 + 1))) ;;
    esac
}

has_queue() {
    [[ $(metric_of "$1" raftd_store_queue_bytes) == [1-9]* ]]
}

# finds_queue N ROUND: a small store has no queue, and on a busy machine the store grows slowly.
finds_queue() {
    if [ "$2" = $queue_round ] && [ $cuts_with_queue = 0 ]; then
        wait_for "$patience" has_queue "$1"
    else
        has_queue "$1"
    fi
}

# Not all members have recovered when the next round begins: it is enough that writes succeed and
# started members run.
one_round() {
    local members=$1 round=$2 before n victims
    before=$(acked_count)
    wait_for "$patience" more_acked_than $((before + 100)) || {
        not_ok "round $round: no writes are acknowledged"
        return
    }
    sleep "0.0$((RANDOM % 90 + 10))"
    for ((n = 1; n <= members; n++)); do
        runs "${pids[$n]}" || not_ok "round $round: member $n still runs"
    done
    choose_victims "$members" "$round"
    ! finds_queue "${victims[0]}" "$round" || cuts_with_queue=$((cuts_with_queue + 1))
    cut_power "${victims[@]}"
    [ $((round % 10)) -ne 4 ] || sleep 0.5 # the others go on, and its log may be too old then
    power_on "${victims[@]}"
    for n in "${victims[@]}"; do start "$n" -log-max-entries 1500; done
    tail -n +$((before + 1)) "$dir/acked" | sed '$d' >"$dir/expected" # the last line may be half a line
    n=$((RANDOM % members + 1))
    has_all $n "$dir/expected" || not_ok "round $round, power cut of ${victims[*]}: member $n has all that was acknowledged"
    echo "# $members members, round $round: power cut of ${victims[*]}, $(acked_count) writes acknowledged so far"
}

# cluster_with MEMBERS ROUNDS
cluster_with() {
    local members=$1 count=$2 round writer n cuts_before=$cuts
    : >"$dir/acked"
    rm -f "$dir/enough"
    start_on_disks "$members"
    write_until_enough "$members" &
    writer=$!
    helpers=("$writer")
    for ((round = 1; round <= count && not_oks == 0; round++)); do
        one_round "$members" $round
    done
    touch "$dir/enough"
    wait_for "$patience" is_gone $writer || abort "the writer ends"
    for ((n = 1; n <= members; n++)); do
        wait_for "$patience" ready $n || not_ok "$members members, $count rounds: member $n is ready again"
    done
    for ((n = 1; n <= members && not_oks == 0; n++)); do
        check "$members members, $count rounds, $((cuts - cuts_before)) power cuts: member $n has all $(acked_count) acknowledged writes" \
            has_all $n "$dir/acked"
    done
}

acknowledges_unflushed() {
    write_batch lies 3
    more_acked_than 100
}

serves_or_ended() {
    ready "$1" || ! runs "${pids[$1]}"
}

# Without any flush: nothing stays that was not flushed, so writes must be lost.
flushes_that_do_nothing() {
    local n
    switch lie 1 2 3
    switch lose 1 2 3
    : >"$dir/acked"
    check "members without flushes acknowledge writes" wait_for "$patience" acknowledges_unflushed
    cut_power 1 2 3
    power_on 1 2 3
    for n in 1 2 3; do start $n; done
    for n in 1 2 3; do wait_for "$patience" serves_or_ended $n; done
    if has_all 1 "$dir/acked" >"$dir/lost"; then
        not_ok "a cluster whose flushes do nothing is detected"
    else
        ok "a cluster whose flushes do nothing is detected: $(cat "$dir/lost")"
    fi
}

if ! plug_in 1; then
    refusal=$(grep -m 1 '^fuse' "$dir/disk.1.log") || abort "power_disk serves: $(tail -n 1 "$dir/disk.1.log")"
    skip "power cuts: this machine allows no FUSE mount: $refusal"
fi
unplug_all
echo "# SEED=$SEED"
three=$(((rounds * 6 + 9) / 10))
cluster_with 3 $three
[ $three -lt $queue_round ] || check "$cuts_with_queue power cuts hit a store with queued updates" test $cuts_with_queue -gt 0
[ $not_oks -ne 0 ] || [ ${#file_systems[@]} -ne 0 ] || flushes_that_do_nothing
if [ $not_oks -eq 0 ] && [ $((rounds - three)) -gt 0 ]; then
    unplug_all
    rm -rf "$dir"/node.*
    cluster_with 5 $((rounds - three))
fi
finish
