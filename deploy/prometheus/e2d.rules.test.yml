# Run with `promtool test rules e2d.rules.test.yml`.
# Each case has several clusters and lists every firing alert, so a cluster that is not listed must be silent.
rule_files: [e2d.rules.yml]
evaluation_interval: 1m

tests:
  - name: quorum depends on the cluster size
    interval: 1m
    input_series:
      - {series: 'e2d_members_wanted{cluster="single",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="single",instance="a"}', values: 1+0x30}
      - {series: 'up{cluster="single",instance="a",job="e2d"}', values: 1+0x30}
      - {series: 'e2d_members_wanted{cluster="spare",instance="a"}', values: 3+0x30}
      - {series: 'e2d_ready{cluster="spare",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="spare",instance="b"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="spare",instance="c"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="spare",instance="d"}', values: 0+0x30}
      - {series: 'e2d_members_wanted{cluster="2-of-3",instance="a"}', values: 3+0x30}
      - {series: 'e2d_ready{cluster="2-of-3",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="2-of-3",instance="b"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="2-of-3",instance="c"}', values: 0+0x30}
      - {series: 'e2d_members_wanted{cluster="4-of-5",instance="a"}', values: 5+0x30}
      - {series: 'e2d_ready{cluster="4-of-5",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="4-of-5",instance="b"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="4-of-5",instance="c"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="4-of-5",instance="d"}', values: 1+0x30}
      - {series: 'e2d_members_wanted{cluster="3-of-5",instance="a"}', values: 5+0x30}
      - {series: 'e2d_ready{cluster="3-of-5",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="3-of-5",instance="b"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="3-of-5",instance="c"}', values: 1+0x30}
      - {series: 'e2d_members_wanted{cluster="held",instance="a"}', values: 3+0x30}
      - {series: 'e2d_ready{cluster="held",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="held",instance="b"}', values: 1+0x30}
      - {series: 'e2d_hold_seconds{cluster="held",instance="a"}', values: 600+0x30}
      - {series: 'up{cluster="held",instance="c",job="e2d"}', values: 0+0x30}
    promql_expr_test:
      - expr: &firing count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="E2dMemberDown",cluster="2-of-3"}', value: 1}
          - {labels: '{alertname="E2dMemberDown",cluster="4-of-5"}', value: 1}
          - {labels: '{alertname="E2dMemberDown",cluster="3-of-5"}', value: 1}
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="E2dMemberDown",cluster="2-of-3"}', value: 1}
          - {labels: '{alertname="E2dMemberDown",cluster="4-of-5"}', value: 1}
          - {labels: '{alertname="E2dMemberDown",cluster="3-of-5"}', value: 1}
          - {labels: '{alertname="E2dQuorumAtRisk",cluster="2-of-3"}', value: 1}
          - {labels: '{alertname="E2dQuorumAtRisk",cluster="3-of-5"}', value: 1}
          - {labels: '{alertname="E2dQuorumAtRisk",cluster="held"}', value: 1}

  - name: an outage is not mistaken for a pause
    interval: 1m
    input_series:
      - {series: 'e2d_members_wanted{cluster="recovering",instance="a"}', values: 3+0x30}
      - {series: 'e2d_ready{cluster="recovering",instance="a"}', values: 0+0x30}
      - {series: 'up{cluster="recovering",instance="a",job="e2d"}', values: 1+0x30}
      - {series: 'e2d_phase{cluster="recovering",instance="a",phase="sealed"}', values: 1+0x30}
      - {series: 'up{cluster="unreachable",instance="a",job="e2d"}', values: 0+0x30}
      - {series: 'up{cluster="vanished",instance="a",job="e2d"}', values: 1 stale}
      - {series: 'up{cluster="unrelated",instance="a",job="node"}', values: 0+0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="E2dClusterUnavailable",cluster="recovering"}', value: 1}
          - {labels: '{alertname="E2dClusterUnavailable",cluster="unreachable"}', value: 1}
          - {labels: '{alertname="E2dScrapeFailed",cluster="unreachable"}', value: 1}
          - {labels: '{alertname="E2dClusterUnavailable",cluster="vanished"}', value: 1}

  - name: a pause is silent, also without machines, until the cluster resumes
    interval: 1m
    input_series:
      - {series: 'e2d_members_wanted{cluster="paused",instance="a"}', values: 3+0x30}
      - {series: 'e2d_ready{cluster="paused",instance="a"}', values: 0+0x30}
      - {series: 'up{cluster="paused",instance="a",job="e2d"}', values: 1+0x30}
      - {series: 'e2d_phase{cluster="paused",instance="a",phase="sealed"}', values: 1+0x30}
      - {series: 'e2d_phase{cluster="paused",instance="b",phase="sealed"}', values: 1+0x30}
      - {series: 'e2d_store_usable{cluster="paused",instance="a"}', values: 1+0x30}
      - {series: 'e2d_drill_passed{cluster="paused",instance="a"}', values: 0+0x30}
      - {series: 'e2d_members_wanted{cluster="terminated",instance="a"}', values: 1 1 stale}
      - {series: 'e2d_phase{cluster="terminated",instance="a",phase="sealed"}', values: 1 1 stale}
      - {series: 'up{cluster="terminated",instance="a",job="e2d"}', values: 1 1 0+0x30}
      - {series: 'e2d_members_wanted{cluster="resumed",instance="a"}', values: 1+0x30}
      - {series: 'e2d_phase{cluster="resumed",instance="a",phase="sealed"}', values: 1+0x20 0 stale}
      - {series: 'e2d_phase{cluster="resumed",instance="a",phase="member"}', values: 0+0x20 1 stale}
      - {series: 'up{cluster="resumed",instance="a",job="e2d"}', values: 1+0x21 0+0x9}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="E2dClusterUnavailable",cluster="resumed"}', value: 1}
          - {labels: '{alertname="E2dScrapeFailed",cluster="resumed"}', value: 1}

  - name: the pause metric silences only a requested pause
    interval: 1m
    input_series:
      - {series: 'e2d_paused{cluster="paused",instance="a"}', values: 1+0x30}
      - {series: 'up{cluster="paused",instance="a",job="e2d"}', values: 1+0x30}
      - {series: 'up{cluster="paused",instance="b",job="e2d"}', values: 0+0x30}
      - {series: 'e2d_paused{cluster="terminated",instance="a"}', values: 1 1 stale}
      - {series: 'up{cluster="terminated",instance="a",job="e2d"}', values: 1 1 0+0x30}
      - {series: 'e2d_paused{cluster="restoring",instance="a"}', values: 0+0x30}
      - {series: 'e2d_members_wanted{cluster="restoring",instance="a"}', values: 1+0x30}
      - {series: 'e2d_phase{cluster="restoring",instance="a",phase="sealed"}', values: 1+0x30}
      - {series: 'up{cluster="restoring",instance="a",job="e2d"}', values: 1+0x30}
      - {series: 'e2d_paused{cluster="resuming",instance="a"}', values: 1 1 0+0x30}
      - {series: 'e2d_paused{cluster="resuming",instance="b"}', values: 1+0x30}
      - {series: 'up{cluster="resuming",instance="a",job="e2d"}', values: 1+0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="E2dClusterUnavailable",cluster="restoring"}', value: 1}
          - {labels: '{alertname="E2dClusterUnavailable",cluster="resuming"}', value: 1}

  - name: backups
    interval: 1m
    input_series:
      - {series: 'e2d_members_wanted{cluster="idle",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="idle",instance="a"}', values: 1+0x30}
      - {series: 'e2d_store_usable{cluster="idle",instance="a"}', values: 1+0x30}
      - {series: 'e2d_revision{cluster="idle",instance="a"}', values: 7+0x30}
      - {series: 'e2d_backup_reaches_revision{cluster="idle",instance="a"}', values: 7+0x30}
      - {series: 'e2d_members_wanted{cluster="no-deltas",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="no-deltas",instance="a"}', values: 1+0x30}
      - {series: 'e2d_store_usable{cluster="no-deltas",instance="a"}', values: 1+0x30}
      - {series: 'e2d_revision{cluster="no-deltas",instance="a"}', values: 8+0x30}
      - {series: 'e2d_backup_reaches_revision{cluster="no-deltas",instance="a"}', values: 7+0x30}
      - {series: 'e2d_members_wanted{cluster="ok",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="ok",instance="a"}', values: 1+0x30}
      - {series: 'e2d_store_usable{cluster="ok",instance="a"}', values: 1+0x30}
      - {series: 'e2d_backup_lag_seconds{cluster="ok",instance="a"}', values: 60+0x30}
      - {series: 'e2d_drill_passed{cluster="ok",instance="a"}', values: 1+0x30}
      - {series: 'e2d_backup_lag_seconds{cluster="new-leader",instance="a"}', values: 90+0x2 stale}
      - {series: 'e2d_backup_lag_seconds{cluster="new-leader",instance="b"}', values: _ _ _ 90+0x30}
      - {series: 'e2d_members_wanted{cluster="no-snapshot",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="no-snapshot",instance="a"}', values: 1+0x30}
      - {series: 'e2d_store_usable{cluster="no-snapshot",instance="a"}', values: 0+0x30}
      - {series: 'e2d_drill_passed{cluster="drill",instance="a"}', values: 0+0x30}
      - {series: 'e2d_drill_passed{cluster="drill",instance="b"}', values: 0+0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="E2dDrillFailed",cluster="drill"}', value: 1}
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="E2dDrillFailed",cluster="drill"}', value: 1}
          - {labels: '{alertname="E2dBackupLag",cluster="new-leader"}', value: 1}
          - {labels: '{alertname="E2dBackupStoreUnavailable",cluster="no-snapshot"}', value: 1}
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="E2dDrillFailed",cluster="drill"}', value: 1}
          - {labels: '{alertname="E2dBackupLag",cluster="new-leader"}', value: 1}
          - {labels: '{alertname="E2dBackupStoreUnavailable",cluster="no-snapshot"}', value: 1}
          - {labels: '{alertname="E2dBackupMissing",cluster="no-snapshot"}', value: 1}
          - {labels: '{alertname="E2dBackupMissing",cluster="no-deltas"}', value: 1}

  - name: degraded conditions
    interval: 1m
    input_series:
      - {series: 'e2d_degraded{cluster="ok",instance="a",reason="LifecycleRuleDangerous"}', values: 0+0x30}
      - {series: 'e2d_degraded{cluster="ok",instance="a",reason="SnapshotDamaged"}', values: 0+0x30}
      - {series: 'e2d_members_wanted{cluster="paused",instance="a"}', values: 1+0x30}
      - {series: 'e2d_ready{cluster="paused",instance="a"}', values: 0+0x30}
      - {series: 'e2d_phase{cluster="paused",instance="a",phase="sealed"}', values: 1+0x30}
      - {series: 'e2d_degraded{cluster="paused",instance="a",reason="LifecycleRuleDangerous"}', values: 1+0x30}
      - {series: 'e2d_degraded{cluster="damaged",instance="a",reason="SnapshotDamaged"}', values: 1+0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="E2dLifecycleRuleDangerous",cluster="paused"}', value: 1}
          - {labels: '{alertname="E2dDegraded",cluster="damaged"}', value: 1}

  - name: a replica raises one alert per cluster
    interval: 1m
    input_series:
      - {series: 'e2d_degraded{cluster="ok",instance="a",reason="ReplicaLagging"}', values: 0+0x30}
      - {series: 'e2d_degraded{cluster="retried",instance="a",reason="ReplicaFailed"}', values: 1 1 0+0x30}
      - {series: 'e2d_degraded{cluster="slow",instance="a",reason="ReplicaLagging"}', values: 1+0x30}
      - {series: 'e2d_degraded{cluster="failing",instance="a",reason="ReplicaFailed"}', values: 1+0x30}
      - {series: 'e2d_degraded{cluster="failing",instance="a",reason="ReplicaLagging"}', values: 0+0x4 1+0x25}
      - {series: 'e2d_degraded{cluster="new-leader",instance="a",reason="ReplicaRefused"}', values: 1+0x2 0+0x27}
      - {series: 'e2d_degraded{cluster="new-leader",instance="b",reason="ReplicaRefused"}', values: 0+0x2 1+0x27}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="E2dReplicaLag",cluster="slow"}', value: 1}
          - {labels: '{alertname="E2dReplicaLag",cluster="failing"}', value: 1}
          - {labels: '{alertname="E2dReplicaLag",cluster="new-leader"}', value: 1}
      - expr: *firing
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="E2dReplicaLag",cluster="slow"}', value: 1}
          - {labels: '{alertname="E2dReplicaLag",cluster="failing"}', value: 1}
          - {labels: '{alertname="E2dReplicaLag",cluster="new-leader"}', value: 1}

  - name: crash loops
    interval: 1m
    input_series:
      - {series: 'e2d_degraded{cluster="ok",instance="a",reason="EtcdCrashLoop"}', values: 0+0x30}
      - {series: 'e2d_etcd_exits_total{cluster="ok",instance="a"}', values: 0+0x10 2+0x20}
      - {series: 'process_start_time_seconds{cluster="ok",instance="a",job="e2d"}', values: 0+0x10 600+0x20}
      - {series: 'e2d_degraded{cluster="crash",instance="a",reason="EtcdCrashLoop"}', values: 1+0x30}
      - {series: 'e2d_etcd_exits_total{cluster="oom",instance="a"}', values: 0+1x30}
      - {series: 'process_start_time_seconds{cluster="daemon",instance="a",job="e2d"}', values: 0+60x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="E2dEtcdCrashLoop",cluster="crash"}', value: 1}
          - {labels: '{alertname="E2dEtcdCrashLoop",cluster="oom"}', value: 1}
          - {labels: '{alertname="E2dDaemonCrashLoop",cluster="daemon"}', value: 1}

  - name: quota
    interval: 1m
    input_series:
      - {series: 'e2d_database_bytes{cluster="ok",instance="a"}', values: 90+0x30}
      - {series: 'e2d_database_quota_bytes{cluster="ok",instance="a"}', values: 100+0x30}
      - {series: 'e2d_database_bytes{cluster="full",instance="a"}', values: 91+0x30}
      - {series: 'e2d_database_quota_bytes{cluster="full",instance="a"}', values: 100+0x30}
      - {series: 'e2d_database_bytes{cluster="unlimited",instance="a"}', values: 91+0x30}
      - {series: 'e2d_database_quota_bytes{cluster="unlimited",instance="a"}', values: 0+0x30}
      - {series: 'e2d_database_full_seconds{cluster="ok",instance="a"}', values: 691200+0x30}
      - {series: 'e2d_database_full_seconds{cluster="growing",instance="a"}', values: 518400+0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="E2dQuotaNearlyFull",cluster="full"}', value: 1}
          - {labels: '{alertname="E2dQuotaForecast",cluster="growing"}', value: 1}

  - name: disk space
    interval: 1m
    input_series:
      - {series: 'e2d_disk_free_bytes{cluster="steady",instance="a",work="drill"}', values: 20000+0x840}
      - {series: 'e2d_disk_needed_bytes{cluster="steady",instance="a",work="drill"}', values: 19000+0x840}
      - {series: 'e2d_disk_free_bytes{cluster="small",instance="a",work="drill"}', values: 9000+0x840}
      - {series: 'e2d_disk_needed_bytes{cluster="small",instance="a",work="drill"}', values: 9001+0x840}
      - {series: 'e2d_degraded{cluster="small",instance="a",reason="InsufficientDiskSpace"}', values: 1+0x840}
      # The space runs out after 7 and after 14 days.
      - {series: 'e2d_disk_free_bytes{cluster="week",instance="a",work="drill"}', values: 21160-1x840}
      - {series: 'e2d_disk_needed_bytes{cluster="week",instance="a",work="drill"}', values: 1000+1x840}
      - {series: 'e2d_disk_free_bytes{cluster="fortnight",instance="a",work="drill"}', values: 41320-1x840}
      - {series: 'e2d_disk_needed_bytes{cluster="fortnight",instance="a",work="drill"}', values: 1000+1x840}
    promql_expr_test:
      - expr: *firing
        eval_time: 12h
        exp_samples:
          - {labels: '{alertname="E2dDiskTooSmall",cluster="small"}', value: 1}
      - expr: *firing
        eval_time: 14h
        exp_samples:
          - {labels: '{alertname="E2dDiskTooSmall",cluster="small"}', value: 1}
          - {labels: '{alertname="E2dDiskForecast",cluster="week"}', value: 1}

  - name: certificates
    interval: 1m
    input_series:
      - {series: 'e2d_certificate_expiry_timestamp_seconds{cluster="31d",instance="a",certificate="peer"}', values: 2678400+0x30}
      - {series: 'e2d_certificate_expiry_timestamp_seconds{cluster="29d",instance="a",certificate="peer"}', values: 2505600+0x30}
      - {series: 'e2d_certificate_expiry_timestamp_seconds{cluster="6d",instance="a",certificate="peer"}', values: 518400+0x30}
    promql_expr_test:
      - expr: *firing
        eval_time: 14m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="E2dCertificateExpiring",cluster="29d"}', value: 1}
          - {labels: '{alertname="E2dCertificateExpiring",cluster="6d"}', value: 1}
          - {labels: '{alertname="E2dCertificateExpiryImminent",cluster="6d"}', value: 1}
    alert_rule_test:
      - alertname: E2dCertificateExpiryImminent
        eval_time: 15m
        exp_alerts:
          - exp_labels: {cluster: 6d, instance: a, certificate: peer, severity: critical}
            exp_annotations:
              summary: The peer certificate on a expires in 5d 23h 45m 0s.
              runbook_url: docs/runbooks/expired-certificates.md

  - name: agents
    interval: 1m
    input_series:
      - {series: 'up{job="e2d-agent",cluster="good",instance="a"}', values: 1+0x30}
      - {series: 'e2d_agent_writer{job="e2d-agent",cluster="good",instance="a"}', values: 1+0x30}
      - {series: 'e2d_agent_healthy{job="e2d-agent",cluster="good",instance="a"}', values: 1+0x30}
      - {series: 'e2d_backup_lag_seconds{job="e2d-agent",cluster="good",instance="a"}', values: 0+0x30}
      - {series: 'e2d_epoch{job="e2d-agent",cluster="good",instance="a"}', values: 2+0x30}
      - {series: 'up{job="e2d-agent",cluster="cut",instance="a"}', values: 1+0x30}
      - {series: 'e2d_agent_healthy{job="e2d-agent",cluster="cut",instance="a"}', values: 0+0x30}
      - {series: 'up{job="e2d-agent",cluster="gone",instance="a"}', values: 1 stale}
      - {series: 'e2d_agent_writer{job="e2d-agent",cluster="restored",instance="a"}', values: 1+0x30}
      - {series: 'e2d_epoch{job="e2d-agent",cluster="restored",instance="a"}', values: 1+0x9 2+0x20}
      - {series: 'e2d_epoch{job="e2d",cluster="supervised",instance="a"}', values: 1+0x9 2+0x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="E2dAgentNotBackingUp",cluster="cut"}', value: 1}
          - {labels: '{alertname="E2dAgentNotBackingUp",cluster="gone"}', value: 1}
          - {labels: '{alertname="E2dAgentUnhealthy",cluster="cut"}', value: 1}
          - {labels: '{alertname="E2dAgentNewEpoch",cluster="restored"}', value: 1}
