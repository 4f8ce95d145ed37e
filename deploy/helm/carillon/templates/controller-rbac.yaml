{{- $gossip := .Values.speaker.gossip }}
{{- $ownCertificates := and .Values.webhooks.enabled (not .Values.webhooks.certificates.secretName) }}
# Cluster-wide RBAC permissions of the controller.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-controller") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services, namespaces, nodes]
    verbs: [list, watch]
  # A single patch writes the assigned IP and the name of its pool.
  - apiGroups: [""]
    resources: [services/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- if include "carillon.podFailover" . }}
  # Pod failover: marks Pods on failed nodes and their endpoints as not ready, so that they receive no new connections.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch, patch]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  {{- end }}
  {{- if $ownCertificates }}
  # Registers the webhooks and injects their CA bundle.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [metallb-webhook-configuration]
    verbs: [get, patch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [bgppeers.metallb.io]
    verbs: [get, patch]
  {{- end }}
---
{{ include "carillon.binding" (list $ "ClusterRole" "carillon-controller" "carillon-controller") }}
---
# RBAC permissions of the controller in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "carillon.metadata" (list $ "carillon-controller") | nindent 2 }}
rules:
  - apiGroups: [metallb.io]
    resources: [ipaddresspools]
    verbs: [list, watch]
  {{- if .Values.webhooks.enabled }}
  # The webhooks validate each change against the current objects. They do not list Secrets, so a missing BGPPeer password Secret is not
  # reported.
  - apiGroups: [metallb.io]
    resources: [l2advertisements, bgpadvertisements, bgppeers, bfdprofiles, communities]
    verbs: [list]
  {{- end }}
  - apiGroups: [metallb.io]
    resources: [ipaddresspools/status]
    verbs: [patch]
  # Each ConfigurationState is owned by the Pod that writes it. OpenShift requires the delete permission to change ownerReferences.
  - apiGroups: [metallb.io]
    resources: [configurationstates]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [metallb.io]
    resources: [configurationstates/status]
    verbs: [patch]
  # Leader election. RBAC cannot restrict `create` by resource name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [carillon-controller]
    verbs: [get, watch, update]
  {{- if include "carillon.podFailover" . }}
  # Pod failover: decides which side of a network partition marks Pods.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [carillon-pod-failover]
    verbs: [get, list, watch, update]
  {{- end }}
  {{- if or $gossip.enabled $ownCertificates }}
  # Creates the gossip key once, and reads it to query the speakers for failed nodes. Creates and renews the webhook certificates.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  {{- end }}
  {{- if $gossip.enabled }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ $gossip.secretName }}]
    verbs: [get]
  {{- end }}
  {{- if $ownCertificates }}
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [metallb-webhook-cert]
    verbs: [get, patch]
  {{- end }}
  # The controller reads its own Pod, which owns its ConfigurationState. A standby that shares a node with the leader deletes its own Pod
  # when another node becomes available.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get{{ if gt (int .Values.controller.replicas) 1 }}, delete{{ end }}]
---
{{ include "carillon.binding" (list $ "Role" "carillon-controller" "carillon-controller") }}
