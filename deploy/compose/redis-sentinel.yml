# Alertmanagers that communicate through a Redis master. If it fails, three sentinels replace it.
name: tocsin-redis-sentinel
services:
  alertmanager:
    extends: { file: common.yml, service: alertmanager }
    environment:
      GF_UNIFIED_ALERTING_HA_REDIS_ADDRESS: sentinel:26379
      GF_UNIFIED_ALERTING_HA_REDIS_SENTINEL_MODE_ENABLED: 'true'
      GF_UNIFIED_ALERTING_HA_REDIS_SENTINEL_MASTER_NAME: main
      GF_UNIFIED_ALERTING_HA_REDIS_PREFIX: tocsin
  redis:
    image: redis:7
    command: [redis-server, --save, '']
  redis-replica:
    image: redis:7
    command: [redis-server, --save, '', --replicaof, redis 6379]
    restart: unless-stopped
  sentinel:
    image: redis:7
    # Sentinels write to their configuration file.
    command:
      - sh
      - -c
      - |
        printf '%s\n' 'port 26379' 'protected-mode no' 'sentinel resolve-hostnames yes' \
          'sentinel monitor main redis 6379 2' 'sentinel down-after-milliseconds main 3000' > /tmp/sentinel.conf
        exec redis-server /tmp/sentinel.conf --sentinel
    depends_on: [redis]
    restart: unless-stopped
    deploy: { replicas: 3 }
  scheduler: { extends: { file: common.yml, service: scheduler } }
  receivers: { extends: { file: common.yml, service: receivers } }
  gateway: { extends: { file: common.yml, service: gateway } }
  secret: { extends: { file: common.yml, service: secret } }
  sink: { extends: { file: common.yml, service: sink } }
  postgres: { extends: { file: common.yml, service: postgres } }
  prometheus: { extends: { file: common.yml, service: prometheus } }
volumes: { secret: {} }
