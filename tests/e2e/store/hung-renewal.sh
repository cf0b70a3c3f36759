#!/usr/bin/env bash
# A renewal shows in a record only after the store's commit. A new leader whose flush hangs must not
# report the time that a key or a lease had left before its last renewal.
. "$(dirname "$0")/../lib.sh"
begin 18
need_shim tests/e2e/tools/iofault.so
ttl=3600

# counts_from_renewal WHAT LEFT-MS
counts_from_renewal() {
    check "the time left of $1 counts from its renewal" test "${2:-0}" -ge $((1000 * ttl - ($(now_ms) - renewed)))
}

# first_success N PATH [OPTION...]: prints the body of the first response that is no error.
first_success() {
    curl -fsL -m "$patience" --retry 20 --retry-delay 1 --retry-all-errors "localhost:$(port "$1")$2" "${@:3}"
}

: >"$dir/rules"
LD_PRELOAD=$shim IOF_PATH=/kv/ IOF_RULES=$dir/rules start_cluster 3
old=$(leader)
other=$((old % 3 + 1))
answers POST "$old" /v3/lease/grant 200 -d "{\"ID\":\"7\",\"TTL\":\"$ttl\"}"
answers PUT "$old" "/db/key?ttl=$ttl" 201 -d 1
pause 3
answers POST "$old" /db/other 200 -d 1 # logs the time that has passed

echo 'sync:*:delay600000' >"$dir/rules"
renewed=$(now_ms)
answers POST "$old" /v3/lease/keepalive 200 -d '{"ID":"7"}'
answers PATCH "$old" /db/key 204
kill9 "$old"
eventually "another member accepts a write" 20 first_success "$other" /db/other -d 2 -o /dev/null

first_success "$other" /ttl/key >"$dir/key" &
clients=($!)
first_success "$other" /v3/lease/timetolive -d '{"ID":"7"}' >"$dir/lease" &
clients+=($!)
pause 0.5 # a wrong response would arrive meanwhile
: >"$dir/rules"
wait "${clients[@]}"

body=$(<"$dir/key")
counts_from_renewal "a key" "$(number left_ms)"
[[ $(<"$dir/lease") =~ \"TTL\":\"([0-9]+)\" ]]
counts_from_renewal "a lease" $((1000 * (BASH_REMATCH[1] + 1)))
finish
