# What Prometheus needs to see three replicas on its own machine. For others, list their endpoints.
global: {scrape_interval: 5s, evaluation_interval: 15s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: smt-node
    static_configs:
      - targets: ["127.0.0.1:9401", "127.0.0.1:9403", "127.0.0.1:9405"]
