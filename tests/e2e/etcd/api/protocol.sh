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
finish
