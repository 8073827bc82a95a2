# Tocsin on Docker Swarm. docs/operations/swarm.md says how to deploy it.
version: '3.8'

x-deploy: &deploy
  replicas: 2
  # Each replica has its own node, and so its own volume.
  placement: { max_replicas_per_node: 1 }
  # The others must find a new replica before the next one stops. They ask DNS every 15 seconds.
  update_config: { parallelism: 1, delay: 45s, failure_action: rollback }
  rollback_config: { parallelism: 1, delay: 45s }

x-tocsin: &tocsin
  image: ${TOCSIN_IMAGE:?}
  read_only: true
  stop_grace_period: 90s
  secrets: [cluster-secret]
  networks: [alerting]
  deploy: *deploy

# tasks.NAME resolves to all replicas of a service. NAME alone is a load balancer.
services:
  alertmanager:
    <<: *tocsin
    command:
      - alertmanager
      - --config.file=/run/secrets/alertmanager.yml
      - --cluster.secret-file=/run/secrets/cluster-secret
      - --cluster.peer=tasks.alertmanager:9094
      - --cluster.reconnect-timeout=5m
      # Swarm adds a task to DNS only when it is healthy, so replicas that start together meet later.
      - --dispatch.start-delay=30s
      - --grpc.listen-address=:9095
      - --receivers.address=dns:///tasks.receivers:9098
      - --web.external-url=${TOCSIN_URL:?}
    # The host name resolves to the address in the overlay network. The default route leads through
    # docker_gwbridge, whose addresses other nodes cannot reach.
    hostname: 'alertmanager-{{.Task.Slot}}'
    environment:
      TOCSIN_CLUSTER_ADVERTISE_ADDRESS: 'alertmanager-{{.Task.Slot}}:9094'
    secrets: [cluster-secret, alertmanager.yml]
    volumes: ['alertmanager:/data']
    deploy: { <<: *deploy, replicas: 3 }

  receivers:
    <<: *tocsin
    command: [receivers, --cluster.secret-file=/run/secrets/cluster-secret]

  scheduler:
    <<: *tocsin
    command:
      - scheduler
      - --rules=/run/secrets/rules.yml
      - --datasource.file=/run/secrets/datasources.yml
      - --cluster.secret-file=/run/secrets/cluster-secret
      - --alertmanager.address=dns:///tasks.alertmanager:9095
      - --web.external-url=${TOCSIN_URL:?}
    secrets: [cluster-secret, rules.yml, datasources.yml]
    volumes: ['scheduler:/data']

  console:
    <<: *tocsin
    command:
      - console
      - --cluster.secret-file=/run/secrets/cluster-secret
      - --alertmanager.url=dns+http://tasks.alertmanager:9093
      - --scheduler.url=dns+http://tasks.scheduler:9096
      - --web.external-url=${TOCSIN_URL:?}
    ports: ['3000:3000']

networks:
  alerting: { name: alerting, attachable: true }

volumes: { alertmanager: {}, scheduler: {} }

# The content of a secret cannot change, so the names end with a checksum of the files.
secrets:
  cluster-secret: { file: cluster.secret, name: 'tocsin-cluster-secret-${TOCSIN_CHECKSUM:?}' }
  alertmanager.yml: { file: alertmanager.yml, name: 'tocsin-alertmanager-${TOCSIN_CHECKSUM:?}' }
  rules.yml: { file: rules.yml, name: 'tocsin-rules-${TOCSIN_CHECKSUM:?}' }
  datasources.yml: { file: datasources.yml, name: 'tocsin-datasources-${TOCSIN_CHECKSUM:?}' }
