# Prometheus alerts: list this file in rule_files, and scrape the members as the job "raftd", or
# as "raftd-etcd", "etcd" or "kube-etcd", which etcd's alerts also match.
groups:
  - name: raftd
    rules:
      # 1 for a job that runs raftd, and 0 for one that runs etcd, which alone exports go_info. The
      # first line that has the job decides. The rule repeats its last result, so it outlasts any
      # outage of the members. The ranges cover times in which the rule was not evaluated.
      - record: job:raftd:detected
        expr: count by (job) (raftd_has_leader) > bool 0
          or (0 * count by (job) (go_info{job=~"(kube-)?etcd"}) unless on (job) up == 0)
          or (max by (job) (job:raftd:detected) and on (job) up)
          or (max by (job) (max_over_time(job:raftd:detected{job=~"(kube-)?etcd"}[3d])) and on (job) up)
          or (count by (job) (count_over_time(raftd_has_leader{job=~"(kube-)?etcd"}[1d])) > bool 0)
          or 0 * count by (job) (go_info{job=~"(kube-)?etcd"})
      # "up" for raftd's targets. An unidentified job with etcd's name counts only if no other job
      # runs raftd.
      - record: instance:raftd:up
        expr: up{job=~"raftd(-etcd)?"}
          or (up{job=~"(kube-)?etcd"} and on (job) job:raftd:detected == 1)
          or (up{job=~"(kube-)?etcd"} unless on (job) job:raftd:detected unless on () job:raftd:detected == 1)
      - alert: RaftdDown
        expr: instance:raftd:up == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is not responding"}
      # Every target of the job counts as a voter: give learners a job of their own.
      - alert: RaftdMajorityAtRisk
        expr: count by (job) (instance:raftd:up) - count by (job) (instance:raftd:up == 0 or on (instance)
          max by (job, instance) (raftd_condition{code=~"no_space|little_space"}) == 1)
          <= floor(count by (job) (instance:raftd:up) / 2) + 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "members are down or out of space, and the cluster cannot tolerate another failure"}
      - alert: RaftdNoLeader
        expr: raftd_has_leader == 0
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has no leader"}
      - alert: RaftdLeaderChangesOften
        expr: increase(raftd_leader_changes_total[15m]) > 4
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} sees frequent leader changes: a disk or the network is slow, or -election-timeout is too short"}
      - alert: RaftdMemberSilent
        expr: raftd_member_active == 0
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} is not responding to the leader"}
      - alert: RaftdMemberBehind
        expr: raftd_member_lag > 10000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} is more than 10000 entries behind"}
      - alert: RaftdStoreQuarantined
        expr: raftd_map_trusted == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "the store of {{ $labels.instance }} is quarantined: see raftd-recovery(7), DATA CORRUPTION"}
      - alert: RaftdStoresDiffer
        expr: raftd_member_map_agrees == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "the store of {{ $labels.member }} is inconsistent: see raftd-recovery(7), DATA CORRUPTION"}
      - alert: RaftdStoreNearlyFull
        expr: raftd_store_used_bytes / raftd_store_max_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} uses more than 80% of -max-db-size"}
      # Only the leader measures, so the alert omits the instance to outlast an election.
      - alert: RaftdPrefixNearlyFull
        expr: max by (job, prefix) (raftd_prefix_used_bytes / raftd_prefix_max_bytes) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "the prefix {{ $labels.prefix }} uses {{ $value | humanizePercentage }} of its quota (-max-prefix-size)"}
      - alert: RaftdDiskNearlyFull
        expr: raftd_disk_free_bytes / raftd_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "less than 10% of the disk space on {{ $labels.instance }} is free"}
      - alert: RaftdDiskSlow
        expr: histogram_quantile(0.99, rate(raftd_log_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has a p99 log sync latency above 100 ms"}
      - alert: RaftdThreadsBusy
        expr: raftd_http_connections / raftd_http_threads > 0.9
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "nearly all worker threads (-threads) are busy on {{ $labels.instance }}"}
      # etcd API clients usually time out before a write fails.
      - alert: RaftdWritesFail
        expr: sum by (job, instance) (rate(raftd_calls_total{kind="write",outcome=~"failed|abandoned"}[5m]))
          / sum by (job, instance) (rate(raftd_calls_total{kind="write",outcome!="redirected"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "more than 5% of writes are failing on {{ $labels.instance }}"}
      - alert: RaftdUsersDiffer
        expr: raftd_member_users_agree == 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.member }} and the leader have different users files or client certificate settings"}
      - alert: RaftdCertificateEnds
        expr: raftd_tls_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations: {summary: "the certificate of {{ $labels.instance }} expires within a week"}
      # The age counts from the last check, so a store that does not change triggers no alert.
      - alert: RaftdBackupOld
        expr: raftd_backup_age_seconds > 2 * raftd_backup_interval_seconds
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has missed a backup: see raftctl status for the cause"}
      - alert: RaftdBackupFails
        expr: raftd_condition{code=~"backup_fails|backup_command_fails"} == 1
        for: 10m
        annotations: {summary: "{{ $labels.instance }} reports {{ $labels.code }}: see raftctl status for the cause"}
      # These metrics come from the file archive.prom of raftctl archive, through the node exporter.
      # The file outlasts the archiver, so the first alert also covers an archiver that has stopped.
      - alert: RaftdArchiveBehind
        expr: time() - raftd_archive_newest_timestamp_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "the archive {{ $labels.directory }} on {{ $labels.instance }} is behind: see the log of raftctl archive"}
      - alert: RaftdArchiveFails
        expr: raftd_archive_base_failures > 0
          or (raftd_archive_uploads_waiting > 0 and time() - raftd_archive_uploads_oldest_timestamp_seconds > 600)
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "the archive {{ $labels.directory }} on {{ $labels.instance }} cannot take a base or upload: see the log of raftctl archive"}
      - alert: RaftdArchiveProofFails
        expr: raftd_archive_disproved_revision > 0
        labels: {severity: critical}
        annotations: {summary: "the archive {{ $labels.directory }} on {{ $labels.instance }} has failed its proof: run raftctl backup -archive DIR -verify"}
      # Members with -expect-archive raise these conditions. They concern the cluster, so each gives
      # one alert, which outlasts a member's restart. The archiver need not reach every member.
      - alert: RaftdArchiveMissing
        expr: max by (job) (raftd_condition{code="archive_missing"}) == 1 unless on (job) raftd_archives_reported > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "no archiver is reporting to the cluster: start raftctl archive"}
      - alert: RaftdArchiveLate
        expr: max by (job) (raftd_condition{code="archive_late"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "the archive or its uploads are late: see raftctl status and the log of raftctl archive"}
      - alert: RaftdArchiveDisproved
        expr: max by (job) (raftd_condition{code="archive_disproved"}) == 1
        labels: {severity: critical}
        annotations: {summary: "the archive has failed its proof: see raftd-recovery(7), Watching the archive"}
      - alert: RaftdHistoryShort
        expr: raftd_condition{code=~"history_cut_for_.*"} == 1
        for: 1m
        annotations: {summary: "history retention is far shorter than -history-time ({{ $labels.code }}): raftctl status shows who filled the history"}
      # The leader has already waited before it raises this condition.
      - alert: RaftdLinkBroken
        expr: raftd_condition{code="link_broken"} == 1
        annotations: {summary: "one voter cannot reach another, so a failover may fail: raftctl status shows both names and the address"}
      # This alert has the condition's severity. Each excluded condition has its own rule above.
      - alert: RaftdCondition
        expr: raftd_condition{code!~"store_quarantined|stores_differ|(store|disk)_nearly_full|users_differ|certificate_ends|history_cut_for_.*|backup_.*|archive_.*|link_broken"} == 1
        for: 1m
        annotations: {summary: "{{ $labels.instance }} reports {{ $labels.code }}: see raftctl status for the next step"}
      - alert: RaftdLogLinesDropped
        expr: increase(raftd_log_lines_dropped_total[15m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is dropping log lines: its stderr is read too slowly"}
