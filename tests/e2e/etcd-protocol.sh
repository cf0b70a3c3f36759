#!/usr/bin/env bash
# etcd's API in a healthy cluster, through gRPC and the gateway. The cases are in tests/etcd.
. "$(dirname "$0")/../etcd/lib.sh"
need_modules grpc
begin 10
start_cluster 3

run_cases calls.py
run_cases watches.py
run_cases transports.py
[ -n "$short" ] || run_cases limits.py
finish
