{{- range $component, $row := include "tocsin.components" . | fromYaml }}
{{- $it := list $ $component }}
{{- $name := print (include "tocsin.name" $) "-" $component }}
{{- $values := get $.Values ($row.program | default $component) }}
---
apiVersion: apps/v1
kind: {{ $row.kind }}
metadata: {{- include "tocsin.metadata" $it | nindent 2 }}
spec:
  {{- if not $values.autoscaling.enabled }}
  replicas: {{ $values.replicas }}
  {{- end }}
  minReadySeconds: {{ $values.minReadySeconds }}
  {{- if eq $row.kind "StatefulSet" }}
  serviceName: {{ $name }}
  # All replicas start at the same time. Updates still replace them one by one.
  podManagementPolicy: Parallel
  {{- else }}
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  {{- end }}
  selector:
    matchLabels: {{- include "tocsin.labels" $it | nindent 6 }}
  template: {{- include "tocsin.pod" $it | nindent 4 }}
  {{- if ($values.persistence).enabled }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ $values.persistence.size }} } }
        {{- with $values.persistence.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "tocsin.metadata" $it | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "tocsin.labels" $it | nindent 6 }}
{{- if $values.autoscaling.enabled }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {{- include "tocsin.metadata" $it | nindent 2 }}
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: {{ $row.kind }}, name: {{ $name }} }
  minReplicas: {{ $values.replicas }}
  maxReplicas: {{ max $values.replicas $values.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: {{ $values.autoscaling.targetCpuPercent }} }
  behavior:
    scaleDown:
      policies: [{ type: Pods, value: 1, periodSeconds: 60 }]
{{- end }}
{{- end }}
