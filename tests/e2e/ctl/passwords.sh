#!/usr/bin/env bash
# raftctl -user: the sources of the password, the filter of history, and commands that keep running.
. "$(dirname "$0")/../lib.sh"
begin 9
use_memory
. "$(dirname "$0")/lib.sh"

password=' pa:ss wörd '
secret='pa:ss|hunter2'

# No check may prompt on the terminal of whoever runs the tests.
ctl() {
    timeout -k 5 $((30 * slow)) setsid -w "$raftctl" "$@"
}

etcd_call() { # PATH BODY
    answers POST 1 "/v3/auth/$1" 200 -u "root:$password" -d "$2"
}

# with PASSWORD COMMAND...
with() {
    RAFTCTL_PASSWORD=$1 "${@:2}"
}

# shellcheck disable=SC2119 # no options
start_named
first_leader=$(leader)

gives 64 'write -user after the subcommand' -user web history

etcd_call user/add "{\"name\":\"root\",\"password\":\"$password\"}"
etcd_call user/grant '{"user":"root","role":"root"}'
etcd_call enable '{}'
gives 0 '' user add ops admin -out ops.token -user root -password-file <(echo "$password")
printf '%s\n' "$password" >plain

# ---- the sources ----

gives 2 'log in with -user NAME' get a
for n in 1 2 3; do
    with "$password" gives 0 '^$' -servers "$(at $n)" -user root put a $n
done
RAFTCTL_USER=root RAFTCTL_PASSWORD_FILE=plain gives 0 '^3$' get a
printf '%s' "$password" >bare
printf '\xef\xbb\xbf%s\r\nsecond line\r\n' "$password" >windows
iconv -t UTF-16BE windows >wide
for file in bare windows wide; do
    with wrong gives 0 '^3$' get a --user=root -password-file $file
done
RAFTCTL_PASSWORD_FILE=none with "$password" gives 0 '^3$' -user root get a
gives 0 '^$' -user root -password-file /dev/stdin put piped < <(printf '%s\nvalue' "$password")
with "$password" gives 0 '^value$' -user root get piped
gives 0 '^$' -user root -password-file /dev/stdin put piped < <(iconv -t UTF-16 <<<"$password" && printf other)
with "$password" gives 0 '^other$' -user root get piped
with "$password" gives 0 '("ready":true.*){3}' -user root status -json

for name in root nobody; do
    with hunter2 gives 2 '^raftctl: authentication failed: the user name or the password is wrong$' -user $name get a
done
printf 'p\0w\0' >unmarked
printf 'hunter2\xe9\n' >code-page
printf '\n%s\n' "$password" >blank
for file in unmarked code-page; do
    gives 64 'not UTF-8 text' -user root -password-file $file get a
done
gives 64 'is empty' -user root -password-file blank get a
gives 64 'too long' -user root -password-file <(printf '%02000d' 0) get a
gives 74 'Is a directory' -user root -password-file . get a
gives 74 'No such file' -user root -password-file hunter2 get a
gives 64 'did you mean -password-file' -user root --password=hunter2 get a
gives 64 'without a colon' get a --user root:hunter2
gives 64 'without a colon' --user root:hunter2 history
gives 64 'value is empty' -user '' get a
gives 64 'requires -user' -password-file plain get a
gives 64 'no terminal: use -password-file or RAFTCTL_PASSWORD$' -user root get a
gives 64 'use -by$' undo -user web -all -to 1h
gives 0 '' -user root token offline

gives 64 'cannot be combined' -user root -token-file ops.token get a
RAFTCTL_USER=root RAFTCTL_TOKEN_FILE=ops.token gives 64 'cannot be combined' get a
RAFTCTL_USER=nobody gives 0 '^$' -token-file ops.token put by-ops 1

# ---- history and undo ----

with "$password" gives 0 ' by-ops' -user root history
with "$password" gives 1 'no matching change' -user root history by-ops -user root
RAFTCTL_USER=root with "$password" gives 0 by-ops history -user ops
gives 0 ' ops .*created' -token-file ops.token history by-ops -user ops
gives 64 'cannot be combined' -token-file ops.token -user ops history by-ops
with "$password" gives 2 'before the subcommand' history -user root
gives 1 'no matching change' -token-file ops.token history by-ops -user system:web

RAFTCTL_TOKEN_FILE=none gives 0 'back: (.* raftctl undo [0-9]+)$' -user root -password-file plain del -all -yes
check "the suggested command undoes the deletion" \
    env RAFTCTL_TOKEN_FILE=none PATH="$build:$PATH" setsid -w sh -c "${BASH_REMATCH[1]} -yes"
with "$password" gives 0 '^3$' -user root get a

# ---- the prompt ----

check "the prompt hides the password, and restores the terminal" \
    /usr/bin/python3 "$top/tests/e2e/ctl/passwords.py" "$raftctl" "$password"
with "typed twíce" gives 0 '^3$' -user ops get a

# ---- other programs ----

# shellcheck disable=SC2016 # for the child
show='env; tr "\0" "\n" </proc/$PPID/environ; echo shown'
with "$password" ctl -user root put app/color red
with "$password" gives 0 shown -user root lock job -- sh -c "$show"
with "$password" gives 0 COLOR=red -user root run -prefix app/ -- env
with "$password" gives 0 shown -token-file ops.token lock job -- sh -c "$show"
with "$password" in_background hook -user root watch app/ -- sh -c "$show"
eventually "the command of watch runs" 20 grep -q shown hook
kill_own "$job"
greps_nothing "no command inherits the password, and no message has it" -E "$secret" raftctl.log hook

# ---- a new password, and a new leader ----

login=(-user root -password-file plain)
in_background changes "${login[@]}" watch app/
in_background follower "${login[@]}" export -prefix app/ out -follow
in_background program "${login[@]}" run -prefix app/ -restart -- sh -c 'printenv COLOR; exec sleep 600'
in_background holder "${login[@]}" lock held -ttl $((3 * slow)) -- sh -c 'echo held; until [ -e go ]; do sleep 0.1; done'

all_see() {
    grep -q "$1" changes && grep -qs "$1" out/color && grep -q "$1" program
}
eventually "the commands have started" 20 all_see red
eventually "the lock is held" 20 test -s holder
rm plain
etcd_call user/changepw '{"name":"root","password":"hunter2"}'
echo hunter2 >plain
stop "$first_leader"
eventually "a write succeeds" 20 ctl "${login[@]}" put app/color blue
eventually "they continue with the new password" 20 all_see blue
touch go
ends "the lock is released with it" 0
greps_nothing "no log has a password" -E "$secret" ./*.log
finish
