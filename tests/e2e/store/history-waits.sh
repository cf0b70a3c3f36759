#!/usr/bin/env bash
# The history outlasts a full disk at a follower and at the leader, on small file systems (which
# needs root), and gives way when a majority is full. Status tells who waits, and why it is short.
. "$(dirname "$0")/../lib.sh"
begin 16
use_memory
. "$(dirname "$0")/../ctl/lib.sh"

for n in 1 2 3; do small_disk "$dir/node.$n" 128; done

# overwrite N KEY COUNT [CURL-OPTION...]: with 256 KiB; prints how many writes were taken.
overwrite() {
    curl -s -L -m "$patience" -o /dev/null -w '%{http_code}\n' -X PUT --data-binary "@$dir/value" "${@:4}" \
        "http://$(at "$1")/db/$2#[1-$3]" | grep -c '^20'
}
has_compact_revision() {
    [ "$(number_of "$1" floor)" = "$2" ]
}
has_lost_history() {
    [ "$(number_of "$1" floor)" -gt "$mistake" ]
}
is_led_by_another() {
    local n
    n=$(leader) && [ "$n" != "$1" ]
}
noise 262144 >"$dir/value"

start_named -log-max-size 16M
first=$(leader)
follower=$((first % 3 + 1))
other=$((follower % 3 + 1))
check "a key is set" ctl put app/colour blue
answers DELETE "$first" "/db/?prefix=app/" 200
mistake=$(number revision)
compacted=$(number_of "$first" floor)

# ---- a follower ----

fill_disk "$follower"
eventually "a full follower is no reserve" 10 says "can lose 0 more members; kv$follower waits for space" status
eventually "the leader tells when the history will go" 10 \
    says "kv$follower is short of space, so the history will be trimmed in [0-9]+ min" status
eventually "it is not ready" 10 says "no space on the disk: it is waiting" status
gives 0 "kv$follower: [a-z]+ space is left on the disk of this member; free space on that disk" status
lacks "nobody is advised to delete keys" delete ctl status
answers GET "$follower" /readyz 503
answers GET "$follower" /db/app/colour 404 # a linearizable read, while it keeps up
answers DELETE "$first" "/cluster/members/kv$other" 409
matches "the removal of a member with room is refused" 'only 1 of them reachable and with space' "$body"

equals "writes of more than its ballast are taken" 64 "$(overwrite "$first" large 64)"
eventually "it waits" 20 says "critical: kv$follower: .*\[no_space\]" status
answers GET "$follower" "/db/app/colour?stale" 404
check "the compact revision has stayed" has_compact_revision "$first" "$compacted"
free_disk "$follower"
eventually "it catches up by itself" 30 is_whole
check "with the whole history" has_compact_revision "$follower" "$compacted"

# ---- the leader ----

fill_disk "$first"
check "a write at a full leader is taken" ctl put other value
eventually "another member leads" 10 is_led_by_another "$first"
gives 0 'Done: 1 restored' undo "$mistake" -yes
check "the compact revision has stayed" has_compact_revision "$(leader)" "$compacted"

# ---- a majority ----

fill_disk "$(leader)"
eventually "the history gives way at once" 10 has_lost_history "$first"
for n in 1 2 3; do free_disk $n; done
eventually "all have room again" 30 is_whole
eventually "status tells why the history is short" 10 \
    says 'retention is [0-9]+ (s|min) instead of the 24 h set by -history-time, for lack of space.*\[history_cut_for_space\]' status

# ---- a busy writer ----

echo "boss admin sha256:$(printf boss-token | sha256sum | cut -c -64)" >users
echo "cron write:jobs/ sha256:$(printf cron-token | sha256sum | cut -c -64)" >>users
start 4 -history-size 2M -users users
eventually "a member with users is ready" 10 ready 4
boss=(-H 'Authorization: Bearer boss-token')
cron=(-H 'Authorization: Bearer cron-token')
has_cut_history() {
    http GET 4 /status "${boss[@]}" && [[ $body == *history_cut_for_size* ]]
}
equals "one user writes a little" 2 "$(overwrite 4 config/app 2 "${boss[@]}")"
check "which is no condition" test "$(has_cut_history || echo none)" = none
for job in a b c; do overwrite 4 "jobs/nightly/$job" 5 "${cron[@]}" >/dev/null; done
eventually "another fills the history" 10 has_cut_history
matches "an administrator is told who" 'reached -history-size.*% of the history came from user=\\"cron\\" prefix=\\"jobs/nightly/' "$body"
http GET 4 /status "${cron[@]}"
matches "others are told why" 'reached -history-size; an administrator can see who' "$body"
http GET 4 /metrics "${boss[@]}"
matches "a metric has it" 'raftd_condition\{code="history_cut_for_size",severity="warning"\} 1' "$body"
check "and names neither user nor prefix" test "$(grep -c 'cron\|jobs/' "$dir/body")" = 0
finish
