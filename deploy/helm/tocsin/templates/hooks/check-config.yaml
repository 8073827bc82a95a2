{{- /*
Running alertmanagers ignore an invalid configuration, so the upgrade would succeed, and they would fail at their next
restart, perhaps weeks later. This pod checks a copy of the new configuration before Helm changes anything.
*/ -}}
{{- if and .Values.checkConfig .Values.config }}
{{- $it := list . "check-config" }}
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" $it | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: '-1'
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {{- include "tocsin.configData" . | nindent 2 }}
---
apiVersion: v1
kind: Pod
metadata: {{- include "tocsin.metadata" $it | nindent 2 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  automountServiceAccountToken: false
  {{- include "tocsin.podDefaults" . | nindent 2 }}
  {{- with pick .Values.alertmanager "nodeSelector" "tolerations" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- /* A service account that this upgrade creates does not exist yet. */}}
  {{- $account := include "tocsin.serviceAccountName" . }}
  {{- $exists := or (not .Values.serviceAccount.create) (lookup "v1" "ServiceAccount" .Release.Namespace $account) }}
  {{- with .Values.alertmanager.serviceAccountName | default (and $exists $account) }}
  serviceAccountName: {{ . }}
  {{- end }}
  restartPolicy: Never
  containers:
    - name: check-config
      {{- include "tocsin.containerDefaults" (list . "alertmanager") | nindent 6 }}
      args:
        - tocsin
        - check-config
        - /etc/tocsin/config/alertmanager.yml
        {{- with regexFindAll "classic-mode|utf8-strict-mode|event-recorder" (join " " .Values.alertmanager.extraArgs) -1 }}
        - --enable-feature={{ join "," . }}
        {{- end }}
      env: {{- .Values.alertmanager.extraEnv | default list | toYaml | nindent 8 }}
      volumeMounts:
        - { name: config, mountPath: /etc/tocsin/config, readOnly: true }
        {{- with .Values.alertmanager.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - { name: config, secret: { secretName: {{ include "tocsin.name" . }}-check-config } }
    {{- with .Values.alertmanager.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
