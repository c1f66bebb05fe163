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

nodeSelector: {}
tolerations: []
