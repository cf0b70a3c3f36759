#!/usr/bin/env bash
# Debian's libraries for etcd in Python, and their example in raftd-etcd(7).
. "$(dirname "$0")/../lib.sh"
need_modules etcd3 etcd3gw
begin 16
start_cluster 3

run_cases libraries.py
equals "the example of the manual" "[b'red']" "$(example Python | timeout "$patience" $python -)"
finish
