#!/usr/bin/env bash
# -users in a cluster: joining by the secret, redirections, transactions and bulk writes, and what a
# reload does to waits, watches and users_agree. tests/auth/test_users.c has the other routes.
. "$(dirname "$0")/../lib.sh"
. "$(dirname "$0")/../profiles/lib.sh"
begin 21
use_memory

line() { # NAME PERMISSIONS: the token is the name
    echo "$1 $2 sha256:$(printf %s "$1" | sha256sum | cut -c -64)"
}
shows() { # N PATH COUNT PATTERN
    http GET "$1" "$2" -u :root
    [ "$(grep -oE "$4" <<<"$body" | wc -l)" -eq "$3" ]
}
start_member() { # N OPTION...: no machine is so busy that its leader is silent for so long
    cp "$dir/users" "$dir/users.$1"
    start "$@" -name "n$1" -users "$dir/users.$1" -election-timeout $((500 * slow))
}
reload() {
    cp "$dir/users" "$dir/users.$1"
    kill -HUP "${pids[$1]}"
}
follow() { # FILE USER PATH: a request in the background; the file ends with its status
    curl -sN -m $((100 * slow)) -u ":$2" -H 'If-None-Match: "0"' -w 'status %{http_code} %{exitcode}\n' \
        "localhost:$(port 1)$3" >"$dir/$1" &
    helpers+=($!)
}
(umask 077 && echo the-secret-of-the-cluster >"$dir/secret" && echo that-of-another-cluster >"$dir/other")
{ line root admin && line web read:config/,write:session/ && line old read; } >"$dir/users"
line web raed:config/ >"$dir/bad"

# ---- the start ----

check_options() {
    "$raftd" -check -p "$(port 1)" -peer-port "$(peer_port 1)" "$@" "$dir/node.1" 2>&1
}
checked() {
    check_options "$@"
    echo "status $?"
}
matches "-check takes a valid file" 'status 0' "$(checked -users "$dir/users")"
matches "-check names the line" 'bad:1: unknown permission raed:config/.status 1' "$(checked -users "$dir/bad")"
printf 'web read:a%%2A,read:config/* sha256:%064d\napp read:a%%2A sha256:%064d\n' 1 2 >"$dir/stars"
matches "a star gets a warning" '^[^'$'\n'']*not a wildcard: user=web .*status 0' "$(checked -users "$dir/stars")"
lacks "unless it is encoded" user=app check_options -users "$dir/stars"
warning_of() { # PERMISSIONS
    printf 'web %s sha256:%064d\n' "$1" 1 >"$dir/doubtful"
    check_options -users "$dir/doubtful" | sed -n /user=web/p
}
matches "so do quotation marks" 'quotation marks .* rights="read:.x22a/.x22" to-do=' "$(warning_of 'read:"a/"')"
matches "a semicolon" 'a comma between permissions' "$(warning_of 'read:a/;write:b/')"
matches "a missing comma" 'it seems to contain another permission' "$(warning_of read:c,read:a/write:b/)"
matches "and a variable" 'variables are not expanded' "$(warning_of "write:\$APP/")"
prints_nothing "but no ordinary prefix" warning_of read:thread:1,write:a%3Bb%22,read
matches "an open peer port needs a secret" 'needs -secret.*status [1-9]' "$(checked -users "$dir/users" -bind '*')"
matches "so does joining" 'needs -secret.*status 64' "$(checked -users "$dir/users" -join "localhost:$(port 9)")"
start 1 -users "$dir/missing"
eventually "no start without the file" 10 ended 1
equals "but status 1" 1 "$exit_status"

list=localhost:$(port 1),localhost:$(port 2)
start_member 1 -secret "$dir/secret" -cluster "$list" -admin "$(port 10)"
start_member 2 -secret "$dir/secret" -cluster "$list"
eventually "-cluster needs no token" 20 ready 2
start_member 3 -secret "$dir/secret" -join "localhost:$(peer_port 2)"
eventually "nor does -join, at the peer port of a follower" 20 ready 3
check "the log has the join" logged 1 'request of a server: .*address=127.0.0.1:.* status=201'
start_member 4 -secret "$dir/other" -join "localhost:$(port 1)"
eventually "another secret does not join" 20 ended 4
check "and is told why" logged 4 "401 .*-secret"

# ---- requests ----

answers PUT 2 /db/session/a 307 -u :web -d 1
matches "a redirection names the option of curl" location-trusted "$body"
answers PUT 1 /db/session/a 401 -d 1
matches "so does a 401" location-trusted "$body"
answers PUT 2 /db/session/a 201 --location-trusted -H 'Authorization: Bearer web' -d 1
answers PUT 1 /db/orders/7 403 -u :web -d 1
equals "a refusal names the rights" 'raftd: web may not write "orders/7", only "session/"' "$body"
eventually "and is logged" 5 logged 1 \
    'refused: user=web address=127.0.0.1:[0-9]+ status=403 reason="web may not write .*" method=PUT path=/db/orders/7'
answers GET 10 /metrics 401
answers GET 10 /metrics 200 -u :web
answers GET 10 /backup 403 -u :web
answers POST 1 /txn 200 -u :web -d $'{"key":"config/a","etag":0}\n{"key":"session/b","value":"1"}'
for beyond in '"orders/7","etag":1' '"config/a","value":"1"' '"config/a","delete":true'; do
    answers POST 1 /txn 403 -u :web -d $'{"key":"session/no","value":"1"}\n'"{\"key\":$beyond}"
done
answers POST 1 /db/ 403 -u :web -H 'Content-Type: application/x-ndjson' \
    -d "$(printf '{"key":"%s","value":"1"}\n' session/c config/no session/no)"
equals "a bulk write ends before the line" 1 "$(header Raftd-Written)"
answers DELETE 1 '/db/?prefix=session' 403 -u :web
answers GET 1 '/db/?watch' 403 -u :web
answers GET 1 '/db/?watch&since=1&prefix=config' 403 -u :web
answers GET 1 /db/ 200 -u :old
equals "no refused key has changed" $'session/a\nsession/b\nsession/c' "$body"

# ---- reloads ----

eventually "all members have the same users" 10 shows 1 /cluster 3 '"users_agree":true'
term=$(number term)
follow wait.lost web '/db/config/new?wait=10m'
follow wait.gone old '/db/config/new?wait=10m'
follow wait.kept web '/db/session/new?wait=10m'
follow watch.lost web '/db/?watch&prefix=config/'
follow watch.kept web '/db/?watch&prefix=session/'
eventually "the clients wait and watch" 10 shows 1 /metrics 2 '^raftd_(watches 2|http_clients 6)$'
cp "$dir/bad" "$dir/users.1"
kill -HUP "${pids[1]}"
eventually "an invalid file is logged" 10 logged 1 'the users stay as they were: .*users.1:1: unknown permission'
answers GET 1 /db/session/a 200 -u :old

{ line root admin && line web write:session/; } >"$dir/users"
reload 2
eventually "the leader sees that a follower differs" 10 shows 1 /cluster 1 '"users_agree":false'
eventually "and logs it" 5 logged 1 'a member has other users'
reload 1
eventually "a follower sees that the leader differs" 10 shows 3 /metrics 1 '^raftd_member_users_agree.* 0$'
eventually "a wait without its permission ends" 10 grep -q 'status 403' "$dir/wait.lost"
eventually "and one without its token" 10 grep -q 'status 401' "$dir/wait.gone"
eventually "and a watch" 10 grep -q 'status 200 0' "$dir/watch.lost"
answers PUT 1 /db/session/new 201 -u :web -d 1
eventually "the other wait goes on" 10 grep -q 'status 200' "$dir/wait.kept"
eventually "and the other watch" 10 grep -q session/new "$dir/watch.kept"
reload 3
eventually "all agree again" 10 shows 1 /cluster 3 '"users_agree":true'
equals "without an election" "$term" "$(number term)"

# ---- members ----

start_member 5 -secret "$dir/secret"
eventually "a server runs alone" 20 ready 5
http POST 1 /cluster/members -u :root -d "{\"client\":\"localhost:$(port 5)\"}"
eventually "the leader invites it by the secret" 20 shows 1 /cluster 4 '"voter":true'
check "the log names the user" logged 1 'administrator: user=root address=127.0.0.1:.* path=/cluster/members'
demoted() {
    http PUT 1 /cluster/members/n1 -u :root -d '{"role":"learner"}'
    shows 1 /cluster 3 '"voter":true'
}
eventually "the leader has its successor take its vote" 20 demoted

launch 6 "$(program raft)" -raft "localhost:$(peer_port 6)" -api "localhost:$(port 6)" -state_dir "$dir/6" -users "$dir/users"
eventually "another profile runs without a secret" 20 shows 6 /mgmt/nodes 1 '"addr"'
curls -X DELETE "localhost:$(peer_port 6)/cluster/members/1"
equals "its peer port changes no member" 401 "$status"
finish
