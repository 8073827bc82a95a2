{{- with and .Values.prometheusRule.enabled .Values.prometheusRule }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tocsin.name" $ }}
  labels: {{- merge dict .labels (include "tocsin.releaseLabels" $ | fromYaml) | toYaml | nindent 4 }}
spec: {{- include "tocsin.withSelector" (list $ "files/alerts.yml") | nindent 2 }}
{{- end }}
