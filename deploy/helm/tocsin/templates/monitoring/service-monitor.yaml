{{- with and .Values.serviceMonitor.enabled .Values.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tocsin.name" $ }}
  labels: {{- include "tocsin.objectLabels" (list $ .labels) | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "tocsin.releaseLabels" $ | nindent 6 }}
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [{{ include "tocsin.cells" $ | fromYamlArray | default (list "alertmanager") | join ", " }}, receivers, scheduler, gateway] }
  endpoints:
    - port: http
      interval: {{ .interval }}
      {{- $relabelings := .relabelings }}
      {{- with include "tocsin.path" $ }}
      {{- $relabelings = prepend $relabelings (dict
        "action" "replace"
        "sourceLabels" (list "__meta_kubernetes_service_label_app_kubernetes_io_component")
        "regex" (ternary (include "tocsin.cells" $ | fromYamlArray | join "|") "gateway" (eq $.Values.mode "alertmanager"))
        "targetLabel" "__metrics_path__"
        "replacement" (print . "/metrics")) }}
      {{- end }}
      {{- with $relabelings }}
      relabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .metricRelabelings }}
      metricRelabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .tokenSecret }}
      authorization:
        credentials: { name: {{ . }}, key: token }
      {{- end }}
{{- end }}
