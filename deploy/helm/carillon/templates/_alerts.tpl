{{/* The spec of the PrometheusRule: files/alerts.yaml, adjusted by the values. With --reuse-values, any of these values may be missing. */}}
{{- define "carillon.alerts" -}}
{{- $values := .Values.metrics.prometheusRule }}
{{- $excluded := $values.excludeAlerts | default list }}
{{- $thresholds := dig "addressPoolUsage" "thresholds" nil $values }}
{{- /* Equality matchers, because a dot in a pool name is a wildcard in a regular expression. */}}
{{- $matchers := list }}
{{- range $values.excludePools }}
{{- $matchers = append $matchers (printf "pool!=%q" .) }}
{{- end }}
{{- $known := list }}
{{- $groups := list }}
{{- range $group := (.Files.Get "files/alerts.yaml" | fromYaml).groups }}
{{- $all := list }}
{{- range $rule := $group.rules }}
{{- if not (and (hasPrefix "MetalLBAddressPoolUsage" $rule.alert) (kindIs "slice" $thresholds)) }}
{{- $all = append $all $rule }}
{{- else if contains "75" $rule.alert }}
{{- /* The thresholds replace all usage alerts of the file. The alert for 75% is their model. */}}
{{- range $thresholds }}
{{- $copy := toJson $rule | replace "75" (toString (int .percent)) | fromJson }}
{{- $all = append $all (mergeOverwrite $copy (dict "labels" (.labels | default dict))) }}
{{- end }}
{{- end }}
{{- end }}
{{- $rules := list }}
{{- range $rule := $all }}
{{- $known = append $known $rule.alert }}
{{- /* Only the pool alerts: CarillonAddressUnannounced must still count the IPs of every pool. */}}
{{- if and $matchers (hasPrefix "MetalLBAddressPool" $rule.alert) }}
{{- $metric := "metallb_allocator_addresses_in_use_total" }}
{{- $_ := set $rule "expr" (replace $metric (printf "%s{%s}" $metric (join "," $matchers)) $rule.expr) }}
{{- end }}
{{- if not (has $rule.alert $excluded) }}
{{- $rules = append $rules $rule }}
{{- end }}
{{- end }}
{{- with $rules }}
{{- $groups = append $groups (set $group "rules" .) }}
{{- end }}
{{- end }}
{{- range $excluded }}
{{- if not (has . $known) }}
{{- fail (printf "metrics.prometheusRule.excludeAlerts has the unknown alert %q: choose from %s" . (join ", " $known)) }}
{{- end }}
{{- end }}
{{- toYaml (dict "groups" $groups) }}
{{- end }}
