{{- /* These combinations of values would install something that silently does not do what was meant. */ -}}
{{- with .Values }}
{{- if not (or .config .existingSecret .demo.enabled) }}
  {{- fail "config is empty, so nobody would be notified. Use --set-file config=alertmanager.yml or existingSecret, or try Tocsin with --set demo.enabled=true" }}
{{- end }}
{{- range list
  (list "config" .config "existingSecret" .existingSecret)
  (list "configFiles" .configFiles "existingSecret" .existingSecret)
  (list "rules" .rules "existingRules" .existingRules)
  (list "dataSources" .dataSources "existingDataSources" .existingDataSources)
  (list "security.file" .security.file "security.existingSecret" .security.existingSecret) }}
  {{- if and (index . 1) (index . 3) }}
    {{- fail (printf "%s and %s are both set; expected only one of them" (index . 0) (index . 2)) }}
  {{- end }}
{{- end }}
{{- if or .rules .existingRules }}
  {{- if ne .mode "full" }}
    {{- fail "rules are set, but mode \"alertmanager\" has no scheduler that evaluates them; expected mode \"full\"" }}
  {{- else if not (or .dataSources .existingDataSources .demo.enabled) }}
    {{- fail "rules are set, but dataSources is empty; expected at least one data source" }}
  {{- end }}
{{- end }}
{{- if and .security.files (not .security.file) }}
  {{- fail "security.files is set, but security.file is empty; expected the security file that names them" }}
{{- end }}
{{- if and .prometheusRule.enabled (not .serviceMonitor.enabled) }}
  {{- fail "prometheusRule is enabled, but its alerts would have no metrics; expected serviceMonitor.enabled, too" }}
{{- end }}
{{- if and .gatewayRoute.enabled (not .gatewayRoute.parentRefs) }}
  {{- fail "gatewayRoute.parentRefs is empty; expected a gateway, such as {name: public}" }}
{{- end }}
{{- if and .serviceMonitor.enabled .networkPolicy.enabled (not .networkPolicy.prometheus) }}
  {{- fail "networkPolicy.prometheus is empty, so the service monitor could not read metrics; expected the pods of your Prometheus" }}
{{- end }}
{{- end }}
