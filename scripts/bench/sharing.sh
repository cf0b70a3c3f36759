#!/usr/bin/env bash
# Measures one user's latency on three members: alone, and while three other users take the
# workers, the connections and their storage. All clients use the leader, and no user has a rate
# limit. Each round measures both sides in turn; the table has the p99 of all rounds' calls.
# tests/bench/README has the results.
#
#   scripts/bench/sharing.sh [-rounds N] [-seconds N]        by default 5 rounds of 5 seconds
set -eu
. "$(dirname "$0")/lib.sh"
. "$top/scripts/bench/users-cluster.sh"

rounds=5 seconds=5
take_options "$@"

warm_up_s=4 # until the workers and the connections are taken
roles=(lister leaker filler)
declare -A tokens=()

client() { # ROLE SECONDS
    TOKEN=${tokens[$1]} /usr/bin/python3 "$top/tests/bench/sharing.py" "$1" "$port" "$2"
}

run_round() {
    local role
    client modest "$seconds" >>"$scratch/alone"
    for role in "${roles[@]}"; do # real clients would not take the members' processors
        (chrt --idle -p 0 $BASHPID && client "$role" $((warm_up_s + seconds + 1)) >>"$scratch/$role") &
    done
    sleep $warm_up_s
    client modest "$seconds" >>"$scratch/beside"
    wait
}

summary() { # CALL FILE: the calls, the failed ones, and the p99
    grep "^$1 " "$2" | sort -g -k 2 | awk '{ ms[NR] = $2; failed += $3 } END { print NR, failed, ms[int(0.99 * NR + 0.5)] }'
}

prepare_build
# The members inherit a low limit, so that the leaker reaches it within seconds.
printf '#!/bin/sh\nulimit -n 1024 && exec "%s" "$@"\n' "$raftd" >"$scratch/raftd"
chmod +x "$scratch/raftd"
raftd=$scratch/raftd
start_with_administrator -max-prefix-size filler/=1M
for role in "${roles[@]}" modest; do
    tokens[$role]=$(raftctl user add "$role" "write:$role/" 2>/dev/null)
done
head -c $((20000 * 750)) /dev/urandom | base64 -w 1000 |
    awk '{ printf "{\"key\":\"lister/%d\",\"value\":\"%s\"}\n", NR, $0 }' | quietly "raftctl import" raftctl import -
quietly "raftctl auth enable" raftctl auth enable -yes
for ((round = 1; round <= rounds; round++)); do run_round; done

say "$("$raftd" -version | head -n 1); $rounds x $seconds s each; $(nproc) processors"
say "                  calls           failed                 p99 ms"
say "          alone  beside    alone  beside    alone  beside  ratio"
for call in read write listing lock connect; do
    echo "$call $(summary $call "$scratch/alone") $(summary $call "$scratch/beside")" |
        awk '{ printf "%-8s %6d  %6d   %6d  %6d   %6.2f  %6.2f  %5.2f\n", $1, $2, $5, $3, $6, $4, $7, $7 / $4 }'
done
for role in "${roles[@]}"; do
    say "refused requests of the $role: $(awk '{ sum += $1 } END { print sum }' "$scratch/$role")"
done
report_steal
