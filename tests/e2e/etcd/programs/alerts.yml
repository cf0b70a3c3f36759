# For alerts.sh: the questions that the alerts and the dashboard of etcd's mixin ask, with its
# thresholds, but over seconds where it takes minutes or hours. Each question is a recorded series,
# so that the test can tell an alert that is quiet from one that has no data.
groups:
  - name: questions of the alerts
    rules:
      - record: members:unreachable
        expr: sum by (To) (rate(etcd_network_peer_sent_failures_total[4s]))
      - record: members:up_share
        expr: avg(up)
      - record: leader:known
        expr: etcd_server_has_leader
      - record: leader:changes
        expr: max(increase(etcd_server_leader_changes_seen_total[1m]))
      - record: calls:failed_share
        expr: >
          sum by (instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{grpc_code=~
          "DataLoss|DeadlineExceeded|FailedPrecondition|Internal|ResourceExhausted|Unavailable|Unknown"}[4s]))
          / sum by (instance, grpc_service, grpc_method) (rate(grpc_server_handled_total[4s]))
      - record: calls:p99
        expr: histogram_quantile(0.99, rate(grpc_server_handling_seconds_bucket{grpc_type="unary"}[4s]))
      - record: peers:round_trip_p99
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket[4s]))
      - record: proposals:failed
        expr: rate(etcd_server_proposals_failed_total[4s])
      - record: log:flush_p99
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[4s]))
      - record: store:commit_p99
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket[4s]))
      - record: store:share_of_quota
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes
      - record: store:coming_share_of_quota
        expr: predict_linear(etcd_mvcc_db_total_size_in_bytes[10s], 10) / etcd_server_quota_backend_bytes

      - {alert: MemberDown, expr: "members:unreachable > 0.01 or up == 0"}
      - {alert: NoMajority, expr: "members:up_share <= 0.5"}
      - {alert: NoLeader, expr: "leader:known == 0", for: 1s}
      - {alert: LeaderChanges, expr: "leader:changes >= 4"}
      - {alert: CallsFail, expr: "calls:failed_share > 0.01"}
      - {alert: SlowCalls, expr: "calls:p99 > 0.15"}
      - {alert: SlowPeer, expr: "peers:round_trip_p99 > 0.15"}
      - {alert: ProposalsFail, expr: "proposals:failed > 5"}
      - {alert: SlowFlush, expr: "log:flush_p99 > 0.5"}
      - {alert: SlowCommit, expr: "store:commit_p99 > 0.25"}
      - {alert: NearQuota, expr: "store:share_of_quota > 0.95"}
      - {alert: Growth, expr: "store:coming_share_of_quota > 1"}
      # The mixin spares stores below 100 MiB; this rule does not.
      - {alert: Fragmented, expr: "2 * etcd_mvcc_db_total_size_in_use_in_bytes < etcd_mvcc_db_total_size_in_bytes"}

  - name: other questions of the dashboard
    rules:
      - record: calls:begun
        expr: sum(rate(grpc_server_started_total{grpc_type="unary"}[4s]))
      - record: streams:open
        expr: >
          sum by (grpc_service) (grpc_server_started_total{grpc_type="bidi_stream"})
          - sum by (grpc_service) (grpc_server_handled_total{grpc_type="bidi_stream"})
      - record: memory:resident
        expr: process_resident_memory_bytes
      - record: clients:bytes_in
        expr: rate(etcd_network_client_grpc_received_bytes_total[4s])
      - record: clients:bytes_out
        expr: rate(etcd_network_client_grpc_sent_bytes_total[4s])
      - record: peers:bytes_in
        expr: sum by (instance) (rate(etcd_network_peer_received_bytes_total[4s]))
      - record: peers:bytes_out
        expr: sum by (instance) (rate(etcd_network_peer_sent_bytes_total[4s]))
      - record: proposals:pending
        expr: sum(etcd_server_proposals_pending)
      - record: proposals:committed
        expr: sum(rate(etcd_server_proposals_committed_total[4s]))
      - record: proposals:applied
        expr: sum(rate(etcd_server_proposals_applied_total[4s]))
