#!/usr/bin/env bash
# The configuration for Prometheus in raftd-operations(7), on the cluster of its first section.
. "$(dirname "$0")/machines.sh"
. "$(dirname "$0")/lib.sh"
need_programs prometheus
begin_machines
set_up_cluster
raftctl init client prometheus - >client.out
type_printed client.out
save_example prometheus.yml "s|/etc/prometheus/raftd/|raftd-cluster/prometheus/|; s|/usr/share/raftd/|$top/scripts/alerts/|"
echo 'global: {scrape_interval: 3s}' >>prometheus.yml
prometheus --config.file=prometheus.yml --storage.tsdb.path=series --web.listen-address=127.0.0.1:9090 \
    >node.prometheus.log 2>&1 &
helpers+=($!)

answer_is() { # PATH COUNT TEXT
    pause 0.5
    answer=$(curl -sf -m "$patience" "127.0.0.1:9090/api/v1/$1") && answer_has "$2" "$3"
}

eventually "Prometheus reads all three members" 30 answer_is 'query?query=raftd_has_leader' 3 '"instance"'
eventually "and has the rules" 10 answer_is rules 1 '"RaftdNoLeader"'
finish_machines
