{{- if .Values.metrics.enabled }}
{{- $metrics := .Values.metrics }}
{{- $monitor := $metrics.podMonitor }}
{{- if $metrics.secure.enabled }}
# Delegates authentication and authorization of metrics requests to the API server.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-metrics-review") | nindent 2 }}
rules:
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-metrics-review") | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: carillon-metrics-review
subjects:
  - kind: ServiceAccount
    name: carillon-controller
    namespace: {{ .Release.Namespace }}
  - kind: ServiceAccount
    name: carillon-speaker
    namespace: {{ .Release.Namespace }}
---
# Bind this role to the accounts that scrape the metrics.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-metrics-reader") | nindent 2 }}
rules:
  - nonResourceURLs: [/metrics]
    verbs: [get]
{{- with $metrics.secure.reader.serviceAccount }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-metrics-reader") | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: carillon-metrics-reader
subjects:
  - kind: ServiceAccount
    name: {{ . }}
    namespace: {{ $metrics.secure.reader.namespace | default $.Release.Namespace }}
{{- end }}
{{- if $monitor.enabled }}
---
# Uses a ServiceMonitor because a PodMonitor cannot send Prometheus' own ServiceAccount token.
apiVersion: v1
kind: Service
metadata:
  {{- include "carillon.metadata" (list $ "carillon-metrics") | nindent 2 }}
    app.kubernetes.io/component: metrics
spec:
  clusterIP: None
  selector:
    app.kubernetes.io/name: carillon
  ports:
    - name: metrics
      protocol: TCP
      port: {{ $metrics.port }}
      targetPort: metrics
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "carillon.metadata" (list $ "carillon") | nindent 2 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- with $monitor.jobLabel }}
  jobLabel: {{ quote . }}
  {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: carillon
      app.kubernetes.io/component: metrics
  endpoints:
    - port: metrics
      path: /metrics
      scheme: https
      {{- with $monitor.interval }}
      interval: {{ . }}
      {{- end }}
      bearerTokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token
      # The client is authenticated, but the server certificate is not verified.
      tlsConfig:
        insecureSkipVerify: true
      {{- include "carillon.relabelings" $monitor | nindent 6 }}
{{- end }}
{{- else if $monitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "carillon.metadata" (list $ "carillon") | nindent 2 }}
    {{- with $monitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- with $monitor.jobLabel }}
  jobLabel: {{ quote . }}
  {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/name: carillon
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      {{- with $monitor.interval }}
      interval: {{ . }}
      {{- end }}
      {{- include "carillon.relabelings" $monitor | nindent 6 }}
{{- end }}
{{- with $metrics.prometheusRule }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "carillon.metadata" (list $ "carillon") | nindent 2 }}
    {{- with .labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  {{- include "carillon.alerts" $ | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}
