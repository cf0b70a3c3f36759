#!/usr/bin/env bash
# GET /events names the real causes of elections, and GET /samples keeps the counters.
. "$(dirname "$0")/../lib.sh"
begin 5
use_memory
cd "$dir" || exit 1
umask 077

# events N [CURL-OPTION...]: prints "TYPE MEMBER CAUSE-OR-CODE;" for each event, on one line.
events() {
    http GET "$1" /events "${@:2}"
    /usr/bin/python3 -c 'import json, sys
for e in json.load(sys.stdin)["events"]:
    print(e["type"], e["member"], e.get("cause", e.get("code", "-")), end=";")' <<<"$body"
}

has_event() { # N REGEX [CURL-OPTION...]
    [[ $(events "$1" "${@:3}") =~ $2 ]]
}

reports() { # N REGEX [CURL-OPTION...]
    eventually "n$1 reports $2" 5 has_event "$@"
}

either_has() { # N N REGEX
    has_event "$1" "$3" || has_event "$2" "$3"
}

run() { # N [OPTION...]
    start "$@" -name "n$1"
    eventually "n$1 is ready" 10 ready "$1"
}

lead() { # N
    http POST "$1" /cluster/leader -L -d "n$1"
    [ "$status" = 200 ]
}

# Member 5 is a separate cluster, and is left idle until the end.
openssl rand -hex 32 >secret
for user in 'root admin' 'web read:app/'; do
    echo "$user sha256:$(printf %s "token-of-${user%% *}" | sha256sum | cut -c 1-64)"
done >users
root=(-H 'Authorization: Bearer token-of-root') web=(-H 'Authorization: Bearer token-of-web')
run 5 -users users -secret secret
http PUT 5 /db/app/k -d v "${root[@]}"
answers PUT 5 /db/app/k 403 -d v "${web[@]}"
http GET 5 /db/app/k "${web[@]}"
http GET 5 /db/app/k "${web[@]}"

# ---- elections ----

run 1
run 2 -join "localhost:$(port 1)"
run 3 -join "localhost:$(port 1)"
reports 1 '^started n1 -;elected n1 start;.*member_joined n2 -;.*member_promoted n2 caught_up;'
reports 3 'member_joined n3 -;.*member_promoted n3 caught_up;'
lacks "a new member does not report earlier changes" 'member_[a-z]* n[12]' events 3

eventually "n2 leads" 10 lead 2
reports 1 'transfer_started n2 requested;.*leader_found n2'
reports 2 'elected n2 transfer'
answers PUT 1 /db/k 307 -d v
http GET 1 /samples
matches "a redirect is not a write" '"writes":0,"write_us":0,[^}]*\}\]' "$body"

kill -STOP "${pids[2]}"
eventually "a paused leader is silent" 10 either_has 1 3 'leader_lost n2 leader_silent;.*elected n. leader_silent'
kill -CONT "${pids[2]}"
reports 2 'stepped_down n2 .*leader_found'

eventually "n2 leads again" 10 lead 2
kill_own "${pids[2]}"
wait "${pids[2]}" 2>/dev/null
eventually "a killed leader closes its connections" 10 either_has 1 3 'elected n. connection_closed'
eventually "n1 leads" 10 lead 1
kill -STOP "${pids[3]}"
reports 1 'stepped_down n1 no_quorum'
kill -CONT "${pids[3]}"

run 2
reports 2 '^started n2 -;'
lacks "a restart does not repeat membership changes" 'member_[a-z]* n' events 2

# ---- outages ----

eventually "n1 leads after the restart" 10 lead 1
kill_own "${pids[3]}"
wait "${pids[3]}" 2>/dev/null
reports 1 'follower_lost n3 -;$'
run 3
reports 1 'follower_lost n3 -;.*follower_regained n3 -;$'

# ---- membership ----

eventually "n3 leads" 10 lead 3
answers PUT 3 /cluster/members/n3 204 -L -d '{"role":"learner"}'
reports 3 'transfer_started n. leaving;.*member_demoted n3 requested'
answers DELETE 1 /cluster/members/n3 204 -L
reports 2 'member_removed n3 requested'

# ---- samples, conditions and permissions ----

answers GET 5 /events 401
answers GET 5 /samples 401
answers GET 5 '/events?since=1' 400 "${web[@]}"

has_stored_sample() {
    http GET 5 /samples "${web[@]}"
    [[ $body =~ \"reads\":2,\"writes\":1,\"write_us\":[1-9][^}]*\"lag\":0\}, ]]
}
eventually "a stored sample counts the permitted requests" 15 has_stored_sample

cp users users.good
echo 'mallory nonsense' >>users
kill -HUP "${pids[5]}"
reports 5 'condition_raised n5 users_file_refused' "${web[@]}"
http GET 5 /events "${web[@]}"
matches "a user gets the public message" 'an administrator can see the cause' "$body"
http GET 5 /events "${root[@]}"
matches "an administrator gets the cause" 'line 3|users:3' "$body"
mv users.good users
kill -HUP "${pids[5]}"
reports 5 'condition_cleared n5 users_file_refused' "${web[@]}"
finish
