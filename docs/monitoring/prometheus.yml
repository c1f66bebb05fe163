# Prometheus for processes without certificates. For a cluster of "jubatus up", use prometheus-up.yml.
# It finds all servers, proxies and agents of all clusters by asking one of them.
# A server of "jubatus serve" answers only its own account, unless it has --plain 127.0.0.1=ROLE.
# Start it with: prometheus --config.file docs/monitoring/prometheus.yml

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: jubatus
    http_sd_configs:
      # Any process will do. List those of several machines, so that one of them may be down.
      - url: http://127.0.0.1:9198/targets
      - url: http://127.0.0.1:9199/targets
    # Consumers of Kafka are not in /targets. List the addresses of their option --port:
    # static_configs:
    #   - targets: [127.0.0.1:9196]
