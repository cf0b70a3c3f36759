#!/usr/bin/env bash
# Alarm responds whichever members are away. It lists another member's NOSPACE only while writes are
# refused, because "etcdctl endpoint health" fails on any alarm.
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
begin 11
use_memory

at() { etcdctl --endpoints "localhost:$(port "$1")" "${@:2}"; }

lists() { # N EXPECTED
    local alarms
    pause 0.1
    alarms=$(at "$1" alarm list) && [ "$(sort <<<"${alarms//NOSPACE /NOSPACE}")" = "$(sort <<<"$2")" ]
}

knows_full_member() { # N
    look "$1" /cluster && [[ $body == *'"full":true'* ]]
}

start_cluster 2
start 3 -join "localhost:$(port 1)" -max-db-size $((16 << 20))
eventually "member 3, with a small quota, is ready" 10 ready 3
check "a member is added that never starts" at 1 member add m4 --peer-urls "http://localhost:$(peer_port 4)"
for n in 1 2 3; do check "member $n lists no alarm" lists $n ""; done

noise $((1 << 19)) >"$dir/value"
equals "writes exceed that quota" 34 "$(put_many 1 large 1 34 "$dir/value")"
alarm="memberID:$(number_of 3 id) alarm:NOSPACE"
eventually "member 3 lists its alarm" 10 lists 3 "$alarm"
eventually "the leader knows that member 3 is full" 10 knows_full_member 1
check "writes succeed" at 2 put small v
for n in 1 2; do
    check "so member $n lists no alarm" lists $n ""
    check "and is healthy" at $n endpoint health
done
check "disarming the alarm succeeds" at 3 alarm disarm
check "the alarm lasts as long as its cause" lists 3 "$alarm"

kill -STOP "${pids[1]}" "${pids[2]}"
check "a member lists its own alarm while the others hang" lists 3 "$alarm"
kill -CONT "${pids[1]}" "${pids[2]}"
id_of_2=$(number_of 2 id)
kill9 2
eventually "the leader lists the alarm when its majority needs member 3" 20 lists 1 "$alarm"
start 2 -max-db-size $((16 << 20))
both=$(printf 'memberID:%s alarm:NOSPACE\n' "$(number_of 3 id)" "$id_of_2")
for n in 1 2 3; do eventually "member $n lists the alarms of a full majority" 20 lists $n "$both"; done
matches "which refuses writes" 'database space exceeded' "$(at 1 put small v 2>&1)"
eventually "the keys are deleted" 20 at 1 del --prefix large
for n in 1 2 3; do eventually "the alarm ends at member $n" 20 lists $n ""; done
finish
