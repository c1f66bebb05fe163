{{- range $key, $consumer := .Values.consumers }}
{{- $name := include "jubatus.name" $ }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-{{ $key }}
  labels: {{- include "jubatus.consumerLabels" (list $ $key) | nindent 4 }}
spec:
  replicas: {{ dig "replicas" 1 $consumer }}
  # --since can move a group only while it has no members.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "jubatus.consumerLabels" (list $ $key) | nindent 6 }}
  template:
    metadata:
      labels: {{- include "jubatus.consumerLabels" (list $ $key) | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      imagePullSecrets: {{ toJson $.Values.imagePullSecrets }}
      nodeSelector: {{ toJson $.Values.nodeSelector }}
      tolerations: {{ toJson $.Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: consumer
          image: {{ $.Values.image | quote }}
          args:
            {{- range required (printf "consumers.%s.args is needed" $key) $consumer.args }}
            - {{ quote . }}
            {{- end }}
            - --port=9196
          env:
            - {name: GATEWAY, value: "{{ $name }}.{{ $.Release.Namespace }}.svc:9197"}
            - {name: JUBATUS_TLS, value: /secrets/jubatus}
            - name: JUBATUS_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ required (printf "consumers.%s.secret is needed: see values.yaml" $key) $consumer.secret }}, key: token, optional: true}
            {{- with $consumer.kafkaSecret }}
            - name: JUBATUS_KAFKA_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ . }}, key: password, optional: true}
            - name: JUBATUS_SCHEMA_REGISTRY_PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ . }}, key: registry-password, optional: true}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 9196}
          # The port opens when the brokers have answered, which may take 15 seconds.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
          resources: {{ toJson ($consumer.resources | default $.Values.consumerResources) }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: jubatus, mountPath: /secrets/jubatus, readOnly: true}
            {{- if $consumer.kafkaSecret }}
            - {name: kafka, mountPath: /secrets/kafka, readOnly: true}
            {{- end }}
      volumes:
        - {name: jubatus, secret: {secretName: {{ $consumer.secret }}, defaultMode: 0440}}
        {{- with $consumer.kafkaSecret }}
        - {name: kafka, secret: {secretName: {{ . }}, defaultMode: 0440}}
        {{- end }}
{{- end }}
