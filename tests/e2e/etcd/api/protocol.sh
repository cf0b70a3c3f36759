#!/usr/bin/env bash
# etcd's API in a healthy cluster, through gRPC and the gateway. The cases are beside this file.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 10
start_cluster 3

run_cases calls.py
run_cases watches.py
run_cases lists.py
run_cases range_stream.py
run_cases transports.py
[ -n "$short" ] || run_cases limits.py

for n in 1 2 3; do stop $n; done
export RAFTD_ETCD_VERSION=3.6
for n in 1 2 3; do start $n; done
for n in 1 2 3; do eventually "member $n is back, and is to report etcd 3.6" 20 ready $n; done
run_cases calls.py responses_have_the_fields_of_the_reported_version
finish
