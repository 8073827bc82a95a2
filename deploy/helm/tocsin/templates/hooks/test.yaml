{{- $name := include "tocsin.name" . }}
apiVersion: v1
kind: Pod
metadata: {{- include "tocsin.metadata" (list . "test") | nindent 2 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "tocsin.podDefaults" . | nindent 2 }}
  {{- with pick .Values.alertmanager "nodeSelector" "tolerations" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "tocsin.containerDefaults" (list . "alertmanager") | nindent 6 }}
      args:
        - sh
        - -c
        - {{ .Files.Get "files/test.sh" | quote }}
        - test.sh
        {{- range $label, $value := .Values.test.labels }}
        - {{ printf "%s=%q" $label $value | quote }}
        {{- end }}
      env:
        - { name: SERVICE, value: {{ $name }} }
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
