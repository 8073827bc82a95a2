{{- /* Outgoing connections are not limited, because databases, data sources and destinations can be anywhere. */ -}}
{{- if .Values.networkPolicy.enabled }}
{{- range $component, $row := include "tocsin.components" . | fromYaml }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "tocsin.metadata" (list $ $component) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "tocsin.labels" (list $ $component) | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- range $port, $each := $row.ports }}
    - ports: [{ port: {{ .port }}, protocol: {{ .protocol | default "TCP" }} }]
      from:
        - podSelector:
            matchLabels: {{- include "tocsin.releaseLabels" $ | nindent 14 }}
            matchExpressions:
              - { key: app.kubernetes.io/component, operator: In, values: [{{ join ", " .from }}] }
        {{- with and (eq $port "http") $.Values.networkPolicy.prometheus }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- end }}
    {{- if eq ($row.program | default $component) (include "tocsin.front" $) }}
    - ports: [{ port: 9093, protocol: TCP }]
      {{- with $.Values.networkPolicy.clients }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
