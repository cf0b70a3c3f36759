# promtool test rules test.yml: each alert is silent for 20 minutes, and fires on its fault.
rule_files: [raftd.rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="raftd-etcd",instance="a"}', values: 1x20 0x20}
      - {series: 'up{job="etcd",instance="b"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdDown, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdDown
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd-etcd, instance: a}
            exp_annotations: {summary: "a is not responding"}
          - exp_labels: {severity: warning, job: etcd, instance: b}
            exp_annotations: {summary: "b is not responding"}
  - interval: 1m
    input_series:
      - {series: 'up{job="raftd",instance="a"}', values: 1x20 0x20}
      - {series: 'up{job="raftd",instance="b"}', values: 0x20 0x20}
      - {series: 'up{job="raftd",instance="c"}', values: 1x20 1x20}
      - {series: 'up{job="raftd",instance="d"}', values: 1x20 1x20}
      - {series: 'up{job="raftd",instance="e"}', values: 1x20 1x20}
    alert_rule_test:
      - {alertname: RaftdMajorityAtRisk, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdMajorityAtRisk
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations: {summary: "members are down or out of space, and the cluster cannot tolerate another failure"}
  - interval: 1m
    input_series:
      - {series: 'up{job="raftd",instance="a"}', values: 1x41}
      - {series: 'up{job="raftd",instance="b"}', values: 1x41}
      - {series: 'up{job="raftd",instance="c"}', values: 1x41}
      - {series: 'raftd_condition{job="raftd",instance="c",code="little_space",severity="warning"}', values: 0x20 1x20}
    alert_rule_test:
      - {alertname: RaftdMajorityAtRisk, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdMajorityAtRisk
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations: {summary: "members are down or out of space, and the cluster cannot tolerate another failure"}
  - interval: 1m
    input_series:
      - {series: 'raftd_condition{job="raftd",instance="a",code="history_cut_for_size",severity="warning"}', values: 0x20 1x20}
    alert_rule_test:
      - {alertname: RaftdHistoryShort, eval_time: 20m, exp_alerts: []}
      - {alertname: RaftdCondition, eval_time: 40m, exp_alerts: []}
      - alertname: RaftdHistoryShort
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, code: history_cut_for_size}
            exp_annotations: {summary: "history retention is far shorter than -history-time (history_cut_for_size): raftctl status shows who filled the history"}
  - interval: 1m
    input_series:
      - {series: 'raftd_has_leader{job="raftd",instance="a"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdNoLeader, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdNoLeader
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a}
            exp_annotations: {summary: "a has no leader"}
  - interval: 1m
    input_series:
      - {series: 'raftd_leader_changes_total{job="raftd",instance="a"}', values: 0x20 1+1x20}
    alert_rule_test:
      - {alertname: RaftdLeaderChangesOften, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdLeaderChangesOften
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a sees frequent leader changes: a disk or the network is slow, or -election-timeout is too short"}
  - interval: 1m
    input_series:
      - {series: 'raftd_member_active{job="raftd",instance="a",member="b"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdMemberSilent, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdMemberSilent
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, member: b}
            exp_annotations: {summary: "b is not responding to the leader"}
  - interval: 1m
    input_series:
      - {series: 'raftd_member_lag{job="raftd",instance="a",member="b"}', values: 9000x20 11000x20}
    alert_rule_test:
      - {alertname: RaftdMemberBehind, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdMemberBehind
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, member: b}
            exp_annotations: {summary: "b is more than 10000 entries behind"}
  - interval: 1m
    input_series:
      - {series: 'raftd_map_trusted{job="raftd",instance="a"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdStoreQuarantined, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdStoreQuarantined
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a}
            exp_annotations: {summary: "the store of a is quarantined: see raftd-recovery(7), DATA CORRUPTION"}
  - interval: 1m
    input_series:
      - {series: 'raftd_member_map_agrees{job="raftd",instance="a",member="b"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdStoresDiffer, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdStoresDiffer
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a, member: b}
            exp_annotations: {summary: "the store of b is inconsistent: see raftd-recovery(7), DATA CORRUPTION"}
  - interval: 1m
    input_series:
      - {series: 'raftd_store_used_bytes{job="raftd",instance="a"}', values: 79x20 81x20}
      - {series: 'raftd_store_max_bytes{job="raftd",instance="a"}', values: 100x20 100x20}
    alert_rule_test:
      - {alertname: RaftdStoreNearlyFull, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdStoreNearlyFull
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a uses more than 80% of -max-db-size"}
  - interval: 1m
    input_series:
      - {series: 'raftd_prefix_used_bytes{job="raftd",instance="a",prefix="app/"}', values: 79x20 80x16 stale}
      - {series: 'raftd_prefix_used_bytes{job="raftd",instance="b",prefix="app/"}', values: _x38 80x3}
      - {series: 'raftd_prefix_max_bytes{job="raftd",instance="a",prefix="app/"}', values: 100x41}
      - {series: 'raftd_prefix_max_bytes{job="raftd",instance="b",prefix="app/"}', values: 100x41}
    alert_rule_test:
      - {alertname: RaftdPrefixNearlyFull, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdPrefixNearlyFull
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, prefix: app/}
            exp_annotations: {summary: "the prefix app/ uses 80% of its quota (-max-prefix-size)"}
  - interval: 1m
    input_series:
      - {series: 'raftd_log_sync_duration_seconds_bucket{job="raftd",instance="a",le="0.1"}', values: 0+100x20 2090+90x20}
      - {series: 'raftd_log_sync_duration_seconds_bucket{job="raftd",instance="a",le="0.25"}', values: 0+100x41}
      - {series: 'raftd_log_sync_duration_seconds_bucket{job="raftd",instance="a",le="+Inf"}', values: 0+100x41}
    alert_rule_test:
      - {alertname: RaftdDiskSlow, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdDiskSlow
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a has a p99 log sync latency above 100 ms"}
  - interval: 1m
    input_series:
      - {series: 'raftd_http_connections{job="raftd",instance="a"}', values: 50x20 60x20}
      - {series: 'raftd_http_threads{job="raftd",instance="a"}', values: 64x20 64x20}
    alert_rule_test:
      - {alertname: RaftdThreadsBusy, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdThreadsBusy
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "nearly all worker threads (-threads) are busy on a"}
  - interval: 1m
    input_series:
      - {series: 'raftd_calls_total{job="raftd",instance="a",kind="write",outcome="failed"}', values: 0x20 10+10x20}
      - {series: 'raftd_calls_total{job="raftd",instance="a",kind="write",outcome="ok"}', values: 0+100x41}
      - {series: 'raftd_calls_total{job="raftd",instance="a",kind="write",outcome="refused"}', values: 0+50x41}
      - {series: 'raftd_calls_total{job="raftd",instance="a",kind="write",outcome="redirected"}', values: 0+1000x41}
      - {series: 'raftd_calls_total{job="raftd",instance="a",kind="other",outcome="failed"}', values: 0+100x41}
      - {series: 'raftd_calls_total{job="raftd",instance="b",kind="write",outcome="abandoned"}', values: 0x20 10+10x20}
      - {series: 'raftd_calls_total{job="raftd",instance="b",kind="write",outcome="ok"}', values: 0+100x41}
    alert_rule_test:
      - {alertname: RaftdWritesFail, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdWritesFail
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "more than 5% of writes are failing on a"}
          - exp_labels: {severity: warning, job: raftd, instance: b}
            exp_annotations: {summary: "more than 5% of writes are failing on b"}
  - interval: 1m
    input_series:
      - {series: 'raftd_disk_free_bytes{job="raftd",instance="a"}', values: 110x20 90x20}
      - {series: 'raftd_disk_size_bytes{job="raftd",instance="a"}', values: 1000x41}
    alert_rule_test:
      - {alertname: RaftdDiskNearlyFull, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdDiskNearlyFull
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "less than 10% of the disk space on a is free"}
  - interval: 1m
    input_series:
      - {series: 'raftd_member_users_agree{job="raftd",instance="a",member="b"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdUsersDiffer, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdUsersDiffer
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, member: b}
            exp_annotations: {summary: "b and the leader have different users files or client certificate settings"}
  - interval: 1m
    input_series:
      - {series: 'raftd_tls_certificate_expiry_timestamp_seconds{job="raftd",instance="a"}', values: 606600x41}
    alert_rule_test:
      - {alertname: RaftdCertificateEnds, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdCertificateEnds
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "the certificate of a expires within a week"}
  - interval: 1m
    input_series:
      - {series: 'raftd_log_lines_dropped_total{job="raftd",instance="a"}', values: 0x20 1+1x20}
    alert_rule_test:
      - {alertname: RaftdLogLinesDropped, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdLogLinesDropped
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a is dropping log lines: its stderr is read too slowly"}
  - interval: 1m
    input_series:
      - {series: 'raftd_condition{job="raftd",instance="a",code="no_space",severity="critical"}', values: 0x20 1x20}
      - {series: 'raftd_condition{job="raftd",instance="a",code="users_differ",severity="warning"}', values: 1x41}
    alert_rule_test:
      - {alertname: RaftdCondition, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdCondition
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd, instance: a, code: no_space}
            exp_annotations: {summary: "a reports no_space: see raftctl status for the next step"}
  - interval: 1m
    input_series:
      - {series: 'raftd_backup_age_seconds{job="raftd",instance="a"}', values: 6000+60x41}
      - {series: 'raftd_backup_interval_seconds{job="raftd",instance="a"}', values: 3600x41}
    alert_rule_test:
      - {alertname: RaftdBackupOld, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdBackupOld
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a}
            exp_annotations: {summary: "a has missed a backup: see raftctl status for the cause"}
  - interval: 1m
    input_series:
      - {series: 'raftd_condition{job="raftd",instance="a",code="backup_fails",severity="warning"}', values: 0x20 1x20}
    alert_rule_test:
      - {alertname: RaftdBackupFails, eval_time: 20m, exp_alerts: []}
      - {alertname: RaftdCondition, eval_time: 40m, exp_alerts: []}
      - alertname: RaftdBackupFails
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, code: backup_fails}
            exp_annotations: {summary: "a reports backup_fails: see raftctl status for the cause"}
  - name: an archive that has stopped, and one whose uploads fail
    interval: 1m
    input_series:
      - {series: 'raftd_archive_newest_timestamp_seconds{job="node",instance="v",directory="/a"}', values: 0+60x20 1200x40}
      - {series: 'raftd_archive_base_failures{job="node",instance="v",directory="/a"}', values: 0x60}
      - {series: 'raftd_archive_uploads_waiting{job="node",instance="v",directory="/a"}', values: 0x20 1x40}
      - {series: 'raftd_archive_uploads_oldest_timestamp_seconds{job="node",instance="v",directory="/a"}', values: 0x20 1200x40}
    alert_rule_test:
      - {alertname: RaftdArchiveBehind, eval_time: 25m, exp_alerts: []}
      - {alertname: RaftdArchiveFails, eval_time: 35m, exp_alerts: []}
      - alertname: RaftdArchiveBehind
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, job: node, instance: v, directory: /a}
            exp_annotations: {summary: "the archive /a on v is behind: see the log of raftctl archive"}
      - alertname: RaftdArchiveFails
        eval_time: 50m
        exp_alerts:
          - exp_labels: {severity: warning, job: node, instance: v, directory: /a}
            exp_annotations: {summary: "the archive /a on v cannot take a base or upload: see the log of raftctl archive"}
  - name: an archive whose proof has failed
    interval: 1m
    input_series:
      - {series: 'raftd_archive_disproved_revision{job="node",instance="v",directory="/a"}', values: 0x20 4711x20}
    alert_rule_test:
      - {alertname: RaftdArchiveProofFails, eval_time: 20m, exp_alerts: []}
      - alertname: RaftdArchiveProofFails
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: critical, job: node, instance: v, directory: /a}
            exp_annotations: {summary: "the archive /a on v has failed its proof: run raftctl backup -archive DIR -verify"}
  - name: an archive is missing only if no member hears it, even one that does not expect it
    interval: 1m
    input_series:
      - {series: 'raftd_condition{job="raftd",instance="a",code="archive_missing",severity="warning"}', values: 1x40}
      - {series: 'raftd_condition{job="raftd",instance="b",code="archive_missing",severity="warning"}', values: 0x40}
      - {series: 'raftd_archives_reported{job="raftd",instance="a"}', values: 0x40}
      - {series: 'raftd_archives_reported{job="raftd",instance="b"}', values: 1x20 0x20}
    alert_rule_test:
      - {alertname: RaftdArchiveMissing, eval_time: 25m, exp_alerts: []}
      - {alertname: RaftdCondition, eval_time: 40m, exp_alerts: []}
      - alertname: RaftdArchiveMissing
        eval_time: 27m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations: {summary: "no archiver is reporting to the cluster: start raftctl archive"}
  - name: a late or disproved archive raises one alert, even while the members restart in turn
    interval: 1m
    input_series:
      - {series: 'raftd_condition{job="raftd",instance="a",code="archive_late",severity="warning"}', values: 0x20 1 0 1x18}
      - {series: 'raftd_condition{job="raftd",instance="b",code="archive_late",severity="warning"}', values: 0x20 1x2 0 1x16}
      - {series: 'raftd_condition{job="raftd",instance="a",code="archive_disproved",severity="warning"}', values: 0x30 1x10}
      - {series: 'raftd_condition{job="raftd",instance="b",code="archive_disproved",severity="warning"}', values: 0x30 1x10}
    alert_rule_test:
      - {alertname: RaftdArchiveLate, eval_time: 25m, exp_alerts: []}
      - {alertname: RaftdArchiveDisproved, eval_time: 30m, exp_alerts: []}
      - alertname: RaftdArchiveLate
        eval_time: 26m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd}
            exp_annotations: {summary: "the archive or its uploads are late: see raftctl status and the log of raftctl archive"}
      - alertname: RaftdArchiveDisproved
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: critical, job: raftd}
            exp_annotations: {summary: "the archive has failed its proof: see raftd-recovery(7), Watching the archive"}
  - name: a broken link raises one alert, without a further delay
    interval: 1m
    input_series:
      - {series: 'raftd_condition{job="raftd",instance="a",code="link_broken",severity="warning"}', values: 0x20 1x20}
    alert_rule_test:
      - {alertname: RaftdLinkBroken, eval_time: 20m, exp_alerts: []}
      - {alertname: RaftdCondition, eval_time: 40m, exp_alerts: []}
      - alertname: RaftdLinkBroken
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, job: raftd, instance: a, code: link_broken}
            exp_annotations: {summary: "one voter cannot reach another, so a failover may fail: raftctl status shows both names and the address"}
  - name: an unreachable etcd beside raftd raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="raftd",instance="z"}', values: 1x40}
      - {series: 'raftd_has_leader{job="raftd",instance="z"}', values: 1x40}
      - {series: 'up{job="kube-etcd",instance="a"}', values: 0x40}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 40m, exp_samples: []}
  - name: a failing etcd raises no alert, even if no job runs raftd
    interval: 1m
    input_series:
      - {series: 'up{job="etcd",instance="a"}', values: 1x20 0x20}
      - {series: 'go_info{job="etcd",instance="a"}', values: 1x20 stale}
      - {series: 'up{job="etcd",instance="b"}', values: 0x40}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - {expr: ALERTS, eval_time: 40m, exp_samples: []}
  - name: the only cluster has etcd's job name, and has never responded
    interval: 1m
    input_series:
      - {series: 'up{job="etcd",instance="a"}', values: 0x40}
    promql_expr_test:
      - expr: max by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="RaftdDown",job="etcd"}', value: 1}
          - {labels: '{alertname="RaftdMajorityAtRisk",job="etcd"}', value: 1}
  - name: the first member of a takeover fails
    interval: 1m
    input_series:
      - {series: 'up{job="raftd",instance="z"}', values: 1x40}
      - {series: 'raftd_has_leader{job="raftd",instance="z"}', values: 1x40}
      - {series: 'up{job="kube-etcd",instance="a"}', values: 1x20 0x20}
      - {series: 'go_info{job="kube-etcd",instance="a"}', values: 1x9 stale}
      - {series: 'raftd_has_leader{job="kube-etcd",instance="a"}', values: _x10 1x10 stale}
      - {series: 'up{job="kube-etcd",instance="b"}', values: 1x40}
      - {series: 'go_info{job="kube-etcd",instance="b"}', values: 1x40}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 20m, exp_samples: []}
      - expr: max by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="RaftdDown",job="kube-etcd"}', value: 1}
          - {labels: '{alertname="RaftdMajorityAtRisk",job="kube-etcd"}', value: 1}
  - name: a job that has returned to etcd raises no alert
    interval: 1m
    input_series:
      - {series: 'up{job="etcd",instance="a"}', values: 1x20 0x20}
      - {series: 'raftd_has_leader{job="etcd",instance="a"}', values: 1x9 stale}
      - {series: 'go_info{job="etcd",instance="a"}', values: _x10 1x10 stale}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 40m, exp_samples: []}
