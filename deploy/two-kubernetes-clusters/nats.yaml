# One NATS server for each of two clusters. See docs/operations/two-kubernetes-clusters.md.
apiVersion: v1
kind: ConfigMap
metadata: { name: nats }
data:
  nats.conf: |
    port: 4222
    http_port: 8222
    authorization { user: tocsin, password: $PASSWORD }
    cluster {
      name: tocsin
      port: 6222
      authorization { user: tocsin, password: $PASSWORD }
      routes: [$ROUTE]
      # The other cluster cannot reach the address of this pod.
      no_advertise: true
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: nats }
spec:
  replicas: 1
  # Two servers in the same cluster would not know each other.
  strategy: { type: Recreate }
  selector: { matchLabels: { app: nats } }
  template:
    metadata: { labels: { app: nats } }
    spec:
      automountServiceAccountToken: false
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: nats
          image: nats:2.11.8-alpine
          command: [nats-server, --config=/etc/nats/nats.conf]
          env:
            - { name: PASSWORD, valueFrom: { secretKeyRef: { name: nats, key: PASSWORD } } }
            - { name: OTHER_CLUSTER, valueFrom: { secretKeyRef: { name: nats, key: OTHER_CLUSTER } } }
            - { name: ROUTE, value: '"nats://tocsin:$(PASSWORD)@$(OTHER_CLUSTER):6222"' }
          livenessProbe: { httpGet: { path: /healthz, port: 8222 } }
          resources: { requests: { cpu: 50m, memory: 64Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: config, mountPath: /etc/nats }]
      volumes: [{ name: config, configMap: { name: nats } }]
---
apiVersion: v1
kind: Service
metadata: { name: nats }
spec:
  selector: { app: nats }
  ports: [{ port: 4222 }]
---
# The server of the other cluster connects here. The traffic is not encrypted, so the load balancer must be internal.
apiVersion: v1
kind: Service
metadata:
  name: nats-route
  annotations:
    service.beta.kubernetes.io/aws-load-balancer-internal: 'true'
    service.beta.kubernetes.io/azure-load-balancer-internal: 'true'
    networking.gke.io/load-balancer-type: Internal
spec:
  type: LoadBalancer
  selector: { app: nats }
  ports: [{ port: 6222 }]
