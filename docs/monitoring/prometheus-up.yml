# Prometheus for a cluster of "jubatus up". It needs two files in this folder: the cluster's ca.crt, and
# a file "token" with the output of "jubatus token add --role query --name prometheus".

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: jubatus
    tls_config: &tls
      ca_file: ca.crt
    authorization: &token
      type: Bearer
      credentials_file: token

    # Each agent lists all servers, gateways and agents of the cluster. Name several, so that one may be down.
    # Delete the line of a machine that you remove, or Prometheus keeps that agent's last list.
    http_sd_configs:
      - {url: "https://192.168.0.11:9198/targets", tls_config: *tls, authorization: *token}
      - {url: "https://192.168.0.12:9198/targets", tls_config: *tls, authorization: *token}
      - {url: "https://192.168.0.13:9198/targets", tls_config: *tls, authorization: *token}
