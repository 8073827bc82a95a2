# Two cells of three alertmanagers that share the tenants. See docs/operations/cells.md.
name: tocsin-cells
services:
  alertmanager:
    extends: { file: common.yml, service: alertmanager }
    environment:
      TOCSIN_TENANTS_PATH: /etc/tocsin/tenants
      TOCSIN_CELL_NAME: cell-1
      TOCSIN_CLUSTER_PEER: alertmanager:9094
  cell-2:
    extends: { file: common.yml, service: alertmanager }
    environment:
      TOCSIN_TENANTS_PATH: /etc/tocsin/tenants
      TOCSIN_CELL_NAME: cell-2
      TOCSIN_CLUSTER_PEER: cell-2:9094
      # The cells stay apart, even if a container gets the IP address that one of the other cell had.
      TOCSIN_CLUSTER_LABEL: cell-2
  # The schedulers and the gateway know all cells. Prometheus sends its alerts to the gateway.
  scheduler:
    extends: { file: common.yml, service: scheduler }
    environment:
      TOCSIN_ALERTMANAGER_ADDRESS: dns:///alertmanager:9095,dns:///cell-2:9095
  gateway:
    extends: { file: common.yml, service: gateway }
    command:
      - gateway
      - --cluster.secret-file=/run/tocsin/secret
      - --alertmanager.url=dns+http://alertmanager:9093
      - --alertmanager.url=dns+http://cell-2:9093
      - --scheduler.url=dns+http://scheduler:9096
  receivers: { extends: { file: common.yml, service: receivers } }
  secret: { extends: { file: common.yml, service: secret } }
  sink: { extends: { file: common.yml, service: sink } }
  postgres: { extends: { file: common.yml, service: postgres } }
  prometheus:
    extends: { file: common.yml, service: prometheus }
    command: [--config.file=/etc/tocsin/prometheus-cells.yml, --storage.tsdb.path=/prometheus]
volumes: { secret: {} }
