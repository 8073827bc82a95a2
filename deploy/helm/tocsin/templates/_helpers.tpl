{{/* Templates about one component take a list: the root context and the name of the component. */}}

{{/* The name of a StatefulSet can have 52 characters, and "-alertmanager" needs 13 of them. */}}
{{- define "tocsin.name" -}}
{{- $default := ternary .Release.Name (print .Release.Name "-tocsin") (contains "tocsin" .Release.Name) -}}
{{- .Values.fullnameOverride | default $default | replace "." "-" | trunc 39 | trimSuffix "-" -}}
{{- end }}

{{- define "tocsin.releaseLabels" -}}
app.kubernetes.io/name: tocsin
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* These labels are also selectors, which cannot change in an upgrade. */}}
{{- define "tocsin.labels" -}}
{{ include "tocsin.releaseLabels" (first .) }}
app.kubernetes.io/component: {{ last . }}
{{- end }}

{{- define "tocsin.metadata" -}}
name: {{ include "tocsin.name" (first .) }}-{{ last . }}
labels: {{- include "tocsin.labels" . | nindent 2 }}
{{- end }}

{{/* This component answers at the one address. */}}
{{- define "tocsin.front" -}}
{{ ternary "console" "alertmanager" (eq .Values.mode "full") }}
{{- end }}

{{- define "tocsin.externalUrl" -}}
{{- if .Values.externalUrl -}}
{{ .Values.externalUrl }}
{{- else if .Values.ingress.enabled -}}
http{{ if .Values.ingress.tlsSecret }}s{{ end }}://{{ .Values.ingress.host }}
{{- else if .Values.gatewayRoute.enabled -}}
https://{{ .Values.gatewayRoute.host }}
{{- else -}}
http://localhost:9093
{{- end -}}
{{- end }}

{{/* Returns the content of a file that was given as text or as YAML. */}}
{{- define "tocsin.text" -}}
{{ if kindIs "string" . }}{{ . }}{{ else }}{{ toYaml . }}{{ "\n" }}{{ end }}
{{- end }}

{{/* The user's files never pass through tpl, because their notification templates have the same syntax. */}}
{{- define "tocsin.configData" -}}
{{- $config := .Values.config | default (tpl (.Files.Get "files/demo/alertmanager.yml.tpl") .) -}}
alertmanager.yml: {{ include "tocsin.text" $config | b64enc }}
{{- range $file, $text := .Values.configFiles }}
{{ quote $file }}: {{ b64enc $text | quote }}
{{- end }}
{{- end }}

{{- define "tocsin.podDefaults" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "tocsin.containerSecurity" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{- define "tocsin.containerDefaults" -}}
{{- $root := first . -}}
{{- $values := get $root.Values (last .) -}}
{{- $image := $root.Values.image -}}
image: {{ $image.repository }}:{{ coalesce $values.imageTag $image.tag $root.Chart.AppVersion }}
imagePullPolicy: {{ $image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{- toYaml $values.resources | nindent 2 }}
{{ include "tocsin.containerSecurity" $root }}
{{- end }}

{{/* Returns a file of the mixin with queries that select this release. In JSON, their quotes are escaped. */}}
{{- define "tocsin.mixinFile" -}}
{{- $root := first . -}}
{{- $matchers := printf "namespace=${2}%s${2}, job=${1}${2}%s-" $root.Release.Namespace (include "tocsin.name" $root) -}}
{{ regexReplaceAll `job=(~?)(\\?")tocsin-` ($root.Files.Get (last .)) $matchers }}
{{- end }}
