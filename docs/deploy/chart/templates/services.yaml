{{- $name := include "jubatus.name" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "jubatus.labels" . | nindent 4 }}
spec:
  type: {{ .Values.serviceType }}
  selector: {{- include "jubatus.labels" . | nindent 4 }}
  ports:
    - {name: gateway, port: 9197, targetPort: gateway}
---
# Gives each pod its name, also before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels: {{- include "jubatus.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "jubatus.labels" . | nindent 4 }}
  ports:
    - {name: agent, port: 9198}
