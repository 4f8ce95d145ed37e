{{/*
The CRDs as JSON: `managed` are part of the release, and `initial` were created by the subchart initial-crds. Helm refuses to adopt those, because
a file in `crds/` cannot name its release, so the Job in apply.yaml updates them.
*/}}
{{- define "carillon.crds" -}}
{{- $all := dict "managed" list "initial" list }}
{{- range $path, $_ := ternary (.Files.Glob "files/crds/*.yaml") dict .Values.crds.enabled }}
{{- $crd := $.Files.Get $path | fromYaml }}
{{- $live := lookup $crd.apiVersion $crd.kind "" $crd.metadata.name }}
{{- $isInitial := and (dig "metadata" "labels" "carillon.io/initial-crd" "" $live) (not (dig "metadata" "annotations" "meta.helm.sh/release-name" "" $live)) }}
{{- $metadata := dict "name" $crd.metadata.name "labels" (include "carillon.labels" $ | fromYaml) }}
{{- if $isInitial }}
{{- $_ := set $metadata.labels "carillon.io/initial-crd" "true" }}
{{- end }}
{{- $annotations := dict }}
{{- if $.Values.crds.keep }}
{{- $_ := set $annotations "helm.sh/resource-policy" "keep" }}
{{- end }}
{{- if $crd.spec.conversion }}
{{- $_ := set $crd.spec.conversion.webhook.clientConfig.service "namespace" $.Release.Namespace }}
{{- if $.Values.webhooks.enabled }}
{{- with $.Values.webhooks.certificates.caBundle }}
{{- $_ := set $crd.spec.conversion.webhook.clientConfig "caBundle" . }}
{{- end }}
{{- $annotations = merge $annotations $.Values.webhooks.certificates.annotations }}
{{- else }}
{{- /* Without the conversion webhook, old-version objects would be misinterpreted. Keep that version for stored objects, but do not serve it. */}}
{{- $_ := unset $crd.spec "conversion" }}
{{- range $crd.spec.versions }}
{{- $_ := set . "served" .storage }}
{{- end }}
{{- end }}
{{- end }}
{{- with $annotations }}
{{- $_ := set $metadata "annotations" . }}
{{- end }}
{{- $_ := set $crd "metadata" $metadata }}
{{- $key := ternary "initial" "managed" (not (empty $isInitial)) }}
{{- $_ := set $all $key (append (get $all $key) $crd) }}
{{- end }}
{{- toJson $all }}
{{- end }}
