#!/usr/bin/env bash
# An archive claims a time only if it has that time's changes, and then agrees with get -at,
# although a member falls behind or a clock is wrong. tests/ctl/test_archive_times has more wrong
# clocks.
. "$(dirname "$0")/../lib.sh"
begin 16
need_shim tests/nemesis/clock.so
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"

set_clock() { # N SECONDS
    echo "$2" >"$dir/clock.new" && mv "$dir/clock.new" "$dir/clock.$1"
}

start_with_clock() { # N OPTION...
    WRONG_CLOCK=$dir/clock.$1 LD_PRELOAD=$shim start "$@"
}

# write VALUE: a moment after the response is then moments[VALUE], by the right clock.
# The pause keeps the next change out of the millisecond that is noted.
declare -A moments=()
write() {
    check "the key is set to $1" ctl put key "$1"
    pause 0.01
    moments[$1]=@${EPOCHREALTIME/,/.}
    pause 0.01
}

has_reached_present() {
    local newest
    newest=$(gauge newest_timestamp_seconds)
    [ "${newest:-0}" -gt "$present" ] && [ "$newest" -le "$EPOCHSECONDS" ]
}

# agrees VALUE...
agrees() {
    local value present=$EPOCHSECONDS
    eventually "the archive ends at the present" 20 has_reached_present
    for value; do
        gives 0 '^saved' backup -archive "$archive" -before "${moments[$value]}" moment.dump
        equals "it has that value, as the history does" "$value $value" \
            "$(ctl get -from moment.dump key) $(ctl get -at "${moments[$value]}" key)"
    done
}

# ---- a member alone, whose clock is the cluster's ----

three=$RAFTCTL_SERVERS RAFTCTL_SERVERS=$(at 4)
set_clock 4 0
start_with_clock 4
eventually "a member is ready" 10 ready 4
ctl put key idle
start_archiver
eventually "the archiver takes a base" 10 has_bases 1
moments[idle]=@$((EPOCHSECONDS + 2))
eventually "the archive goes on" 10 has_passed_time $((EPOCHSECONDS + 3))
agrees idle
for error in 604800 -600; do
    write "first$error"
    write "second$error"
    set_clock 4 "$error"
    check "a key is written by the wrong clock" ctl put other "off by $error"
    set_clock 4 0
    write "third$error"
    write "fourth$error"
    agrees {first,second,third,fourth}"$error"
done
write now
check "a rebuild of the present waits for the archiver" ctl backup -archive "$archive" -before "${moments[now]}" now.dump
equals "and has the last write" now "$(ctl get -from now.dump key)"

set_clock 4 604800
eventually "the archive follows a clock that is a week ahead" 10 has_passed_time $((EPOCHSECONDS + 600000))
end_archiver TERM
set_clock 4 0
write unarchived
gives 1 'a clock was wrong.*use -revision' backup -archive "$archive" -before "${moments[unarchived]}" none.dump
start_archiver
agrees unarchived
end_archiver TERM
write late
gives 1 'it ends earlier' backup -archive "$archive" -before "${moments[late]}" none.dump
stop 4

# ---- a follower whose clock is two days ahead, and whose disk then fills up ----

archive=$dir/of-three RAFTCTL_SERVERS=$three
! may_mount || small_disk "$dir/node.3" 64
set_clock 3 172800
start 1 -name kv1 -cluster "$three"
start 2 -name kv2 -cluster "$three"
start_with_clock 3 -name kv3 -cluster "$three"
eventually "three members form a cluster" 20 is_whole
eventually "member 1 leads" 20 ctl members lead kv1 -yes
start_archiver -servers "$(at 3),$(at 1)"
eventually "the archiver takes a base through the follower" 10 has_bases 1
for value in one two; do
    write $value
    agrees $value
done
check "that clock has caused no base" has_bases 1

fills_log() {
    fill_disk 3
    noise 300000 | ctl put "filler/$RANDOM"
    status_has 3 '"no_space"'
}
if may_mount; then
    eventually "the follower has no space for its log" 30 fills_log
    write behind
    agrees behind
else
    skip_part "a full disk needs root and namespaces"
fi
equals "the archive has no gap" 0 "$(gauge gaps)"
end_archiver TERM
finish
