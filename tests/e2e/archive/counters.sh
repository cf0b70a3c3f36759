#!/usr/bin/env bash
# An archive has increments as ordinary writes, and rebuilds counters with their TTLs and leases.
. "$(dirname "$0")/../lib.sh"
begin 13
. "$top/tests/e2e/backups/lib.sh"
. "$top/tests/e2e/archive/lib.sh"
RAFTCTL_SERVERS=$(at 1)

start 1
eventually "the member is ready" 10 ctl ready
start_archiver
eventually "the archive has a base" 10 has_bases 1
answers POST 1 /v3/lease/grant 200 -d '{"ID":7,"TTL":3600}'
answers POST 1 /v3/kv/put 200 -d "{\"key\":\"$(base64_of leased)\",\"value\":\"$(base64_of 0)\",\"lease\":7}"
gives 0 '^1$' increment leased
gives 0 '^1$' increment permanent
gives 0 '^1$' increment hour -ttl 1h
for key in leased permanent hour; do
    gives 0 '^-2$' increment $key -3 -ttl 2h
done
save real
eventually "the increments are archived" 20 has_archived "$revision"
check "the archive rebuilds the counters" rebuilds real -revision "$revision"
equals "its history equals that of the cluster" "$(ctl history leased -json)" \
    "$(while_paused ctl history leased -json -archive "$archive")"
end_archiver TERM
finish
