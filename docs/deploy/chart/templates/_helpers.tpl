{{- define "jubatus.name" -}}
{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "jubatus.labels" -}}
app.kubernetes.io/name: jubatus
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels of a consumer, given the root and its name. The services must not select it. */}}
{{- define "jubatus.consumerLabels" -}}
app.kubernetes.io/name: jubatus-consumer
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . | quote }}
{{- end }}

{{/* The domain in which each pod has a name. */}}
{{- define "jubatus.domain" -}}
{{ include "jubatus.name" . }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The first three pods, at which all pods look for the cluster. */}}
{{- define "jubatus.seeds" -}}
{{- $seeds := list }}
{{- range until (int (min 3 .Values.replicas)) }}
{{- $seeds = append $seeds (printf "%s-%d.%s" (include "jubatus.name" $) . (include "jubatus.domain" $)) }}
{{- end }}
{{- join "," $seeds }}
{{- end }}

{{/* The names of the service for clients. */}}
{{- define "jubatus.hosts" -}}
{{- $name := include "jubatus.name" . }}
{{- $full := printf "%s.%s" $name .Release.Namespace }}
{{- concat (list $name $full (printf "%s.svc" $full) (printf "%s.svc.%s" $full .Values.clusterDomain)) .Values.hosts | join "," }}
{{- end }}
