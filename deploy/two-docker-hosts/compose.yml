# Tocsin on two machines, which both run this file. docs/operations/two-docker-hosts.md says how to start it.
name: tocsin

x-tocsin: &tocsin
  image: ${TOCSIN_IMAGE:?}
  # In a bridge network, containers would advertise addresses that the other machine cannot reach.
  network_mode: host
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  restart: unless-stopped
  stop_grace_period: 90s
  logging: { driver: local }
  volumes: ['./config:/etc/tocsin:ro']
  environment:
    TOCSIN_CLUSTER_SECRET_FILE: /etc/tocsin/cluster.secret

# All containers share the ports of the machine, so each health check names its own.
services:
  alertmanager:
    <<: *tocsin
    command:
      - alertmanager
      - --config.file=/etc/tocsin/alertmanager.yml
      - --config.auto-reload-interval=30s
      - --cluster.peer=${HOST_1:?}:9094
      - --cluster.peer=${HOST_2:?}:9094
      - --grpc.listen-address=:9095
      - --receivers.address=${HOST_1}:9098
      - --receivers.address=${HOST_2}:9098
      - --web.external-url=${TOCSIN_URL:?}
    volumes: ['./config:/etc/tocsin:ro', 'alertmanager:/data']
    healthcheck: { test: [CMD, /opt/tocsin/healthy.sh, '9093'] }

  receivers:
    <<: *tocsin
    command: [receivers]
    healthcheck: { test: [CMD, /opt/tocsin/healthy.sh, '9099'] }

  scheduler:
    <<: *tocsin
    command:
      - scheduler
      - --rules=/etc/tocsin/rules*.yml
      - --datasource.file=/etc/tocsin/datasources.yml
      - --config.auto-reload-interval=30s
      - --alertmanager.address=${HOST_1}:9095
      - --alertmanager.address=${HOST_2}:9095
      - --web.external-url=${TOCSIN_URL}
    volumes: ['./config:/etc/tocsin:ro', 'scheduler:/data']
    healthcheck: { test: [CMD, /opt/tocsin/healthy.sh, '9096'] }

  console:
    <<: *tocsin
    command:
      - console
      - --alertmanager.url=http://${HOST_1}:9093
      - --alertmanager.url=http://${HOST_2}:9093
      - --scheduler.url=http://${HOST_1}:9096
      - --scheduler.url=http://${HOST_2}:9096
      - --web.external-url=${TOCSIN_URL}
    healthcheck: { test: [CMD, /opt/tocsin/healthy.sh, '3000'] }

volumes: { alertmanager: {}, scheduler: {} }
