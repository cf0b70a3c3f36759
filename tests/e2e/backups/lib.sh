# lib.sh -- for the tests of backups by schedule; sourced after `begin`.
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # variables are from lib.sh, and for the tests
use_memory
. "$top/tests/e2e/ctl/lib.sh"
directory=$dir/backups

# start_saving N [OPTION...]: member kvN, which looks every second whether to make a backup.
start_saving() {
    start "$1" -name "kv$1" -backup-dir "$directory" -backup-every 1s "${@:2}"
    eventually "member $1 is ready" 10 ready "$1"
}

# with_clock COMMAND...: the member that it starts has the clocks of the file "clock"
# (tests/nemesis/clock.c). That library frees nothing.
with_clock() {
    CLOCK_RULE=$dir/clock LD_PRELOAD=$build/tests/nemesis/clock.so ASAN_OPTIONS=$ASAN_OPTIONS:detect_leaks=0 "$@"
}

put() { # N KEY [VALUE]
    write_until "$2" "${3:-value}" "$1" || not_ok "$2 is written"
}

# files [PATTERN]: prints the names of backups that end so, in the order of their serial numbers.
files() {
    find "$directory" -type f -name "raftd-*${1:-}.dump" -printf '%f\n' 2>/dev/null | sort -t n -k 2n
}

# summary [PATTERN]: prints SERIAL:KEYS for each.
summary() {
    files "$@" | sed -E 's/.*-n([0-9]+)-r[0-9]+-k([0-9]+)-.*/\1:\2/' | xargs
}

has() { # SUMMARY [PATTERN]
    pause 0.05
    [ "$(summary "${@:2}")" = "$1" ]
}

has_any() { # PATTERN
    pause 0.05
    [ -n "$(files "$1")" ]
}

status_has() { # N EXTENDED-REGEX
    pause 0.05
    look "$1" /status && [[ $body =~ $2 ]]
}

# has_checked_again N: returns when the member has made or checked a backup after this call.
has_checked_again() {
    local since=$(($(now_ms) + 100))
    wait_for "$patience" has_checked_since "$1" "$since"
}

has_checked_since() { # N MILLISECONDS
    local before
    pause 0.05
    before=$(now_ms)
    look "$1" /status && [ $((before - $(number checked_ms))) -gt "$2" ]
}
