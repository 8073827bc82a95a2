# Two Tocsin replicas and a Prometheus Alertmanager in one cluster, as during a migration.
name: tocsin-mixed-peers
services:
  alertmanager:
    extends: { file: common.yml, service: alertmanager }
    environment:
      TOCSIN_CLUSTER_PEER: alertmanager:9094
      # Prometheus Alertmanager cannot encrypt gossip.
      TOCSIN_CLUSTER_GOSSIP_ENCRYPTION: 'off'
    deploy: { replicas: 2 }
    # The name `alertmanager` stands for all three, `tocsin` only for the Tocsin replicas.
    networks: { default: { aliases: [tocsin] } }
  upstream:
    image: prom/alertmanager:v0.28.1
    command:
      - --config.file=/etc/tocsin/alertmanager.yml
      - --storage.path=/alertmanager
      - --cluster.peer=alertmanager:9094
      - --cluster.peer-timeout=3s
    volumes: ['../config:/etc/tocsin:ro']
    networks: { default: { aliases: [alertmanager] } }
    restart: unless-stopped
  scheduler:
    extends: { file: common.yml, service: scheduler }
    environment:
      # Prometheus sends to all three. The scheduler uses gRPC, which Prometheus Alertmanager does not support.
      TOCSIN_ALERTMANAGER_ADDRESS: dns:///tocsin:9095
  receivers: { extends: { file: common.yml, service: receivers } }
  gateway: { extends: { file: common.yml, service: gateway } }
  secret: { extends: { file: common.yml, service: secret } }
  sink: { extends: { file: common.yml, service: sink } }
  postgres: { extends: { file: common.yml, service: postgres } }
  prometheus: { extends: { file: common.yml, service: prometheus } }
volumes: { secret: {} }
