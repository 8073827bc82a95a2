{{- $name := include "tocsin.name" . }}
{{- $path := include "tocsin.path" . | default "/" }}
{{- with and .Values.ingress.enabled .Values.ingress }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "tocsin.objectLabels" (list $) | nindent 4 }}
  annotations: {{- toYaml .annotations | nindent 4 }}
spec:
  {{- with .className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- if .tlsSecret }}
  tls: [{ hosts: [{{ .host }}], secretName: {{ .tlsSecret }} }]
  {{- end }}
  rules:
    - host: {{ required "ingress.host is empty; expected a name such as alerts.example.org" .host }}
      http:
        paths:
          - path: {{ $path }}
            pathType: Prefix
            backend: { service: { name: {{ $name }}, port: { name: http } } }
{{- end }}
{{- with and .Values.gatewayRoute.enabled .Values.gatewayRoute }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: {{ $name }}
  labels: {{- include "tocsin.objectLabels" (list $) | nindent 4 }}
spec:
  parentRefs: {{- toYaml .parentRefs | nindent 4 }}
  hostnames: [{{ required "gatewayRoute.host is empty; expected a name such as alerts.example.org" .host }}]
  rules:
    - matches: [{ path: { type: PathPrefix, value: {{ $path }} } }]
      backendRefs: [{ name: {{ $name }}, port: 9093 }]
{{- end }}
