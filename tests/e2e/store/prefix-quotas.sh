#!/usr/bin/env bash
# -max-prefix-size: one team fills its prefix, and only its own puts fail. tests/server/test_quotas
# has the rules for measurements.
. "$(dirname "$0")/../lib.sh"
begin 6
use_memory
. "$top/tests/e2e/ctl/lib.sh"

FULL='the prefix team/a/ has reached its quota'
noise 6000 >value

# put_answers N KEY STATUS
put_answers() {
    http PUT "$1" "/db/$2" -L -d x
    [ "$status" = "$3" ]
}

# is_rejected WHAT: states it of the last request.
is_rejected() {
    matches "$1 is rejected" "^507 .*$FULL" "$status $body"
}

etcd_call() { # N METHOD JSON
    http POST "$1" "/v3/$2" -d "$3"
}

# uses N PREFIX BYTES
uses() {
    [ "$(metric_of "$1" "raftd_prefix_used_bytes{prefix=\"${2//\//\\/}\"}")" = "$3" ]
}

export RAFTD_MAX_PREFIX_SIZE='team/=1M,team/a/=10K'
start_cluster 3
eventually "a new leader measures" 10 uses 1 team/a/ 0
answers PUT 1 /db/team/a/old 201 -d x
answers DELETE 1 /db/team/a/old 204
deletion=$(header Raftd-Index)
answers PUT 1 '/db/team/a/session?ttl=1h' 201 -d x
answers PUT 1 /db/team/a/1 201 --data-binary @value
noise 2500 | ctl put team/a/2
eventually "a condition warns from 80%" 10 says 'the prefix team/a/ uses 83% of its quota' status
answers PUT 1 /db/team/a/3 201 --data-binary @value
eventually "the prefix is measured as full" 10 uses 1 team/a/ 14539

# ---- a full prefix ----

http PUT 1 /db/team/a/4 -d x -H 'Accept: application/json'
is_rejected "a put"
matches "with a code of its own" '"prefix_full"' "$body"
http PUT 2 /db/team/a/4 -d x -H 'Raftd-Forward: 1'
is_rejected "a forwarded put"
post_lines 2 /txn '{"key":"other","value":"x"}' '{"key":"team/a/4","value":"x"}'
is_rejected "a transaction"
post_lines 2 /db/ '{"key":"other","value":"x"}' '{"key":"team/a/4","value":"x"}'
is_rejected "a bulk write"
answers GET 1 /db/other 404
http POST 1 "/undo?revision=$deletion"
is_rejected "an undo that restores a key"
etcd_call 2 kv/put "{\"key\":\"$(base64_of team/a/4)\"}"
matches "a follower relays etcd's ResourceExhausted" "$FULL.*\"code\":8|\"code\":8.*$FULL" "$body"
etcd_call 2 kv/txn "{\"failure\":[{\"request_put\":{\"key\":\"$(base64_of team/a/4)\"}}]}"
matches "also for a put in any branch" "$FULL" "$body"
equals "rejections are counted" 7 "$(metric_of 1 'raftd_prefix_rejections_total{prefix="team\/a\/"}')"

# ---- a change that shrinks it ----

etcd_put() { printf '{"request_put":{"key":"%s","value":"%s"}}' "$(base64_of "team/a/$1")" "$(base64_of "$2")"; }
etcd_delete() { printf '{"request_delete_range":{"key":"%s"}}' "$(base64_of "team/a/$1")"; }
if_absent="\"compare\":[{\"key\":\"$(base64_of team/a/1)\",\"target\":\"VERSION\",\"version\":0}]"
is_rejected_by_etcd() { matches "$1 is rejected" "$FULL" "$body"; }
rename() { post_lines 1 /txn "{\"key\":\"team/a/$1\",\"delete\":true}" "{\"key\":\"team/a/$2\",\"value\":\"$3\"}"; }

answers PUT 1 /db/team/a/1 507 --data-binary @value
answers PUT 2 /db/team/a/2 204 -d 12345678 -H 'Raftd-Forward: 1'
http POST 1 "/undo?revision=$(header Raftd-Index)"
is_rejected "an undo to a larger value"
answers PUT 1 /db/team/a/2 507 -d 123456789
post_lines 1 /db/ '{"key":"team/a/2","value":"1234567"}'
equals "a bulk write may shrink a value" 200 "$status"
post_lines 1 /db/ '{"key":"team/a/2","value":""}' '{"key":"team/a/2","value":""}' '{"key":"team/a/4","value":"x"}'
is_rejected "a bulk write that frees the same bytes twice"
rename 2 4 12345678
is_rejected "a transaction that adds more than it deletes"
rename 2 4 1234567
equals "a transaction may move a key" 200 "$status"
gives 0 '' undo "$(header Raftd-Index)" -yes
etcd_call 2 kv/txn "{$if_absent,\"success\":[$(etcd_delete 2)],\"failure\":[$(etcd_put 4 x)]}"
is_rejected_by_etcd "a put whose delete is in the other branch"
etcd_call 2 kv/txn "{\"success\":[{\"request_txn\":{$if_absent,\"success\":[$(etcd_delete 2)]}},$(etcd_put 4 x)]}"
is_rejected_by_etcd "a put whose delete is in a nested branch"
etcd_call 2 kv/txn "{\"success\":[$(etcd_delete 2),$(etcd_delete 2),$(etcd_put 4 12345678)]}"
is_rejected_by_etcd "a put that needs a key to be deleted twice"
etcd_call 2 kv/txn "{$if_absent,\"success\":[$(etcd_put 2 x)],\"failure\":[$(etcd_put 4 123456),$(etcd_delete 2)]}"
equals "each branch of etcd's Txn may shrink the prefix" 200 "$status"
rename 4 2 123456
etcd_call 2 kv/put "{\"key\":\"$(base64_of team/a/2)\",\"value\":\"$(base64_of 12345)\"}"
equals "and so may its Put" 200 "$status"

answers GET 1 /db/team/a/session 200
answers PATCH 1 /db/team/a/session 204
answers PUT 1 /db/team/b/1 201 -d x
post_lines 1 /txn '{"key":"team/a/session","delete":true}' '{"key":"other","value":"x"}'
equals "a transaction may delete its keys" 200 "$status"
gives 0 $'QUOTA  PREFIX\n +11.8 KiB +1.1% +1.0 MiB  team/\n +11.7 KiB +117.5% +10.0 KiB  team/a/$' du
gives 0 '"quotas":\[\{"prefix":"team/","max_bytes":1048576\}\]' du team/b/ -json
lacks "du omits the quotas of other keys" quotas ctl du other -json

# ---- another leader ----

check "equal options raise no condition" lacks_condition 1 options_differ
stop 1
eventually "another member leads" 10 has_leader
new=$(leader)
eventually "it measures the prefix" 10 uses "$new" team/a/ 12029
check "and rejects puts" put_answers "$new" team/a/4 507
RAFTD_MAX_PREFIX_SIZE='team/=1M,team/a/=11K' start 1
eventually "a different quota is reported" 10 says 'has a different -max-prefix-size' status

gives 0 'cannot be undone while its prefix is at its quota' del -prefix team/a/2 -yes
gives 0 '' undo -prefix team/a/ -to "$deletion" -yes
eventually "writes resume after an undo that only deletes" 10 put_answers "$new" team/a/4 201
check "and the condition ends" lacks_condition "$new" prefix_nearly_full

# ---- started as etcd, and with users ----

for user in 'root admin' 'b read:team/b/'; do
    echo "$user sha256:$(openssl rand -hex 32 | tr -d '\n' | tee "${user%% *}.token" | sha256sum | cut -c 1-64)"
done >users
chmod 600 users ./*.token
ln -s "$(realpath "$raftd")" etcd
RAFTD_USERS=users RAFTD_MAX_PREFIX_SIZE='team/=1M,team/a/=1,team/b/=1K' ./etcd --data-dir "$dir/node.4" \
    --listen-client-urls "http://$(at 4)" --advertise-client-urls "http://$(at 4)" \
    --listen-peer-urls "http://localhost:$(peer_port 4)" >node.4.log 2>&1 &
pids[4]=$!
eventually "a member is ready as etcd" 10 ready 4
RAFTCTL_SERVERS=$(at 4)
ctl put team/b/1 x -token-file root.token
ctl put team/a/1 x -token-file root.token
eventually "its prefix is full" 10 says 'team/a/ uses .* so it cannot grow' status -token-file root.token
gives 3 "$FULL .RAFTD_MAX_PREFIX_SIZE" put team/a/2 x -token-file root.token
gives 0 '"quotas":\[\{"prefix":"team/b/","max_bytes":1024,"bytes":9\}\]' du -json -token-file b.token
gives 0 'an administrator can see which' status -token-file b.token
finish
