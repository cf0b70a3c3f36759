#!/usr/bin/env bash
# GET /activity and raftctl top on three members with users. top.py has the clients.
. "$(dirname "$0")/../lib.sh"
begin 37
real_clock
use_memory
. "$top/tests/e2e/ctl/lib.sh"

for name in admin web; do ctl token $name -out $name.token; done |
    sed 's|^admin -|admin admin|; s|^web -|web write|' >users
(umask 077 && openssl rand -hex 32 >secret)
export RAFTCTL_TOKEN_FILE=admin.token
start_named -users users -secret secret -slow-request 1ms
[ $not_oks = 0 ] || finish

run_case() {
    check "${1//_/ }" env PYTHONDONTWRITEBYTECODE=1 python3 "$top/tests/e2e/ctl/top.py" "$1" "$raftctl" "$patience" \
        "$(port 1)" "$(port 2)" "$(port 3)"
}

run_case forwarded_calls_count_once_for_their_client
run_case watches_of_both_apis_show_their_lag
run_case locks_have_holder_and_time_left
run_case the_soonest_of_many_leases_are_listed
run_case slow_requests_are_listed
run_case the_screen_refreshes_and_keeps_keys_text

# ---- options and permissions ----

eventually "the tables name all members" 10 says 'MEMBER.*kv1.*CLIENT.*127\.0\.0\.1.*USER.*admin.*LOCK.*LEASE' top -once
eventually "-limit shortens them" 10 says 'LEASED KEY \(2 of [0-9]+\)' top -limit 2 -sort Bytes
gives 0 '^\{"member":"kv.","window_ms":[0-9]+,"total":' top -json
gives 64 'takes requests, bytes or time' top -sort size
gives 2 'web' top -token-file web.token
answers GET 1 /activity 401
answers GET 1 '/activity?sort=time' 400 -u "admin:$(<admin.token)"
greps_nothing "looking fills no log" 'request of an administrator.*/activity' node.?.log

# ---- members that do not reply ----

export RAFTCTL_SERVERS
RAFTCTL_SERVERS=$(at 1)
kill -STOP "${pids[3]}"
eventually "a member that hangs is named" 20 says 'kv3[^:]* (did not respond in time|is down)' top
kill9 3
eventually "a dead one is, and the leases are known" 20 says 'kv3 is down or cannot be reached.*LEASED KEY' top
kill9 2
eventually "the last member still shows its own clients" 20 says 'kv2[^:]* is down.*127\.0\.0\.1.*The leases are unavailable' top
start 2 -name kv2 -users users -secret secret
eventually "a member that is back replies again" 20 says '"name":"kv2","leader":[a-z]+,"state":"ok".*"leases_known":true' top -json

finish
