#!/usr/bin/env bash
# A real Prometheus watches a cluster with rules for etcd (alerts.yml). They are quiet while it is
# healthy, and fire when it is full, loses a member, and loses its majority.
. "$(dirname "$0")/../lib.sh"
need_programs prometheus
need_modules grpc
begin 14
use_memory

export RAFTD_MAX_DB_SIZE=$((32 << 20))
form_cluster http
run_cases alerts.py keys_and_their_history_fill_the_file

cat >"$dir/prometheus.yml" <<END
global: {scrape_interval: 1s, evaluation_interval: 500ms}
rule_files: ["$(realpath "$top/tests/e2e/etcd/programs/alerts.yml")"]
scrape_configs:
  - job_name: etcd
    static_configs: [{targets: ["127.0.0.1:$(port 1)", "127.0.0.1:$(port 2)", "127.0.0.1:$(port 3)"]}]
END
PROMETHEUS_PORT=$(port 8)
export PROMETHEUS_PORT
prometheus --config.file "$dir/prometheus.yml" --storage.tsdb.path "$dir/prometheus" \
    --web.listen-address "127.0.0.1:$PROMETHEUS_PORT" >"$dir/node.prometheus.log" 2>&1 </dev/null &
helpers+=($!)
eventually "Prometheus is ready" 10 curl -sf -m "$patience" -o /dev/null "http://127.0.0.1:$PROMETHEUS_PORT/-/ready"

run_cases alerts.py all_rules_have_data_and_none_fires a_full_store_is_reported
kill9 "$(followers | head -n 1)"
run_cases alerts.py a_lost_member_is_reported
kill9 "$(followers | head -n 1)"
run_cases alerts.py a_lost_majority_is_reported
finish
