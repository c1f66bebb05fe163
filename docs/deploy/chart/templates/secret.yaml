{{- if not .Values.existingSecret }}
{{- $name := include "jubatus.name" . }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "jubatus.labels" . | nindent 4 }}
data:
  secret: {{ dig "data" "secret" (randAlphaNum 40 | b64enc) (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- end }}
