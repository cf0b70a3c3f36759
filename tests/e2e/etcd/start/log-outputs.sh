#!/usr/bin/env bash
# etcd's --log-outputs and --log-format: lists, rotation, and files that cannot be written.
. "$(dirname "$0")/../lib.sh"
begin 8
use_memory
cd "$dir" || abort "the test has a directory"

launch() { # FLAG...
    "$raftd" etcd "$@" >stdout 2>stderr </dev/null &
    pids[1]=$!
}
urls=(--listen-client-urls "http://localhost:$(port 1)" --listen-peer-urls "http://localhost:$(peer_port 1)")
ready_line='ready to serve client requests'

has() { grep -qs "$2" "$1"; } # FILE PATTERN
# logs_to FILE: SIGHUP makes the member log a line.
logs_to() {
    kill -HUP "${pids[1]}"
    pause 0.1
    has "$1" SIGHUP
}
reports() { # 0|1
    http GET 1 /metrics
    grep -q "^raftd_condition{code=\"log_file_unwritable\".* $1\$" <<<"$body"
}

echo earlier >file
launch "${urls[@]}" --log-outputs file
eventually "the log goes to a file" 20 has file "$ready_line"
equals "it is appended, and goes nowhere else" earlier "$(head -1 file; cat stdout stderr)"
mv file file.1
eventually "a renamed file is replaced" 10 logs_to file
mv file file.2 && touch file
eventually "also if logrotate has created the new file" 10 logs_to file
: >file
eventually "the log continues after copytruncate" 10 logs_to file
greps_nothing "without a hole" -P '\x00' file
check "there is no condition" reports 0
ln -sf /dev/full file
eventually "on a full disk the log goes to stderr" 10 logs_to stderr
eventually "and a condition is reported" 10 reports 1
http GET 1 /status
matches "it names the file and the error" 'file: No space left on device' "$body"
answers PUT 1 /db/key 201 -d value
rm file
eventually "the file is used again when there is space" 10 logs_to file
eventually "and the condition clears" 10 reports 0
stop 1

launch "${urls[@]}" --log-outputs missing/file
eventually "a member starts although its file cannot be created" 20 has stderr "$ready_line"
eventually "it reports that" 10 reports 1
mkdir missing
eventually "and uses the file as soon as it can" 10 logs_to missing/file
"$raftd" etcd "${urls[@]}" --log-outputs second 2>second.stderr
check "the reason for a failed start is in the file" has second 'stopped: error='
check "and on stderr" has second.stderr '^raftd: '
stop 1

add_user reader read:a
RAFTD_USERS=users launch "${urls[@]}" --log-outputs private/file
hides_path() { curl -s -H "Authorization: Bearer $(token reader)" "localhost:$(port 1)/status" | grep -q 'a log file cannot be'; }
eventually "only administrators see the file's name" 5 hides_path
stop 1

printf 'cut short' >partial
RAFTD_IGNORE_BACKUP_AUTH=1 launch "${urls[@]}" --log-outputs partial
eventually "a file with a partial line is continued" 20 has partial "$ready_line"
equals "on a new line" 'cut short' "$(head -1 partial)"
stop 1

if [ -z "$sanitized" ]; then # a sanitizer's runtime must be the first library
    echo 'write:*:delay600000' >rules
    LD_PRELOAD=$build/tests/e2e/tools/iofault.so IOF_PATH=$dir/hung IOF_RULES=$dir/rules \
        launch "${urls[@]}" --log-outputs hung
    eventually "a file that hangs is a condition" 5 reports 1
    answers PUT 1 /db/meanwhile 201 -d value
    stop 1
    equals "the member stops although the file hangs" 0 "$exit_status"
fi

launch "${urls[@]}" --log-outputs default
eventually "default is stderr" 20 has stderr "$ready_line"
stop 1

cat >etcd.yml <<END
listen-client-urls: http://localhost:$(port 1)
listen-peer-urls: http://localhost:$(peer_port 1)
log-format: json
log-outputs: [stdout, one, stderr, two]
END
launch --config-file etcd.yml
eventually "a list is accepted, and JSON has msg" 20 has two "\"msg\":\"$ready_line\""
stop 1
for output in stdout stderr one; do check "$output has the same lines" cmp two $output; done
check "each line has etcd's fields and raftd's" $python -c '
import json
for line in map(json.loads, open("two")):
    assert line["ts"] == line["time"] and line["msg"].startswith(line["event"]) and line["level"], line'
finish
