#!/usr/bin/env bash
# raftctl user and /users: the commands of raftd-security(7) as they stand there, with the way back
# in; roles and odd names from etcd's API; users of the file; what would lock somebody out.
# shellcheck disable=SC2119 # start_named needs no options
. "$(dirname "$0")/../lib.sh"
begin 30
use_memory
. "$top/tests/e2e/ctl/lib.sh"
. "$top/tests/e2e/operations/lib.sh"
exec </dev/null
PATH=$build:$PATH
umask 077

# row NAME: that line of the list, with one blank between its words.
row() {
    ctl user list 2>/dev/null | awk -v name="$1" '$1 == name { $1 = $1; print }'
}

# post N VERB BODY [CURL-OPTION...]: as `http`, for the user of RAFTCTL_TOKEN_FILE.
post() {
    http POST "$1" "/users/$2" --location-trusted -u ":$(<"$RAFTCTL_TOKEN_FILE")" -d "$3" "${@:4}"
}

# etcd CALL BODY: of etcd's Auth service.
etcd() {
    answers POST 1 "/v3/auth/$1" 200 -H "Authorization: $(<"$RAFTCTL_TOKEN_FILE")" -d "$2"
}

# permit ROLE TYPE KEY END
permit() {
    etcd role/grant "{\"name\":\"$1\",\"perm\":{\"permType\":\"$2\",\"key\":\"$(printf %s "$3" | base64)\",
        \"range_end\":\"$(printf %b "$4" | base64)\"}}"
}

# restart_each OPTION...
restart_each() {
    local n
    for n in 1 2 3; do
        stop $n
        start $n -name kv$n "$@"
        eventually "member $n is ready again" 20 ready $n
    done
}

openssl rand -hex 32 >secret
export RAFTD_SECRET=secret
start_named

# ---- while authentication is disabled ----

type_example user-add
matches "the token is printed, and the command that enables authentication" \
    $'^[0-9a-f]{64}\nraftctl: authentication is disabled.*raftctl auth enable -token-file FILE$' "$typed"
head -n 1 <<<"$typed" >old.token
gives 2 'already exists.*user grant' user add web read -out second.token
check "a refused user leaves no file" [ ! -e second.token ]
gives 74 'old.token: File exists.*another name' user add other -out old.token
prints_nothing "and no user is added whose token cannot be saved" row other
matches "standard output has the token alone" '^[0-9a-f]{64}$' "$(ctl user add bare 2>/dev/null)"

gives 2 'no administrator.*add' auth enable -yes
gives 2 'no administrator' auth enable -yes -force
ctl user add first admin -out first.token 2>/dev/null
gives 2 'would lock you out.*-token-file' auth enable -yes
gives 2 'would lock you out' auth enable -yes -token-file old.token
gives 3 'Every client will immediately need.*give -yes' auth enable -token-file first.token
gives 0 'Every client will immediately need' auth enable -token-file first.token -dry-run
gives 0 '^$' put app/a 1

# ---- the manual's way ----

type_example checks-on 's/auth enable/& -yes/'
gives 0 '^Authentication is enabled\.$' auth status
for n in 1 2 3; do
    RAFTCTL_TOKEN_FILE='' gives 2 'provide a valid token' -servers "$(at $n)" get app/a
    gives 0 '^1$' -servers "$(at $n)" -token-file old.token get app/a
done
gives 2 'web may not write' -token-file old.token put config/a 1
gives 2 'the admin permission is required' -token-file old.token user list
gives 2 'the admin permission is required' -token-file old.token user grant web admin
gives 0 '^$' user remove first
type_example user-permissions
matches "the list has the permissions that are left" \
    $'^NAME +SOURCE +PROOF +LAST USE +LIMITS +RIGHTS\n.*\nweb +store +token +[0-9ms]+ ago +- +write:app/ write:session/$' "$typed"
gives 0 '^$' -token-file old.token put session/1 x
gives 2 'web may not read' -token-file old.token get config/a

# ---- the last use is that at any member ----

ctl user add rare read -out rare.token
equals "a user that has not come has none" 'rare store token - - read' "$(row rare)"
gives 0 '^1$' -servers "$(at 3)" -token-file rare.token get app/a -stale
for n in 1 2; do
    matches "member $n knows of it" 'rare store token [0-9ms]+ ago' "$(RAFTCTL_SERVERS=$(at $n) row rare)"
done
stop 3
gives 0 'LAST USE excludes requests to kv3' user list
start 3 -name kv3
eventually "the member is back" 20 is_whole

# ---- limits ----

gives 0 '^$' user limit rare -requests 100 -write-bytes 1M -watches 500
matches "the list has them" ' 100 requests/s, 1.0 MiB/s, 500 watches read$' "$(row rare)"
gives 0 '^$' user limit rare -requests 0 -watches 7
gives 0 '"name":"rare"[^}]*"limits":\{"requests":0,"write_bytes":1048576,"watches":7\}' user list -json
gives 2 'no such user: rear; raftctl user list' user limit rear -requests 1
gives 64 'give -requests' user limit rare
gives 64 'takes a size' user limit rare -write-bytes 1.5X
gives 64 'takes a whole number' user limit rare -requests -1
gives 0 '^$' user remove rare
prints_nothing "they go with their user" row rare
gives 0 '^$' user limit ops -requests 1 -write-bytes 1
gives 0 '^$' user limit ops -requests 0 -write-bytes 0

# ---- permissions that are wrong, or that come from elsewhere ----

gives 2 'wirte:a/ is not a valid permission' user grant web read:b/ wirte:a/
gives 2 'is not a wildcard' user grant web 'read:config/*'
gives 2 'read: is not a valid permission' user grant web read:
gives 2 'keys/ is not a valid permission.*%20' user grant web 'read:my keys/'
gives 2 'single keys and ranges can only be granted to roles' user grant web 'read:[a]'
gives 64 'but no password' user add write:app/
gives 2 'no such user' user grant wbe read
gives 2 'web does not have read:b/' user revoke web write:app/ read:b/
gives 2 'does not have read:app/x/ exactly, but has write:app/: revoke that' user revoke web read:app/x/
matches "none of them has changed anything" ' write:app/ write:session/$' "$(row web)"
gives 0 '^$' user grant web read:my%20keys/,write:app/x/
gives 0 'web keeps write:app/$' user revoke web write:app/x/

etcd role/add '{"name":"pg"}'
permit pg READWRITE /service/ /service0
permit pg READ a c
permit pg WRITE one ''
permit pg READ x '\0'
etcd user/grant '{"user":"web","role":"pg"}'
equals "the list has the permissions of a role" \
    'write:app/ read:my%20keys/ write:session/; role pg: write:/service/ read:[a,c) write-only:[one] read:[x,)' \
    "$(row web | sed 's/.* ago - //; s/^web store token - - //')"
gives 2 'might replace a value of one .*web may not.*-force=empty' put one -token-file old.token </dev/null
gives 0 '^$' put one -force=empty -token-file old.token </dev/null
gives 2 'cannot tell.*web may not.*-include-ttl' import -all -format env - -token-file old.token <<<one=1
gives 0 'Imported 1 key' import -all -format env - -include-ttl -token-file old.token <<<one=1
gives 2 'write:/service/ from the role pg.*etcdctl user revoke-role' user revoke web write:/service/
gives 0 '^$' user grant web read:b/
gives 0 'web keeps read:\[a,c\) from the role pg' user revoke web read:b/

etcd user/add '{"name":"\u001b[2J\n<b> \u202eé","password":"p"}'
odd='%1B%5B2J%0A%3Cb%3E%20%E2%80%AE%C3%A9'
equals "a name from etcd's API stays text" "$odd store password - - -" "$(row "$odd")"
gives 0 '^[0-9a-f]{64}$' user rotate "$odd"
gives 0 '^$' user remove "$odd"
gives 2 "^raftctl: no such user: $odd;" user remove $'\e[2J\n<b> \xe2\x80\xae\xc3\xa9'

# ---- with curl ----

follower=$(followers | head -n 1)
post "$follower" add '{"name":"a@b","rights":"write:a/, read"}'
matches "a follower leads curl to the leader" \
    '^200 \{"name":"a@b","checked":true,"rights":\["write:a/","read"\],"token":"[0-9a-f]{64}","tokens":1\}' "$status $body"
post 1 limit '{"name":"a%40b","write_bytes":"2K","watches":3}'
equals "a limit may be text" 'a@b store token - 2.0 KiB/s, 3 watches read write:a/' "$(row a@b)"
while IFS='|' read -r verb sent expected; do
    post 1 "$verb" "$sent"
    matches "/users/$verb with $sent" "^$expected" "$status $body"
done <<END
add|{}|400 .*"name"
add|{"name":""}|400 .*1 to 200 bytes
add|{"name":"a%00"}|400 .*1 to 200 bytes
add|{"name":"$(printf %0201d 0)"}|400 .*1 to 200 bytes
add|{"name":"c","right":"read"}|400 .*did you mean rights
add|{"name":"c","rights":[1]}|400 .*"rights"
add|{"name":"c","password":"p"}|400 .*raftctl user passwd or etcdctl user add
grant|{"name":"web"}|400 .*"rights"
limit|{"name":"web","requests":-1}|400 .*"requests"
limit|{"name":"web"}|400 .*give
rotate|{"name":"web","finish":"yes"}|400 .*"finish"
checks|{"on":"off"}|400 .*"on"
remove|{"name":"nobody"}|404 .*no such user
remove?dry-run|{"name":"web"}|400 .*dry-run
END
post 1 remove '{"name":"web"}' -H 'Origin: http://elsewhere.example'
equals "a foreign page changes no user" 403 "$status"
gives 0 '^$' put users/add 1
gives 0 '^1$' get users/add

# ---- rotation ----

type_example user-rotate '1!d'
matches "it names the next step" 'raftctl user rotate -finish web$' "$typed"
gives 0 '^1$' -token-file old.token get app/a
gives 0 '^1$' -token-file web.new get app/a
matches "the list shows that it is under way" '^web store 2 tokens' "$(row web)"
gives 2 'two tokens already.*-finish, or -cancel' user rotate web
gives 0 '^$' user rotate -cancel web -force=in-use
gives 2 'valid token.*the token that was sent matches no user' -token-file web.new get app/a
gives 0 '^\{"name":"web","checked":true,"tokens":2\}' user rotate web -json -out newer.token
gives 2 'old token of web was used [0-9]+s ago.*wait 5m, or add -force=in-use' user rotate -finish web
gives 0 '^1$' -token-file old.token get app/a
type_example user-rotate '2!d; s/$/ -force=in-use/'
for n in 1 2 3; do
    gives 2 'valid token' -servers "$(at $n)" -token-file old.token get app/a
    gives 0 '^1$' -servers "$(at $n)" -token-file newer.token get app/a
done
gives 2 'no second token' user rotate -finish web
type_example user-remove
gives 2 'valid token' -token-file newer.token get app/a

# The list encodes fewer characters of a name than raftctl does.
ctl user add web@shop read -out shop.1
ctl user rotate web@shop -out shop.2 2>/dev/null
gives 0 '^1$' -token-file shop.1 get app/a
gives 2 'old token of web@shop was used' user rotate -finish web@shop
gives 0 '' user remove web@shop

ctl user add half read -out half.1
ctl user rotate half -out half.2 2>/dev/null
gives 0 '^1$' -token-file half.2 get app/a
gives 0 '^1$' -token-file half.1 get app/a
gives 2 'new token of half was used' user rotate -cancel half
gives 0 '' user remove half

# ---- the list says whether the old token is in use ----

ctl user add app read -out app.1
ctl user rotate app -out app.2 2>/dev/null
gives 0 '^1$' -servers "$(at 3)" -token-file app.2 get app/a
gives 0 'old token of app has not been seen since the members started$' user list
gives 2 'new token of app was used' user rotate -cancel app
gives 0 '^$' user rotate -finish app
ctl user rotate app -out app.3 2>/dev/null
gives 0 'old token of app was last used [0-9ms]+ ago$' user list
in_background idle -servers "$(at 3)" -token-file app.2 watch none/
eventually "an idle watch keeps it in use" 20 says '"last_use_ms":([3-9]|[0-9]{2,})000,"old_token_last_use_ms":0' user list -json
stop 3
gives 0 'old token of app .*did not report it: kv3' user list
start 3 -name kv3
eventually "the member is back" 20 is_whole
ctl user remove app

# ---- running commands survive a rotation ----

ctl user add job write -out job.token
cp job.token half.token
mkfifo pipe.token
timeout "$patience" cp job.token pipe.token &
in_background piped -token-file pipe.token watch job/
piped=$job
in_background watched -token-file half.token watch job/
watcher=$job
in_background holder -token-file job.token lock job -ttl $((2 * slow)) -- sh -c 'echo held; until [ -e go ]; do sleep 0.1; done'
holder=$job
eventually "the lock is taken" 20 grep -q held holder
in_background waiter -token-file job.token lock job -timeout "$patience" -- true
ctl put job/1 x
for name in piped watched; do eventually "the watch has begun" 20 grep -q job/1 $name; done
ctl user rotate job -out job.new 2>/dev/null
cp job.new job.token
head -c 30 job.new >half.token
gives 0 '^$' user rotate -finish job -force=in-use
ctl put job/2 x
sleep 1 # the watch finds half a token
cp job.new half.token
ends "a pipe is not read again" 2 "$piped"
ctl put job/3 x
eventually "the other watch resumes" 20 grep -q job/3 watched
equals "with each event once" "job/1 job/2 job/3" "$(cut -d ' ' -f 2 watched | xargs)"
sleep $((2 * slow / 5)) # a renewal is due
touch go
ends "the job under the lock completes" 0 "$holder"
ends "and so does the job that waited" 0
prints_nothing "neither reports a failure" cat holder.log waiter.log

# ---- rate limits stop neither an import nor a release ----

head -c 500000 /dev/zero | tr '\0' x >large
for n in {1..10}; do echo "{\"key\":\"imported/$n\",\"value\":\"$(<large)\"}"; done >large.jsonl
ctl user limit job -write-bytes 512K
gives 0 'Imported 10 keys' -token-file job.token -timeout 5 -servers "$(at "$(followers | head -n 1)")" import large.jsonl
ctl user limit job -write-bytes 0 -requests 1
gives 0 '("ready":true.*){3}' -token-file job.token status -json
gives 0 '^$' -token-file job.token lock busy -ttl 1h -timeout $((2 * slow)) -- true
gives 1 'no such key' get lock/busy
ctl user limit job -requests 0
ctl user add small write -out small.token
ctl user limit small -write-bytes 1K
gives 0 '^$' -token-file small.token lock job -ttl 1h -- raftctl -token-file small.token put result <large
gives 1 '' get lock/job
gives 7 'lock/last remains locked until it expires: .*valid token' -token-file job.token lock last -ttl 1h -- \
    sh -c 'raftctl user remove job; exit 7'
ends "a watch ends if its file has no newer token" 2 "$watcher"

# ---- the last administrator ----

for command in 'remove ops' 'revoke ops admin'; do
    # shellcheck disable=SC2086 # a list of words
    gives 2 'would lock you out.*-force' user $command
    # shellcheck disable=SC2086
    gives 2 'no administrator would be left' user $command -force
done
gives 0 '' user rotate ops -out lost.token
gives 2 'would lock you out.*new token' user rotate -finish ops -force=in-use
gives 2 'would lock you out.*old token' user rotate -cancel ops -token-file lost.token -force=in-use
gives 0 '^$' user rotate -cancel ops -force=in-use # the line above has used the new token

# ---- one whom the file hides cannot log in ----

ctl user add shadow admin >/dev/null
echo "shadow read sha256:$(printf %064d 0)" >hiding.users
restart_each -users hiding.users
gives 2 'no administrator would be left' user remove ops -force
gives 0 '^$' user remove shadow

# ---- the way back in ----

type_example rescue-file
restart_each -users rescue.users
type_example rescue
gives 2 'valid token' -token-file ops.token user list
RAFTCTL_TOKEN_FILE=ops.new

matches "the list has the user of the file" '^rescue file token .* admin$' "$(row rescue)"
for command in 'add rescue' 'grant rescue read' 'revoke rescue admin' 'rotate rescue' 'remove rescue'; do
    # shellcheck disable=SC2086 # a list of words
    gives 2 'rescue is defined in the users file: edit' user $command
done
gives 0 '^$' user limit rescue -watches 9
matches "its limits can be set" ' 9 watches admin$' "$(row rescue)"
gives 2 'a users file is in use' auth disable -yes
gives 0 '^\{"enabled":true,"users_file":true\}$' auth status -json
echo "bare read:b/ sha256:$(printf %064d 0)" >>rescue.users
eventually "the file hides a user of the store" 20 says 'bare +file .*read:b/.*bare +store, hidden' user list
eventually "which can be removed" 20 ctl user remove bare
matches "alone" '^bare file [^'$'\n'']*$' "$(row bare)"

restart_each
gives 2 'valid token' -token-file rescue.token user list
equals "limits outlast a user of the file" 'rescue none - - 9 watches -' "$(row rescue)"
gives 0 '^$' user limit rescue -watches 0
gives 0 'able to read and change everything' auth disable -yes
RAFTCTL_TOKEN_FILE='' gives 0 '^Authentication is disabled\.$' auth
RAFTCTL_TOKEN_FILE='' gives 0 'ops +store.*authentication is disabled' user list

for n in 1 2 3; do
    check "member $n has logged who removed web" grep -qE 'user removed: .*user="?ops.* name="web"' "node.$n.log"
done
greps_nothing "no log has a token" -lF "$(cat old.token && awk 1 ops.token web.new ops.new)" node.*.log

# ---- a server that has only certificates ----

for name in localhost jane joe; do
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 30 -subj /CN=$name \
        -addext subjectAltName=DNS:$name -keyout $name.pem -out $name.pem 2>>openssl.out
    openssl x509 -in $name.pem >>ca.pem
done
start 4 -tls-cert localhost.pem -tls-key localhost.pem -tls-client-ca ca.pem
RAFTCTL_SERVERS=$(at 4)
export RAFTCTL_TOKEN_FILE='' RAFTCTL_CA=ca.pem RAFTCTL_CERT=jane.pem
gives 0 '' ready
gives 0 '' user limit joe -watches 1
gives 0 'authentication is disabled.*RAFTCTL_CERT=joe.pem raftctl auth enable' user add jane admin -cert joe.pem
gives 2 'would lock you out' auth enable -yes -cert joe.pem
gives 0 'Every client will immediately need' auth enable -yes
gives 2 'joe' ls -cert joe.pem
gives 2 'would lock you out' user remove jane

# An offered command has each connection option as a variable, and works in a shell without them.
odd="it's \$(a) \`b\`;.pem"
cp jane.pem "$odd"
ctl user add deployer write -out "$odd.token" >/dev/null
gives 0 '' put offered/k v
gives 0 "back: RAFTCTL_SERVERS=.* RAFTCTL_TOKEN_FILE=.* RAFTCTL_CA=.* RAFTCTL_CERT=.* RAFTCTL_KEY=.* raftctl undo [0-9]+$" \
    del -prefix offered/ -yes -servers "$(at 4)" -token-file "$odd.token" -ca ca.pem -cert "$odd" -key "$odd"
check "it has no token" test "${said/$(<"$odd.token")/}" = "$said"
check "it can be pasted" env -i PATH="$build" /bin/sh -c "${said#*back: } -yes -timeout $patience"
gives 0 '^v$' get offered/k
gives 0 'jane +store +token +[0-9ms]+ ago.*joe +none .*1 watch' user list
finish
