#!/usr/bin/env bash
# raftctl with TLS and tokens.
. "$(dirname "$0")/../lib.sh"
begin 32
. "$top/tests/e2e/ctl/lib.sh"

# ---- tokens ----

for name in admin web; do ctl token $name >$name.token; done
token=$(head -n 1 web.token)
matches "a token has 64 digits" '^[0-9a-f]{64}$' "$token"
check "and is new" [ "$token" != "$(head -n 1 admin.token)" ]
equals "its line has its hash" "web - sha256:$(printf %s "$token" | sha256sum | cut -c -64)" "$(tail -n 1 web.token)"
gives 0 '^\{"token":"[0-9a-f]{64}","line":"a - sha256:[0-9a-f]{64}"\}$' token a -json
gives 64 'a name must be' token 'a b'
gives 0 '^bare - sha256:[0-9a-f]{64}$' token bare -out bare.token
equals "-out writes the token alone, for its owner" "${said#*:} 600" \
    "$(sha256sum <bare.token | cut -c -64) $(stat -c %a bare.token)"
gives 74 'File exists' token bare -out bare.token
gives 0 '^\{"line":"a - sha256:[0-9a-f]{64}"\}$' token a -json -out json.token
for option in -token-file -ca; do
    gives 74 "$option none: No such file" ls $option none
    gives 74 'Is a directory' ls $option .
done
iconv -t UTF-16 web.token >wide.token
iconv -t UTF-16LE web.token >unmarked.token
gives 64 'not UTF-8 text' ls -token-file unmarked.token
equals "a token file may be UTF-16" "$(ctl whoami -token-file web.token)" "$(ctl whoami -token-file wide.token)"
for text in '' "${token}0" "${token:1}" "sha256:$token"; do
    printf %s "$text" >wrong.token
    gives 64 'does not begin with a token' ls -token-file wrong.token
done

# ---- TLS ----

for name in ours other; do
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name \
        -addext subjectAltName=DNS:localhost -keyout $name.key -out $name.pem 2>/dev/null
done
export RAFTCTL_CA=ours.pem RAFTCTL_TOKEN_FILE=admin.token
sed -n 's|^admin -|admin admin|p; s|^web -|web write:web/|p' admin.token web.token >users
(umask 077 && openssl rand -hex 32 >secret)
options=(-tls-ca ours.pem -users users -secret secret)
start_named "${options[@]}" -tls-cert ours.pem -tls-key ours.key
printf '%s' "$token" >1.token
printf '%s\r\n' "$token" >2.token
printf '\xef\xbb\xbf%s\r\n\r\n' "$token" >3.token
for n in 1 2 3; do
    gives 0 '^$' -servers "$(at $n)" -token-file $n.token put web/key $n
    gives 0 "^$n$" -servers "https://$(at $n)" -token-file web.token get web/key
done
gives 0 '^ran$' lock a -- echo ran
# shellcheck disable=SC2016 # the command expands its variables
in_background starts run -prefix web/ -restart -- sh -c 'echo $RAFTCTL_TOKEN_FILE$ADDED; exec sleep 600'
eventually "run passes on the name of the token file" 10 holds starts admin.token
ctl put web/added +
eventually "and follows changes over TLS" 10 holds starts 'admin.token admin.token+'
kill -TERM "$job"
ends "until it is stopped" 143
gives 0 '^$' backup all.dump
gives 2 certificate put web/key x -ca other.pem
gives 2 'subject name' put web/key x -servers "127.0.0.1:$(port 1)"
RAFTCTL_CA='' gives 2 certificate put web/key x -servers "https://$(at 1)"
RAFTCTL_CA='' gives 2 'use https://' put web/key x

# ---- permissions ----

ctl token a@b >unknown.token
gives 2 token get web/key -token-file unknown.token
RAFTCTL_TOKEN_FILE='' gives 2 'provide a valid token in -token-file, or log in' get web/key
RAFTCTL_TOKEN_FILE='' gives 2 '^raftctl: authentication required: provide a valid token in -token-file, or log in' ls
RAFTCTL_TOKEN_FILE='' gives 2 '^raftctl: authentication required: provide a valid token in -token-file, or log in' ls -json
gives 0 'can lose' status -token-file web.token
for verb in 'get a' 'put a b' 'del a' ls 'watch a' 'lock a -- true' 'backup web.dump' 'members remove kv3 -yes' \
    'ttl a' 'get -all' 'del -prefix w -yes' 'restore all.dump -yes'; do
    # shellcheck disable=SC2086 # a list of words
    gives 2 'web may not' -token-file web.token $verb
done
gives 2 'nothing was written.*line 2 on: web may not' -token-file web.token import - \
    <<<$'{"key":"web/first","value":"1"}\n{"key":"a","value":"1"}'
revision=$(ctl put a 1 -json | tr -cd 0-9)
for answer in -yes -dry-run; do
    gives 2 '^raftctl: compact needs write permission on all keys$' -token-file web.token compact "$revision" $answer
done
gives 0 'begins with revision' compact "$revision" -yes
RAFTCTL_TOKEN_FILE='' gives 0 'is ready' ready
gives 2 certificate ready -ca other.pem
in_background changes watch web/ -token-file web.token
eventually "a watch runs" 10 grep -q web/key changes
sed -i /^web/d users
kill -HUP "${pids[@]}"
ends "until its user is removed" 2

# ---- a leader without TLS ----

stop 3
start 3 "${options[@]}"
eventually "member 3 is back" 10 ready 3
RAFTCTL_SERVERS=$(at 1)
eventually "and leads" 10 ctl members lead kv3 -yes
gives 2 'does not use TLS' put web/key x
gives 0 '^3$' get web/key
finish
