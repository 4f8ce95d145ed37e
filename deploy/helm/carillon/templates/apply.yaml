{{- /*
A Job for the updates that Helm does not make: those of the initial CRDs, and those of an object that the release adopts, in a reinstall or
from a hook of an earlier chart. Client-side apply leaves an adopted object unchanged. A template cannot detect the apply method, and Helm 4
keeps client-side apply for a release of Helm 3, so the Job updates adopted objects with every version of Helm.
The Job is no hook, so Helm does not wait for its image, and a rollback runs the Job of its revision again.
*/}}
{{- $crds := (include "carillon.crds" . | fromJson).initial }}
{{- $configuration := include "carillon.configuration" . | fromJson }}
{{- $specs := list }}
{{- $rules := list }}
{{- range $entry := include "carillon.kinds" . | fromYamlArray }}
{{- if $.Capabilities.APIVersions.Has (printf "%s/%s" .apiVersion .kind) }}
{{- range $name, $fields := get $configuration .value | default dict }}
{{- $live := lookup $entry.apiVersion $entry.kind $.Release.Namespace $name }}
{{- if and $live (or $.Release.IsInstall (dig "metadata" "annotations" "helm.sh/hook" "" $live)) }}
{{- $path := printf "/apis/%s/namespaces/%s/%s/%s" $entry.apiVersion $.Release.Namespace (lower $entry.value) $name }}
{{- $specs = append $specs (dict "path" $path "labels" ($fields.labels | default dict) "annotations" ($fields.annotations | default dict) "spec" (omit $fields "labels" "annotations")) }}
{{- $rules = append $rules (dict "apiGroups" (list "metallb.io") "resources" (list (lower $entry.value)) "resourceNames" (list $name) "verbs" (list "patch")) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- if or $crds $specs }}
{{- $name := printf "carillon-apply-%d" .Release.Revision }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "carillon.metadata" (list $ "carillon-apply") | nindent 2 }}
{{- with $crds }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "carillon.clusterMetadata" (list $ "carillon-apply") | nindent 2 }}
rules:
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames:
      {{- range . }}
      - {{ .metadata.name }}
      {{- end }}
    verbs: [patch]
  {{- if not $.Values.crds.keep }}
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [carillon-controller]
    verbs: [get]
  {{- end }}
---
{{ include "carillon.binding" (list $ "ClusterRole" "carillon-apply" "carillon-apply") }}
{{- end }}
{{- with $rules }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "carillon.metadata" (list $ "carillon-apply") | nindent 2 }}
rules:
  {{- toYaml . | nindent 2 }}
---
{{ include "carillon.binding" (list $ "Role" "carillon-apply" "carillon-apply") }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "carillon.metadata" (list $ $name) | nindent 2 }}
data:
  apply.mjs: {{ .Files.Get "files/apply.mjs" | toJson }}
  input.json: {{ dict "crds" $crds "keepsCrds" .Values.crds.keep "objects" $specs | toJson | toJson }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "carillon.metadata" (list $ $name) | nindent 2 }}
spec:
  # The webhooks may reject changes until a controller runs.
  backoffLimit: 20
  template:
    spec:
      serviceAccountName: carillon-apply
      restartPolicy: OnFailure
      {{- include "carillon.pod" (list $ .Values.controller) | nindent 6 }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: apply
          {{- include "carillon.container" (list $ .Values.controller) | nindent 10 }}
          command: [node, /etc/carillon/apply.mjs, /var/run/secrets/kubernetes.io/serviceaccount]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: input, mountPath: /etc/carillon, readOnly: true }
      volumes:
        - name: input
          configMap:
            name: {{ $name }}
{{- end }}
