# Intervals are short so that you see results quickly. The defaults are 30s and 5m.
route:
  receiver: sink
  group_by: ['...']
  group_wait: 2s
  group_interval: 1m
receivers:
  - name: sink
    webhook_configs:
      - url: http://{{ include "tocsin.name" . }}-sink:9080/hook
