#!/usr/bin/env bash
# etcd's API with -users.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 12
use_memory

add_user admin admin
add_user web read:config/,write:own/
add_user reader read
add_user monitor -
form_cluster http -users "$dir/users" -trace # no refusal is left out of the log
run_cases permissions.py
check "refusals are logged with the user" grep -q 'request refused: user=web .*KV/Txn' "$dir"/node.*.log
for method in LeaseRevoke LeaseKeepAlive LeaseTimeToLive; do
    check "that of $method with the client's address" \
        grep -q "request refused: user=monitor address=[^-].*/$method" "$dir"/node.*.log
done
greps_nothing "no token is logged" -l "$(token web)" "$dir"/node.*.log
finish
