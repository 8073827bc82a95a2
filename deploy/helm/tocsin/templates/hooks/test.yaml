{{- $like := ternary "gateway" "alertmanager" (eq .Values.mode "scheduler") }}
{{- $alertmanagers := include "tocsin.alertmanagers" . | fromYaml }}
{{- $hosts := list $alertmanagers.host }}
{{- range without (include "tocsin.cells" . | fromYamlArray) "alertmanager" }}
  {{- $hosts = append $hosts (print (include "tocsin.name" $) "-" .) }}
{{- end }}
apiVersion: v1
kind: Pod
metadata: {{- include "tocsin.metadata" (list . "test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  automountServiceAccountToken: false
  {{- include "tocsin.podDefaults" . | nindent 2 }}
  {{- with pick (get .Values $like) "nodeSelector" "tolerations" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- with include "tocsin.serviceAccountName" . }}
  serviceAccountName: {{ . }}
  {{- end }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "tocsin.containerDefaults" (list . $like) | nindent 6 }}
      args:
        - sh
        - -c
        - {{ .Files.Get "files/test.sh" | quote }}
        - test.sh
        {{- range $label, $value := .Values.test.labels }}
        - {{ printf "%s=%q" $label $value | quote }}
        {{- end }}
      env:
        - { name: URL, value: 'http://{{ include "tocsin.name" . }}:9093{{ include "tocsin.path" . }}' }
        - { name: ALERTMANAGER_HOSTS, value: {{ join " " $hosts | quote }} }
        {{- if eq .Values.mode "alertmanager" }}
        - { name: NO_SCHEDULERS, value: 'true' }
        {{- end }}
        - { name: ALERTMANAGER_URL, value: {{ printf "%s://%%s:%s%s" $alertmanagers.scheme $alertmanagers.port $alertmanagers.path | quote }} }
      volumeMounts:
        - { name: tmp, mountPath: /tmp }
        {{- if .Values.test.tokenSecret }}
        - { name: login, mountPath: /etc/tocsin/login, readOnly: true }
        {{- end }}
  volumes:
    - { name: tmp, emptyDir: {} }
    {{- with .Values.test.tokenSecret }}
    - { name: login, secret: { secretName: {{ . }} } }
    {{- end }}
