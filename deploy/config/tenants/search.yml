# A tenant of the example `cells`.
route: { receiver: sink, group_by: [alertname], group_wait: 2s, group_interval: 5s }
receivers:
  - name: sink
    webhook_configs:
      - url: http://sink:9080/search
