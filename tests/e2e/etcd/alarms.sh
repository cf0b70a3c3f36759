#!/usr/bin/env bash
# Alarm at any member lists the alarms of all members, and responds whichever members are away.
. "$(dirname "$0")/lib.sh"
need_programs etcdctl
begin 11
use_memory

at() { etcdctl --endpoints "localhost:$(port "$1")" "${@:2}"; }

lists() { # N EXPECTED
    local alarms
    pause 0.1
    alarms=$(at "$1" alarm list) && [ "${alarms% }" = "$2" ]
}

start_cluster 2
start 3 -join "localhost:$(port 1)" -max-db-size $((16 << 20))
eventually "member 3, with a small quota, is ready" 10 ready 3
check "a member is added that never starts" at 1 member add m4 --peer-urls "http://localhost:$(peer_port 4)"
for n in 1 2 3; do check "member $n lists no alarm" lists $n ""; done

noise $((1 << 19)) >"$dir/value"
equals "writes exceed that quota" 34 "$(put_many 1 large 1 34 "$dir/value")"
alarm="memberID:$(number_of 3 id) alarm:NOSPACE"
for n in 1 2 3; do eventually "member $n lists the alarm of member 3" 10 lists $n "$alarm"; done
check "disarming it at another member succeeds" at 2 alarm disarm
eventually "the alarm lasts as long as its cause" 10 lists 2 "$alarm"

kill -STOP "${pids[1]}" "${pids[2]}"
check "a member lists its own alarm while the others hang" lists 3 "$alarm"
kill -CONT "${pids[1]}" "${pids[2]}"
kill9 2
eventually "a member that is down hides no alarm" 20 lists 1 "$alarm"
start 2
eventually "the keys are deleted" 20 at 1 del --prefix large
for n in 1 2 3; do eventually "the alarm ends at member $n" 20 lists $n ""; done
finish
