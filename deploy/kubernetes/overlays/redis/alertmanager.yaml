- op: add
  path: /spec/template/spec/containers/0/env/-
  value:
    name: GF_UNIFIED_ALERTING_HA_REDIS_ADDRESS
    valueFrom: { secretKeyRef: { name: tocsin-redis, key: address } }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value:
    name: GF_UNIFIED_ALERTING_HA_REDIS_PASSWORD
    valueFrom: { secretKeyRef: { name: tocsin-redis, key: password } }
- op: add
  path: /spec/template/spec/containers/0/env/-
  value:
    name: GF_UNIFIED_ALERTING_HA_REDIS_PREFIX
    value: tocsin
