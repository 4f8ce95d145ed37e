apiVersion: v1
kind: Namespace
metadata:
  name: virtual-ip
  labels:
    # The baseline Pod Security Standard forbids hostNetwork, NET_RAW and NET_ADMIN.
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: controller, namespace: virtual-ip }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: virtual-ip-controller }
rules:
  - { apiGroups: [""], resources: [nodes], verbs: [list, watch] }
  - { apiGroups: [example.org], resources: [virtualips], verbs: [list, watch] }
  - { apiGroups: [example.org], resources: [virtualips/status], verbs: [update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: virtual-ip-controller }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: virtual-ip-controller }
subjects:
  - { kind: ServiceAccount, name: controller, namespace: virtual-ip }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: leader-election, namespace: virtual-ip }
rules:
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, watch, create, update] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: leader-election, namespace: virtual-ip }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: leader-election }
subjects:
  - { kind: ServiceAccount, name: controller, namespace: virtual-ip }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: controller, namespace: virtual-ip }
spec:
  selector:
    matchLabels: { app: virtual-ip-controller }
  # In a rolling update, each Pod gets time to join before the next one stops.
  minReadySeconds: 10
  template:
    metadata:
      labels: { app: virtual-ip-controller }
    spec:
      serviceAccountName: controller
      hostNetwork: true
      nodeSelector: { kubernetes.io/os: linux }
      containers:
        - name: controller
          image: virtual-ip-controller:1
          env:
            - name: NODE_NAME
              valueFrom: { fieldRef: { fieldPath: spec.nodeName } }
            - name: KEY_FILE
              value: /etc/gossip/key
            - name: RANGES
              valueFrom: { configMapKeyRef: { name: pools, key: ranges } }
          livenessProbe:
            httpGet: { host: 127.0.0.1, port: 7472, path: /healthz }
            initialDelaySeconds: 30
            timeoutSeconds: 5
          readinessProbe:
            httpGet: { host: 127.0.0.1, port: 7472, path: /readyz }
            periodSeconds: 5
            timeoutSeconds: 5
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
