# RBAC permissions of the speaker in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: carillon-speaker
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
  # Reads the gossip key directly, because in a new cluster the Secret volume can lag by up to 90 s.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [memberlist]
    verbs: [list, watch]
---
# BGPPeer password Secrets can have any name, so this role can read all Secrets in the namespace. It is needed only for BGP passwords.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: carillon-speaker-secrets
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: carillon-speaker
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: carillon-speaker
subjects:
  - kind: ServiceAccount
    name: carillon-speaker
    namespace: metallb-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: carillon-speaker-secrets
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: carillon-speaker-secrets
subjects:
  - kind: ServiceAccount
    name: carillon-speaker
    namespace: metallb-system
