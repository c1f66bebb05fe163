apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "jubatus.name" . }}
  labels: {{- include "jubatus.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "jubatus.labels" . | nindent 6 }}
