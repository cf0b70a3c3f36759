#!/usr/bin/env bash
# -backup-command gets each finished backup, also after failures and restarts. One that hangs delays
# neither backups nor a stop.
. "$(dirname "$0")/../lib.sh"
begin 5
. "$top/tests/e2e/backups/lib.sh"

# No shell must see these names.
folder="-a folder; \$(touch shell)"
command="$dir/up load"
cat >"$command" <<'END'
#!/bin/bash
case $(<mode) in
fail) echo "first line"; printf 'no \033[1m"route"\n\n' >&2; exit 3 ;;
hang) sleep 100000 & echo $! >child; wait ;;
esac
ls /proc/self/fd >descriptors
grep -E '^Sig(Blk|Ign)' /proc/self/status >signals
echo "$#:${1%%/raftd-2*}" >arguments
head -c 1000000 /dev/zero
"$RAFTD" verify "$1" && echo "$1" >>taken
END
chmod +x "$command"
export RAFTD=$raftd
# shellcheck disable=SC2120 # with_clock passes options
start_sending() {
    start_saving 1 -backup-command "$command" "$@"
}
files() {
    find "./$folder" -name 'raftd-*.dump' -printf '%f\n' 2>/dev/null | sort -t n -k 2n
}
has_taken() { # SERIAL...
    pause 0.05
    [ "$(grep -soP -- '-n\K[0-9]+(?=-r)' taken | xargs)" = "$*" ]
}

echo work >mode
start_sending 7</dev/null
eventually "the command gets the first backup, which is whole" 10 has_taken 1
equals "as its only argument, with an absolute path" "1:$dir/$folder" "$(<arguments)"
check "no shell has read that" [ ! -e shell ]
equals "it has no descriptor of the member; 3 is the list's" "0 1 2 3" "$(xargs <descriptors)"
equals "and no signal is blocked or ignored" "" "$(grep -vE '(0{8}|[0-9a-f]{7}[08]0{7})$' signals)"

echo fail >mode
put 1 a
eventually "a failure is a condition, with the last line of the output" 10 status_has 1 \
    '"backup_command_fails"[^}]*up load ended with status 3: no \?\[1m\\"route\\"; correct that'
check "and is counted" [ "$(metric_of 1 raftd_backup_command_failures_total)" -ge 1 ]
put 1 b
eventually "backups go on" 10 has "1:0 2:1 3:2"
kill9 1
echo work >mode
start_sending
eventually "after a restart it gets those that it has missed, and no other" 10 has_taken 1 2 3
eventually "which is noted" 10 grep -qx 3 "./$folder"/.*.sent
check "and all is well" status_has 1 '"conditions":\[\]'
stop 1

# ---- a command that hangs ----

echo hang >mode
echo '1 0' >clock
start_hanging() {
    rm -f child
    with_clock start_sending -backup-keep 1
}
start_hanging
put 1 c
eventually "the command hangs" 10 [ -s child ]
helpers+=("$(<child)")
put 1 d
eventually "backups go on, and its file stays" 10 has "4:3 5:4"
stop 1
equals "the member stops" 0 "$exit_status"
eventually "and has ended the command's child" 10 is_gone "${helpers[-1]}"

start_hanging
eventually "it hangs again" 10 [ -s child ]
helpers+=("$(<child)")
echo work >mode
echo '20 0' >clock
eventually "it is killed after a minute" 10 grep -q 'up load was killed after 60 s' node.1.log
echo '1 0' >clock
eventually "with its child" 10 is_gone "${helpers[-1]}"
eventually "and the next run gets the newest" 10 grep -q -- -n5- taken
stop 1

# ---- a command that cannot be started ----

cannot_start() { # PROGRAM EXTENDED-REGEX
    rm -f "./$folder"/.*.sent
    start_saving 1 -backup-command "$1"
    eventually "$1 is explained" 10 status_has 1 "backup_command_fails.*cannot be started: $2"
    stop 1
}

printf '#!/bin/sh\r\ntrue\r\n' >windows && echo 'touch shell' >headless && chmod +x windows headless
cannot_start no-such-program 'No such file or directory; correct'
cannot_start 'rclone copy' '.*takes no arguments'
cannot_start ./windows '.*CR of Windows'
cannot_start ./headless '.*begins with #!'
cannot_start ./mode 'Permission denied'
check "no shell has run" [ ! -e shell ]
finish
