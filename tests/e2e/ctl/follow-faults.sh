#!/usr/bin/env bash
# run -restart and export -follow, as a restricted user, through faults of the cluster.
# shellcheck disable=SC2016,SC2119 # the commands expand their variables; no options are needed
. "$(dirname "$0")/../lib.sh"
begin 36
use_memory
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
start_named
ctl put base/name web
ctl put app/version 1
ctl backup first.dump
ctl user add ops admin -out ops.token
ctl user add web read:app/ read:base/ -out web.token
export RAFTCTL_TOKEN_FILE=ops.token
gives 0 '' auth enable -yes -force
gives 2 'secret/' run -token-file web.token -prefix app/ -prefix secret/ -restart -- true

as_web=(-token-file web.token -timeout "$((slow / 2))")
in_background starts run "${as_web[@]}" -prefix base/ -prefix app/ -restart -- sh -c 'echo $VERSION; exec sleep 600'
runner=$job
in_background out export "${as_web[@]}" -prefix app/ files -follow -prune -- sh -c 'awk 1 files/version >>reloads'

versions=()
delivered() { # VERSION WHEN
    versions+=("$1")
    eventually "one start $2" 15 holds starts "${versions[*]}"
    eventually "one command $2" 15 holds reloads "${versions[*]}"
}
put_version() {
    eventually "version $1 is written" 10 ctl put app/version "$1"
}
restart() {
    start "$1" -name "kv$1" -cluster "$RAFTCTL_SERVERS"
}
is_failing() {
    [[ $(tail -n 1 starts.log) == *'last good'* && $(tail -n 1 out.log) == *'last good'* ]]
}
delivered 1 "at first"
put_version 2
delivered 2 "after a write"

kill -STOP "${pids[1]}"
RAFTCTL_SERVERS=$(at 2),$(at 3) put_version 3
delivered 3 "while the watched member hangs"
kill -CONT "${pids[1]}"
eventually "the member is back" 20 is_whole

eventually "the leader is known" 10 ctl members lead kv1 -yes
kill9 1
put_version 4
delivered 4 "after an election"

for n in "${!pids[@]}"; do kill9 "$n"; done
eventually "an outage is reported" 10 is_failing
before=$(cat starts.log out.log)
sleep $slow # for a retry
equals "only once" "$before" "$(cat starts.log out.log)"
for n in 1 2 3; do restart $n; done
put_version 5
delivered 5 "after the outage"

eventually "all members are back" 20 is_whole
gives 0 '' restore first.dump -yes
delivered 1 "after a restore"

ctl user rotate web -out new.token
gives 0 '' user rotate web -finish -force
put_version 6
eventually "a revoked token is reported" 10 is_failing
ctl put other 1
gives 0 '' compact "$(ctl ls other -json | grep -oP '"etag":\K[0-9]+')" -yes
gives 0 '' user limit web -requests 1 -watches 1
mv new.token web.token
delivered 6 "with a new token and rate limits, after compaction"

for n in 1 2 3; do kill9 $n; done
rm -r node.{1,2,3}
for n in 1 2 3; do restart $n; done
unset RAFTCTL_TOKEN_FILE
put_version 7
ctl put base/name web
delivered 7 "in a re-created cluster with lower revisions"

kill -STOP "${pids[@]}"
kill -TERM "$runner" "$job"
ends "run stops while no member responds" 143 "$runner"
ends "so does export" 143
kill -CONT "${pids[@]}"
cat starts.log
finish
