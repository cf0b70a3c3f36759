#!/usr/bin/env bash
# Times mean what they say, although a leader's wall clock is wrong for a while: at a member alone,
# and in a cluster, whose other members outvote it.
. "$(dirname "$0")/../lib.sh"
begin 15
need_shim tests/nemesis/clock.so
use_memory
. "$(dirname "$0")/../ctl/lib.sh"

# set_clock N SECONDS
set_clock() {
    echo "$2" >"$dir/clock.new" && mv "$dir/clock.new" "$dir/clock.$1"
}
start_with_clock() {
    set_clock "$1" 0
    WRONG_CLOCK=$dir/clock.$1 LD_PRELOAD=$shim start "$@"
}
# write KEY VALUE: a moment after the answer is then moments[VALUE], by the right clock.
declare -A moments=()
write() {
    check "$1 is set to $2" ctl put "$1" "$2"
    pause 0.01
    moments[$2]=@${EPOCHREALTIME/,/.}
    pause 0.01
}
# reads_back KEY VALUE...
reads_back() {
    local value
    for value in "${@:2}"; do
        equals "at the moment after $value, $1 has that value" "$value" "$(ctl get -at "${moments[$value]}" "$1" 2>&1)"
    done
}

# ---- a member alone ----

RAFTCTL_SERVERS=$(at 4)
start_with_clock 4 -history-time 1h
eventually "a member alone is ready" 10 ready 4
for error in 7200 -7200 20 -20; do
    write app/key "first$error"
    write app/key "second$error"
    set_clock 4 "$error"
    for i in 1 2 3 4 5 6 7 8; do ctl put other "$i"; done
    set_clock 4 0
    write app/key "third$error"
    write "app/good$error" good
    write app/key "fourth$error"
    reads_back app/key {first,second,third,fourth}"$error"
    gives 0 'Nothing to undo' undo -prefix app/ -to "${moments[fourth$error]}" -yes
done
reads_back app/key {first,third}7200 {first,third}-7200

# ---- what users type ----

berlin=CET-1CEST,M3.5.0,M10.5.0/3
TZ=$berlin gives 1 '^raftctl: 2100-07-01 14:00:00 CEST \(UTC\+0200\) is in the future, so the current time is used
The time is taken as 2100-07-01 14:00:00 CEST \(UTC\+0200\)\.
raftctl: nothing was changed, because -to is in the future' undo -prefix app/ -to "$(LC_ALL=C date -u -d '2100-07-01 12:00')"
TZ=Europe/Berlim gives 64 'the zone in TZ is not installed' get -at 00:00 app/key
TZ=Europe/Berlim gives 0 'times are shown in UTC' history app/key
# A locale of its own, since a machine may have none but C.
mkdir locales
cat >german <<'EOF'
LC_TIME
abday "So";"Mo";"Di";"Mi";"Do";"Fr";"Sa"
day "Sonntag";"Montag";"Dienstag";"Mittwoch";"Donnerstag";"Freitag";"Samstag"
abmon "Jan";"Feb";"Mrz";"Apr";"Mai";"Jun";"Jul";"Aug";"Sep";"Okt";"Nov";"Dez"
mon "Januar";"Februar";"Maerz";"April";"Mai";"Juni";"Juli";"August";"September";"Oktober";"November";"Dezember"
am_pm "";""
d_t_fmt "%a %d %b %Y %T %Z"
d_fmt "%d.%m.%Y"
t_fmt "%T"
t_fmt_ampm ""
date_fmt "%a %-d. %b %H:%M:%S %Z %Y"
END LC_TIME
EOF
{
    printf '<code_set_name> ANSI_X3.4-1968\nCHARMAP\n'
    for i in {0..127}; do printf '<U%04X> \\x%02x\n' "$i" "$i"; done
    echo 'END CHARMAP'
} >ascii
localedef -c -f ./ascii -i ./german locales/de_DE 2>/dev/null
in_german() {
    env LC_ALL= LOCPATH="$dir/locales" LC_TIME=de_DE TZ=$berlin "$@" 2>&1
}
matches "date is read in the user's locale" 'taken as 2100-12-24 18:00:00 CET' \
    "$(in_german "$raftctl" undo -prefix app/ -to 'Fr 24. Dez 18:00:00 CET 2100')"
stop 4

# ---- a cluster ----

RAFTCTL_SERVERS=$(at 1),$(at 2),$(at 3)
for n in 1 2 3; do start_with_clock $n -name kv$n -cluster "$RAFTCTL_SERVERS" -history-time 1h; done
eventually "three members form a cluster" 20 is_whole
first=$(leader)
next=$((first % 3 + 1))
third=$((next % 3 + 1))
write key right

# A leader that tells of a member's clock has a report of it.
set_clock "$third" 120
eventually "the leader tells of a follower's clock" 10 says "clock of kv$third is 2 min ahead of .*\[clock_differs\]" status
set_clock "$third" 0
eventually "until it is right" 10 says "APPLIED[^:]*(:[0-9]+[^:]*){3}$" status

set_clock "$first" 172800
eventually "the leader knows that it is ahead" 10 says "clock of kv$first is 48 h ahead of" status
write key ahead
set_clock "$first" -7200
write key behind
answers POST "$first" /cluster/leader 200 -d "kv$next"
eventually "the next leader knows of it" 10 says "kv$next: clock skew: the clock of kv$first is 2 h behind" status
write key next
reads_back key right ahead behind next
finish
