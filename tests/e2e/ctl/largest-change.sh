#!/usr/bin/env bash
# The limits of one revision, in lines and in bytes, and a change beyond them in parts.
. "$(dirname "$0")/../lib.sh"
begin 34
. "$top/tests/e2e/ctl/lib.sh"
exec </dev/null
# A busy machine takes long to decode and write such entries.
start_named -election-timeout 20000 -max-prefix-size c/=32M

revisions() {
    ctl ls "$1" -json | grep -oE '"etag":[0-9]+' | sort -u | wc -l
}

post_lines 1 /txn < <(seq -f '{"key":"n/%06g","etag":0,"value":""}' 500001)
matches "500001 lines are refused" '^400 .*limited to 500000 lines' "$status $body"
post_lines 1 /txn < <(seq -f '{"key":"n/%06g","etag":0,"value":""}' 500000)
equals "500000 are written" "200 500000 1" "$status $(ctl ls n/ | wc -l) $(revisions n/)"

# With its key of 4 bytes, twice, and two steps, each file takes just 1 MiB.
mkdir files
for i in {10..72}; do noise $((1048576 - 2 * (35 + 4))) "$i" >"files/$i"; done
gives 0 'Done, at revision' apply -prefix a/ files -yes
equals "63 MiB are one revision" 1 "$(revisions a/)"
printf x >>files/72
gives 2 'one revision is limited to 63 MiB.*needs 2.*-in-parts' apply -prefix b/ files -yes
echo last >files/last
gives 2 'the longest value is that of b/72.*-in-parts' apply -prefix b/ files -diff -dry-run
check "it stops copying at the limit" test "${said/b\/last/}" = "$said"
rm files/last
gives 1 'differs from files in 63 keys' apply -prefix b/ files -check
gives 3 'prefix c/ has reached its quota' apply -prefix c/ files -yes -in-parts
gives 1 'no key begins with c/' get -prefix c/
gives 0 'Part 1 of 2 is done.*raftctl undo.*Part 2 of 2 is done.*raftctl undo' apply -prefix b/ files -prune -yes -in-parts
equals "a byte more takes two" 2 "$(revisions b/)"
gives 0 'Exported 63 keys' export -prefix b/ copy
check "with the same files" diff -r files copy
post_lines 1 /txn < <(ctl get -prefix b/ -json)
matches "a member refuses that byte" '^413 .*limited to 63 MiB' "$status $body"
finish
