apiVersion: v1
kind: Namespace
metadata:
  name: floating-ip
  labels:
    # The baseline Pod Security Standard forbids hostNetwork, NET_RAW and NET_ADMIN.
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: controller, namespace: floating-ip }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: floating-ip-controller }
rules:
  - { apiGroups: [""], resources: [nodes, pods], verbs: [list, watch] }
  - { apiGroups: [example.org], resources: [floatingips], verbs: [list, watch] }
  - { apiGroups: [example.org], resources: [floatingips/status], verbs: [update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: floating-ip-controller }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: floating-ip-controller }
subjects:
  - { kind: ServiceAccount, name: controller, namespace: floating-ip }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: controller, namespace: floating-ip }
spec:
  selector:
    matchLabels: { app: floating-ip-controller }
  # In a rolling update, each Pod gets time to join before the next one stops.
  minReadySeconds: 10
  template:
    metadata:
      labels: { app: floating-ip-controller }
    spec:
      serviceAccountName: controller
      hostNetwork: true
      nodeSelector: { kubernetes.io/os: linux }
      containers:
        - name: controller
          image: floating-ip-controller:1
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: KEY_FILE
              value: /etc/gossip/key
          volumeMounts:
            - { name: gossip, mountPath: /etc/gossip, readOnly: true }
          # No CPU limit: a throttled node misses its probes, and its IPs fail over.
          resources:
            requests: { cpu: 100m, memory: 128Mi }
          securityContext:
            # Kubernetes grants added capabilities only to UID 0.
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            seccompProfile: { type: RuntimeDefault }
            capabilities:
              drop: [ALL]
              # NET_RAW to answer ARP and NDP, NET_ADMIN to add the IPs to lo.
              add: [NET_RAW, NET_ADMIN]
      volumes:
        - name: gossip
          secret: { secretName: gossip }
