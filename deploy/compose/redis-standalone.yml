# Alertmanagers that communicate through a Redis server, as in Grafana.
name: tocsin-redis-standalone
services:
  alertmanager:
    extends: { file: common.yml, service: alertmanager }
    environment:
      GF_UNIFIED_ALERTING_HA_REDIS_ADDRESS: redis:6379
      GF_UNIFIED_ALERTING_HA_REDIS_PREFIX: tocsin
  redis:
    image: redis:7
    command: [redis-server, --save, '']
    restart: unless-stopped
  scheduler: { extends: { file: common.yml, service: scheduler } }
  receivers: { extends: { file: common.yml, service: receivers } }
  gateway: { extends: { file: common.yml, service: gateway } }
  secret: { extends: { file: common.yml, service: secret } }
  sink: { extends: { file: common.yml, service: sink } }
  postgres: { extends: { file: common.yml, service: postgres } }
  prometheus: { extends: { file: common.yml, service: prometheus } }
volumes: { secret: {} }
