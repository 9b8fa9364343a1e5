# All values except nameOverride, certManager, backups and monitoring are fields of the RaftCluster spec; see
# `kubectl explain raftcluster.spec`. Unset fields use the operator's defaults.

# Name of the RaftCluster (at most 40 characters). Default: the release name.
nameOverride: ""

# Number of members. Prefer odd numbers: 3 members tolerate one failure, and 5 tolerate two.
replicas: 3

# Image repository, including the registry.
image: raft-datastore

# Image tag or digest. Default: the chart's appVersion. Changing it starts a rolling update.
version: ""

# Pull policy of that image.
imagePullPolicy: IfNotPresent
# Secrets with credentials for the registry, for example [{name: registry}].
imagePullSecrets: []

storage:
  # Size of each volume. Raising it expands the volumes. Lowering it moves the members to new ones.
  size: 8Gi
  # Storage class. If unset, the default StorageClass is used. Changing it moves the members to new volumes.
  # storageClassName: fast
  retention:
    # Whether to Delete or Retain the volumes of members that are removed by scaling in.
    whenScaled: Delete
    # Whether to Delete or Retain all volumes when the RaftCluster or this release is deleted.
    whenDeleted: Retain

# CPU and memory of each member.
resources:
  requests:
    cpu: 100m
    memory: 256Mi

# Scheduling constraints: affinity, tolerations, nodeSelector and topologySpreadConstraints, as in a pod spec.
# By default, members are spread across nodes and zones where possible. requireSpread (Nodes or Zones) and rebalance enforce it.
placement: {}

# How much history to keep: {retention: 1h}, {revisions: 10000} or {keepAll: true}. By default, as much as fits into the quota.
compaction: {}

# The audit log, for example {level: writes}. The levels are administration, writes and all.
audit: {}

# Traces for an OpenTelemetry collector, for example {address: "collector.monitoring:4317", samplingRatePerMillion: 100}.
tracing: {}

# Server settings: heartbeatIntervalMilliseconds, electionTimeoutMilliseconds, snapshotCount, quotaBackendBytes, logLevel and extraFlags.
serverOptions: {}

tls:
  # Whether members use TLS. This cannot be changed later.
  enabled: true
  # Minimum security of clients: Mutual (the default), ServerOnly or Plaintext. The last two require auth.enabled to be set.
  # clientMode: Mutual
  # To use your own certificates instead of operator-managed certificates, set all three Secret names.
  # serverSecretName: ""
  # peerSecretName: ""
  # operatorSecretName: ""
  # Additional DNS names and IP addresses for the server certificate.
  extraSubjectNames: []

# Certificates from cert-manager instead of the operator. Both issuers must write ca.crt, as CA and Vault issuers do.
certManager:
  # Whether to create Certificates for the three Secrets of tls.
  enabled: false
  # Issuer of the server's and the operator's certificates, for example {name: clients, kind: ClusterIssuer}. Members trust its clients.
  issuerRef: {}
  # Issuer of the peer certificate. It must have a CA that signs nothing else, preferably under a root of its own.
  peerIssuerRef: {}
  privateKey:
    # ECDSA or RSA. Vault's roles permit only RSA by default.
    algorithm: ECDSA
    # Size in bits. Default: 256 for ECDSA, and 2048 for RSA.
    size: 0
  # Lifetime of the certificates, for example 2160h. Default: that of cert-manager.
  duration: ""

disruptionBudget:
  # Whether a PodDisruptionBudget keeps drains from evicting a majority.
  enabled: true
  # Number of members that can be evicted at the same time. Default: derived from the quorum size.
  # maxUnavailable: 1

updates:
  # Whether to postpone rolling updates.
  hold: false
  # backupStoreRef, autoRollback, canaryTimeoutSeconds and holdClusterVersion make upgrades safer: see docs/how-to/upgrade.md.

recovery:
  # Seconds to wait before replacing a member whose pod is stuck terminating on a lost node.
  lostPodSeconds: 300
  # Whether to keep volumes of damaged or fenced members for later analysis.
  keepLostVolumes: true
  # Seconds without a quorum after which the operator proposes a recovery, if too many voters are permanently lost.
  proposeAfterSeconds: 300

# Data from which a new cluster starts. Set at most one of backup, etcd, etcdSnapshot and follow, for example:
#   backup: {name: before-upgrade}, or
#   backup: {storeRef: {name: offsite}, clusterName: sample, target: {time: "2026-12-17T01:30:00Z"}}, or
#   etcd: {endpoints: ["https://etcd.example.com:2379"], tlsSecretRef: {name: etcd-client}}, or
#   follow: {endpoints: ["https://etcd.example.com:2379"], tlsSecretRef: {name: etcd-client}}, or
#   etcdSnapshot: {storeRef: {name: offsite}, key: etcd/snapshot.db}
bootstrap: {}

# Client Service settings: type (ClusterIP, NodePort or LoadBalancer), nodePort, annotations and externalNames.
clientService: {}

# User and group IDs for the pods. OpenShift assigns its own; set all three fields to null there. seLinuxOptions is optional.
securityContext:
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532

# Time at which to perform a rolling restart, for example "2026-12-31T02:00:00Z".
restartAt: ""

# Authentication of users, for example {enabled: true, rootPasswordSecretRef: {name: etcd, key: password}}. RaftUsers declare others.
auth: {}

# Limits on which pods can connect, for example {enabled: true, clients: [{podSelector: {matchLabels: {app: shop}}}]}.
networkPolicy: {}

# Additional labels of the pods.
podLabels: {}
# Additional annotations of the pods.
podAnnotations: {}
# Additions to the pods, for example {containers: [{name: raft, env: [{name: TZ, value: UTC}]}]}.
podSpec: {}
# Pods of a standby's agent, a mirror, or a rollback without a store: resources, nodeSelector, tolerations, labels and annotations.
agentPod: {}
# PriorityClass of the pods.
priorityClassName: ""

# Whether to stop all pods, and keep the volumes.
hibernated: false

# Whether to pause the operator for this cluster.
paused: false

# Scheduled backups. All values except enabled and store are fields of the RaftBackupSchedule spec, such as retention and verification;
# see `kubectl explain raftbackupschedule.spec`. Uninstalling the release does not delete backups.
backups:
  # Whether to create a RaftBackupSchedule.
  enabled: false
  # Spec of a RaftBackupStore to create, for example {s3: {bucket: backups, credentialsSecretRef: {name: s3-key}}}. The store is named after
  # the cluster, and remains after an uninstall because a restore needs it. To use an existing store, set storeRef.name instead.
  store: {}
  # Times of the full backups, as a cron expression.
  schedule: "0 */6 * * *"
  archiving:
    # Whether to archive the log between full backups, for point-in-time recovery.
    enabled: false

# Metrics, alerts and dashboard. Set a value to true, false or auto; auto creates the resource only if the API server serves its type.
# Because `helm template` does not contact an API server, set the values explicitly, or pass
# --api-versions=monitoring.coreos.com/v1/PodMonitor and --api-versions=monitoring.coreos.com/v1/PrometheusRule.
monitoring:
  # Whether Prometheus scrapes the members.
  podMonitor: auto
  # Whether Prometheus evaluates the alerts for this cluster.
  prometheusRule: auto
  # Whether to create a dashboard ConfigMap for the Grafana sidecar. The dashboard shows all clusters, so enable it in only one release.
  dashboard: false
  # Additional labels for these resources, for example {release: prometheus} to match the selectors of a Prometheus resource.
  labels: {}
  # Interval at which Prometheus scrapes the members.
  interval: 30s
  # Value of the `job` label. etcd's standard alerts select jobs whose name contains etcd.
  jobName: raft-etcd
  # Base URL for the alert runbooks. Default: the repository that published the chart.
  runbookUrl: ""
