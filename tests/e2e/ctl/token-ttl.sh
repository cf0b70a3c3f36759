#!/usr/bin/env bash
# raftctl user add -ttl and user rotate -ttl, and what each long-running subcommand does when its
# token expires.
# shellcheck disable=SC2119 # start_named needs no options
. "$(dirname "$0")/../lib.sh"
begin 30
use_memory
. "$top/tests/e2e/ctl/lib.sh"
. "$top/tests/e2e/operations/lib.sh"
exec </dev/null
PATH=$build:$PATH
export TZ=UTC
time='[0-9]{4}-[0-9-]{5} [0-9:]{8}'
refusal='expired.*raftctl user rotate'

# expiry_of NAME [FIELD]: prints that time of user list in seconds since 1970, or "never".
expiry_of() {
    ctl user list -json | python3 -c 'import datetime, json, sys
user = next(u for u in json.load(sys.stdin)["users"] if u["name"] == sys.argv[1])
text = user.get(sys.argv[2])
print(int(datetime.datetime.fromisoformat(text).timestamp()) if text else "never")' "$1" "${2:-expires}"
}

# lasts SECONDS NAME [FIELD]: whether that token, which was issued after `before`, has the lifetime.
lasts() {
    local end
    end=$(expiry_of "${@:2}")
    [[ $end != never && $end -ge $((before + $1 - 1)) && $end -le $((EPOCHSECONDS + $1 + 1)) ]]
}

start_named
ctl user add ops admin -out ops.token 2>/dev/null
export RAFTCTL_TOKEN_FILE=ops.token
gives 0 '' auth enable -yes
gives 0 '^$' put app/a 1

# ---- invalid lifetimes ----

for ttl in 0 soon -1h ''; do
    gives 64 "-ttl takes a time such as .*, not \"$ttl\"" user add ci read -ttl "$ttl" -out none.token
done
gives 64 '-ttl applies to a new token' user rotate ops -finish -ttl 1h
gives 64 '-ttl applies to a new token' user rotate ops -cancel -ttl 0
gives 64 '-ttl takes a time' put app/a 2 -ttl 0
check "they leave no file" [ ! -e none.token ]
lacks "and no user" '^ci ' ctl user list

# ---- the expiry is shown ----

before=$EPOCHSECONDS
type_example user-ttl
matches "add reports the expiry" "^raftctl: the token expires at $time UTC$" "$typed"
check "which is an hour away" lasts 3600 ci
gives 0 '^1$' -token-file ci.token get app/a
matches "standard output has the token alone" '^[0-9a-f]{64}$' "$(ctl user add bare -ttl 1d 2>/dev/null)"
gives 0 '"expires":"2' user add json -ttl 1d -json
gives 0 "ci +store +token until $time .*ops +store +token +[0-9]" user list

# ---- rotation ----

before=$EPOCHSECONDS
gives 0 "new token expires at $time UTC.*old token is valid until $time UTC, or until you run" user rotate ci
check "a new token inherits the lifetime" lasts 3600 ci new_token_expires
gives 0 "ci +store +2 tokens, old until $time, new until $time " user list
gives 0 '^$' user rotate ci -cancel -force=in-use
gives 0 'new token expires' user rotate ci -ttl 1d12h
gives 0 '^$' user rotate ci -finish -force=in-use
check "-ttl replaces it" lasts $((36 * 3600)) ci
gives 0 $'^[0-9a-f]{64}\nraftctl: the old token is valid until 2' user rotate ci -ttl 0
gives 0 '^$' user rotate ci -finish -force=in-use
equals "-ttl 0 removes it" never "$(expiry_of ci)"
gives 0 'new token expires at .*old token is valid until you run' user rotate ci -ttl 1h
gives 0 'token expires at' user add brief -ttl 0.5s
eventually "a fraction of a second does not mean forever" 10 says "brief +store +token expired $time" user list

# ---- the last administrator ----

gives 0 '' user rotate ops -ttl 1h -out ops.new
gives 2 'all administrators would expire' user rotate ops -finish -force=in-use -token-file ops.new
gives 0 '^$' user rotate ops -cancel -force=in-use

# ---- running commands ----

ctl user add job write -ttl $((2 * slow)) -out job.token 2>/dev/null
cp job.token renewed.token
in_background watch -token-file job.token watch app/
watcher=$job
in_background renewed -token-file renewed.token watch app/
in_background lock -token-file job.token lock job -ttl $((2 * slow)) -- sh -c 'echo held; exec sleep 1000'
holder=$job
in_background export -token-file job.token export -prefix app/ files -follow
# shellcheck disable=SC2016 # the other shell expands it
in_background run -token-file job.token run -prefix app/ -restart -- sh -c 'echo "$A"; exec sleep 1000'
for name in watch renewed lock run files/a; do eventually "$name has output" 10 test -s $name; done
gives 0 '' user rotate job -ttl 1h -out job.new
cp job.new renewed.token

ends "a watch ends with its token" 2 "$watcher"
matches "and says why" "$refusal" "$(<watch.log)"
ends "a lock is lost" 75 "$holder"
matches "and says why" "lock/job is lost: .*$refusal" "$(<lock.log)"
for n in 1 2 3; do gives 2 "$refusal" -servers "$(at $n)" -token-file job.token get app/a; done
for name in export run; do
    eventually "$name keeps its configuration" 10 grep -q 'keeping the last good configuration' $name.log
    matches "and says why" "$refusal" "$(<$name.log)"
done
gives 0 "job +store +2 tokens, old expired $time, new until $time" user list
gives 0 '^$' user rotate job -finish
gives 0 '^$' put app/a 2
eventually "a watch whose file has a new token continues" 10 grep -q '"2"' renewed
cp job.new job.token
eventually "export resumes with a new token" 20 holds files/a 2
eventually "and so does run" 20 holds run '1 2'
equals "each has reported the expiry once" '1 1' "$(grep -ch 'token expired' export.log run.log | xargs)"

# ---- an expired user gets a working token at once ----

gives 0 "^raftctl: the token expires at $time UTC$" user rotate brief -ttl 1h -out brief.token
gives 0 '' -token-file brief.token members list
gives 0 "brief +store +token until $time" user list
finish
