# Scrapes e2d and etcd over mutual TLS. See docs/e2d/monitoring.md. Paths are relative to this file.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [e2d.rules.yml]

scrape_configs:
  # The rules select the jobs whose name starts with "e2d".
  - job_name: e2d
    scheme: https
    tls_config: &tls
      ca_file: e2d-ca.crt
      cert_file: e2d.crt
      key_file: e2d.key
    file_sd_configs: &targets
      - files: [e2d.targets.yml]

  - job_name: etcd
    metrics_path: /metrics/etcd
    scheme: https
    tls_config: *tls
    file_sd_configs: *targets
