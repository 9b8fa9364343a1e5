# Number of replicas per Deployment. Only the leader is active. A standby replica takes over immediately after a graceful shutdown,
# and otherwise after 15 seconds.
replicas: 1

image:
  # Image repository, including the registry.
  repository: raft-operator
  # Image tag. Default: the chart's appVersion.
  tag: ""
  # Pull policy of the images.
  pullPolicy: IfNotPresent

# Secrets with credentials for the registry, for example [{name: registry}].
imagePullSecrets: []

# Namespaces whose RaftClusters are managed, for example [team-a, team-b]. Default: all namespaces.
# Each listed namespace gets its own Deployment. Permissions are limited to these namespaces, except for reading nodes, storage
# classes and persistent volumes, and for patching persistent volumes to set their reclaim policy.
watchNamespaces: []

# One more namespace for watchNamespaces.
watchNamespace: ""

backups:
  # Whether the operator takes backups, restores them, and runs standbys and mirrors. This requires permissions for Jobs and Deployments.
  enabled: true
  # Image of the pods that do this work. It uses image.pullPolicy.
  agentImage:
    repository: raft-agent
    # Image tag. Default: the chart's appVersion.
    tag: ""

crds:
  # Whether this release installs and updates the CustomResourceDefinitions. A definition that kubectl or another release applied remains
  # unchanged. Uninstalling the release does not delete the definitions, because this would delete all RaftClusters.
  install: true

rbac:
  # Whether the built-in roles view, edit and admin include this operator's resources. Only admin can write users, roles and rollbacks.
  aggregate: false

# Whether the replicas elect a leader. Disable this only with a single replica and for debugging.
leaderElection: true

# Interval at which the operator checks each RaftCluster even without changes, as hours:minutes:seconds.
resync: "00:10:00"

# Maximum number of RaftClusters that the operator reconciles at the same time.
parallel: 32

# Maximum number of RaftClusters whose pods are updated at the same time, for example after an operator upgrade. With watchNamespaces,
# the limit applies to each namespace.
maxRollingClusters: 5

# User and group IDs for the operator. OpenShift assigns its own; set both fields to null there.
securityContext:
  runAsUser: 65532
  runAsGroup: 65532

log:
  # Minimum log level: debug, information, warning or error.
  level: information
  # Whether each log line is a JSON object.
  json: true

metrics:
  # Whether to create a Service for the Prometheus metrics (port 8080, path /metrics).
  service: true
  # Annotations for this Service.
  annotations: {}

# Resources for the Prometheus operator. Set a value to true, false or auto; auto creates the resource only if the API server serves its
# type. Because `helm template` does not contact an API server, set the values explicitly, or pass
# --api-versions=monitoring.coreos.com/v1/ServiceMonitor and --api-versions=monitoring.coreos.com/v1/PrometheusRule.
monitoring:
  # Whether Prometheus scrapes the operator. This requires metrics.service.
  serviceMonitor: auto
  # Whether Prometheus evaluates the alerts for the operator.
  prometheusRule: auto
  # Additional labels for these resources, for example {release: prometheus} to match the selectors of a Prometheus resource.
  labels: {}
  # Interval at which Prometheus scrapes the operator.
  interval: 30s
  # Base URL for the alert runbooks. Default: the repository that published the chart.
  runbookUrl: ""

serviceAccount:
  # Name of an existing service account. Default: the release creates one.
  name: ""
  # Annotations of the service account that the release creates.
  annotations: {}

# CPU and memory of the operator.
resources:
  requests:
    cpu: 50m
    memory: 96Mi
  limits:
    memory: 512Mi

# Additional annotations of the operator's pods.
podAnnotations: {}
# Additional labels of the operator's pods.
podLabels: {}
# Labels of the nodes on which the operator can run.
nodeSelector: {}
# Unless this list has the keys node.kubernetes.io/not-ready and node.kubernetes.io/unreachable, the pod leaves a dead node at once.
tolerations: []
# Affinity of the operator's pods.
affinity: {}
# PriorityClass of the operator's pods.
priorityClassName: ""
