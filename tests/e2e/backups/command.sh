#!/usr/bin/env bash
# -backup-command gets each finished backup, also after failures and restarts. One that hangs delays
# neither backups nor a stop.
. "$(dirname "$0")/../lib.sh"
begin 5
. "$top/tests/e2e/backups/lib.sh"

# No shell must see these names.
directory="-a directory; \$(touch shell)"
command="$dir/up load"
cat >"$command" <<'END'
#!/bin/bash
case $(<mode) in
fail) echo "first line"; printf 'no \033[1m"route"\n\n' >&2; exit 3 ;;
hang) sleep 100000 & echo $! >child; wait ;;
gzip) gzip "$1"; exit 4 ;;
-n*) [[ $1 != *$(<mode)* ]] || exit 5 ;;
esac
echo "${RES_OPTIONS-none}" >resolver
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
    find "./$directory" -name 'raftd-*.dump' -printf '%f\n' 2>/dev/null | sort -t n -k 2n
}
has_taken() { # SERIAL...
    pause 0.05
    [ "$(grep -soP -- '-n\K[0-9]+(?=-r)' taken | xargs)" = "$*" ]
}

echo work >mode
unset RES_OPTIONS
start_sending 7</dev/null
eventually "a new cluster has a backup" 10 has 1:0
put 1 first
eventually "the command gets only the first with data, which is whole" 10 has_taken 2
equals "without raftd's RES_OPTIONS" none "$(<resolver)"
equals "as its only argument, with an absolute path" "1:$dir/$directory" "$(<arguments)"
check "no shell has read that" [ ! -e shell ]
equals "it has no descriptor of the member; 3 is the list's" "0 1 2 3" "$(xargs <descriptors)"
greps_nothing "and no signal is blocked or ignored" -vE '(0{8}|[0-9a-f]{7}[08]0{7})$' signals

echo fail >mode
put 1 a
eventually "a failure is a condition, with the last line of the output" 10 status_has 1 \
    '"backup_command_fails"[^}]*up load exited with status 3: no \?\[1m\\"route\\"; fix it'
check "and is counted" [ "$(metric_of 1 raftd_backup_command_failures_total)" -ge 1 ]
put 1 b
eventually "backups go on" 10 has "1:0 2:1 3:2 4:3"
kill9 1
echo work >mode
RES_OPTIONS=ndots:2 start_sending
eventually "after a restart it gets those that it has missed, and no other" 10 has_taken 2 3 4
eventually "which is noted" 10 grep -qx 4 "./$directory"/.*.sent
check "and all is well" status_has 1 '"conditions":\[\]'
equals "the operator's RES_OPTIONS is passed on" ndots:2 "$(<resolver)"

# ---- one file that fails ----

echo -n5- >mode
put 1 a again
eventually "one file fails" 10 status_has 1 'exited with status 5'
gives 0 '' del -all -yes
eventually "a newer one is uploaded, though the store was emptied" 10 has_taken 2 3 4 6
check "the failure is still reported" status_has 1 backup_command_fails
check "and a restart would retry the file" grep -qx 4 "./$directory"/.*.sent
echo work >mode
eventually "it is retried" 10 has_taken 2 3 4 6 5
eventually "which ends the condition" 10 status_has 1 '"conditions":\[\]'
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
eventually "backups go on, and its file stays" 10 has "7:1 8:2"
stop 1
equals "the member stops" 0 "$exit_status"
eventually "and has ended the command's child" 10 is_gone "${helpers[-1]}"

start_hanging
eventually "it hangs after the restart" 10 [ -s child ]
helpers+=("$(<child)")
kill9 1
eventually "kill -9 of the member ends the child, too" 10 is_gone "${helpers[-1]}"

start_hanging
eventually "it hangs again" 10 [ -s child ]
helpers+=("$(<child)")
echo work >mode
echo '20 0' >clock
eventually "it is killed after a minute" 10 grep -q 'up load was killed after 60 s' node.1.log
echo '1 0' >clock
eventually "with its child" 10 is_gone "${helpers[-1]}"
eventually "and the next run gets the newest" 10 grep -q -- -n8- taken
stop 1

# ---- a command that removes its file, and fails ----

rm "./$directory"/*.dump
echo gzip >mode
with_clock start_sending -backup-every 1h
eventually "the command fails" 10 status_has 1 'exited with status 4'
echo '10 0' >clock
eventually "the retry finds no file" 10 status_has 1 '"every_ms":3600000,"count":0,'
check "and the condition stays" status_has 1 backup_command_fails
stop 1

# ---- a note that is copied back from an older directory ----

echo fail >mode
start_sending
eventually "an upload is pending" 10 status_has 1 'exited with status 3'
stop 1
echo 50 | tee "./$directory"/.*.sent >/dev/null
echo work >mode
start_sending
eventually "its data are uploaded despite a note with a higher number" 10 grep -q -- -n51- taken
stop 1

# ---- a command that cannot be started ----

cannot_start() { # PROGRAM EXTENDED-REGEX
    rm -f "./$directory"/.*.sent
    start_saving 1 -backup-command "$1"
    eventually "$1 is explained" 10 status_has 1 "backup_command_fails.*cannot be started: $2"
    stop 1
}

printf '#!/bin/sh\r\ntrue\r\n' >windows && echo 'touch shell' >headless && chmod +x windows headless
cannot_start no-such-program 'No such file or directory; fix'
cannot_start 'rclone copy' '.*takes no arguments'
cannot_start ./windows '.*Windows line ending'
cannot_start ./headless '.*must begin with #!'
cannot_start ./mode 'Permission denied'
check "the start warns" grep -q 'misconfigured.*no-such-program is missing' node.1.log

check_with() { # PROGRAM
    "$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" -backup-dir b -backup-command "$1" node.1 2>&1
}
for program in no-such-program 'rclone copy' ./mode "$dir"; do
    matches "-check rejects $program" 'missing or not executable.*1$' "$(check_with "$program"; echo $?)"
done
check "-check accepts a path" check_with "$command"
check "and a name in PATH" check_with true
check "no shell has run" [ ! -e shell ]
finish
