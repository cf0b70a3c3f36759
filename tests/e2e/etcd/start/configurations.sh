#!/usr/bin/env bash
# Command lines and configuration files run on a real etcd and on raftd: whether they start, and who
# gets keys, metrics and health on each URL. Arguments select rows of configurations_table.py.
# TAKEOVER_ETCD=PROGRAM tests another release of etcd.
. "$(dirname "$0")/../lib.sh"
need_programs etcd ip
if [ "${1:-}" != inside ]; then
    unshare -rn true 2>/dev/null || skip "this machine allows no network namespaces"
    exec unshare -rn "$BASH" "$0" inside "$@"
fi
shift
begin 18
use_memory
unset RAFTD_ELECTION_TIMEOUT
printf '%s\n' 'link set lo up' 'address add 192.0.2.1/32 dev lo' | ip -batch -

PROGRAM=$raftd MANUAL=$top/man/raftd-etcd.7 run_cases configurations.py "$@"
finish
