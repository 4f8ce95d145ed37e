{{- range (include "carillon.crds" . | fromJson).managed }}
---
{{ toYaml . }}
{{- end }}
