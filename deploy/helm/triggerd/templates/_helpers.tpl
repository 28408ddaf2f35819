{{- define "triggerd.name" -}}
{{- ternary .Release.Name (printf "%s-triggerd" .Release.Name) (contains "triggerd" .Release.Name) | trunc 63 | trimSuffix "-" -}}
{{- end -}}

{{- define "triggerd.selector" -}}
app.kubernetes.io/name: triggerd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* The metadata of every resource, with its labels last so that a template can add more. */}}
{{- define "triggerd.metadata" -}}
name: {{ include "triggerd.name" . }}
namespace: {{ .Release.Namespace | quote }}
labels:
  {{- include "triggerd.selector" . | nindent 2 }}
  app.kubernetes.io/managed-by: {{ .Release.Service }}
  helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{- define "triggerd.url" -}}
{{- .Values.publicURL | default (printf "http://%s.%s.svc:%v" (include "triggerd.name" .) .Release.Namespace .Values.service.port) -}}
{{- end -}}

{{/* 90% of the memory limit. Empty without a limit in a common unit, or if extraEnv sets the variable. */}}
{{- define "triggerd.goMemoryLimit" -}}
{{- $limit := dig "limits" "memory" "" (default dict .Values.resources) | toString }}
{{- $number := regexFind "^[0-9.]+" $limit }}
{{- $unit := get (dict "M" 1000000 "Mi" 1048576 "G" 1000000000 "Gi" 1073741824) (trimPrefix $number $limit) }}
{{- range .Values.extraEnv }}{{ if eq .name "GOMEMLIMIT" }}{{ $unit = "" }}{{ end }}{{ end }}
{{- if $unit }}{{ divf (mulf $number $unit 0.9) 1048576 | int }}MiB{{ end }}
{{- end }}
