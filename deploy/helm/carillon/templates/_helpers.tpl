{{/* Labels common to all objects. */}}
{{- define "carillon.labels" -}}
app.kubernetes.io/name: carillon
app.kubernetes.io/part-of: carillon
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* Metadata of a namespaced object. Argument: (list $ name). */}}
{{- define "carillon.metadata" -}}
name: {{ index . 1 }}
namespace: {{ (index . 0).Release.Namespace }}
labels:
  {{- include "carillon.labels" (index . 0) | nindent 2 }}
{{- end }}

{{/* Metadata of a cluster-scoped object. Argument: (list $ name). */}}
{{- define "carillon.clusterMetadata" -}}
name: {{ index . 1 }}
labels:
  {{- include "carillon.labels" (index . 0) | nindent 2 }}
{{- end }}

{{/* Image reference of a component. Argument: (list $ componentValues). */}}
{{- define "carillon.image" -}}
{{- $root := index . 0 }}
{{- $image := mergeOverwrite (deepCopy $root.Values.image) (index . 1).image }}
{{- if not $image.repository }}
{{- fail "image.repository is empty: set it to the repository that has your image" }}
{{- end }}
{{- if $image.digest -}}
{{ $image.repository }}@{{ $image.digest }}
{{- else -}}
{{ $image.repository }}:{{ $image.tag | default $root.Chart.AppVersion }}
{{- end }}
{{- end }}

{{/* Images that name no registry and must be imported on each node. Setting a pull policy marks this as intended and omits the image. */}}
{{- define "carillon.importedImages" -}}
{{- $names := list }}
{{- range list .Values.controller .Values.speaker }}
{{- $image := mergeOverwrite (deepCopy $.Values.image) .image }}
{{- if and (eq $image.repository "carillon") (not $image.pullPolicy) }}
{{- $names = append $names (include "carillon.image" (list $ .)) }}
{{- end }}
{{- end }}
{{- join ", " (uniq $names) }}
{{- end }}

{{/* Binds a role to a ServiceAccount. Argument: (list $ roleKind roleName serviceAccountName). */}}
{{- define "carillon.binding" -}}
{{- $root := index . 0 }}
{{- $kind := index . 1 }}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  {{- include (ternary "carillon.clusterMetadata" "carillon.metadata" (eq $kind "ClusterRole")) (list $root (index . 2)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ index . 2 }}
subjects:
  - kind: ServiceAccount
    name: {{ index . 3 }}
    namespace: {{ $root.Release.Namespace }}
{{- end }}

{{/* Flags common to the controller and the speaker. */}}
{{- define "carillon.args" -}}
- --health-probe-port=17472
{{- with .Values.loadBalancerClass }}
- {{ printf "--lb-class=%s" . | quote }}
{{- end }}
{{- if ne .Values.logLevel "info" }}
- --log-level={{ .Values.logLevel }}
{{- end }}
{{- if and .Values.metrics.enabled .Values.metrics.secure.enabled }}
- --secure-metrics-port={{ .Values.metrics.port }}
{{- if .Values.metrics.secure.secretName }}
- --metrics-cert-dir=/etc/carillon/metrics-certificates
{{- end }}
{{- else if .Values.metrics.enabled }}
- --metrics-port={{ .Values.metrics.port }}
{{- end }}
{{- if .Values.openelb.enabled }}
- --openelb
{{- end }}
{{- end }}

{{/* Downward API variables with the Pod's namespace and name. */}}
{{- define "carillon.env" -}}
- name: METALLB_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: METALLB_POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
{{- end }}

{{/* The metrics container port, if metrics are enabled. */}}
{{- define "carillon.metricsPort" -}}
{{- if .Values.metrics.enabled }}
- name: metrics
  containerPort: {{ .Values.metrics.port }}
{{- end }}
{{- end }}

{{/* The relabelings of a scrape endpoint. Those of the values come last, so they can change the label `node`. Argument: metrics.podMonitor. */}}
{{- define "carillon.relabelings" -}}
relabelings:
  - sourceLabels: [__meta_kubernetes_pod_node_name]
    targetLabel: node
  {{- with .relabelings }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with .metricRelabelings }}
metricRelabelings:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Labels and annotations of a Pod. Argument: (list $ valuesKey process additionalLabels). */}}
{{- define "carillon.podMetadata" -}}
{{- $metrics := (index . 0).Values.metrics }}
{{- $key := index . 1 }}
{{- $own := get (index . 0).Values $key }}
{{- $process := index . 2 }}
{{- $labels := merge (dict "app.kubernetes.io/name" "carillon" "app.kubernetes.io/component" $process "carillon.io/process" $process) (index . 3) }}
{{- range $name, $value := $own.labels }}
{{- /* Selectors and peer discovery depend on the chart's labels. */}}
{{- if and (hasKey $labels $name) (ne (get $labels $name) $value) }}
{{- fail (printf "%s.labels cannot change the label %s, which selects the Pods: remove it" $key $name) }}
{{- end }}
{{- $_ := set $labels $name $value }}
{{- end }}
{{- $annotations := dict }}
{{- /* servicelb serves no metrics. */}}
{{- if and $metrics.enabled $metrics.scrapeAnnotations (ne $process "servicelb") }}
{{- $scheme := ternary "https" "http" (not (empty $metrics.secure.enabled)) }}
{{- $annotations = dict "prometheus.io/scrape" "true" "prometheus.io/port" (toString $metrics.port) "prometheus.io/scheme" $scheme }}
{{- end -}}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- with mergeOverwrite $annotations ($own.podAnnotations | default dict) }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* A component's ServiceAccount. With --reuse-values, `serviceAccount` may be missing. Argument: (list $ name componentValues). */}}
{{- define "carillon.serviceAccount" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "carillon.metadata" . | nindent 2 }}
  {{- with (index . 2).serviceAccount | default dict | dig "annotations" dict }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* Configurable Pod spec fields common to all components. Argument: (list $ componentValues). */}}
{{- define "carillon.pod" -}}
{{- $root := index . 0 }}
{{- $own := index . 1 }}
{{- with $root.Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $own.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with $own.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $own.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $own.affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Image and resources of a container. Argument: (list $ componentValues). */}}
{{- define "carillon.container" -}}
{{- $root := index . 0 }}
{{- $own := index . 1 }}
image: {{ include "carillon.image" . | quote }}
{{- with (mergeOverwrite (deepCopy $root.Values.image) $own.image).pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
{{- with $own.resources }}
resources:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* Name of the metrics TLS Secret to mount, or empty. */}}
{{- define "carillon.metricsCertificates" -}}
{{- if and .Values.metrics.enabled .Values.metrics.secure.enabled }}{{ .Values.metrics.secure.secretName }}{{ end }}
{{- end }}

{{- define "carillon.metricsMount" -}}
{{- if include "carillon.metricsCertificates" . }}
- name: metrics-certificates
  mountPath: /etc/carillon/metrics-certificates
  readOnly: true
{{- end }}
{{- end }}

{{- define "carillon.metricsVolume" -}}
{{- with include "carillon.metricsCertificates" . }}
- name: metrics-certificates
  secret:
    secretName: {{ . }}
{{- end }}
{{- end }}

{{/* Non-empty if the cluster supports ValidatingAdmissionPolicy. "helm template" has no API discovery, so the version is checked too. */}}
{{- define "carillon.hasAdmissionPolicies" -}}
{{- if or (.Capabilities.APIVersions.Has "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy") (semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version) }}yes{{ end }}
{{- end }}

{{/* The Pod failover mode, or empty if Pod failover is disabled. */}}
{{- define "carillon.podFailover" -}}
{{- if and .Values.speaker.gossip.enabled (ne .Values.controller.podFailover "none") }}{{ .Values.controller.podFailover }}{{ end }}
{{- end }}

{{/* The configuration objects of the values as JSON, by value and name, with the default advertisement. Empty kinds are omitted. */}}
{{- define "carillon.configuration" -}}
{{- $all := dict }}
{{- range $key := list "ipAddressPools" "l2Advertisements" "bgpAdvertisements" "bgpPeers" "bfdProfiles" "communities" }}
{{- $objects := dict }}
{{- range $name, $fields := get $.Values $key | default dict }}
{{- if kindIs "map" $fields }}
{{- $_ := set $objects $name $fields }}
{{- end }}
{{- end }}
{{- if $objects }}
{{- $_ := set $all $key $objects }}
{{- end }}
{{- end }}
{{- /* With --reuse-values, `defaultAdvertisement` may be missing. */}}
{{- if and $all.ipAddressPools (ne (toString .Values.defaultAdvertisement) "false") (not $all.l2Advertisements) (not $all.bgpAdvertisements) }}
{{- $advertisement := dict "carillon" (dict "ipAddressPools" (keys $all.ipAddressPools | sortAlpha)) }}
{{- $_ := set $all (ternary "bgpAdvertisements" "l2Advertisements" (hasKey $all "bgpPeers")) $advertisement }}
{{- end }}
{{- /* Argo CD unwraps the List that has Helm's `keep` policy. Its own option keeps an object when the Application is deleted, and still allows pruning. */}}
{{- if .Values.crds.keep }}
{{- $all = deepCopy $all }}
{{- range $objects := $all }}
{{- range $fields := $objects }}
{{- $annotations := $fields.annotations | default dict }}
{{- $options := get $annotations "argocd.argoproj.io/sync-options" }}
{{- /* A Delete option from the values takes precedence. */}}
{{- if not (contains "Delete=" $options) }}
{{- $_ := set $annotations "argocd.argoproj.io/sync-options" (list $options "Delete=false" | compact | join ",") }}
{{- end }}
{{- $_ := set $fields "annotations" $annotations }}
{{- end }}
{{- end }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* Non-empty if every node has the label that excludes it from load balancers. Always empty without a cluster. */}}
{{- define "carillon.allNodesExcluded" -}}
{{- $nodes := (lookup "v1" "Node" "" "").items | default list }}
{{- $eligible := 0 }}
{{- range $nodes }}
{{- if eq (dig "metadata" "labels" "node.kubernetes.io/exclude-from-external-load-balancers" "false" .) "false" }}
{{- $eligible = add1 $eligible }}
{{- end }}
{{- end }}
{{- if and $nodes (not $eligible) }}yes{{ end }}
{{- end }}

{{/* The kinds of `carillon.configuration`. Referenced kinds come first. The plural of a kind is its value in lower case. */}}
{{- define "carillon.kinds" -}}
- { kind: Community, apiVersion: metallb.io/v1beta1, value: communities }
- { kind: BFDProfile, apiVersion: metallb.io/v1beta1, value: bfdProfiles }
- { kind: IPAddressPool, apiVersion: metallb.io/v1beta1, value: ipAddressPools }
- { kind: BGPPeer, apiVersion: metallb.io/v1beta2, value: bgpPeers }
- { kind: L2Advertisement, apiVersion: metallb.io/v1beta1, value: l2Advertisements }
- { kind: BGPAdvertisement, apiVersion: metallb.io/v1beta1, value: bgpAdvertisements }
{{- end }}
