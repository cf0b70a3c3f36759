#!/usr/bin/env bash
# The rate limits of each user, in both APIs, as raftctl user limit sets them for users of the file.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
begin 12
use_memory

add_user admin admin
for name in {reader,writer,watcher,holder}-{Grpc,Gateway,plain} bulk lister renewer streamer; do
    add_user "$name" write
done
add_user deleter write:own/
form_cluster http -users "$dir/users"
token admin >"$dir/admin.token"
ADMIN_TOKEN_FILE=$dir/admin.token RAFTCTL=$(dirname "$raftd")/raftctl run_cases rate_limits.py
check "a refusal is logged with its user" grep -q 'request limited: call=.* user=reader-' "$dir"/node.*.log
finish
