# For an Alertmanager resource with two replicas, prometheus-operator creates pods with these flags, names and folders.
apiVersion: v1
kind: Secret
metadata: { name: alertmanager-main }
stringData:
  web-config.yaml: ''
  alertmanager.env.yaml: |
    route: { receiver: default/team/sink, group_by: [alertname], group_wait: 1s }
    receivers:
      - { name: default/team/sink, webhook_configs: [{ url: 'http://tocsin-sink:9080/hook' }] }
    templates: []
---
apiVersion: v1
kind: Service
metadata: { name: alertmanager-operated }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { alertmanager: main }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: alertmanager-main }
spec:
  replicas: 2
  serviceName: alertmanager-operated
  podManagementPolicy: Parallel
  selector: { matchLabels: { alertmanager: main } }
  template:
    metadata:
      # The last two labels let the pods reach the sink of the demo.
      labels: { alertmanager: main, app.kubernetes.io/name: tocsin, app.kubernetes.io/instance: tocsin }
    spec:
      automountServiceAccountToken: false
      securityContext:
        { runAsNonRoot: true, runAsUser: 1000, runAsGroup: 2000, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: alertmanager
          image: tocsin-alertmanager
          args:
            - --config.file=/etc/alertmanager/config_out/alertmanager.env.yaml
            - --storage.path=/alertmanager
            - --data.retention=120h
            - --cluster.listen-address=[$(POD_IP)]:9094
            - --web.listen-address=:9093
            - --web.external-url=http://alertmanager-main.default:9093
            - --web.route-prefix=/
            - --cluster.label=default/main
            - --cluster.peer=alertmanager-main-0.alertmanager-operated:9094
            - --cluster.peer=alertmanager-main-1.alertmanager-operated:9094
            - --cluster.reconnect-timeout=5m
            - --web.config.file=/etc/alertmanager/web_config/web-config.yaml
          env: [{ name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }]
          ports: [{ name: web, containerPort: 9093 }]
          readinessProbe: { httpGet: { path: /-/ready, port: web } }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          volumeMounts:
            - { name: config, mountPath: /etc/alertmanager/config_out }
            - { name: config, mountPath: /etc/alertmanager/web_config }
            - { name: data, mountPath: /alertmanager }
      volumes:
        - { name: config, secret: { secretName: alertmanager-main } }
        - { name: data, emptyDir: {} }
