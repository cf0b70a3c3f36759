#!/usr/bin/env bash
# -rejoin among members of release 0.2.0: as followers they take part, and as leader such a member
# replaces nobody, and adds nobody that was removed.
. "$(dirname "$0")/lib.sh"
begin 12
has_release 0.2.0 || skip "this is no git checkout with release 0.2.0"
build_release 0.2.0
old=$build/released/0.2.0/raftd new=$raftd

(umask 077 && noise 32 | base64 >"$dir/secret")
options=(-secret "$dir/secret" -threads 8)
joining=(-join "localhost:$(port 1),localhost:$(port 2)" -join-timeout $((patience * 1000)))

rejoin() {
    rm -rf "$dir/node.3"
    : >"$dir/node.3.log"
    start 3 -name n3 -rejoin "${options[@]}" "${joining[@]}"
}

is_put_off() {
    grep -q 'earlier release, which lacks -rejoin' "$dir/node.3.log"
}

remove() {
    http DELETE 1 "/cluster/members/$1" -L
    [ "$status" = 204 ]
}

run "$old" 1
for n in 2 3; do run "$old" $n "${joining[@]}"; done
eventually "three members of 0.2.0 have a vote" 20 has_voters "$(port 1)" 3
check "and take a write" write_until before yes 1 2

kill9 3
rejoin
eventually "a server with -rejoin says that it needs another leader" 20 is_put_off
run "$new" 2 -rejoin-after 1000
comes_back() {
    lead 2 && ready 3 && has_voters "$(port 3)" 3
}
eventually "under which it comes back" 30 comes_back
eventually "with the data" 10 test_value 3 before yes
eventually "the member of 0.2.0 has followed" 20 shows 1 "\"id\":$(sed -n 's/^id=//p' "$dir/node.3/raftd"),"

kill9 3
eventually "the member is removed" 20 remove n3
eventually "so is the upgraded one, so that 0.2.0 leads" 20 remove n2
eventually "and ends" 20 ended 2
rejoin
eventually "a removed member with -rejoin is put off" 20 is_put_off
check "and not added" shows 1 '"members":\[\{[^}]*\}\]'
finish
