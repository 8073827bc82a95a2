# The alertmanagers communicate through Redis instead of port 9094. Create the Secret tocsin-redis (address, password).
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
patches:
  - path: alertmanager.yaml
    target: { kind: StatefulSet, name: tocsin-alertmanager }
