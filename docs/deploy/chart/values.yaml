# The image that you have built from the Containerfile, with its registry and tag.
image: ""
imagePullSecrets: []

replicas: 3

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
sync: process
# A file for refused calls and those of administrators, such as /data/audit.
audit: ""

nodeSelector: {}
tolerations: []
