{{- if eq .Values.mode "scheduler" }}
{{- $to := include "tocsin.alertmanagers" . | fromYaml }}
{{- $discovery := list (dict "names" (list $to.host) "type" "A" "port" (int $to.port)) }}
{{- $item := merge (deepCopy .Values.externalAlertmanager.config) (dict "scheme" $to.scheme "path_prefix" $to.path "dns_sd_configs" $discovery) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list . "alerting") | nindent 2 }}
data:
  alerting.yml: {{ include "tocsin.text" (dict "alerting" (dict "alertmanagers" (list $item))) | b64enc }}
{{- else if not .Values.existingSecret }}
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

{{- if and (ne .Values.mode "alertmanager") (not .Values.existingDataSources) }}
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

{{- if and (ne .Values.mode "alertmanager") (not .Values.existingRules) (not .Values.rulesOfPrometheus) }}
{{- $rules := dict }}
{{- if .Values.demo.enabled }}{{ $_ := set $rules "demo.yml" (.Files.Get "files/demo/rules.yml") }}{{ end }}
{{- range $file, $content := .Values.rules }}
  {{- if $content }}
    {{- $_ := set $rules (include "tocsin.ruleFileName" $file) (include "tocsin.text" $content) }}
  {{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tocsin.metadata" (list . "rules") | nindent 2 }}
data: {{- toYaml $rules | nindent 2 }}
{{- end }}

{{- if .Values.tenants }}
{{- $files := include "tocsin.tenantFiles" . | fromYaml }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list . "tenant-config") | nindent 2 }}
data: {{- toYaml $files.config | nindent 2 }}
{{- with $files.sources }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list $ "tenant-sources") | nindent 2 }}
data: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $files.rules }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "tocsin.metadata" (list $ "tenant-rules") | nindent 2 }}
data: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
