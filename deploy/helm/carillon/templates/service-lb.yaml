{{- if .Values.serviceLB.enabled }}
{{- $class := .Values.serviceLB.loadBalancerClass }}
{{- if has $class (splitList "," .Values.loadBalancerClass) }}
{{- fail (printf "serviceLB.loadBalancerClass is %q, which the controllers also serve: choose a different class" $class) }}
{{- end }}
{{- $own := .Values.controller }}
{{- /* servicelb uses its own load balancer class and serves no metrics. */}}
{{- $settings := dict "loadBalancerClass" $class "logLevel" .Values.logLevel "metrics" (dict "enabled" false) "openelb" (dict "enabled" false) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "carillon.metadata" (list $ "carillon-servicelb") | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-servicelb") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services, nodes]
    verbs: [list, watch]
  # With externalTrafficPolicy: Local, only nodes with a ready endpoint are published.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  # Detects host ports of Pods, which a Service must not take over.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch]
  # K3s' DaemonSets show whether its ServiceLB is still running. Only their metadata is read.
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [services/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create, patch]
---
{{ include "carillon.binding" (list $ "ClusterRole" "carillon-servicelb" "carillon-servicelb") }}
---
# Leader election. RBAC cannot restrict `create` by resource name.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "carillon.metadata" (list $ "carillon-servicelb") | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [carillon-servicelb]
    verbs: [get, watch, update]
---
{{ include "carillon.binding" (list $ "Role" "carillon-servicelb" "carillon-servicelb") }}
---
# Reads kube-proxy's configuration to detect IPVS mode, in which node IPs must not be published.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-servicelb-kube-proxy") | nindent 2 }}
  namespace: kube-system
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [kube-proxy]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-servicelb-kube-proxy") | nindent 2 }}
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: carillon-servicelb-kube-proxy
subjects:
  - kind: ServiceAccount
    name: carillon-servicelb
    namespace: {{ .Release.Namespace }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "carillon.metadata" (list $ "carillon-servicelb") | nindent 2 }}
spec:
  replicas: {{ $own.replicas }}
  selector:
    matchLabels:
      carillon.io/process: servicelb
  template:
    metadata:
      {{- include "carillon.podMetadata" (list $ "controller" "servicelb" dict) | nindent 6 }}
    spec:
      serviceAccountName: carillon-servicelb
      {{- include "carillon.pod" (list $ $own) | nindent 6 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              carillon.io/process: servicelb
          # Count only Pods of the same revision. Otherwise, with two nodes, a rolling update could put both new Pods on the same node.
          matchLabelKeys: [pod-template-hash]
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: servicelb
          {{- include "carillon.container" (list $ $own) | nindent 10 }}
          args:
            - servicelb
            {{- include "carillon.args" (dict "Values" $settings) | nindent 12 }}
          env:
            {{- include "carillon.env" . | nindent 12 }}
          ports:
            - name: probes
              containerPort: 17472
          # Probe frequently during startup, then every ten seconds. Startup may take 15 minutes, since the API server may be unreachable.
          startupProbe:
            httpGet:
              path: /readyz
              port: probes
            periodSeconds: 1
            failureThreshold: 900
          livenessProbe:
            httpGet:
              path: /healthz
              port: probes
          readinessProbe:
            httpGet:
              path: /readyz
              port: probes
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
{{- end }}
