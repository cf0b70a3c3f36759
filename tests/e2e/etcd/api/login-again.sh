#!/usr/bin/env bash
# The Go client keeps its watch, its lock and its place in an election when its token becomes
# invalid, as long as its password is valid (raftd-etcd(7), Tokens).
. "$(dirname "$0")/../lib.sh"
need_programs etcdctl
begin 12
use_memory
cd "$dir" || exit 1

as_root() {
    timeout "$patience" etcdctl --user root:pw "$@" 2>>ctl.err
}

start_client() { # NAME ARGUMENT...
    etcdctl --user app:pw "${@:2}" >"$1" 2>"node.$1.log" </dev/null &
    helpers+=($!)
}

has_keys() { # PREFIX COUNT
    [ "$(as_root get --prefix --keys-only "$1" | grep -c .)" = "$2" ]
}

has_exited() {
    ! kill -0 "$1" 2>/dev/null
}

set_password() {
    as_root user passwd app --interactive=false <<<"$1" >/dev/null
}

put_and_see() {
    as_root put a/key "$1" >/dev/null
    eventually "the watch has the event $1" 20 grep -qx "$1" watcher
}

start 1
eventually "the member is ready" 10 ready 1
export ETCDCTL_ENDPOINTS
ETCDCTL_ENDPOINTS=localhost:$(port 1)
for command in "user add root:pw" "user add app:pw" "role add app" "user grant-role app app" \
    "role grant-permission app --prefix readwrite a/" "auth enable"; do
    # shellcheck disable=SC2086 # a list of words
    as_root $command >/dev/null
done

start_client watcher watch --rev 1 a/key
watcher=$!
start_client holder lock --ttl 600 a/lock
holder=$!
start_client leader elect a/election first
leader=$!
eventually "a client holds the lock" 20 test -s holder
start_client observer elect --listen a/election
eventually "a client leads" 20 grep -qx first observer
start_client waiter lock --ttl 600 a/lock
start_client candidate elect a/election second
eventually "a client waits for the lock" 20 has_keys a/lock/ 2
eventually "a client waits to lead" 20 has_keys a/election/ 2
put_and_see at-first

set_password pw
put_and_see after-passwd
as_root auth disable >/dev/null
put_and_see after-disable
as_root auth enable >/dev/null
put_and_see after-enable

prints_nothing "the waiters still wait" cat waiter candidate
kill -TERM "$holder" "$leader"
eventually "the waiter gets the lock" 20 test -s waiter
eventually "the candidate wins" 20 grep -qx second candidate
eventually "the observer sees that" 20 grep -qx second observer

set_password another
as_root put a/key revoked >/dev/null
eventually "a client with a wrong password gives up" 20 has_exited "$watcher"
equals "it has had each event once, and none since" "at-first after-passwd after-disable after-enable" \
    "$(grep -vx -e PUT -e a/key watcher | xargs)"
finish
