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

{{/*
Takes the root context and a program, and selects its pods in all cells. Pods also have this label with one cell, so
that the one address keeps them while a second cell is added.
*/}}
{{- define "tocsin.programLabels" -}}
{{ include "tocsin.releaseLabels" (first .) }}
tocsin/program: {{ last . }}
{{- end }}

{{- define "tocsin.metadata" -}}
name: {{ include "tocsin.name" (first .) }}-{{ last . }}
labels: {{- include "tocsin.objectLabels" (list (first .) (include "tocsin.labels" . | fromYaml)) | nindent 2 }}
{{- end }}

{{/* Takes the root context and any number of maps with further labels. */}}
{{- define "tocsin.objectLabels" -}}
{{- $labels := include "tocsin.releaseLabels" (first .) | fromYaml -}}
{{- range append (rest .) (first .).Values.commonLabels }}{{ $labels = merge $labels (default dict .) }}{{ end -}}
{{ toYaml $labels }}
{{- end }}

{{/*
Lists the components that are alertmanagers, one for each cell. The first is the same with any number of cells. The
others are components of their own, because the selector of the first cannot change and must not match their pods.
*/}}
{{- define "tocsin.cells" -}}
{{- $cells := list -}}
{{- range until (eq .Values.mode "scheduler" | ternary 0 (.Values.alertmanager.cells | int)) }}
  {{- $cells = append $cells (eq . 0 | ternary "alertmanager" (print "cell-" (add1 .))) -}}
{{- end -}}
{{ toJson $cells }}
{{- end }}

{{/* This program answers at the one address. */}}
{{- define "tocsin.front" -}}
{{ ternary "alertmanager" "gateway" (eq .Values.mode "alertmanager") }}
{{- end }}

{{- define "tocsin.externalUrl" -}}
{{- if .Values.externalUrl -}}
{{ .Values.externalUrl }}
{{- else if .Values.ingress.enabled -}}
http{{ if .Values.ingress.tlsSecret }}s{{ end }}://{{ .Values.ingress.host }}{{ trimSuffix "/" .Values.ingress.path }}
{{- else if .Values.gatewayRoute.enabled -}}
https://{{ .Values.gatewayRoute.host }}
{{- else -}}
http://localhost:9093
{{- end -}}
{{- end }}

{{/* The one address answers below this path. It is empty, or has a slash only at its beginning and between its parts. */}}
{{- define "tocsin.path" -}}
{{ (include "tocsin.externalUrl" . | urlParse).path | trimSuffix "/" }}
{{- end }}

{{/* Returns the scheme, host, port and path at which each alertmanager answers. */}}
{{- define "tocsin.alertmanagers" -}}
{{- $own := printf "http://%s-alertmanager:9093%s" (include "tocsin.name" .) (ternary (include "tocsin.path" .) "" (eq .Values.mode "alertmanager")) -}}
{{- $url := .Values.externalAlertmanager.url | default $own | trimSuffix "/" -}}
{{- $parts := urlParse $url -}}
{{ dict "url" $url "scheme" $parts.scheme "host" $parts.hostname "port" (splitList ":" $parts.host | last) "path" $parts.path | toYaml }}
{{- end }}

{{/* Takes the root context and the name of an image. As in Docker, a first part with a dot or a port is a registry. */}}
{{- define "tocsin.inRegistry" -}}
{{- $image := last . -}}
{{- with ((first .).Values.global).imageRegistry -}}
{{ trimSuffix "/" . }}/{{ regexReplaceAll `^(localhost|[^/]*[.:][^/]*)/` $image "" }}
{{- else -}}
{{ $image }}
{{- end -}}
{{- end }}

{{/* Takes the root context and the imageTag of a component. A digest would override that tag, so it is left out. */}}
{{- define "tocsin.image" -}}
{{- $root := first . -}}
{{- $image := $root.Values.image -}}
{{- $common := print ($image.tag | default $root.Chart.AppVersion) (empty $image.digest | ternary "" (print "@" $image.digest)) -}}
{{ include "tocsin.inRegistry" (list $root $image.repository) }}:{{ last . | default $common }}
{{- end }}

{{- define "tocsin.serviceAccountName" -}}
{{ .Values.serviceAccount.name | default (ternary (include "tocsin.name" .) "" .Values.serviceAccount.create) }}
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

{{- define "tocsin.ruleFileName" -}}
{{ ternary . (print . ".yml") (regexMatch "\\.ya?ml$" .) }}
{{- end }}

{{/* Returns the files of the tenants. A key cannot contain a slash, so "paths" puts each rule file into its folder. */}}
{{- define "tocsin.tenantFiles" -}}
{{- $files := dict "config" dict "sources" dict "rules" dict "paths" list -}}
{{- range $tenant, $own := .Values.tenants }}
  {{- with $own.config }}{{ $_ := set $files.config (print $tenant ".yml") (include "tocsin.text" . | b64enc) }}{{ end -}}
  {{- with $own.dataSources }}
    {{- $_ := set $files.sources (print $tenant ".yml") (include "tocsin.text" (dict "datasources" .) | b64enc) -}}
  {{- end -}}
  {{- range $file, $content := $own.rules }}
    {{- if $content }}
      {{- $path := print $tenant "/" (include "tocsin.ruleFileName" $file) -}}
      {{- $key := print (replace "/" "." $path) "." (sha256sum $path | trunc 8) -}}
      {{- $_ := set $files.rules $key (include "tocsin.text" $content) -}}
      {{- $_ := set $files "paths" (append $files.paths (dict "key" $key "path" $path)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{ toJson $files }}
{{- end }}

{{- define "tocsin.podDefaults" -}}
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with concat (.Values.image.pullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "string" . }}{{ . }}{{ else }}{{ .name }}{{ end }}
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
image: {{ include "tocsin.image" (list $root $values.imageTag) }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
resources: {{- toYaml $values.resources | nindent 2 }}
{{ include "tocsin.containerSecurity" $root }}
{{- end }}

{{/* Returns a file of the mixin with queries that select this release. In JSON, their quotes are escaped. */}}
{{- define "tocsin.mixinFile" -}}
{{- $root := first . -}}
{{- $matchers := printf "namespace=${2}%s${2}, job=${1}${2}%s-" $root.Release.Namespace (include "tocsin.name" $root) -}}
{{- $text := $root.Files.Get (last .) -}}
{{- if gt (int $root.Values.alertmanager.cells) 1 -}}
  {{- /* Each cell is a job, and the queries treat each job as a cluster. */ -}}
  {{- $text = regexReplaceAll `job=(\\?")tocsin-alertmanager` $text "job=~${1}tocsin-(alertmanager)" -}}
  {{- $text = replace "tocsin-(alertmanager" "tocsin-(cell-[0-9]+|alertmanager" $text -}}
{{- end -}}
{{ regexReplaceAll `job=(~?)(\\?")tocsin-` $text $matchers }}
{{- end }}
