# Cluster-wide RBAC permissions of the speaker: read-only, except for Events. Only the controller assigns IPs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-speaker") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services, nodes, namespaces]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
  {{- if eq (include "carillon.podFailover" .) "load-balancers" }}
  # `carillon doctor` reports the backends of Ingresses that Pod failover does not cover.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list]
  {{- end }}
---
{{ include "carillon.binding" (list $ "ClusterRole" "carillon-speaker" "carillon-speaker") }}
---
# RBAC permissions of the speaker in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "carillon.metadata" (list $ "carillon-speaker") | nindent 2 }}
rules:
  - apiGroups: [metallb.io]
    resources: [ipaddresspools, l2advertisements, bgpadvertisements, bgppeers, bfdprofiles, communities]
    verbs: [list, watch]
  # Status objects for the speaker's announcements, BGP sessions and configuration.
  - apiGroups: [metallb.io]
    resources: [servicel2statuses, servicebgpstatuses]
    verbs: [get, list, watch, create, patch, delete]
  # Each ConfigurationState is owned by the Pod that writes it. OpenShift requires the delete permission to change ownerReferences.
  - apiGroups: [metallb.io]
    resources: [configurationstates]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [metallb.io]
    resources: [servicel2statuses/status, servicebgpstatuses/status, configurationstates/status]
    verbs: [patch]
  - apiGroups: [carillon.io]
    resources: [bgpsessionstates]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [carillon.io]
    resources: [bgpsessionstates/status]
    verbs: [patch]
  # A stopping speaker removes its DSR and egress rules if its DaemonSet no longer asks for them.
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [carillon-speaker]
    verbs: [list]
  # Reads its own Pod, and lists the other speaker Pods to discover gossip peers.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  {{- with .Values.speaker.gossip }}
  {{- if .enabled }}
  # Reads the gossip key directly, because in a new cluster the Secret volume can lag by up to 90 s.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ .secretName }}]
    verbs: [list, watch]
  {{- end }}
  {{- end }}
---
{{ include "carillon.binding" (list $ "Role" "carillon-speaker" "carillon-speaker") }}
{{- if .Values.speaker.bgp.passwordSecrets }}
---
# BGPPeer password Secrets can have any name, so this role can read all Secrets in the namespace. It is needed only for BGP passwords.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "carillon.metadata" (list $ "carillon-speaker-secrets") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [list, watch]
---
{{ include "carillon.binding" (list $ "Role" "carillon-speaker-secrets" "carillon-speaker") }}
{{- end }}
