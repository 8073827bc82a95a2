datasources:
  - name: prometheus
    type: prometheus
    url: http://127.0.0.1:9090
