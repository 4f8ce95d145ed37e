# RBAC permissions of the controller in its own namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: carillon-controller
rules:
  - apiGroups: [metallb.io]
    resources: [ipaddresspools]
    verbs: [list, watch]
  # The webhooks validate each change against the current objects. They do not list Secrets, so a missing BGPPeer password Secret is not
  # reported.
  - apiGroups: [metallb.io]
    resources: [l2advertisements, bgpadvertisements, bgppeers, bfdprofiles, communities]
    verbs: [list]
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
  # Pod failover: decides which side of a network partition marks Pods.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [carillon-pod-failover]
    verbs: [get, list, watch, update]
  # Creates the gossip key once, and reads it to query the speakers for failed nodes. Creates and renews the webhook certificates.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [memberlist]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [metallb-webhook-cert]
    verbs: [get, patch]
  # The controller reads its own Pod, which owns its ConfigurationState. A standby that shares a node with the leader deletes its own Pod
  # when another node becomes available.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: carillon-controller
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: carillon-controller
subjects:
  - kind: ServiceAccount
    name: carillon-controller
    namespace: metallb-system
