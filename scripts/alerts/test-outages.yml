# promtool test rules test-outages.yml: outages of several days, which are evaluated hourly.
rule_files: [raftd.rules.yml]
evaluation_interval: 1h
tests:
  - name: a second cluster has etcd's job name, and is down for longer than any range
    interval: 1h
    input_series:
      - {series: 'up{job="raftd",instance="z"}', values: 1x240}
      - {series: 'raftd_has_leader{job="raftd",instance="z"}', values: 1x240}
      - {series: 'up{job="etcd",instance="a"}', values: 1x4 0x240}
      - {series: 'raftd_has_leader{job="etcd",instance="a"}', values: 1x4 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 4h, exp_samples: []}
      - expr: max by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 8d
        exp_samples:
          - {labels: '{alertname="RaftdDown",job="etcd"}', value: 1}
          - {labels: '{alertname="RaftdMajorityAtRisk",job="etcd"}', value: 1}
  - name: a job is remembered while it has no targets
    interval: 1h
    input_series:
      - {series: 'up{job="raftd",instance="z"}', values: 1x60}
      - {series: 'raftd_has_leader{job="raftd",instance="z"}', values: 1x60}
      - {series: 'up{job="etcd",instance="a"}', values: 1x4 stale}
      - {series: 'raftd_has_leader{job="etcd",instance="a"}', values: 1x4 stale}
      - {series: 'up{job="etcd",instance="b"}', values: _x36 0x20}
    promql_expr_test:
      - expr: max by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 2d
        exp_samples:
          - {labels: '{alertname="RaftdDown",job="etcd"}', value: 1}
          - {labels: '{alertname="RaftdMajorityAtRisk",job="etcd"}', value: 1}
