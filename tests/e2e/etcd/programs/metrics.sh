#!/usr/bin/env bash
# The metrics with etcd's names count what they say, and have the form of those of a real etcd.
. "$(dirname "$0")/../lib.sh"
need_programs etcd
need_modules grpc
begin 15
use_memory

start_etcd --metrics extensive
ETCD_PORT=$(port 9)
export ETCD_PORT
form_cluster http
run_cases metrics.py
http GET 1 /metrics
check "the text is well formed" metrics_are_well_formed "$dir/body"
finish
