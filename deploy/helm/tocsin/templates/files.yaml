{{- if not .Values.existingSecret }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list . "config") | nindent 2 }}
data: {{- include "tocsin.configData" . | nindent 2 }}
{{- end }}

{{- with .Values.security.file }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list $ "security") | nindent 2 }}
data:
  security.yml: {{ include "tocsin.text" . | b64enc }}
  {{- range $file, $text := $.Values.security.files }}
  {{ quote $file }}: {{ b64enc $text | quote }}
  {{- end }}
{{- end }}

{{- if and (eq .Values.mode "full") (not .Values.existingDataSources) }}
{{- $sources := .Values.dataSources }}
{{- if and .Values.demo.enabled (not $sources) }}
  {{- $sources = list (dict "name" "demo" "type" "prometheus" "url" (printf "http://%s-prometheus:9090" (include "tocsin.name" .))) }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list . "datasources") | nindent 2 }}
data:
  datasources.yml: {{ include "tocsin.text" (dict "datasources" $sources) | b64enc }}
{{- end }}

{{- if and (eq .Values.mode "full") (not .Values.existingRules) }}
{{- $rules := dict }}
{{- if .Values.demo.enabled }}{{ $_ := set $rules "demo.yml" (.Files.Get "files/demo/rules.yml") }}{{ end }}
{{- range $file, $content := .Values.rules }}
  {{- if $content }}
    {{- $_ := set $rules (ternary $file (print $file ".yml") (regexMatch "\\.ya?ml$" $file)) (include "tocsin.text" $content) }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tocsin.metadata" (list . "rules") | nindent 2 }}
data: {{- toYaml $rules | nindent 2 }}
{{- end }}
