#!/usr/bin/env bash
# The metrics of a cluster count what happens, and a leader has each one that an alert rule names.
# raftd-metrics(7) has all of them, with their types and labels, and no others.
. "$(dirname "$0")/../lib.sh"
begin 22
use_memory

has() { # N SERIES AWK-CONDITION, of the value v
    http GET "$1" /metrics
    awk -v series="$2" "\$1 ~ series { v = \$2; found = found || ($3) } END { exit !found }" <<<"$body"
}
noise 1000 >"$dir/value"
start 1 -log-max-entries 100 -election-timeout $((500 * slow))
eventually "member 1 is ready" 10 ready 1
equals "it takes writes" 300 "$(put_many 1 key 1 300 "$dir/value")"
eventually "they are counted by method" 5 has 1 'method_duration_seconds_count.method="PUT"' 'v >= 300'
check "writes to the log are timed" has 1 raftd_log_sync_duration_seconds_sum 'v > 0'
check "and as puts" has 1 '^etcd_mvcc_put_total' 'v == 300'
curl -sN -m "$patience" -o "$dir/watched" "http://localhost:$(port 1)/db/?prefix=watched&watch" &
helpers+=($!)
eventually "a watch is counted" 5 has 1 '^etcd_debugging_mvcc_watcher_total' 'v == 1'
noise 900000 >"$dir/large"
equals "two watched keys are set" 2 "$(put_many 1 watched 1 2 "$dir/large")"
eventually "their events arrive" 10 awk '/"key"/ { n++ } /^{"revision"/ && n == 2 { found = 1 } END { exit !found }' \
    "$dir/watched"
check "each is counted once" has 1 '^etcd_debugging_mvcc_events_total' 'v == 2'
check "nothing was sent yet" has 1 raftd_peer_sent_bytes_total 'v == 0'
eventually "the log is compacted" 10 has 1 raftd_log_first_index 'v > 100'
start 2 -name two -learner -join "localhost:$(port 1)"
eventually "member 2 is ready" 20 ready 2
eventually "its snapshot is counted" 10 has 1 raftd_snapshots_sent_total 'v == 1'
check "it is a learner" has 2 '^etcd_server_is_learner' 'v == 1'
check "the snapshot's bytes are counted as sent" has 1 raftd_peer_sent_bytes_total 'v > 300000'
check "and as received" has 2 raftd_peer_received_bytes_total 'v > 300000'
kill9 2
eventually "its last contact ages" 10 has 1 'last_contact_seconds.*"two"' 'v > 0.5'
cp "$dir/body" "$dir/metrics-with-peer"

# Some metrics exist only with -tls-cert, -users, -backup-dir and -max-prefix-size.
(umask 077 && openssl req -x509 -newkey ed25519 -nodes -subj /CN=localhost -keyout "$dir/key" -out "$dir/cert" 2>/dev/null)
echo "prometheus - sha256:$(printf token | sha256sum | cut -c -64)" >"$dir/users"
start 3 -tls-cert "$dir/cert" -tls-key "$dir/key" -users "$dir/users" -backup-dir "$dir/backups" \
    -max-prefix-size 'app%22/=1M'
exports() {
    curl -s -m $((2 * slow)) --cacert "$dir/cert" -u :token "https://localhost:$(port 3)/metrics" >"$dir/metrics"
    grep -q "^$1[ {]" "$dir/metrics"
}
mapfile -t names < <(grep -oE 'raftd_[a-z_]+' "$top/scripts/alerts/raftd.rules.yml" | grep -v _archive_ | sort -u)
check "the rules name metrics" test "${#names[@]}" -gt 10
for name in "${names[@]}"; do
    eventually "$name exists" 10 exports "$name"
done
check "the text is well formed" metrics_are_well_formed "$dir/metrics"

# These two print each metric as "NAME TYPE LABEL...". One without any sample is not exported.
exported() { # FILE...
    awk '/^# TYPE / { name = $3; type = $4 }
        /^[a-z]/ {
            line = name " " type
            for (rest = $1; match(rest, /[{,][A-Za-z_]+="/); rest = substr(rest, RSTART + RLENGTH))
                line = line " " substr(rest, RSTART + 1, RLENGTH - 3)
            sub(/ le$/, "", line)
            print line
        }' "$@" | sort -u
}
documented() {
    sed -nE '/^\.It Li /{ s/^\.It Li //; s/ Pq / /; s/ by / /; s/,//g; p; }' "$top/man/raftd-metrics.7" | sort
}
exported "$dir/metrics" "$dir/metrics-with-peer" >"$dir/exported"
prints_nothing "raftd-metrics(7) has each metric" comm -23 "$dir/exported" <(documented)
prints_nothing "and no other" comm -13 "$dir/exported" <(documented)
finish
