#!/usr/bin/env bash
# A real Prometheus watches a cluster with the rules of the package. Each query of the dashboard has
# data, and writes of etcdctl that fail without a majority raise RaftdWritesFail.
. "$(dirname "$0")/../lib.sh"
need_programs prometheus etcdctl
begin 17
use_memory

ALERTS=$(realpath "$top/scripts/alerts")
PROMETHEUS_PORT=$(port 8)
export ALERTS PROMETHEUS_PORT ETCDCTL_CACERT=$dir/cert.pem

check "openssl makes a certificate" openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
    -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout "$dir/key.pem" -out "$dir/cert.pem" \
    2>"$dir/openssl.out"
form_cluster https -tls-cert "$dir/cert.pem" -tls-key "$dir/key.pem" -tls-ca "$dir/cert.pem" -slow-request 1

cat >"$dir/prometheus.yml" <<END
global: {scrape_interval: 1s, evaluation_interval: 500ms}
rule_files: ["$ALERTS/raftd.rules.yml"]
scrape_configs:
  - job_name: raftd-etcd
    scheme: https
    tls_config: {ca_file: "$dir/cert.pem"}
    static_configs: [{targets: ["localhost:$(port 1)", "localhost:$(port 2)", "localhost:$(port 3)"]}]
END
prometheus --config.file "$dir/prometheus.yml" --storage.tsdb.path "$dir/prometheus" \
    --web.listen-address "127.0.0.1:$PROMETHEUS_PORT" >"$dir/node.prometheus.log" 2>&1 </dev/null &
helpers+=($!)
eventually "Prometheus is ready" 10 curl -sf -m "$patience" -o /dev/null "http://127.0.0.1:$PROMETHEUS_PORT/-/ready"

run_cases dashboard.py each_query_has_data_and_the_labels_of_its_legend the_variables_find_the_cluster \
    the_disk_is_that_of_the_data_directory
kill9 2
kill9 3
run_cases dashboard.py writes_that_etcdctl_gives_up_raise_the_alert
finish
