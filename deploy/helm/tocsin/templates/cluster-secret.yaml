{{- if not .Values.clusterSecret.existingSecret }}
{{- $existing := lookup "v1" "Secret" .Release.Namespace (print (include "tocsin.name" .) "-cluster") }}
apiVersion: v1
kind: Secret
metadata: {{- include "tocsin.metadata" (list . "cluster") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
# Tools that cannot read the existing secret render a new one each time. Applying it must fail, because services with
# different secrets cannot talk to each other. Set clusterSecret.existingSecret for such tools.
immutable: true
data:
  secret: {{ ($existing.data).secret | default (randBytes 32 | b64enc) }}
{{- end }}
