{{- with and .Values.prometheusRule.enabled .Values.prometheusRule }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "tocsin.name" $ }}
  labels: {{- include "tocsin.objectLabels" (list $ .labels) | nindent 4 }}
{{- $runbooks := printf "runbook_url: %s/" (.runbookUrl | default "docs/runbooks" | trimSuffix "/") }}
{{- $spec := include "tocsin.mixinFile" (list $ "files/mixin/alerts.gen.yaml") | replace "runbook_url: docs/runbooks/" $runbooks | fromYaml }}
{{- /* Without alertmanagers in this release, AlertmanagerClusterDown would always fire. */}}
{{- range $group := ternary $spec.groups list (eq $.Values.mode "scheduler") }}
  {{- $kept := list }}
  {{- range $group.rules }}{{ if not (hasPrefix "Alertmanager" .alert) }}{{ $kept = append $kept . }}{{ end }}{{ end }}
  {{- $_ := set $group "rules" $kept }}
{{- end }}
spec: {{- toYaml $spec | nindent 2 }}
{{- end }}
