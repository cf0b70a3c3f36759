#!/usr/bin/env bash
# Writes after which LMDB cannot split a page (store/lmdb/env_split.c). Each member takes back its
# open transaction and applies the entries again, also at a start that finds them only in its log.
. "$(dirname "$0")/../lib.sh"
begin 5

# Each key fills a leaf. So the root gets 17 tiny keys and 15 long ones, and then one among those.
keys=(a/{00..16})
for n in {00..15}; do keys+=("a/x$n$(printf -- '-%.0s' {1..241})"); done
keys+=("a/x07$(printf 'a%.0s' {1..235})" "a/x07$(printf 'b%.0s' {1..235})")
text_noise 1500 >"$dir/value"

has_all() { # N
    [ "$(listing "$1" a/ | grep -cF "\"value\":\"$(<"$dir/value")\"")" = ${#keys[@]} ]
}

start_cluster 3
stop 3
cp -a "$dir/node.3/kv" "$dir/empty.kv"
start 3
created=0
for key in "${keys[@]}"; do
    http PUT 1 "/db/$key" -L --data-binary @"$dir/value"
    [ "$status" != 201 ] || created=$((created + 1))
done
equals "each key is created" ${#keys[@]} $created
for n in 1 2 3; do eventually "member $n has them all" 10 has_all $n; done

kill9 3
rm -r "$dir/node.3/kv" && mv "$dir/empty.kv" "$dir/node.3/kv"
start 3
eventually "and again after a start with an older store" 10 has_all 3
stop 3
check "which is sound" "$raftd" verify "$dir/node.3"
finish
