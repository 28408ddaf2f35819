image:
  # An image built from deploy/Containerfile, in your registry.
  repository: triggerd
  # By default the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

replicas: 2

# Where people, trackers and bots reach triggerd, with its sub-path if it has one. By default
# the service's address, which works only inside the cluster.
publicURL: ""

# The chart creates no secrets. These name existing ones.
mongodb: {existingSecret: triggerd, key: mongo-uri}
sealKey: {existingSecret: triggerd, key: seal-key}
# Only for an application on PostgreSQL: the URL of its database, with triggerd's own role.
applicationPostgres: {enabled: false, existingSecret: triggerd, key: application-postgres}
# The route of that application to which triggerd posts its tickets. It needs applicationPostgres, and no botNetworks.
applicationHandler: ""

# Private networks that bots may be in, such as that of the cluster's services.
botNetworks: []

# How long a terminating pod keeps serving, while Kubernetes removes it from the service and the ingress.
# Set 0 for an image older than v0.4.0.
shutdownDelaySeconds: 10
# How long a shutdown then waits for launches and requests in progress.
graceSeconds: 30

# More variables of `triggerd serve`, as in a container's env.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

resources:
  requests: {cpu: 100m, memory: 256Mi}
  limits: {memory: 512Mi}

service:
  type: ClusterIP
  port: 80

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# The host and path come from publicURL.
ingress:
  enabled: false
  className: ""
  # With an https publicURL: the certificate's secret, unless the controller has a default.
  tlsSecret: ""
  # The controller must allow bodies of 25 MB and responses after 90 seconds, and must not buffer event streams.
  annotations: {}

# These two need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
alertRules:
  enabled: false
  labels: {}

podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
