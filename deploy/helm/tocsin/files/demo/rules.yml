groups:
  - name: demo
    interval: 2s
    rules:
      - alert: Welcome
        expr: vector(1)
        labels: { severity: info }
        annotations:
          summary: Tocsin works. Delete any pod; this notification is not repeated.
      - alert: Alarm
        expr: max(tocsin_sink_alarm) > 0
        labels: { severity: critical, alarm: '{{ $value }}' }
        annotations:
          summary: Somebody has raised alarm {{ $value }} at the sink.
