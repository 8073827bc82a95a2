# Your overlay has to add the configuration, rules and secrets. docs/operations/kubernetes.md has an example.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - tocsin.gen.yaml
