#!/usr/bin/env bash
# A real etcd and three members get the same random calls of Auth, KV, Watch and Lease from several
# users, and must give the same answers. SEED=N chooses other calls, ROUNDS=N more of them.
. "$(dirname "$0")/../lib.sh"
need_programs etcd
need_modules grpc
begin 14
use_memory
start_cluster 3
start_etcd --bcrypt-cost 4
ETCD_PORT=$(port 9) ROUNDS=${ROUNDS:-40} run_cases compare_auth.py
finish
