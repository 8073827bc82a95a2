# This is the one address of the console and all APIs.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "tocsin.name" . }}
  labels: {{- include "tocsin.objectLabels" (list .) | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "tocsin.programLabels" (list . (include "tocsin.front" .)) | nindent 4 }}
  ports:
    - { name: http, port: 9093 }
{{- range $component, $row := include "tocsin.components" . | fromYaml }}
---
# This name resolves to the addresses of all replicas.
apiVersion: v1
kind: Service
metadata: {{- include "tocsin.metadata" (list $ $component) | nindent 2 }}
spec:
  clusterIP: None
  {{- if $row.hasState }}
  # A replica must be able to find its peers before it is ready.
  publishNotReadyAddresses: true
  {{- end }}
  selector: {{- include "tocsin.labels" (list $ $component) | nindent 4 }}
  ports:
    {{- range $port, $each := $row.ports }}
    - { name: {{ $port }}, port: {{ .port }}, protocol: {{ .protocol | default "TCP" }} }
    {{- end }}
{{- end }}
