# This example notifies nobody. To see its notifications, run `tocsin sink` on the same machine.
route:
  receiver: sink
  group_by: [alertname]
receivers:
  - name: sink
    webhook_configs:
      - url: http://127.0.0.1:9080/hook
