#!/usr/bin/env bash
# The examples in shell of raftd-etcd(7), and the move from a real etcd in raftd-migration(7). The
# others run in export.sh, python.sh and patroni.sh. Also the copy in raftd-recipes(7), which makes
# no key with a lease permanent.
. "$(dirname "$0")/../lib.sh"
need_programs etcd etcdctl jq
begin 15
PATH=$(dirname "$raftd"):$PATH
start_etcd

run_example() {
    env -C "$dir" timeout "$patience" bash -e -o pipefail -c "$(example "$1")" 2>"$dir/example.err" || cat "$dir/example.err"
}

at() { # N ARGUMENT...
    etcdctl --endpoints "127.0.0.1:$(port "$1")" "${@:2}"
}

pairs() { # N
    at "$1" get '' --prefix -w json | jq -c '.kvs[] | [.key, .value]'
}

for key in /service/a/config 'blank %41+?#&"' größe $'two\nlines' ../up//; do
    noise 3000 "$key" | at 9 put "$key"
done >/dev/null
at 9 put empty '' >/dev/null
read -r _ lease _ < <(at 9 lease grant 1000)
at 9 put leased x --lease "$lease" >/dev/null
pairs 9 >"$dir/expected"
equals "etcd has the keys" 7 "$(wc -l <"$dir/expected")"
run_example 'Migrating with a snapshot'
start_cluster 3
check "the move brings all keys" cmp "$dir/expected" <(pairs 3)

matches "etcdctl" $'^OK\nblueonly one at a time(\nlocalhost:[0-9]+, [0-9a-f]+, 3.5.33, [^\n]*){3}$' "$(run_example etcdctl)"
equals "the gateway with curl" blue "$(run_example 'The gateway with curl' | jq -r '.kvs[0].value | @base64d')"

# copy_example N: runs that block of COPYING AND IMPORTING KEYS in raftd-recipes(7).
copy_example() {
    local script
    script=$(awk -v n="$1" '/^\.Sh/ { inside = $2 == "COPYING" } /^\.Ed/ { on = 0 } on
            inside && /^\.Bd/ { on = ++block == n }' "$top/man/raftd-recipes.7" |
        sed -e 's/\\e/\\/g' -e "s/localhost:4001/localhost:$(port 1)/; s/other:4001/localhost:$(port 4)/")
    timeout "$patience" bash -e -o pipefail -c "$script" >"$dir/example.out" 2>&1 || cat "$dir/example.out"
}

answers POST 1 /v3/lease/grant 200 -d '{"ID":-7,"TTL":900}'
answers POST 1 /v3/kv/put 200 -d '{"key":"bGVhc2Vk","value":"eA==","lease":-7}'
line=$(listing 2 leased)
matches "a listing has the time of a key's lease" '^\{"key":"leased","etag":[0-9]+,"lease_ttl":900,"value":"x"\}$' "$line"
answers GET 2 '/db/?prefix=leased' 200 -H 'Accept: application/json'
equals "also without values" "{\"items\":[${line%,*}}]}" "$body"
post_lines 1 /txn "${line%,*}}"
equals "such an item is a condition" 200 "$status"
post_lines 1 /txn '{"key":"leased","etag":0}'
equals "a condition that fails shows the same line" "412 $line" "$status $body"

start 4
eventually "another cluster is ready" 10 ready 4
copy_example 1
matches "the copy of that key has the time as its own" '"ttl":900,' "$(listing 4 leased)"
equals "and no other key has one" 1 "$(listing 4 '' | grep -c '"ttl":')"
post_lines 1 /txn "$line"
matches "so has the line that is sent back" '"ttl":900,' "$(listing 1 leased)"
for path in /db/ /txn; do
    post_lines 4 $path '{"key":"both","lease_ttl":900,"ttl":700,"value":""}'
    matches "ttl comes before lease_ttl in $path" '"ttl":700,' "$(listing 4 both)"
    post_lines 4 $path '{"key":"both","lease_ttl":0,"value":""}'
    matches "a wrong lease_ttl is refused" '^400 .*lease_ttl.* must be' "$status $body"
done
post_lines 4 /db/ '{"key":"of-a-backup","etag":5,"lease":7,"value":""}'
matches "the line of a backup lacks the time of its lease" '^400 .*would never expire' "$status $body"
finish
