{{- with and .Values.prometheusRule.enabled .Values.prometheusRule }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tocsin.name" $ }}
  labels: {{- merge dict .labels (include "tocsin.releaseLabels" $ | fromYaml) | toYaml | nindent 4 }}
{{- $runbooks := printf "runbook_url: %s/" (.runbookUrl | default "docs/runbooks" | trimSuffix "/") }}
spec: {{- include "tocsin.mixinFile" (list $ "files/mixin/alerts.gen.yaml") | replace "runbook_url: docs/runbooks/" $runbooks | nindent 2 }}
{{- end }}
