{{- with and .Values.dashboards.enabled .Values.dashboards }}
{{- $id := print $.Release.Namespace "/" $.Release.Name }}
{{- $panels := list }}
{{- range $index, $panel := include "tocsin.withSelector" (list $ "files/panels.yml") | fromYamlArray }}
  {{- $panels = append $panels (dict
    "id" (add1 $index)
    "type" "timeseries"
    "title" .title
    "datasource" (dict "type" "prometheus" "uid" "${datasource}")
    "gridPos" (dict "w" 8 "h" 8 "x" (mul 8 (mod $index 3)) "y" (mul 8 (div $index 3)))
    "fieldConfig" (dict "defaults" (dict "unit" .unit "min" 0))
    "targets" (list (dict "refId" "A" "expr" .expr "legendFormat" "__auto"))) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tocsin.name" $ }}-dashboards
  labels: {{- merge dict .labels (include "tocsin.releaseLabels" $ | fromYaml) | toYaml | nindent 4 }}
data:
  {{ $.Release.Namespace }}-{{ include "tocsin.name" $ }}.json: |
    {
      "uid": "tocsin-{{ sha256sum $id | trunc 8 }}",
      "title": "Tocsin ({{ $id }})",
      "schemaVersion": 39,
      "time": { "from": "now-6h", "to": "now" },
      "templating": { "list": [{ "name": "datasource", "type": "datasource", "query": "prometheus" }] },
      "panels": {{ toJson $panels }}
    }
{{- end }}
