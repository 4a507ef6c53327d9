# Scrapes the local cluster of cluster/start:  prometheus --config.file cluster/monitoring/prometheus.yml
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files:
  - alerts.yml

scrape_configs:
  # The alerts and the dashboard expect this name.
  - job_name: apus
    static_configs:
      - targets: ["127.0.0.1:8433", "127.0.0.1:8434", "127.0.0.1:8435"]
    # Secure nodes need TLS and a member of pg_monitor:
    # scheme: https
    # tls_config: {ca_file: ca.crt}
    # basic_auth: {username: prometheus, password_file: password}
