# Alerts for Prometheus: name this file in rule_files, and scrape the members as the job "raftd".
groups:
  - name: raftd
    rules:
      - alert: RaftdDown
        expr: up{job="raftd"} == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      # Every target of the job counts as a voter: give learners a job of their own.
      - alert: RaftdMajorityAtRisk
        expr: count by (job) (up{job="raftd"}) - count by (job) (up{job="raftd"} == 0 or on (instance)
          max by (job, instance) (raftd_condition{job="raftd",code=~"no_space|little_space"}) == 1)
          <= floor(count by (job) (up{job="raftd"}) / 2) + 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "members are down or full, and the cluster cannot lose another"}
      - alert: RaftdNoLeader
        expr: raftd_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} knows no leader"}
      - alert: RaftdLeaderChangesOften
        expr: increase(raftd_leader_changes_total[15m]) > 4
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} sees many leaders: a slow disk or network, or -election-timeout is too short"}
      - alert: RaftdMemberSilent
        expr: raftd_member_active == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} does not answer its leader"}
      - alert: RaftdMemberBehind
        expr: raftd_member_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} is more than 10000 entries behind"}
      - alert: RaftdStoreQuarantined
        expr: raftd_map_trusted == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "the store of {{ $labels.instance }} is quarantined: raftd-operations(7), DATA CORRUPTION"}
      - alert: RaftdStoresDiffer
        expr: raftd_member_map_agrees == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "the store of {{ $labels.member }} differs: raftd-operations(7), DATA CORRUPTION"}
      - alert: RaftdStoreNearlyFull
        expr: raftd_store_used_bytes / raftd_store_max_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} uses more than 80% of -max-db-size"}
      - alert: RaftdDiskNearlyFull
        expr: raftd_disk_free_bytes / raftd_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "less than 10% of the disk of {{ $labels.instance }} is free"}
      - alert: RaftdDiskSlow
        expr: histogram_quantile(0.99, rate(raftd_log_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} needs more than 100 ms for 1% of the writes to its log"}
      - alert: RaftdThreadsBusy
        expr: raftd_http_connections / raftd_http_threads > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "requests take nearly all of -threads at {{ $labels.instance }}"}
      # Clients of etcd's API mostly give up before a write has failed.
      - alert: RaftdWritesFail
        expr: sum by (job, instance) (rate(raftd_calls_total{kind="write",outcome=~"failed|abandoned"}[5m]))
          / sum by (job, instance) (rate(raftd_calls_total{kind="write",outcome!="redirected"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "more than 5% of the writes fail at {{ $labels.instance }}"}
      - alert: RaftdUsersDiffer
        expr: raftd_member_users_agree == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} has other users than its leader"}
      - alert: RaftdCertificateEnds
        expr: raftd_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations: {summary: "the certificate of {{ $labels.instance }} ends within a week"}
      # The age counts from the last check, so a store that does not change sets off no alert.
      - alert: RaftdBackupOld
        expr: raftd_backup_age_seconds > 2 * raftd_backup_interval_seconds
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has missed a backup: raftctl status says why"}
      - alert: RaftdBackupFails
        expr: raftd_condition{code=~"backup_fails|backup_command_fails"} == 1
        for: 10m
        annotations: {summary: "{{ $labels.instance }} reports {{ $labels.code }}: raftctl status has the cause"}
      - alert: RaftdHistoryShort
        expr: raftd_condition{code=~"history_cut_for_.*"} == 1
        for: 1m
        annotations: {summary: "an undo reaches back far less than -history-time ({{ $labels.code }}): raftctl status says who filled the history"}
      # It has the severity of the condition. Those that are left out have a rule above, which
      # covers members of release 0.3.0, too, or waits longer.
      - alert: RaftdCondition
        expr: raftd_condition{code!~"store_quarantined|stores_differ|(store|disk)_nearly_full|users_differ|certificate_ends|history_cut_for_.*|backup_.*"} == 1
        for: 1m
        annotations: {summary: "{{ $labels.instance }} reports {{ $labels.code }}: raftctl status has the next step"}
      - alert: RaftdLogLinesDropped
        expr: increase(raftd_log_lines_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} drops log lines: its stderr is read too slowly"}
