#!/usr/bin/env bash
# -audit-log and -audit-reads in a cluster: every way to change or read a key, in both APIs.
. "$(dirname "$0")/../lib.sh"
need_modules grpc
need_programs jq
begin 14
use_memory
cd "$dir" || exit 1

add_user admin admin
add_user web write:web/,write:secret/
add_user many "$(seq -s, -f 'read:applications/production/a-service-with-a-long-name-%g/' 20)"
(umask 077 && token members >secret)
member() { # N
    start "$1" -secret secret -cluster "$(endpoints)" -join-timeout $((30000 * slow)) -users users \
        -log-max-entries 100 -audit-log "audit.$(port "$1")" -audit-reads secret/
}
for n in 1 2 3; do member $n; done
for n in 1 2 3; do eventually "member $n is ready" 20 ready $n; done
run_cases audit.py

query() { named_example audit-query | sed 's|config/limit|web/manual|; s|/var/log/raftd/||' | bash | jq -r '"\(.event) \(.user)"'; }
cp "audit.$(port 1)" audit.log
equals "the manual's query names the user who changed a key, and the restore" $'put web\nrestore admin' "$(query)"
printf '{"time":"2026-11-21T02:07:00.123Z","event":"%s","user":"%s","revision":%d,"key":"web/manual"}\n' \
    put web 9 delete admin 10 | tee audit.log | gzip >audit.log.1.gz
equals "it lists the changes of one millisecond in order, and each once" $'put web\ndelete admin' "$(query)"
greps_nothing "no value, password, token or hash is in any log" \
    -lE "VALUE|VkFMVUU|PASSWORD|[$]2[aby][$]|$(token web)|$(token admin)|$(token "$(token web)")" audit.* node.*.log

# A member that catches up from a snapshot never sees the changes.
admin=(-H "Authorization: Bearer $(token admin)")
is_missed() { curl -s "${admin[@]}" "localhost:$(port "$lead")/cluster" | grep -q '"active":false'; }
for n in 1 2 3; do
    if curl -sf -o /dev/null "localhost:$(port $n)/leader"; then lead=$n; else away=$n; fi
done
kill9 "$away"
eventually "the leader misses a member" 10 is_missed
curl -s "${admin[@]}" -X PUT -d x "localhost:$(port "$lead")/db/missed[1-500]" >/dev/null
is_compacted() { curl -s "${admin[@]}" "localhost:$(port "$lead")/status" | jq -e '.log_last - .log_first < 300' >/dev/null; }
eventually "and compacts its log" 10 is_compacted
eventually "it has recorded the writes" 10 grep -q '"key":"missed500".*}$' "audit.$(port "$lead")"
missed=$(jq 'select(.key == "missed1").revision' "audit.$(port "$lead")")
member "$away"
has_gap() {
    jq -se --argjson r "$missed" 'any(.cause == "snapshot" and .first_revision <= $r and $r <= .last_revision)' \
        "audit.$(port "$away")" >/dev/null 2>&1
}
eventually "the member marks the revisions of the snapshot as a gap" 20 has_gap
finish
