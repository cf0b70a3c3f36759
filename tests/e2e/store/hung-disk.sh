#!/usr/bin/env bash
# A disk whose writes and syncs hang (CATALOGUE B5, hashicorp/raft#503): a leader with such a disk
# steps down, a follower with one disturbs nobody, and both continue when the disk does.
# tests/raft/test_election.c checks after how many election timeouts it steps down.
. "$(dirname "$0")/../lib.sh"
begin 19
need_shim tests/e2e/tools/iofault.so

start_shimmed() {
    local n=$1
    shift
    : >>"$dir/rules.$n"
    LD_PRELOAD=$shim IOF_PATH=$dir/node.$n IOF_RULES=$dir/rules.$n start "$n" "$@"
}
hang() {
    echo 'any:*:delay600000' >"$dir/rules.$1"
}
unhang() {
    : >"$dir/rules.$1"
}
follows() {
    look "$1" /status && [[ $body =~ \"role\":\ *\"follower\" ]]
}
status_omits_a_stalled_member() {
    [[ $("$build/raftctl" -servers "localhost:$(port 1)" status) == *"can lose 0 more members; "*" is stalled"* ]]
}
all_agree() {
    local n first
    first=$(curl -s "localhost:$(port 1)/db/?stale" | md5sum)
    for n in 2 3; do
        [ "$(curl -s "localhost:$(port "$n")/db/?stale" | md5sum)" = "$first" ] || return 1
    done
}

start_shimmed 1
eventually "member 1 is ready" 10 ready 1
for n in 2 3; do
    start_shimmed $n -join "localhost:$(port 1)"
    eventually "member $n is ready" 10 ready $n
done
eventually "all have a vote" 10 has_voters "$(port 1)" 3
start_writer a 1 2 3
eventually "writes are acknowledged" 10 more_acked_than 20

# The leader's disk hangs.
for round in 1 2 3; do
    old=$(leader)
    hang "$old"
    eventually "round $round: another leads" 20 has_stepped_down "$old"
    for i in $(seq 20); do
        write_until "round-$round-$i" "$i" "$(leader)" || not_ok "write $i while the disk of member $old hangs"
    done
    ok "writes go on through the new leader"
    answers GET "$old" /livez 200
    term=$(term_of "$(leader)")
    unhang "$old"
    eventually "its disk is back: it follows" 10 follows "$old"
    sleep 1
    equals "and causes no election" "$term" "$(term_of "$(leader)")"
done

# A follower's disk hangs.
slow_one=$(followers | head -n 1)
term=$(term_of "$(leader)")
hang "$slow_one"
sleep 6 # more than five election timeouts, in which it might do harm
eventually "with a follower's disk hung writes go on" 10 more_acked_than $(($(acked) + 50))
equals "and the leader stays" "$term" "$(term_of "$(leader)")"
eventually "status does not count that follower" 10 status_omits_a_stalled_member
unhang "$slow_one"

# All disks hang: nothing is acknowledged, nothing is lost.
eventually "the follower catches up" 20 test_value "$slow_one" round-3-20 20
for n in 1 2 3; do hang $n; done
http PUT "$(leader || echo 1)" /db/hung -L -d yes
matches "with all disks hung a write is not acknowledged" '^50[34]$' "$status"
answers GET 1 "/db/?stale" 200
for n in 1 2 3; do unhang $n; done
check "all resumes by itself" write_until resumed yes 1 2 3
stop_writers
eventually "all have the same" 20 all_agree
every_acked_is_found_everywhere
finish
