{{- /* Pools, advertisements and peers from the values. In a first install, the subchart initial-crds provides their kinds. */}}
{{- $configuration := include "carillon.configuration" . | fromJson }}
{{- $labels := merge (dict "carillon.io/from-values" "true") (include "carillon.labels" . | fromYaml) }}
{{- $owner := dict "meta.helm.sh/release-name" .Release.Name "meta.helm.sh/release-namespace" .Release.Namespace }}
{{- $items := list }}
{{- range $order, $entry := include "carillon.kinds" . | fromYamlArray }}
{{- $kind := $entry.kind }}
{{- $apiVersion := $entry.apiVersion }}
{{- $objects := get $configuration $entry.value | default dict }}
{{- $isServed := $.Capabilities.APIVersions.Has (printf "%s/%s" $apiVersion $kind) }}
{{- range $name, $fields := $objects }}
{{- $metadata := dict "name" $name "namespace" $.Release.Namespace "labels" (merge (dict) $labels ($fields.labels | default dict)) }}
{{- $annotations := merge (dict) $owner ($fields.annotations | default dict) }}
{{- $_ := set $metadata "annotations" $annotations }}
{{- $object := dict "apiVersion" $apiVersion "kind" $kind "metadata" $metadata "spec" (omit $fields "labels" "annotations") }}
{{- $items = append $items $object }}
{{- end }}
{{- /* Earlier charts created the objects as hooks. Helm would not delete such an object if it leaves the values before it is adopted. */}}
{{- if and $isServed $.Release.IsUpgrade $.Values.crds.enabled }}
{{- range (lookup $apiVersion $kind $.Release.Namespace "").items }}
{{- $annotations := .metadata.annotations | default dict }}
{{- if and (hasKey $annotations "helm.sh/hook") (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) (not (hasKey $objects .metadata.name)) }}
{{- $hook := dict "helm.sh/hook" "post-upgrade" "helm.sh/hook-weight" (sub 0 $order | toString) "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := dict "name" .metadata.name "namespace" $.Release.Namespace "annotations" (merge $hook $annotations) }}
---
{{ toYaml (dict "apiVersion" $apiVersion "kind" $kind "metadata" $metadata "spec" (.spec | default dict)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- with $items }}
---
apiVersion: v1
kind: List
{{- if $.Values.crds.keep }}
# On the List, the policy applies only to `helm uninstall`. An upgrade still deletes the objects that were removed from the values.
metadata:
  annotations:
    helm.sh/resource-policy: keep
{{- end }}
items:
  {{- toYaml . | nindent 2 }}
{{- end }}
