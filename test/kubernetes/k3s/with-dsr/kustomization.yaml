apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../deploy/kustomize/overlays/l2-only
components:
  - ../../../../deploy/kustomize/components/direct-return
