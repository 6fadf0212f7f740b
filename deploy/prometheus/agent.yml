# For a Prometheus agent on each node, where e2d listens on loopback. See docs/e2d/monitoring.md.
# Replace CLUSTER, NODE and the URL.
global:
  scrape_interval: 15s

scrape_configs:
  - job_name: e2d
    static_configs: &targets
      - targets: ["127.0.0.1:7982"]
        labels: {cluster: CLUSTER, instance: NODE}

  - job_name: etcd
    metrics_path: /metrics/etcd
    static_configs: *targets

remote_write:
  - url: https://prometheus.example.com/api/v1/write
