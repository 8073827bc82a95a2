{{- $name := include "tocsin.name" . -}}
global: { scrape_interval: 2s }
scrape_configs:
  - job_name: sink
    static_configs: [{ targets: ['{{ $name }}-sink:9080'] }]
{{- if ne .Values.mode "full" }}
rule_files: [rules.yml]
alerting:
  alertmanagers:
    - static_configs: [{ targets: ['{{ $name }}:9093'] }]
      path_prefix: {{ include "tocsin.path" . | default "/" }}
{{- end }}
