# Example Prometheus configuration for Quorumail. See docs/prometheus.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  # Use one job per cluster, with "quorumail" in its name. List listeners.metrics
  # of every node, including witnesses, replicas and front ends.
  - job_name: quorumail
    static_configs:
      - targets: ["192.0.2.11:9740", "192.0.2.12:9740", "192.0.2.13:9740"]
