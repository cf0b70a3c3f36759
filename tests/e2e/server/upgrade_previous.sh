#!/usr/bin/env bash
# A rolling upgrade from the previous release under load, and a rolling downgrade back to it before
# the format upgrade. Each release leads the other, and sends it a snapshot. A second rolling
# upgrade ends with the format upgrade, after which values are compressed. Each stage writes values
# of all kinds.
. "$(dirname "$0")/lib.sh"
has_release "$last_release" || skip "the git history has no release $last_release"
begin 23
need_shim tests/nemesis/clock.so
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

hashes_are_equal() {
    local n hashes=()
    for n in "${!pids[@]}"; do
        look "$n" /status && [[ $body =~ \"map_hash\":\"[0-9a-f]+\" ]] || return 1
        hashes+=("${BASH_REMATCH[0]}")
        [ "${hashes[0]}" = "${hashes[-1]}" ] || return 1
    done
}

# write_stage N NAME: creates keys under NAME/, and overwrites those under latest/.
declare -A stages=()
write_stage() {
    eventually "$2: values of all kinds are created" 10 put_samples "$1" "$2" "$2"
    eventually "$2: and overwritten" 10 put_samples "$1" latest "$2"
    stages[$2]=$(etag)
}

has_all_stages() { # N
    local stage
    for stage in "${!stages[@]}"; do
        has_samples "$1" "$stage" "$stage" && has_samples "$1" latest "$stage" "at=${stages[$stage]}" || return 1
    done
}

all_have_all_stages() {
    local n
    for n in "${!pids[@]}"; do
        eventually "member $n has the values of ${#stages[@]} stages, and their history" 10 has_all_stages "$n"
    done
}

received_by_2() {
    metric_of 2 'raftd_peer_received_bytes_total[^ ]*' | awk '{ sum += $1 } END { printf "%d\n", sum }'
}

# send_zeros: writes a megabyte at member 1, and sets `received` to the bytes that member 2 gets.
send_zeros() {
    received=$(received_by_2)
    answers POST 1 /db/zeros 200 -L --data-binary @<(head -c 1000000 /dev/zero)
    eventually "member 2 has them" 10 has_applied 2 "$(etag)"
    received=$(($(received_by_2) - received))
}

run "$old" 1
look 1 /cluster
format=$(number format)
answers PUT 1 /db/changed 201 -d before
before=$(etag)
write_stage 1 released
check "the log outgrows its limit" curl -sf -X PUT -d v "localhost:$(port 1)/db/filler[1-1000]" -o /dev/null
answers PUT 1 /db/changed 204 -d after
join_by_snapshot "$new" 2
answers PUT 2 /db/forwarded 201 -H 'Raftd-Forward: 1' -d v
run "$new" 1
write_stage 1 upgraded
join_by_snapshot "$old" 3

start_writer a 1 2 3
for program in "$new" "$old"; do
    for n in 3 2 1; do
        run "$program" $n
        eventually "member $n leads" 10 lead $n
        check "and accepts a write" write_until leader $n $n
        write_stage $n "stage-${#stages[@]}"
        for follower in $((n % 3 + 1)) $(((n + 1) % 3 + 1)); do
            eventually "member $follower forwards a write to member $n" 10 forwards $follower
        done
        answers GET $n "/db/changed?at=$before" 200
        equals "the history is intact" before "$body"
    done
    eventually "all stores are equal" 10 stores_agree
    look 1 /cluster
    equals "the format is still that of the release" "${format:?}" "$(number format)"
    all_have_all_stages
done

# ---- the format upgrade ----

# The leader waits for a minute, so the clocks will run ten times as fast. An election would restart
# the wait.
export CLOCK_RULE=$dir/clock RAFTD_ELECTION_TIMEOUT=10000
echo '1 0' >"$CLOCK_RULE"
clock_library=$shim
run "$new" 1
run "$new" 2
eventually "member 1 leads" 10 lead 1
send_zeros
check "beside the release, a value is not compressed ($received bytes)" [ "$received" -gt 1000000 ]
answers POST 1 /users/add 409 -d '{"name":"job","ttl":60}'
equals "and a token cannot have a TTL" old_format "$(header Raftd-Cause)"
run "$new" 3
curl -sN "localhost:$(port 2)/db/?watch&prefix=latest/&since=${stages[released]}" -o "$dir/watch" &
watch=$!
echo '10 0' >"$dir/rule" && mv "$dir/rule" "$CLOCK_RULE"
for n in 1 2 3; do
    eventually "member $n upgrades to format 9" 20 shows $n '"format":9'
done
echo '1 0' >"$dir/rule" && mv "$dir/rule" "$CLOCK_RULE"
helpers+=("$watch")

write_stage 1 compressed
for kind in "${sample_kinds[@]}"; do
    eventually "a watch continues across the format upgrade, with a $kind value" 10 \
        grep -qFf "$(sample_file "$kind" compressed)" "$dir/watch"
done
stop_writers
eventually "member 1 leads" 10 lead 1
send_zeros
check "now a value is compressed ($received bytes)" [ "$received" -lt 500000 ]
answers POST 1 "/undo?prefix=latest/&to=${stages[released]}" 200 -L
check "an undo brings back the values that the release has written" has_samples 3 latest released

run "$new" 4 -join "localhost:$(port 1)" -learner
check "a new member installs a snapshot" logged 4 'installed snapshot'
all_have_all_stages
every_acked_is_found_everywhere
eventually "all stores are equal" 10 shows 1 '("map_agrees":true.*){4}'
eventually "and so are their hashes" 10 hashes_are_equal

stop 4
matches "the release refuses an upgraded directory" 'format 9.*format 8' "$(refusal_of "$old" 4 "$dir/node.4")"
stop 3
matches "also one that it has created" 'format 9.*format 8' "$(refusal_of "$old" 3 "$dir/node.3")"
for n in 3 4; do check "the directory of member $n is sound" "$new" verify "$dir/node.$n"; done
for n in 3 4; do run "$new" $n; done
matches "the release cannot join" '409.*upgrade the joining server' \
    "$(refusal_of "$old" 5 "$dir/refused" -name n5 -join "localhost:$(port 1)")"

# The way back is a backup.
check "a backup is taken" curl -sf -m "$patience" -o "$dir/backup" "localhost:$(port 1)/backup"
check "the release restores it" "$old" restore -name n5 "$dir/backup" "$dir/node.5"
RAFTD_ELECTION_TIMEOUT=1000 run "$old" 5
check "with the values that were compressed" has_samples 5 compressed compressed
answers POST 1 /users/add 200 -L -d '{"name":"job","ttl":60}'
check "a backup with a token's TTL is taken" curl -sf -m "$patience" -o "$dir/backup" "localhost:$(port 1)/backup"
matches "the release refuses it" 'format' "$(stderr_of "$old" restore -name n6 "$dir/backup" "$dir/node.6")"
finish
