#!/usr/bin/env bash
# raftctl when answers, locks, the leader and the majority are lost.
# shellcheck disable=SC2016 # the commands expand their own variables
# shellcheck disable=SC2119 # start_named needs no options
. "$(dirname "$0")/../lib.sh"
begin 31
. "$top/tests/e2e/ctl/lib.sh"
start_named

# ---- answers that are lost or corrupt ----

# Passes requests on to a member, lists them in `relayed`, and corrupts answers as `fault` says.
python3 - "$(port 8)" "$(port "$(leader)")" "$(at 9)" <<'EOF' &
import http.client, http.server, pathlib, re, sys, time

class Relay(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        member = http.client.HTTPConnection("localhost", int(sys.argv[2]))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        member.request(self.command, self.path, body, self.headers)
        got = member.getresponse()
        body = got.read()
        fault = "" if self.path == "/livez" else pathlib.Path("fault").read_text().strip()
        if self.path == "/db/?dry-run":
            fault = "old" if fault == "no dry runs" else ""
        with open("relayed", "a") as relayed:
            print(self.command, self.path, file=relayed)
        if fault == "slow" and self.command == "PUT":
            time.sleep(4)
        if fault == "hold" and self.path.startswith("/backup"):
            pathlib.Path("held").touch()
            self.close_connection = not self.rfile.read()  # until the client has gone
            return
        if fault == "overtaken" and self.command == "GET":
            member.request("PUT", self.path, "newer")
            member.getresponse().read()
        if fault == "drop" or fault == f"drop {self.command}":
            self.close_connection = True
            return
        if fault.startswith("tunnel"):
            body = re.sub(rb"localhost:\d+", sys.argv[3].encode(), body)
        if fault == "tunnel to a follower":
            body = body.replace(b'"active"', b'"unknown"')
        if fault == "full follower":
            body = re.sub(rb"localhost:\d+", self.headers["Host"].encode(), body)
        if fault == "full follower" and self.path == "/status":
            body = body.replace(b'"role":"leader"', b'"role":"follower"')
            body = body.replace(b'"conditions":', b'"conditions":[{"code":"no_space","stops_writes":true}],"others":')
        if fault == "unjoined":
            body = re.sub(rb"localhost:\d+", b"", body)
        body = {"cut": body[:-9], "flip": body.replace(b"value", b"walue")}.get(fault, body)
        if fault == "respelled":
            self.wfile.write(b"HTTP/1.1 100 Continue\r\nRaftd-Term:\r\n\r\n")
            self.wfile.write(b"HTTP/1.1 200 OK\nraftd-term:\t1 \ncontent-length:%d\n\n%s" % (len(body), body))
            return
        self.send_response_only({"proxy": 503, "late": 504, "full": 507, "old": 400}.get(fault, got.status))
        if fault != "proxy":
            self.send_header("Raftd-Term", got.getheader("Raftd-Term"))
        if fault == "no dry runs":
            self.send_header("Raftd-Written", got.getheader("Raftd-Written", "0"))
        self.send_header("ETag", got.getheader("ETag", ""))
        self.send_header("Content-Length", len(body) + (fault == "short"))
        self.close_connection = fault == "short"
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Relay).serve_forever()
EOF
helpers+=($!)
eventually "the relay listens" 10 port_is_taken "$(port 8)"
relayed=(-servers "$(at 8),$RAFTCTL_SERVERS")
for fault in drop proxy late; do
    echo $fault >fault
    gives 4 'outcome is unknown' "${relayed[@]}" put $fault value -if-absent
    gives 0 '^value$' "${relayed[@]}" get $fault
    gives 4 'outcome is unknown' "${relayed[@]}" del $fault
    equals "each write was sent once" 2 "$(grep -cE "^(PUT|DELETE) /db/$fault" relayed)"
    gives 0 '^ran$' "${relayed[@]}" lock a -ttl 1h -- echo ran
    gives 0 'Imported 1 key\.' "${relayed[@]}" import - <<<'{"key":"imported","value":"1"}'
done
gives 4 'unknown: standard input, from line 1 on' -servers "$(at 8)" -timeout $((2 * slow)) import - \
    <<<'{"key":"imported","value":"2"}'
echo overtaken >fault # another client writes the key after each read
ctl put blank ''
for key in blank missing; do
    gives 2 'would replace the value' -servers "$(at 8)" put $key </dev/null
    gives 0 '^newer$' get $key
done
echo 'no dry runs' >fault # as with a leader of release 0.9.0
printf '{"key":"imported/%s","value":"%02000000d"}\n' long 0 | cat <(echo '{"key":"imported/first","value":""}') - >long.jsonl
gives 0 'only in the real run' -servers "$(at 8)" import long.jsonl -dry-run
gives 2 'incomplete: the lines up to 1 .*long.jsonl, from line 2 on' -servers "$(at 8)" import long.jsonl
echo respelled >fault # headers after an interim response, in another case, spacing and line end
gives 0 '^2$' -servers "$(at 8)" get imported
echo short >fault
gives 3 '^raftctl: the listing was interrupted' "${relayed[@]}" get -all -json
for fault in tunnel unjoined; do
    echo $fault >fault
    gives 0 'no answer.*can lose 1 more member$' -servers "$(at 8)" status
done
echo full follower >fault # the only member whose /status comes
gives 0 'no_space.*can lose 1 more member$' -servers "$(at 8)" status
echo tunnel to a follower >fault
gives 3 'state is unknown: there is a leader' -servers "$(at 8)" status
echo slow >fault
gives 0 '^ran$' "${relayed[@]}" lock slow -ttl 1h -timeout 4 -- echo ran
echo drop DELETE >fault # the retry finds the key gone, which is no loss
gives 0 '^ran$' "${relayed[@]}" lock retried -ttl 1h -- echo ran
check "the release has passed the relay" grep -q '^DELETE /db/lock/retried' relayed
gives 75 'lock/retried is lost' "${relayed[@]}" lock retried -ttl 1h -- "$raftctl" del lock/retried
gives 0 '^[^;]*lock/cut remains locked[^;]*$' -servers "$(at 8)" -timeout $((slow / 2)) lock cut -ttl 1h -- sh -c 'echo drop >fault'
: >fault # this command ends during a renewal that fails
gives 0 'lock/late remains locked' -servers "$(at 8)" lock late -ttl $slow -- sh -c \
    'echo drop >fault; until [ "$(grep -c "^PATCH /db/lock/late" relayed)" -gt 1 ]; do sleep 0.05; done'
echo full >fault
gives 3 '^raftctl: ' "${relayed[@]}" put key value
echo older >all.dump
echo cut >fault
gives 3 'truncated.* in transit' "${relayed[@]}" backup all.dump
echo flip >fault
gives 3 'altered in transit' "${relayed[@]}" backup all.dump
gives 3 'altered in transit' "${relayed[@]}" backup all.dump -lines
equals "only the older backup is there" older "$(cat all.dump*)"
echo hold >fault
"$raftctl" "${relayed[@]}" backup all.dump &
saver=$!
eventually "a backup waits for its data" 10 [ -e held ]
check "in a temporary file" compgen -G 'all.dump.*'
kill -TERM $saver
wait $saver
equals "which SIGTERM removes" "143 all.dump" "$? $(echo all.dump*)"
rm held
stop_writers

# ---- locks that end ----

# hold NAME SECONDS [SHELL-COMMAND]: `child` is a child of the command that runs under the lock.
hold() {
    in_background "$1" lock "$1" -ttl "$2" -- sh -c "${3:-:}"'; sleep 600 & echo $!; wait'
    eventually "the lock $1 is held" 10 [ -s "$1" ]
    child=$(cat "$1")
}

hold deleted $slow 'trap "exit 0" TERM'
gives 3 "^raftctl: lock/deleted is held by .*, process $job," lock deleted -timeout $((slow + 2)) -- echo ran
ctl del lock/deleted
ends "a command is ended when its lock is deleted, and its status 0 does not count" 75
check "with a message" grep -q 'lock/deleted is lost' deleted.log
eventually "and with its child" 5 is_gone "$child"

hold deaf $slow 'trap "" TERM'
ctl put lock/deaf other
ends "one that ignores SIGTERM is killed" 75
check "and its own status is reported" grep -q 'sh ended with status 137' deaf.log
gives 0 '^other$' get lock/deaf

# No renewal is due, so these losses show only at the release.
gives 75 'lock/unseen is lost.*status 0' lock unseen -ttl 1h -fair -- "$raftctl" del lock/unseen
gives 75 'lock/unseen is lost.*status 7' lock unseen -ttl 1h -- sh -c '"$0" put lock/unseen other; exit 7' "$raftctl"
gives 0 '^other$' get lock/unseen

hold signalled 600 'trap "exit 9" TERM'
kill -TERM "$job"
ends "a signal is passed on" 9
gives 1 'no such key' get lock/signalled

# Each stop and continuation of the command, as by a limiter of its CPU time, is a SIGCHLD.
gives 0 '^$' lock limited -ttl $((2 * slow)) -- sh -c \
    'for i in $(seq $0); do kill -STOP $$; kill -CONT $$; sleep 0.1; done & wait' $((25 * slow))

hold killed 600
has_guard() {
    grep -qs "^[0-9]* (lock-guard) . $job " /proc/[0-9]*/stat
}
eventually "the guard is not called raftctl" 5 has_guard
kill -KILL "$job"
eventually "a command ends with raftctl" 5 is_gone "$child"

# The work ignores SIGTERM, in the process group that timeout makes or in a session of its own.
cat >work.sh <<'EOF'
trap '' TERM
echo $$
exec sleep 600
EOF
# works NAME WRAPPER ARGUMENT...: `child` is that work, below the command of raftctl.
works() {
    in_background "$1" "${@:3}" -- sh -c "$2 sh work.sh; :"
    eventually "the work $1 runs" 10 [ -s "$1" ]
    child=$(cat "$1")
}
for wrapper in 'timeout 600' 'setsid -w'; do
    works "${wrapper% *}" "$wrapper" lock wrapped -ttl 600
    kill -TERM "$job"
    ends "a command that uses $wrapper is ended" 143
    check "and its work before the lock is free" is_gone "$child"
done
works guarded 'timeout 600' lock guarded -ttl 600
eventually "it has a guard" 5 has_guard
kill -KILL "$job"
eventually "which ends such work, too" 5 is_gone "$child"
gives 0 '^[0-9]+$' lock left -- bash -c 'set -m; sleep 600 >/dev/null 2>&1 & echo $!'
check "a job that a shell has left in another group is killed" is_gone "$said"

works watching 'timeout 600' watch lock/deaf
kill -TERM "$job"
ends "a watch ends by a signal" 143
check "after the work of its command" is_gone "$child"
in_background orphan watch lock/deaf -- sh -c 'echo $$; exec sleep 600'
eventually "the command of a watch runs" 10 [ -s orphan ]
kill -KILL "$job"
eventually "and ends if raftctl is killed" 5 is_gone "$(cat orphan)"

hold stopped $slow
eventually "its guard has started" 5 has_guard
kill -STOP "$job"
gives 0 '^$' lock stopped -- true
check "that of a stopped raftctl ends before the next holder" is_gone "$child"
kill -CONT "$job"
ends "which raftctl learns" 75

# ---- a member hangs; the leader is killed ----

n=$(followers | head -n 1)
kill -STOP "${pids[$n]}"
gives 0 '^$' -servers "$(at "$n"),$(at $((n % 3 + 1)))" -timeout $((2 * slow)) put w/0 x
kill -CONT "${pids[$n]}"
eventually "the cluster is whole" 10 is_whole

first=$(leader)
RAFTCTL_SERVERS=$(at "$first"),$RAFTCTL_SERVERS
in_background changes watch w/
eventually "a watch runs at the leader" 10 grep -q w/0 changes
hold kept $((2 * slow))
for n in 1 2 3 4; do
    [ $n != 3 ] || kill9 "$first"
    gives 0 '^$' put w/$n x
done
eventually "the watch resumes" 10 grep -q w/4 changes
equals "with each change once" "w/0 w/1 w/2 w/3 w/4" "$(cut -d ' ' -f 2 changes | xargs)"
gives 3 "held by .*, process $job," lock kept -timeout $((2 * slow)) -- true
check "the command outlasts the leader" runs "$child"
gives 0 "kv$first +- +$(at "$first")( +-){6} +no answer for [0-9]+ s.*can lose 0 more members; .*raftctl members replace kv$first " status
echo "$said"
second=$(followers)
start 4 -name "kv$first"
eventually "a server with the same name is ready" 10 ready 4
gives 2 "RAFTCTL_SERVERS=[^ ]+ raftctl members replace kv$first $(at "$first")," members add "$(at 4)"
kill9 4
gives 2 "/members/kv$second,.*: RAFTCTL_SERVERS=[^ ]+ raftctl members remove NAME$" \
    members move "kv$first" "$(at "$second")"
gives 2 'for the others; with raftctl, add -force=quorum$' members remove "kv$second"
gives 3 'after this' members remove "kv$second" -force </dev/null

# ---- no majority ----

kill9 "$second"
ends "a lock is lost without a majority" 75
gives 3 "nothing can be written: no majority.*kv$second for [0-9]+ s.*raftd recover" status
echo "$said"
in_background read get never -timeout 8
reader=$job
in_background watched watch never -timeout 8
gives 3 '^raftctl: no (leader|quorum).*1 of 3 voters' put never x -timeout 4
ends "a read is given up" 3 "$reader"
matches "with the option that helps" '^[^?]*-stale reads.*1 of 3 voters' "$(<read.log)"
ends "and a new watch" 3
matches "which has no such option" '^raftctl: no [a-z ]*; 1 of 3 voters' "$(<watched.log)"
gives 3 '^raftctl: ' lock never -timeout 1 -- echo ran
gives 0 '^x$' get w/4 -stale
gives 0 '^$' backup all.dump -stale
for verb in status 'put never x' 'watch w/'; do
    # shellcheck disable=SC2086 # a list of words
    gives 3 "$(at 9)" -servers "$(at 9)" -timeout 1 $verb
done
start "$first"
start "$second"
eventually "the cluster is back" 20 is_whole
gives 1 'no such key' get never
gives 0 '^$' del w/0
eventually "the watch has waited for it" 20 grep -q 'del w/0' changes
put_backup 1 all.dump
is_listed_again() {
    [ "$(tail -n 6 changes | cut -d ' ' -f 1,2 | xargs)" = "gone - put w/0 put w/1 put w/2 put w/3 put w/4" ]
}
eventually "and begins again after a restore" 20 is_listed_again
n=$(followers | head -n 1)
kill9 "$n"
eventually "status says since when a member is missing" 10 says "kv$n +- .*no answer for [0-9]+ s" status
gives 0 '^$' members lead "kv$(followers)" -yes
eventually "also under the next leader" 10 says "kv$n +- .*no answer for at least [0-9]+ s" status
finish
