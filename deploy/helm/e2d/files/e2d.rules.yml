# Alert rules for e2d. Every target needs a `cluster` label. See docs/e2d/monitoring.md.
groups:
  - name: e2d
    rules:
      - record: cluster:e2d_ready:sum
        expr: sum by (cluster) (e2d_ready)

      - record: cluster:e2d_members_wanted:max
        expr: max by (cluster) (e2d_members_wanted)

      # Older daemons lack the pause metric. For them, a majority of sealed members counts as a pause.
      # The last value is carried forward, because the machines of a paused cluster may be terminated.
      - record: cluster:e2d_pause_requested:last
        expr: |
          min by (cluster) (e2d_paused)
          or group by (cluster) (sum by (cluster) (e2d_phase{phase="sealed"}) > cluster:e2d_members_wanted:max / 2)
          or 0 * group by (cluster) (e2d_phase{phase=~"founding|member"} == 1)
          or max by (cluster) (last_over_time(cluster:e2d_pause_requested:last[1d])) == 1

      - record: cluster:e2d_paused
        expr: cluster:e2d_pause_requested:last == 1 unless cluster:e2d_ready:sum > 0

      # The range keeps this firing when the targets disappear with their machines.
      - alert: E2dClusterUnavailable
        expr: |
          group by (cluster) (last_over_time(up{job=~"e2d.*",job!="e2d-agent"}[1d]))
          unless cluster:e2d_ready:sum > 0
          unless on (cluster) cluster:e2d_paused
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.cluster }} is ready, or none can be scraped."
          runbook_url: docs/runbooks/member-down.md#no-member-is-ready

      # Allows time for an automatic replacement, which starts after 5 minutes by default.
      - alert: E2dQuorumAtRisk
        expr: |
          0 < cluster:e2d_ready:sum <= floor(cluster:e2d_members_wanted:max / 2) + 1
          and cluster:e2d_ready:sum < cluster:e2d_members_wanted:max
          unless on (cluster) cluster:e2d_paused
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has {{ $value }} ready members, and loses quorum if another fails."
          runbook_url: docs/runbooks/member-down.md

      - alert: E2dMemberDown
        expr: |
          0 < cluster:e2d_ready:sum < cluster:e2d_members_wanted:max
          unless on (cluster) cluster:e2d_paused
          unless on (cluster) e2d_hold_seconds > 0
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} members of {{ $labels.cluster }} are ready."
          runbook_url: docs/runbooks/member-down.md

      - alert: E2dScrapeFailed
        expr: |
          up{job=~"e2d.*"} == 0
          unless on (cluster) cluster:e2d_paused
          unless on (cluster) e2d_hold_seconds > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape e2d on {{ $labels.instance }}."
          runbook_url: docs/runbooks/member-down.md#the-scrape-fails

      - alert: E2dEtcdCrashLoop
        expr: |
          max by (cluster, instance) (
            e2d_degraded{reason="EtcdCrashLoop"} == 1 or increase(e2d_etcd_exits_total[10m]) > 5
          )
          unless on (cluster) cluster:e2d_paused
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "etcd is crash-looping on {{ $labels.instance }}."
          runbook_url: docs/runbooks/member-down.md#a-process-is-crash-looping

      - alert: E2dDaemonCrashLoop
        expr: changes(process_start_time_seconds{job=~"e2d.*"}[15m]) > 3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "e2d restarted {{ $value }} times in 15 minutes on {{ $labels.instance }}."
          runbook_url: docs/runbooks/member-down.md#a-process-is-crash-looping

      # With deltas disabled, raise the threshold above the snapshot interval.
      - alert: E2dBackupLag
        expr: |
          max by (cluster) (e2d_backup_lag_seconds) > 60
          unless on (cluster) cluster:e2d_paused
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The backups of {{ $labels.cluster }} are {{ $value | humanizeDuration }} behind."
          runbook_url: docs/runbooks/backups-at-risk.md#backups-are-behind

      # An older daemon may report no lag on an idle cluster whose snapshot has every write.
      - alert: E2dBackupMissing
        expr: |
          group by (cluster) (e2d_store_usable)
          and cluster:e2d_ready:sum > 0
          unless on (cluster) e2d_backup_lag_seconds
          unless max by (cluster) (e2d_backup_reaches_revision) >= max by (cluster) (e2d_revision)
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no verified snapshot of its epoch, or no node writes deltas."
          runbook_url: docs/runbooks/backups-at-risk.md#backups-are-behind

      - alert: E2dBackupStoreUnavailable
        expr: e2d_store_usable == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the backup store."
          runbook_url: docs/runbooks/backup-store-unavailable.md

      # e2d scales the lag limit with the replica interval. Also fires during a pause, whose snapshot must be copied too.
      - alert: E2dReplicaLag
        expr: max by (cluster) (e2d_degraded{reason=~"ReplicaLagging|ReplicaFailed|ReplicaRefused"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup replica of {{ $labels.cluster }} is behind, or cannot be updated."
          runbook_url: docs/runbooks/backups-at-risk.md#the-replica-is-behind

      - alert: E2dDrillFailed
        expr: |
          min by (cluster) (e2d_drill_passed) == 0
          unless on (cluster) cluster:e2d_paused
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The last restore drill of {{ $labels.cluster }} failed."
          runbook_url: docs/runbooks/backups-at-risk.md#a-restore-drill-failed

      # Also fires during a pause, when the backups may be the only copy.
      - alert: E2dLifecycleRuleDangerous
        expr: max by (cluster) (e2d_degraded{reason="LifecycleRuleDangerous"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "An S3 lifecycle rule can expire or archive the backups of {{ $labels.cluster }}."
          runbook_url: docs/runbooks/backups-at-risk.md#a-lifecycle-rule-is-dangerous

      - alert: E2dQuotaNearlyFull
        expr: max by (cluster) (e2d_database_bytes / (e2d_database_quota_bytes > 0)) > 0.9
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The database of {{ $labels.cluster }} uses {{ $value | humanizePercentage }} of its quota."
          runbook_url: docs/runbooks/database-quota.md

      - alert: E2dQuotaForecast
        expr: min by (cluster) (e2d_database_full_seconds) < 7 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The database of {{ $labels.cluster }} reaches its quota in {{ $value | humanizeDuration }}."
          runbook_url: docs/runbooks/database-quota.md

      - record: work:e2d_disk_spare_bytes
        expr: e2d_disk_free_bytes - e2d_disk_needed_bytes

      - alert: E2dDiskTooSmall
        expr: work:e2d_disk_spare_bytes < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lacks the disk space for its next {{ $labels.work }}."
          runbook_url: docs/runbooks/backups-at-risk.md#the-disk-is-too-small

      # A growing database takes free space and raises the need. The offset waits for enough samples to predict from.
      - alert: E2dDiskForecast
        expr: |
          predict_linear(work:e2d_disk_spare_bytes[1d], 7 * 86400) < 0
          and work:e2d_disk_spare_bytes >= 0
          and work:e2d_disk_spare_bytes offset 12h
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Within a week, {{ $labels.instance }} will lack the disk space for a {{ $labels.work }}."
          runbook_url: docs/runbooks/backups-at-risk.md#the-disk-is-too-small

      - alert: E2dCertificateExpiring
        expr: e2d_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook_url: docs/runbooks/expired-certificates.md

      - alert: E2dCertificateExpiryImminent
        expr: e2d_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook_url: docs/runbooks/expired-certificates.md

      - alert: E2dDegraded
        expr: e2d_degraded{reason!~"EtcdCrashLoop|InsufficientDiskSpace|LifecycleRuleDangerous|ReplicaLagging|ReplicaFailed|ReplicaRefused"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.reason }}."
          runbook_url: docs/troubleshooting.md#reason-codes

  # For the job `e2d-agent`. The alerts above on scrapes, backup lag, the store, drills and certificates apply to it too.
  - name: e2d-agent
    rules:
      # Only a writer with a connection and a snapshot reports a lag. The range keeps this firing without any agent.
      - alert: E2dAgentNotBackingUp
        expr: |
          group by (cluster) (last_over_time(up{job="e2d-agent"}[1d]))
          unless on (cluster) e2d_backup_lag_seconds
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No agent is backing up {{ $labels.cluster }}."
          runbook_url: docs/runbooks/backups-at-risk.md#an-agent-is-unhealthy

      - alert: E2dAgentUnhealthy
        expr: e2d_agent_healthy == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The agent on {{ $labels.instance }} is degraded, or cannot reach etcd."
          runbook_url: docs/runbooks/backups-at-risk.md#an-agent-is-unhealthy

      - alert: E2dAgentNewEpoch
        expr: |
          max by (cluster) (e2d_epoch) > min by (cluster) (min_over_time(e2d_epoch[1h]))
          and on (cluster) e2d_agent_writer
        labels: {severity: warning}
        annotations:
          summary: "The etcd of {{ $labels.cluster }} did not continue its backups, so epoch {{ $value }} began."
          runbook_url: docs/runbooks/backups-at-risk.md#an-agent-started-a-new-epoch
