{{- with and .Values.serviceMonitor.enabled .Values.serviceMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "tocsin.name" $ }}
  labels: {{- merge dict .labels (include "tocsin.releaseLabels" $ | fromYaml) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "tocsin.releaseLabels" $ | nindent 6 }}
    matchExpressions:
      - { key: app.kubernetes.io/component, operator: In, values: [alertmanager, receivers, scheduler, console] }
  endpoints:
    - port: http
      interval: {{ .interval }}
      {{- with .tokenSecret }}
      authorization:
        credentials: { name: {{ . }}, key: token }
      {{- end }}
{{- end }}
