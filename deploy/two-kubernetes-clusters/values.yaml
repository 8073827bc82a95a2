# Values of the Helm chart for each of two clusters. See docs/operations/two-kubernetes-clusters.md.
alertmanager:
  replicas: 2
  extraArgs:
    # This replaces gossip, so pods need not reach the pods of the other cluster.
    - --cluster.nats-url=nats://nats:4222
    - --cluster.nats-username=tocsin
  extraEnv:
    - name: TOCSIN_CLUSTER_NATS_PASSWORD
      valueFrom: { secretKeyRef: { name: nats, key: PASSWORD } }
