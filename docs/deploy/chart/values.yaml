# The image that you have built from the Containerfile, with its registry and tag.
image: ""
imagePullSecrets: []

replicas: 3
# An upgrade refuses to drop a pod before "jubatus machine remove" has moved its data and its vote. This omits the check.
forceScaleDown: false

# A Secret whose key "secret" lets pods join the cluster. By default, the chart creates one. Name your
# own if a tool renders the chart without access to the cluster, because the value would change each time.
existingSecret: ""

# Further names by which clients reach the service, for the certificates.
hosts: []
clusterDomain: cluster.local
serviceType: ClusterIP

storage:
  size: 10Gi
  className: ""

resources:
  requests: {cpu: 250m, memory: 1Gi}
  limits: {memory: 1Gi}

# Each server's share of a pod's memory, as a percentage or a size such as 2GB. The default is for three
# servers in a pod, usually one for each model. Kubernetes kills all of them if they exceed the limit together.
serverMemory: 30%
# What acknowledged updates survive: process (kill -9), second or always (power failures).
sync: always
# A file for refused calls and those of administrators: /dev/stdout for the pod's log, or one such as /data/audit.
audit: ""

nodeSelector: {}
tolerations: []

# Consumers of Kafka topics, by name. Each is a Deployment, with health checks and metrics on port 9196.
consumers: {}
#  clicks:
#    # $(GATEWAY) is the address of this cluster.
#    args: [learn, "kafka://kafka:9092/clicks", --label=clicked, "--server=$(GATEWAY)", --name=ads]
#    replicas: 2
#    # A Secret with the keys ca.crt and token, which "jubatus client" prints, or with the files of "jubatus cert issue".
#    secret: ads-client
#    # An optional Secret. Its key "password" is for SASL, and "registry-password" for the schema registry.
#    # All keys are also files, as in --kafka_ca=/secrets/kafka/ca.crt.
#    kafkaSecret: kafka-client

# For each consumer that has no key "resources".
consumerResources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 512Mi}
