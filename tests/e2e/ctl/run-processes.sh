#!/usr/bin/env bash
# raftctl run -restart: which process gets which signal, and when; and -splay.
# shellcheck disable=SC2016,SC2119 # the commands expand their variables; no options are needed
. "$(dirname "$0")/../lib.sh"
begin 37
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
ulimit -c 0
start_named

# A server with one worker. It prints its version and each signal. After SIGTERM, it drains until
# the file in its argument exists, and reports whether the worker was left alone.
cat >server.py <<'END'
import os, signal, subprocess, sys
worker = subprocess.Popen(["sleep", "600"], start_new_session=True)
signals = [signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGUSR1, signal.SIGWINCH]
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
print("v" + os.environ.get("V", ""), flush=True)
is_draining = False
while not (is_draining and os.path.exists(sys.argv[1])):
    if info := signal.sigtimedwait(signals, 0.05):
        print(signal.Signals(info.si_signo).name[3:], flush=True)
        is_draining |= info.si_signo == signal.SIGTERM
print("drained" if worker.poll() is None else "cut", flush=True)
END

# serve COMMAND...: runs the command for the current case, without a terminal.
serve() {
    ctl put "$case/v" 1
    setsid env --default-signal "$raftctl" run -prefix "$case/" -restart -- "$@" >"$case" 2>"$case.log" &
    job=$!
    helpers+=("$job")
    shows "the program starts" v1
}
shows() { # WHAT WORDS
    eventually "$case: $1" 15 holds "$case" "$2"
}

restart_drains_and_spares_the_successor() {
    serve python3 server.py "$case.done"
    ctl put "$case/v" 2
    shows "a restart sends SIGTERM" 'v1 TERM'
    kill -HUP "$job"
    shows "a signal during the restart reaches the old program" 'v1 TERM HUP'
    touch "$case.done"
    shows "the successor starts after the drain" 'v1 TERM HUP drained v2'
    kill -TERM "$job"
    ends "$case: raftctl has the program's status" 0
    shows "the successor gets only its own signal" 'v1 TERM HUP drained v2 TERM drained'
}

program_behind_a_script_drains() {
    serve sh -c 'python3 server.py .; true'
    ctl put "$case/v" 2
    shows "at a restart" 'v1 TERM drained v2'
    kill -TERM "$job"
    ends "$case: raftctl has the script's status" 143
    check "$case: at a stop, before raftctl exits" holds "$case" 'v1 TERM drained v2 TERM drained'
    serve sh -c 'python3 server.py .; true'
    kill -KILL -- "-$job"
    shows "when raftctl's process group is killed" 'v1 TERM drained'
}

daemons_end_with_the_program() {
    serve sh -c '(trap "" TERM; setsid sleep 600 & echo $! >daemon$V); echo v$V; exec sleep 600'
    ctl put "$case/v" 2
    shows "the program is restarted" 'v1 v2'
    check "$case: a daemon that ignores SIGTERM is gone" is_gone "$(<daemon1)"
    check "$case: and is reported" grep -q 'they were killed' "$case.log"
    gives 3 '^$' run -prefix "$case/" -restart -- sh -c 'sleep 600 >/dev/null 2>&1 & echo $! >orphan; exit 3'
    check "$case: also if the program exits by itself" is_gone "$(<orphan)"
}

inherited_children_survive() {
    ctl put "$case/v" 1
    bash -c 'exec "$@" > >(cat)' - "$raftctl" run -prefix "$case/" -restart -- python3 server.py . >"$case" 2>"$case.log" &
    helpers+=($!)
    shows "the program starts" v1
    ctl put "$case/v" 2
    shows "the process that copies its output still runs" 'v1 TERM drained v2'
}

signal_to_the_group_arrives_once() {
    serve python3 server.py "$case.done"
    kill -STOP "$job"
    kill -USR1 -- "-$job"
    sleep 0.3 # a direct signal would arrive now, and could not merge with the forwarded one
    kill -CONT "$job"
    kill -WINCH "$job"
    shows "the next signal follows it" 'v1 USR1 WINCH'
}

change_after_a_stop_is_reported() {
    serve python3 server.py "$case.done"
    kill -TERM "$job"
    shows "the program drains" 'v1 TERM'
    ctl put "$case/v" 2
    eventually "$case" 5 grep -q 'is not restarted' "$case.log"
    touch "$case.done"
    ends "$case: and the stop completes" 0
}

sigquit_cancels_a_restart() {
    serve python3 server.py "$case.done"
    ctl put "$case/v" 2
    shows "the program drains" 'v1 TERM'
    kill -QUIT "$job"
    ends "$case" 131
}

change_does_not_hide_a_crash() {
    serve sh -c 'python3 server.py "$0.done" & until [ -e "$0.crash" ]; do sleep 0.1; done; exit $((V + 1))' "$case"
    touch "$case.crash"
    shows "an orphan drains" 'v1 TERM'
    ctl put "$case/v" 2
    ends "$case" 2
}

# after_ctrl_c ARGUMENTS COMMAND...: runs raftctl on a terminal, and the command after Ctrl-C.
after_ctrl_c() {
    ctl put "$case/v" 1
    {
        wait_for "$patience" grep -qs '^v' "$case"
        printf '\003'
        wait_for "$patience" grep -q INT "$case"
        "${@:2}"
    } | timeout "$patience" script -qfec "echo \$\$ >$case.pid; exec env --default-signal $raftctl $1 >$case" "$case.log" >/dev/null
}
change_and_stop() {
    ctl put "$case/v" 2
    wait_for "$patience" grep -q v2 "$case"
    kill -TERM "$(<"$case.pid")"
}

program_that_survives_ctrl_c_is_restarted() {
    after_ctrl_c "run -prefix $case/ -restart -- python3 server.py ." change_and_stop
    check "$case" holds "$case" 'v1 INT TERM drained v2 TERM drained'
}

command_of_watch_gets_one_ctrl_c() {
    after_ctrl_c "watch $case/ -- python3 server.py ." true
    check "$case" holds "$case" 'v INT'
}

splay_delays_changes_but_not_signals() {
    ctl put "$case/v" 1
    in_background soon run -prefix "$case/" -restart -splay 1s -- python3 server.py .
    in_background "$case" run -prefix "$case/" -restart -splay 300d -- python3 server.py .
    shows "the first start is immediate" v1
    eventually "$case: also with a short splay" 5 holds soon v1
    ctl put "$case/v" 2
    eventually "$case: a short splay ends" 5 holds soon 'v1 TERM drained v2'
    kill -TERM "$job"
    ends "$case: SIGTERM ends a long splay" 0
    shows "which has caused no restart" 'v1 TERM drained'
}

failed_signal_is_reported() {
    may_mount || { skip_part "another user's program needs root" && return; }
    ctl put "$case/v" 1
    setpriv --bounding-set -kill --inh-caps -kill "$raftctl" run -prefix "$case/" -restart -- \
        setpriv --reuid 12345 sh -c 'echo v$V; exec sleep 600' >"$case" 2>"$case.log" &
    helpers+=($!)
    shows "the program starts" v1
    ctl put "$case/v" 2
    eventually "$case" 15 grep -q 'signal 9 cannot be sent' "$case.log"
    greps_nothing "$case: and no kill is claimed" 'was killed' "$case.log"
}

for case in ${ONLY_CASE:-restart_drains_and_spares_the_successor program_behind_a_script_drains
    daemons_end_with_the_program inherited_children_survive signal_to_the_group_arrives_once
    change_after_a_stop_is_reported program_that_survives_ctrl_c_is_restarted
    sigquit_cancels_a_restart change_does_not_hide_a_crash failed_signal_is_reported
    command_of_watch_gets_one_ctrl_c splay_delays_changes_but_not_signals}; do
    "$case"
done
finish
