#!/usr/bin/env bash
# A dry run fails as the real run does, and neither writes a part of a change that the leader would
# reject later.
. "$(dirname "$0")/../lib.sh"
begin 7
use_memory
. "$top/tests/e2e/ctl/lib.sh"

# lines PREFIX COUNT BYTES
lines() {
    text_noise "$3" | awk -v prefix="$1" -v count="$2" '{
        for (i = 0; i < count; i++) printf "{\"key\":\"%s%06d\",\"value\":\"%s\"}\n", prefix, i, $0
    }'
}

last_revision() {
    http POST 1 /v3/kv/txn "${as_root[@]}" -d '{}'
    grep -oP '"revision":"\K[0-9]+' <<<"$body" || echo "unknown $RANDOM"
}

# both_give STATUS EXTENDED-REGEX ARGUMENT...: the dry run and the real run, which changes nothing.
both_give() {
    local before
    before=$(last_revision)
    gives "$@" -dry-run
    if [ "$3" = import ]; then gives "$@"; else gives "$@" -yes; fi
    equals "nothing was written" "$before" "$(last_revision)"
}

for user in 'root admin' 'app write:app/,read:app/,read:prod/'; do
    echo "$user sha256:$(openssl rand -hex 32 | tr -d '\n' | tee "${user%% *}.token" | sha256sum | cut -c 1-64)"
done >users
openssl rand -hex 32 >secret
chmod 600 users secret ./*.token
export RAFTCTL_TOKEN_FILE=root.token
as_root=(-L --location-trusted -H "Authorization: Bearer $(cat root.token)")
start_named -users users -secret secret -max-value-size 100K -max-db-size 32M -max-prefix-size full/=1K,some/=6M
mkdir tree && echo 1 >tree/a
ctl put app/a 1 && ctl put prod/b 1
ctl backup small.dump >/dev/null 2>&1
ctl put prod/b 2

# ---- a dry run that succeeds writes nothing ----

before=$(last_revision)
lines app/ 10 10 >app.jsonl
gives 0 '^This would import 10 keys.$' import app.jsonl -dry-run
gives 0 'This would import 1 key.$' import -prefix app/ -format env -dry-run - <<<A=1
gives 0 'prod/a' apply -prefix prod/ tree -prune -force=prune -dry-run
gives 0 'replaces all keys' restore small.dump -dry-run
equals "no key has changed" "$before" "$(last_revision)"

answers POST 2 '/txn?dry-run' 412 "${as_root[@]}" -d '{"key":"app/a","etag":0,"value":"2"}'
answers POST 2 '/txn?dry-run&prefix=prod/&seen=1' 409 "${as_root[@]}" -d '{"key":"app/a","value":"2"}'
answers POST 2 '/txn?growth=0.0.0' 400 "${as_root[@]}" -d '{"key":"app/a","value":"2"}'
answers POST 2 '/txn?dry-run&growth=0.0' 400 "${as_root[@]}" -d '{"key":"app/a","value":"2"}'
http POST 2 '/txn?dry-run&growth=0.5.0' "${as_root[@]}" -H 'Raftd-Forward: 1' -d '{"key":"full/a","value":"2"}'
matches "a dry run adds its growth to that of earlier parts" '"growth":"[0-9]+\.12\.0"' "$body"
answers POST 2 '/txn?dry-run&growth=0.1024.0' 507 "${as_root[@]}" -d '{"key":"full/a","value":"2"}'
equals "nor do these change a key" "$before" "$(last_revision)"

ctl user limit app -write-bytes 1K >/dev/null
lines app/ 1 90000 >long.jsonl
for _ in 1 2; do
    answers POST 1 '/txn?dry-run' 200 -L --location-trusted -H "Authorization: Bearer $(cat app.token)" -d @long.jsonl
done
ctl user limit app -write-bytes 0 >/dev/null

# ---- permissions ----

{ lines app/ 10 10 && lines prod/ 1 10; } >mixed.jsonl
both_give 2 'from line 11 on: .*prod/' import mixed.jsonl -token-file app.token
echo A=1 >small.env
both_give 2 'write' import -prefix prod/ -format env small.env -token-file app.token
both_give 2 'write' apply -prefix prod/ tree -token-file app.token
gives 1 'differs' apply -prefix prod/ tree -check -token-file app.token
both_give 2 'write' cp app/a prod/a -token-file app.token
both_give 2 'write' mv prod/b app/b -token-file app.token
both_give 2 'write' restore -prefix prod/ small.dump -token-file app.token
both_give 2 'admin' restore small.dump -token-file app.token
both_give 2 'write' del -prefix prod/ -token-file app.token
both_give 2 'write' undo "$before" -token-file app.token
both_give 2 'admin' members remove kv1 -token-file app.token
both_give 2 'admin' auth disable -token-file app.token
both_give 2 'write' compact "$before" -token-file app.token

# ---- what does not exist ----

both_give 2 'no such member' members demote kv9
both_give 2 'future revision' compact 999999

# ---- the size of a value ----

{ lines app/ 50 100000 && lines big/ 1 110000; } >big.jsonl
both_give 2 'from line 51 on: the value is longer' import big.jsonl
echo "A=$(head -c 110000 /dev/zero | tr '\0' x)" >big.env
both_give 2 'the value is longer' import -prefix app/ -format env big.env

# ---- quotas ----

noise 2000 | ctl put full/a
eventually "a prefix is full" 10 says 'so it cannot grow' status
both_give 3 'prefix full/ has reached its quota' cp app/a full/b
lines full/ 1 1 >one.jsonl
both_give 3 'prefix full/ has reached its quota' import one.jsonl
gives 0 '' apply -prefix full/ tree -dry-run
lines some/ 100 100000 >ten.jsonl
both_give 3 'prefix some/ has reached its quota' import ten.jsonl
head -n 50 ten.jsonl >five.jsonl
gives 0 'Imported 50' import five.jsonl
gives 0 'Imported 50' import five.jsonl
lines some/more/ 20 100000 >two.jsonl
both_give 3 'prefix some/ has reached its quota' import two.jsonl
gives 0 '' del -prefix some/ -yes
gives 0 'Imported 20' import two.jsonl

# ---- the size of the store ----

lines app/ 400 100000 >forty.jsonl
both_give 3 'no space left' import forty.jsonl
head -n 180 forty.jsonl >most.jsonl
gives 0 'Imported 180' import most.jsonl
gives 0 'Imported 180' import most.jsonl
both_give 3 'no space left' cp -prefix app/ copy/
ctl backup large.dump >/dev/null 2>&1
both_give 3 'no space left' restore large.dump
finish
