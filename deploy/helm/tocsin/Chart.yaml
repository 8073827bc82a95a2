apiVersion: v2
name: tocsin
description: Highly available alerting that notifies you once, compatible with Prometheus Alertmanager
type: application
version: 0.1.0
appVersion: 0.1.0
kubeVersion: '>=1.27.0-0'
keywords: [alerting, alertmanager, prometheus, grafana]
