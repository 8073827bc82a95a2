# Alertmanagers that communicate by gossip on port 9094, TCP and UDP.
name: tocsin-memberlist
services:
  alertmanager:
    extends: { file: common.yml, service: alertmanager }
    environment:
      # This name stands for all replicas. It is resolved again every 15 seconds.
      TOCSIN_CLUSTER_PEER: alertmanager:9094
  scheduler: { extends: { file: common.yml, service: scheduler } }
  receivers: { extends: { file: common.yml, service: receivers } }
  gateway: { extends: { file: common.yml, service: gateway } }
  secret: { extends: { file: common.yml, service: secret } }
  sink: { extends: { file: common.yml, service: sink } }
  postgres: { extends: { file: common.yml, service: postgres } }
  prometheus: { extends: { file: common.yml, service: prometheus } }
volumes: { secret: {} }
