{{- with and .Values.dashboards.enabled .Values.dashboards }}
{{- $id := print $.Release.Namespace "/" $.Release.Name }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tocsin.name" $ }}-dashboards
  labels: {{- include "tocsin.objectLabels" (list $ .labels) | nindent 4 }}
data:
  {{- range $path, $_ := $.Files.Glob "files/mixin/*.json" }}
  {{- $dashboard := include "tocsin.mixinFile" (list $ $path) | fromJson }}
  {{- /* Grafana refuses equal UIDs and titles, and one Grafana may show several releases. */}}
  {{- $_ := set $dashboard "uid" (print $dashboard.uid "-" (sha256sum $id | trunc 8)) }}
  {{- $_ := set $dashboard "title" (print $dashboard.title " (" $id ")") }}
  {{ $dashboard.uid }}.json: {{ toJson $dashboard | quote }}
  {{- end }}
{{- end }}
