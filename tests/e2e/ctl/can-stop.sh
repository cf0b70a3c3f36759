#!/usr/bin/env bash
# raftctl members can-stop, with members that are started as raftd and as etcd. For broken links,
# and for members of the last release, see operations/rolling.sh.
. "$(dirname "$0")/../lib.sh"
begin 0
use_memory
. "$top/tests/e2e/ctl/lib.sh"

# refuses EXTENDED-REGEX NAME [ARGUMENT...]: the obstacle lasts until -timeout.
refuses() {
    gives 3 "$2 cannot stop: .*$1" members can-stop "${@:2}" -timeout 1s
}

store_revision() {
    curl -s "$(at 1)/v3/kv/range" -d '{"key":"AA=="}' | grep -o '"revision":"[0-9]*"'
}

join() { # N [OPTION...]
    start "$1" -name "kv$1" -join "$(at 1)" "${@:2}"
    eventually "kv$1 is ready" 20 ready "$1"
}

# ---- one and two voters ----

start 1 -name kv1
eventually "kv1 is ready" 10 ready 1
gives 1 'kv1 cannot stop: it is the only voter; .*-with-pause' members can-stop kv1
gives 0 '^\{"can_stop":true,"pauses":true,"message":"it is the only voter, so' members can-stop kv1 -with-pause -json
! may_mount || small_disk "$dir/node.2" 64
join 2
gives 1 '^\{"can_stop":false,"pauses":false,"message":"a majority needs both voters' members can-stop kv2 -json
gives 0 'kv2 can stop: .* pauses until it is back' members can-stop kv2 -with-pause

# ---- three voters and a learner ----

if [ -z "$sanitized" ]; then
    need_shim tests/e2e/tools/iofault.so
    : >"$dir/rules"
fi
LD_PRELOAD=${shim:-} IOF_PATH=$dir/node.3 IOF_RULES=$dir/rules join 3
join 4 -learner
for word in kv1 kv2 "$(at 3)" "$(number_of 3 id)"; do
    gives 0 "^$word can stop: a majority of the 3 voters serves without it$" members can-stop "$word"
done
gives 0 'kv4 can stop: it is a learner' members can-stop kv4
gives 2 'no member has the name, id or address kv9' members can-stop kv9
gives 2 '4 members have the address localhost' members can-stop localhost

gives 0 '' members lead kv1 -yes
revision=$(store_revision)
matches "the store has a revision" '[0-9]' "$revision"
gives 0 'kv2 can stop' members can-stop kv2
equals "can-stop makes no revision" "$revision" "$(store_revision)"

# An idle member does not notice that its disk hangs, and responds to everything.
if [ -z "$sanitized" ]; then
    echo 'any:*:delay600000' >"$dir/rules"
    refuses 'kv3 .*(disk|stalled)' kv2
    gives 2 'no majority of the voters could store an entry' members remove kv2 -yes
    gives 2 'no majority of the voters could store an entry' members demote kv1 -yes
    gives 2 'transfer timed out' members lead kv3 -yes
    gives 0 'kv3 can stop' members can-stop kv3
    : >"$dir/rules"
    gives 0 'kv2 can stop' members can-stop kv2
else
    skip_part "a disk that hangs, which needs a preloaded library"
fi

# The leader still counts a member that was killed a moment ago.
kill9 3
refuses "kv3 at $(at 3): no answer" kv2
refuses 'kv3 at' kv1 -with-pause
gives 0 'kv4 can stop' members can-stop kv4
eventually "a member that is down can stop" 10 says 'kv3 can stop: it is already down' members can-stop kv3
in_background waiting members can-stop kv1
start 3 -name kv3
ends "can-stop waits until the member is back" 0
check "which is then ready" ready 3

kill -STOP "${pids[3]}"
refuses 'kv3 at .*no answer' kv1
kill -CONT "${pids[3]}"

if may_mount; then
    fill_disk 2
    eventually "kv2 notices its full disk" 20 reports_condition 2 no_space
    refuses 'kv2 .*space' kv3
    gives 0 'kv2 can stop' members can-stop kv2
    free_disk 2
    gives 0 'kv3 can stop' members can-stop kv3
else
    skip_part "a full disk, which needs root and namespaces"
fi

kill9 2
kill9 3
refuses '(no leader responds|no answer)' kv3
refuses '(no leader responds|no answer)' kv4
kill9 1
kill9 4

# ---- five members that are started as etcd, one with a name that raftd shortens ----

ln -s "$(realpath "$raftd")" etcd
names=([5]="$(printf 'long-%.0s' {1..20})name" [6]=e6 [7]=e7 [8]=e8 [9]=e9)
initial=$(for n in "${!names[@]}"; do echo "${names[n]}=http://127.0.0.1:$(peer_port "$n")"; done | paste -sd ,)
for n in "${!names[@]}"; do
    clients=http://127.0.0.1:$(port "$n") peers=http://127.0.0.1:$(peer_port "$n")
    ./etcd --name "${names[n]}" --data-dir "node.$n" --initial-cluster "$initial" \
        --listen-client-urls "$clients" --advertise-client-urls "$clients" \
        --listen-peer-urls "$peers" --initial-advertise-peer-urls "$peers" >"node.$n.log" 2>&1 </dev/null &
    pids[$n]=$!
done
for n in "${!names[@]}"; do eventually "member $n is ready" 20 ready "$n"; done
RAFTCTL_SERVERS=127.0.0.1:$(port 5)
gives 0 'a majority of the 5 voters' members can-stop "${names[5]}"
kill9 9
gives 0 'a majority of the 5 voters' members can-stop e6
kill9 8
eventually "a third of five members cannot stop" 10 says 'e6 cannot stop: .*e[89] at.*e[89] at' members can-stop e6 -timeout 1s
finish
