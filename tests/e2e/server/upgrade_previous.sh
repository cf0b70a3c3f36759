#!/usr/bin/env bash
# A rolling upgrade from the previous release under load, and a rolling downgrade back to it before
# the format upgrade. Each release leads the other, and sends it a snapshot.
. "$(dirname "$0")/lib.sh"
has_release "$last_release" || skip "the git history has no release $last_release"
begin 23
build_release "$last_release"
new=$raftd old=$build/released/$last_release/raftd
(umask 077 && openssl rand -hex 32 >"$dir/secret")
options+=(-secret "$dir/secret")

has_compacted() {
    look 1 /status && [ "$(number log_first)" -gt 100 ]
}

# join_by_snapshot PROGRAM N
join_by_snapshot() {
    eventually "member 1 leads" 10 lead 1
    eventually "and has compacted its log" 10 has_compacted
    run "$1" "$2" -join "localhost:$(port 1)"
    check "member $2 has installed a snapshot" grep -q 'installed snapshot' "$dir/node.$2.log"
}

forwards() {
    http POST "$1" /db/forwarded -H 'Raftd-Forward: 1' -d v
    [ "$status" = 200 ]
}

stores_agree() {
    lead 1 && shows 1 "$all_agree"
}

run "$old" 1
look 1 /cluster
format=$(number format)
answers PUT 1 /db/changed 201 -d before
before=$(etag)
check "the log outgrows its limit" curl -sf -X PUT -d v "localhost:$(port 1)/db/filler[1-1000]" -o /dev/null
answers PUT 1 /db/changed 204 -d after
join_by_snapshot "$new" 2
answers PUT 2 /db/forwarded 201 -H 'Raftd-Forward: 1' -d v
run "$new" 1
join_by_snapshot "$old" 3

start_writer a 1 2 3
for program in "$new" "$old"; do
    for n in 3 2 1; do
        run "$program" $n
        eventually "member $n leads" 10 lead $n
        check "and accepts a write" write_until leader $n $n
        for follower in $((n % 3 + 1)) $(((n + 1) % 3 + 1)); do
            eventually "member $follower forwards a write to member $n" 10 forwards $follower
        done
        answers GET $n "/db/changed?at=$before" 200
        equals "the history is intact" before "$body"
    done
    eventually "all stores are equal" 10 stores_agree
    look 1 /cluster
    equals "the format is still that of the release" "${format:?}" "$(number format)"
done
stop_writers
every_acked_is_found_everywhere
finish
