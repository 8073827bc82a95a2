{{- if .Values.tls.certManager.enabled }}
{{- $name := include "tocsin.name" . }}
{{- $prefix := printf "spiffe://tocsin/%s/%s/" .Release.Namespace $name }}
{{- $issuer := .Values.tls.certManager.issuerRef }}
{{- $_ := required "tls.certManager.issuerRef.name is empty; expected the name of an issuer" $issuer.name }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tocsin.metadata" (list . "grpc") | nindent 2 }}
data:
  tls.yml: |
    cert_file: /etc/tocsin/certificate/tls.crt
    key_file: /etc/tocsin/certificate/tls.key
    ca_file: /etc/tocsin/certificate/ca.crt
    uri_prefix: {{ $prefix }}
{{- range $component, $row := include "tocsin.components" . | fromYaml }}
{{- /* All cells share a certificate. */}}
{{- if and $row.hasCertificate (not (hasPrefix "cell-" $component)) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "tocsin.metadata" (list $ $component) | nindent 2 }}
spec:
  secretName: {{ $name }}-{{ $component }}-tls
  commonName: {{ $name }}-{{ $component }}
  uris: ['{{ $prefix }}{{ $component }}']
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: {{- toYaml $issuer | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
