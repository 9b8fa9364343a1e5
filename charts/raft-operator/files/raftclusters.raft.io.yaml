# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftclusters.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftCluster
    listKind: RaftClusterList
    plural: raftclusters
    singular: raftcluster
    shortNames:
      - raft
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            apiVersion:
              type: string
              description: Version of the schema of this resource.
            kind:
              type: string
              description: Type of this resource.
            metadata:
              type: object
            spec:
              type: object
              properties:
                replicas:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 9
                  description: 'Number of voting members. Prefer odd numbers: 4 members tolerate no more failures than 3.'
                  default: 3
                image:
                  type: string
                  description: Datastore image without a tag, for example registry.example/raft-datastore.
                  minLength: 1
                  default: raft-datastore
                version:
                  type: string
                  description: Image tag, sha256:DIGEST or TAG@sha256:DIGEST. Changing it starts a rolling update, which restarts the leader last.
                  pattern: ^([A-Za-z0-9_][A-Za-z0-9_.-]{0,127}(@sha256:[a-f0-9]{64})?|@?sha256:[a-f0-9]{64})$
                imagePullPolicy:
                  type: string
                  description: 'Image pull policy: Always, IfNotPresent or Never.'
                  enum:
                    - Always
                    - IfNotPresent
                    - Never
                  default: IfNotPresent
                imagePullSecrets:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                  description: Secrets with credentials for the image registry, in the namespace of the cluster.
                storage:
                  type: object
                  properties:
                    size:
                      type: string
                      description: Size of each volume, in M, G, T, Mi, Gi or Ti, for example 1.5Gi. Raising it expands the volumes. Lowering it moves the members to new volumes, one at a time.
                      pattern: ^([1-9][0-9]{0,5}([.][0-9]{1,3})?|0[.][1-9][0-9]{0,2})[MGT]i?$
                      maxLength: 12
                      default: 8Gi
                    storageClassName:
                      type: string
                      description: Storage class of the volumes. If unset, the default class of the Kubernetes cluster applies. Changing it moves the members to new volumes, one at a time.
                      maxLength: 253
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                      description: Additional labels of the PersistentVolumeClaims, including existing ones.
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                      description: Additional annotations of the PersistentVolumeClaims, including existing ones.
                    retention:
                      type: object
                      properties:
                        whenScaled:
                          type: string
                          description: Whether the volumes of members that are removed by scaling in are kept (Retain) or deleted with their data (Delete).
                          enum:
                            - Retain
                            - Delete
                          default: Delete
                        whenDeleted:
                          type: string
                          description: Whether all volumes are kept (Retain) or deleted with their data (Delete) when the RaftCluster is deleted. A new RaftCluster with the same name reuses retained volumes.
                          enum:
                            - Retain
                            - Delete
                          default: Retain
                      default:
                        whenScaled: Delete
                        whenDeleted: Retain
                      description: Retention of volumes that are no longer used.
                  default:
                    size: 8Gi
                    retention:
                      whenScaled: Delete
                      whenDeleted: Retain
                  description: Persistent storage for each member.
                resources:
                  type: object
                  properties:
                    requests:
                      type: object
                      additionalProperties:
                        x-kubernetes-preserve-unknown-fields: true
                      description: 'Resource requests, for example cpu: 500m, memory: 512Mi.'
                    limits:
                      type: object
                      additionalProperties:
                        x-kubernetes-preserve-unknown-fields: true
                      description: 'Resource limits, for example memory: 1Gi.'
                  description: CPU and memory requests and limits for each member.
                placement:
                  type: object
                  properties:
                    requireSpread:
                      type: string
                      description: Nodes requires a separate node for each member. Zones also requires an even spread across the zones. A pod stays pending while no node qualifies.
                      enum:
                        - Nodes
                        - Zones
                    rebalance:
                      type: boolean
                      description: Whether the operator restarts followers, one at a time, while one node or zone holds a majority and another has space.
                    affinity:
                      type: object
                      properties:
                        nodeAffinity:
                          type: object
                          properties:
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  preference:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchFields:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: -2147483648
                                    maximum: 2147483647
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: object
                              properties:
                                nodeSelectorTerms:
                                  type: array
                                  items:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchFields:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                        podAffinity:
                          type: object
                          properties:
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  podAffinityTerm:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: -2147483648
                                    maximum: 2147483647
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  matchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  namespaces:
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    type: string
                        podAntiAffinity:
                          type: object
                          properties:
                            preferredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  podAffinityTerm:
                                    type: object
                                    properties:
                                      labelSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      matchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      mismatchLabelKeys:
                                        type: array
                                        items:
                                          type: string
                                      namespaceSelector:
                                        type: object
                                        properties:
                                          matchExpressions:
                                            type: array
                                            items:
                                              type: object
                                              properties:
                                                key:
                                                  type: string
                                                operator:
                                                  type: string
                                                values:
                                                  type: array
                                                  items:
                                                    type: string
                                          matchLabels:
                                            type: object
                                            additionalProperties:
                                              type: string
                                      namespaces:
                                        type: array
                                        items:
                                          type: string
                                      topologyKey:
                                        type: string
                                  weight:
                                    type: integer
                                    format: int32
                                    minimum: -2147483648
                                    maximum: 2147483647
                            requiredDuringSchedulingIgnoredDuringExecution:
                              type: array
                              items:
                                type: object
                                properties:
                                  labelSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  matchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  mismatchLabelKeys:
                                    type: array
                                    items:
                                      type: string
                                  namespaceSelector:
                                    type: object
                                    properties:
                                      matchExpressions:
                                        type: array
                                        items:
                                          type: object
                                          properties:
                                            key:
                                              type: string
                                            operator:
                                              type: string
                                            values:
                                              type: array
                                              items:
                                                type: string
                                      matchLabels:
                                        type: object
                                        additionalProperties:
                                          type: string
                                  namespaces:
                                    type: array
                                    items:
                                      type: string
                                  topologyKey:
                                    type: string
                      description: Node affinity, pod affinity and pod anti-affinity rules for the member pods.
                    tolerations:
                      type: array
                      items:
                        type: object
                        properties:
                          effect:
                            type: string
                          key:
                            type: string
                          operator:
                            type: string
                          tolerationSeconds:
                            type: integer
                            format: int64
                          value:
                            type: string
                      description: Tolerations for the member pods.
                    nodeSelector:
                      type: object
                      additionalProperties:
                        type: string
                      description: Labels that a node must have to run the pods.
                    topologySpreadConstraints:
                      type: array
                      items:
                        type: object
                        properties:
                          labelSelector:
                            type: object
                            properties:
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                          matchLabelKeys:
                            type: array
                            items:
                              type: string
                          maxSkew:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                          minDomains:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                          nodeAffinityPolicy:
                            type: string
                          nodeTaintsPolicy:
                            type: string
                          topologyKey:
                            type: string
                          whenUnsatisfiable:
                            type: string
                      description: How the pods are spread across nodes and zones. If unset, they are spread as evenly as possible; an empty list disables this.
                  description: Scheduling constraints. By default, pods are spread across nodes and zones.
                compaction:
                  type: object
                  properties:
                    retention:
                      type: string
                      description: How long to keep history, for example 7d, 72h or 1h30m. A store that nears its quota keeps less.
                      pattern: ^([1-9][0-9]{0,3}d|[1-9][0-9]{0,4}[hms]([0-9]{1,2}[ms]){0,2})$
                    revisions:
                      type: integer
                      format: int64
                      description: Number of revisions to keep. A store that nears its quota keeps fewer.
                      minimum: 1
                    keepAll:
                      type: boolean
                      description: Whether to keep all history until a client compacts it, even if the store then reaches its quota and rejects writes.
                  x-kubernetes-validations:
                    - rule: '(has(self.retention) ? 1 : 0) + (has(self.revisions) ? 1 : 0) + (has(self.keepAll) && self.keepAll ? 1 : 0) == 1'
                      message: set exactly one of retention, revisions and keepAll
                  description: Automatic compaction. If unset, the oldest history is compacted only when the store nears its quota.
                audit:
                  type: object
                  properties:
                    level:
                      type: string
                      description: 'The calls to log: administration (and denials), writes (also all writes) or all.'
                      enum:
                        - administration
                        - writes
                        - all
                  required:
                    - level
                  description: The audit log, in the members' container logs. If unset, there is none.
                tracing:
                  type: object
                  properties:
                    address:
                      type: string
                      description: The collector's address for OTLP over gRPC, such as collector.monitoring:4317, or an https URL with a port.
                      pattern: ^(https?://)?([A-Za-z0-9._-]+|\[[0-9A-Fa-f:]+\]):[0-9]{1,5}$
                    serviceName:
                      type: string
                      description: The service name in traces. Defaults to etcd.
                      pattern: ^[A-Za-z0-9][A-Za-z0-9._/-]*$
                    samplingRatePerMillion:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 1000000
                      description: Number of calls per million to sample. Defaults to 0. A call that is part of a trace follows its caller's decision.
                  required:
                    - address
                  description: Traces for an OpenTelemetry collector. If unset, none are sent.
                serverOptions:
                  type: object
                  properties:
                    heartbeatIntervalMilliseconds:
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 10000
                      description: Interval between leader heartbeats, in milliseconds.
                    electionTimeoutMilliseconds:
                      type: integer
                      format: int32
                      minimum: 50
                      maximum: 50000
                      description: Time without a heartbeat after which a member starts an election, in milliseconds. It must be at least five heartbeat intervals.
                    snapshotCount:
                      type: integer
                      format: int64
                      description: Number of applied entries after which the store is flushed and the log compacted. Large entries trigger this sooner.
                      minimum: 1
                    quotaBackendBytes:
                      type: integer
                      format: int64
                      description: Maximum size of the store in bytes. Above this size, the cluster rejects writes that add data.
                      minimum: 1048576
                    logLevel:
                      type: string
                      description: 'Minimum log level: debug, info, warn or error.'
                      enum:
                        - debug
                        - info
                        - warn
                        - error
                    extraFlags:
                      type: object
                      additionalProperties:
                        x-kubernetes-preserve-unknown-fields: true
                      description: Additional server flags, keyed by name without the leading dashes. Flags set by the operator cannot be overridden.
                  x-kubernetes-validations:
                    - rule: '(has(self.electionTimeoutMilliseconds) ? self.electionTimeoutMilliseconds : 1000) >= 5 * (has(self.heartbeatIntervalMilliseconds) ? self.heartbeatIntervalMilliseconds : 100)'
                      message: electionTimeoutMilliseconds must be at least five times heartbeatIntervalMilliseconds
                  description: Server settings. Unset fields use the server defaults.
                tls:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                      description: Whether members use TLS, with each other and, subject to clientMode, with clients. It cannot be changed later.
                      default: true
                    clientMode:
                      type: string
                      description: 'Minimum security of clients: Mutual (TLS with a client certificate), ServerOnly (TLS) or Plaintext. The last two require spec.auth.enabled to be set. Clients with a certificate work in every mode. Default: Mutual.'
                      enum:
                        - Mutual
                        - ServerOnly
                        - Plaintext
                    serverSecretName:
                      type: string
                      description: Secret (tls.crt, tls.key, ca.crt) with the server certificate that members present to clients. If unset, the operator issues and renews the certificate.
                      maxLength: 253
                    peerSecretName:
                      type: string
                      description: Secret (tls.crt, tls.key, ca.crt) for connections between members. If unset, the operator issues and renews the certificate. Members accept any certificate signed by the CA in ca.crt as a peer, so this CA should sign no other certificates.
                      maxLength: 253
                    operatorSecretName:
                      type: string
                      description: Secret (tls.crt, tls.key, ca.crt) that the operator uses to connect to the client port. If unset, the operator issues and renews the certificate.
                      maxLength: 253
                    certificateDays:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3650
                      description: Lifetime of certificates, in days. The operator renews them after two thirds of their lifetime.
                      default: 90
                    authorityDays:
                      type: integer
                      format: int32
                      minimum: 3
                      maximum: 36500
                      description: Lifetime of certificate authorities, in days. The operator replaces them after two thirds of their lifetime.
                      default: 3650
                    extraSubjectNames:
                      type: array
                      items:
                        type: string
                      description: Additional DNS names and IP addresses for the server certificate.
                  x-kubernetes-validations:
                    - rule: self.enabled == oldSelf.enabled
                      message: TLS cannot be enabled or disabled in an existing cluster, because members with and without TLS cannot communicate
                    - rule: has(self.serverSecretName) == has(self.peerSecretName) && has(self.serverSecretName) == has(self.operatorSecretName)
                      message: set serverSecretName, peerSecretName and operatorSecretName together, or none of them
                    - rule: self.enabled || !has(self.clientMode)
                      message: 'spec.tls.clientMode requires spec.tls.enabled; for clients without TLS, set only clientMode: Plaintext'
                  default:
                    enabled: true
                    certificateDays: 90
                    authorityDays: 3650
                  description: Encryption and authentication with TLS certificates.
                auth:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                      description: Whether users and roles limit access. It requires spec.tls.enabled. If unset, the operator neither enables nor disables this.
                    rootPasswordSecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the Secret.
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                        key:
                          type: string
                          description: Key within the Secret.
                          maxLength: 253
                          pattern: ^[-._a-zA-Z0-9]+$
                      required:
                        - name
                        - key
                      description: Password of the user root. Removing this field removes the password.
                  x-kubernetes-validations:
                    - rule: has(self.enabled) || !has(self.rootPasswordSecretRef)
                      message: spec.auth.rootPasswordSecretRef has no effect by itself; also set spec.auth.enabled to true
                  description: Authentication of users. RaftUsers and RaftRoles declare who has access.
                networkPolicy:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                      description: Whether a NetworkPolicy limits the peer port to the members, the operator and its agents.
                    clients:
                      type: array
                      items:
                        type: object
                        properties:
                          ipBlock:
                            type: object
                            properties:
                              cidr:
                                type: string
                              except:
                                type: array
                                items:
                                  type: string
                          namespaceSelector:
                            type: object
                            properties:
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                          podSelector:
                            type: object
                            properties:
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                      description: Further sources that can reach the client port, as in a NetworkPolicy. If unset, all sources can.
                    metrics:
                      type: array
                      items:
                        type: object
                        properties:
                          ipBlock:
                            type: object
                            properties:
                              cidr:
                                type: string
                              except:
                                type: array
                                items:
                                  type: string
                          namespaceSelector:
                            type: object
                            properties:
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                          podSelector:
                            type: object
                            properties:
                              matchExpressions:
                                type: array
                                items:
                                  type: object
                                  properties:
                                    key:
                                      type: string
                                    operator:
                                      type: string
                                    values:
                                      type: array
                                      items:
                                        type: string
                              matchLabels:
                                type: object
                                additionalProperties:
                                  type: string
                      description: Further sources that can reach the metrics port. If unset, all sources can.
                  description: Limits on which pods can connect to the members.
                disruptionBudget:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                      description: Whether the operator creates a PodDisruptionBudget.
                      default: true
                    maxUnavailable:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                      description: Number of members that can be evicted at the same time. If unset, it is derived from the quorum size.
                  default:
                    enabled: true
                  description: Limit on voluntary evictions, for example during node drains.
                updates:
                  type: object
                  properties:
                    hold:
                      type: boolean
                      description: Postpones rolling updates, including those caused by an operator upgrade. Scaling and member replacement continue.
                      default: false
                    backupStoreRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the object, which must be in the same namespace.
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      required:
                        - name
                      description: RaftBackupStore for a backup before each change of the image. The upgrade waits until the backup is complete.
                    autoRollback:
                      type: boolean
                      description: Whether to return to the previous image if the first upgraded member has different data or is not healthy in time.
                    canaryTimeoutSeconds:
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 2147483647
                      description: Seconds that the first upgraded member has to start and catch up. If unset, 600.
                    holdClusterVersion:
                      type: boolean
                      description: Whether to keep the cluster version after an upgrade, so that a rollback stays possible. A change restarts no pod.
                  default:
                    hold: false
                  description: Settings for rolling updates.
                restartAt:
                  type: string
                  format: date-time
                  description: Time at which to perform a rolling restart. If the time has already passed, the restart begins immediately. `kubectl raft restart` sets this field.
                  pattern: ^([0-9]{4})-([0-9]{2}-[0-9]{2})[Tt]([0-9]{2}:[0-9]{2}:[0-9]{2})([.,][0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})$
                bootstrap:
                  type: object
                  properties:
                    backup:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of a completed RaftBackup in the same namespace.
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          maxLength: 253
                        storeRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: Name of the object, which must be in the same namespace.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          required:
                            - name
                          description: RaftBackupStore in which to find the newest intact backup before the target. No RaftBackup resource is needed.
                        optional:
                          type: boolean
                          description: Whether the cluster starts empty if the store has no backup of it, and from its retained volumes if they exist. clusterName and clusterNamespace then default to those of this cluster. A store that cannot be read never counts as empty.
                        clusterName:
                          type: string
                          description: Name of the cluster that was backed up. Required only if the store contains backups of several clusters.
                          pattern: ^[a-z0-9][a-z0-9.-]{0,62}$
                        clusterNamespace:
                          type: string
                          description: Namespace of the cluster that was backed up. Required only if its name is ambiguous.
                          pattern: ^[a-z0-9][a-z0-9.-]{0,62}$
                        clusterId:
                          type: string
                          description: ID of the history to restore, as `kubectl raft backups` shows it. Required only if the restore asks for it.
                          pattern: ^[1-9a-f][0-9a-f]{0,15}(\.[1-9][0-9]{0,8})?$
                        target:
                          type: object
                          properties:
                            latest:
                              type: boolean
                              description: Restores the last archived entry.
                              default: false
                            time:
                              type: string
                              format: date-time
                              description: Restores the state at this time, according to the clocks of the members.
                              pattern: ^([0-9]{4})-([0-9]{2}-[0-9]{2})[Tt]([0-9]{2}:[0-9]{2}:[0-9]{2})([.,][0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})$
                            revision:
                              type: integer
                              format: int64
                              description: Restores the state after the entry that created this revision.
                              minimum: 1
                            logIndex:
                              type: integer
                              format: int64
                              description: Restores the state after the log entry with this index.
                              minimum: 1
                            exclusive:
                              type: boolean
                              description: Whether to omit the entry that matches the target exactly.
                              default: false
                          x-kubernetes-validations:
                            - rule: '(self.latest ? 1 : 0) + (has(self.time) ? 1 : 0) + (has(self.revision) ? 1 : 0) + (has(self.logIndex) ? 1 : 0) == 1'
                              message: set exactly one of latest, time, revision and logIndex
                          description: Point to which the archived log is replayed. If unset, a named backup is restored as it is, and a restore from a store continues to the latest archived state.
                        bumpRevision:
                          type: integer
                          format: int64
                          description: Amount to add to the revision. 0 keeps the revision and the history. If unset, the revision jumps to the clock, so that none is used twice.
                          minimum: 0
                          maximum: 100000000000000
                      x-kubernetes-validations:
                        - rule: has(self.name) != has(self.storeRef)
                          message: set exactly one of name and storeRef
                        - rule: has(self.storeRef) || !(has(self.clusterName) || has(self.clusterNamespace) || has(self.clusterId))
                          message: clusterName, clusterNamespace and clusterId require storeRef
                      description: Restores a backup of a RaftCluster.
                    etcd:
                      type: object
                      properties:
                        endpoints:
                          type: array
                          items:
                            type: string
                          description: Client URLs of the etcd members.
                          minItems: 1
                          maxItems: 16
                        tlsSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: Name of the object, which must be in the same namespace.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          required:
                            - name
                          description: Secret (tls.crt, tls.key, ca.crt) for connections to etcd.
                        userSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: Name of the object, which must be in the same namespace.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          required:
                            - name
                          description: Secret (username, password) of an etcd user.
                        prefix:
                          type: string
                          description: Copies only keys with this prefix. By default, all keys are copied.
                        mode:
                          type: string
                          description: Whether to copy the data once (Copy), or to apply changes until the annotation raft.io/cutover=true is set (Follow).
                          enum:
                            - Copy
                            - Follow
                          default: Follow
                      required:
                        - endpoints
                      description: Mirrors a running etcd cluster, or one prefix of it. Unlike follow, it needs no root role, and changes the revisions.
                    etcdSnapshot:
                      type: object
                      properties:
                        storeRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: Name of the object, which must be in the same namespace.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          required:
                            - name
                          description: RaftBackupStore that contains the file.
                        key:
                          type: string
                          description: Object name of the unencrypted file, relative to the prefix of the store.
                          minLength: 1
                          maxLength: 1024
                        bumpRevision:
                          type: integer
                          format: int64
                          description: Amount to add to the revision. 0 keeps the revision and the history. If unset, the revision jumps to the clock, so that none is used twice.
                          minimum: 0
                          maximum: 100000000000000
                      required:
                        - storeRef
                        - key
                      description: Restores a file from `etcdctl snapshot save`.
                    follow:
                      type: object
                      properties:
                        endpoints:
                          type: array
                          items:
                            type: string
                          description: Client URLs of the source.
                          minItems: 1
                          maxItems: 16
                        tlsSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: Name of the object, which must be in the same namespace.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          required:
                            - name
                          description: Secret (ca.crt, and optionally tls.crt and tls.key) for connections to the source.
                        userSecretRef:
                          type: object
                          properties:
                            name:
                              type: string
                              description: Name of the object, which must be in the same namespace.
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                          required:
                            - name
                          description: Secret (username, password) of a user with the root role in the source.
                        promotionTimeoutSeconds:
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 2147483647
                          description: Longest time for which a planned promotion freezes a running source, unless a user has confirmed its stop.
                          default: 120
                      required:
                        - endpoints
                      description: Makes the cluster a standby of etcd or of another RaftCluster, until `kubectl raft promote`. Removing the field only stops the agent, and changing it never imports again. A new RaftCluster continues from the retained volumes of such a standby.
                  x-kubernetes-validations:
                    - rule: '(has(self.backup) ? 1 : 0) + (has(self.etcd) ? 1 : 0) + (has(self.etcdSnapshot) ? 1 : 0) + (has(self.follow) ? 1 : 0) == 1'
                      message: set exactly one of backup, etcd, etcdSnapshot and follow
                  description: Data from which a new cluster starts. If unset, it starts empty. The field never loads data a second time.
                recovery:
                  type: object
                  properties:
                    lostPodSeconds:
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 2147483647
                      description: Seconds to wait, beyond the termination grace period, before replacing the member and volume of a pod on a lost node. The operator does not replace a member if the cluster could lose quorum, or if its volume is local and no other is available.
                      default: 300
                    keepLostVolumes:
                      type: boolean
                      description: Whether to keep persistent volumes of damaged or fenced members for later analysis. The operator sets their reclaim policy to Retain; delete them when they are no longer needed.
                      default: true
                    proposeAfterSeconds:
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 2147483647
                      description: Seconds without a quorum after which the operator proposes a recovery, if too many voters are permanently lost. The recovery starts only after a user has approved it.
                      default: 300
                    startEmpty:
                      type: boolean
                      description: Whether a new cluster without spec.bootstrap and without retained data always starts empty, even if the store of its schedule has backups under its name. Set it in namespaces that are recreated routinely.
                  default:
                    lostPodSeconds: 300
                    keepLostVolumes: true
                    proposeAfterSeconds: 300
                  description: Replacement of failed members, and recovery from quorum loss.
                clientService:
                  type: object
                  properties:
                    type:
                      type: string
                      description: 'Type of the Service: ClusterIP, NodePort or LoadBalancer.'
                      enum:
                        - ClusterIP
                        - NodePort
                        - LoadBalancer
                      default: ClusterIP
                    nodePort:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                      description: Fixed port on the nodes, usually from 30000 to 32767. If unset, Kubernetes chooses one, or keeps the current one.
                    ipFamilyPolicy:
                      type: string
                      description: 'IP families of the Service: SingleStack, PreferDualStack or RequireDualStack. If unset, Kubernetes selects one family.'
                      enum:
                        - SingleStack
                        - PreferDualStack
                        - RequireDualStack
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                      description: Annotations to add to the Service, for example to configure a cloud load balancer.
                    externalNames:
                      type: array
                      items:
                        type: string
                      description: DNS names or IP addresses of the Service outside the Kubernetes cluster. Clients that synchronize their endpoints receive them instead of the internal names of the members. They are added to the server certificate. A change restarts the members one by one.
                  x-kubernetes-validations:
                    - rule: "!has(self.nodePort) || self.type != 'ClusterIP'"
                      message: spec.clientService.nodePort requires the type NodePort or LoadBalancer
                  description: Settings for the client Service.
                podLabels:
                  type: object
                  additionalProperties:
                    type: string
                  description: Additional pod labels. Labels set by the operator take precedence.
                podAnnotations:
                  type: object
                  additionalProperties:
                    type: string
                  description: Additional pod annotations.
                podSpec:
                  type: object
                  description: "Additions to the pods, in the format of a pod's spec: environment variables, containers, volumes and other fields. The server's container is named raft. A field that the operator sets or relies on cannot be changed."
                  x-kubernetes-preserve-unknown-fields: true
                securityContext:
                  type: object
                  properties:
                    runAsUser:
                      type: integer
                      format: int64
                      description: User ID that the containers run as. Must not be 0.
                      minimum: 1
                    runAsGroup:
                      type: integer
                      format: int64
                      description: Group ID that the containers run as.
                      minimum: 0
                    fsGroup:
                      type: integer
                      format: int64
                      description: ID of the group that owns the files on the volumes.
                      minimum: 0
                    seLinuxOptions:
                      type: object
                      properties:
                        level:
                          type: string
                          description: SELinux level, such as s0:c123,c456.
                        role:
                          type: string
                          description: SELinux role.
                        type:
                          type: string
                          description: SELinux type.
                        user:
                          type: string
                          description: SELinux user.
                      description: SELinux label of the containers. Pods that share a volume need the same level.
                  description: User and group IDs for the pods. If unset, all IDs are 65532. IDs omitted from this object are left to the platform. On OpenShift, which assigns its own IDs, use an empty object.
                priorityClassName:
                  type: string
                  description: Name of the PriorityClass for the member pods.
                agentPod:
                  type: object
                  properties:
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                      description: Additional pod labels. Labels set by the operator take precedence.
                    annotations:
                      type: object
                      additionalProperties:
                        type: string
                      description: Additional pod annotations.
                    resources:
                      type: object
                      properties:
                        requests:
                          type: object
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                          description: 'Resource requests, for example cpu: 500m, memory: 512Mi.'
                        limits:
                          type: object
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                          description: 'Resource limits, for example memory: 1Gi.'
                      description: CPU and memory of each pod.
                    securityContext:
                      type: object
                      properties:
                        runAsUser:
                          type: integer
                          format: int64
                          description: User ID that the containers run as. Must not be 0.
                          minimum: 1
                        runAsGroup:
                          type: integer
                          format: int64
                          description: Group ID that the containers run as.
                          minimum: 0
                        fsGroup:
                          type: integer
                          format: int64
                          description: ID of the group that owns the files on the volumes.
                          minimum: 0
                        seLinuxOptions:
                          type: object
                          properties:
                            level:
                              type: string
                              description: SELinux level, such as s0:c123,c456.
                            role:
                              type: string
                              description: SELinux role.
                            type:
                              type: string
                              description: SELinux type.
                            user:
                              type: string
                              description: SELinux user.
                          description: SELinux label of the containers. Pods that share a volume need the same level.
                      description: User and group IDs. If unset, all IDs are 65532. On OpenShift, use an empty object.
                    imagePullSecrets:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                      description: Secrets with credentials for the registry of the agent image.
                    nodeSelector:
                      type: object
                      additionalProperties:
                        type: string
                      description: Labels that a node must have to run the pods.
                    tolerations:
                      type: array
                      items:
                        type: object
                        properties:
                          effect:
                            type: string
                          key:
                            type: string
                          operator:
                            type: string
                          tolerationSeconds:
                            type: integer
                            format: int64
                          value:
                            type: string
                      description: Tolerations of the pods.
                  description: "Settings for the agent's pods that use no RaftBackupStore: those of a standby, a mirror, and a rollback from the history. The other pods have the settings of their store."
                hibernated:
                  type: boolean
                  description: Stops all pods, and keeps the volumes, the identity and the Secrets. Backups and alerts rest until it is false again.
                paused:
                  type: boolean
                  description: Pauses the operator for this cluster. It still updates the status.
                  default: false
              required:
                - version
              description: Desired state of the cluster.
              x-kubernetes-validations:
                - rule: "!has(self.tls) || !has(self.tls.clientMode) || self.tls.clientMode == 'Mutual' || (has(self.auth) && has(self.auth.enabled))"
                  message: this spec.tls.clientMode admits clients without a certificate; set spec.auth.enabled to true to require passwords, or to false to give full access to every client that can reach the port
            status:
              type: object
              properties:
                phase:
                  type: string
                  description: 'Current activity: Creating, Running, Scaling, Updating, Moving, Healing, Restoring, Degraded, QuorumLost, Hibernated, Waking, Paused, Invalid or Deleting. In place of Running, a standby has Following or Stalled, and its frozen source has Frozen.'
                summary:
                  type: string
                  description: The phase or, while the cluster needs a user, Stalled and the reason. kubectl get shows it.
                faultTolerance:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Number of further members that can fail without a loss of quorum. Unset without a quorum.
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the resource that this status describes.
                clusterId:
                  type: string
                  description: ID of the Raft cluster, in hexadecimal. Only a recovery or a restore in place changes it.
                firstMemberId:
                  type: string
                  description: ID of the first member, in hexadecimal. Only a recovery or a restore in place changes it.
                bootstrapped:
                  type: boolean
                  description: Whether the cluster has been bootstrapped. The operator never bootstraps a cluster twice.
                formerClusterIds:
                  type: array
                  items:
                    type: string
                  description: Previous IDs of the Raft cluster, in hexadecimal. The operator replaces volumes that hold data from these clusters.
                mirroring:
                  type: boolean
                  description: Whether data is still being copied from spec.bootstrap.etcd. The operator never restarts a finished mirror.
                bootstrap:
                  type: object
                  properties:
                    startedAt:
                      type: string
                      format: date-time
                      description: Time at which the restore began. From then on, removing spec.bootstrap does not start the cluster empty.
                    startedEmpty:
                      type: boolean
                      description: True if the restore was optional, and the store had no backup.
                    uri:
                      type: string
                      description: Location of the backup or snapshot file that was restored.
                    logIndex:
                      type: integer
                      format: int64
                      description: Index of the last restored log entry in the original cluster.
                    revision:
                      type: integer
                      format: int64
                      description: Revision of this cluster after the restore.
                    stateAt:
                      type: string
                      format: date-time
                      description: Time up to which the restored state has the writes of the original cluster.
                    bumpWarning:
                      type: string
                      description: Set if bumpRevision ends below revisions that clients may have seen.
                    warning:
                      type: string
                      description: Set if an older backup and the archive have replaced a damaged backup.
                    mirror:
                      type: object
                      properties:
                        phase:
                          type: string
                          description: Copying, Following or Completed.
                        sourceRevision:
                          type: integer
                          format: int64
                          description: Current revision of the source.
                        appliedRevision:
                          type: integer
                          format: int64
                          description: Last revision of the source that this cluster contains.
                        lag:
                          type: integer
                          format: int64
                          description: Number of revisions that have not been applied yet.
                        splitRevisions:
                          type: integer
                          format: int64
                          description: Number of source revisions that were too large for one transaction.
                        usersWithoutPassword:
                          type: array
                          items:
                            type: string
                          description: Copied users whose passwords must be set again, because etcd does not expose password hashes.
                        updatedAt:
                          type: string
                          format: date-time
                          description: Time at which the operator last updated the progress.
                      description: Progress of the migration from a running etcd cluster.
                  description: Progress and result of the restore or the migration.
                  x-kubernetes-map-type: atomic
                standby:
                  type: object
                  properties:
                    phase:
                      type: string
                      description: Following or Stalled; during a promotion Requested, Freezing, Drained and Confirmed; then Promoted. Frozen in a source.
                    revision:
                      type: integer
                      format: int64
                      description: Revision of this cluster. After the promotion, the last revision that came from the source.
                    sourceRevision:
                      type: integer
                      format: int64
                      description: Latest known revision of the source.
                    lagSeconds:
                      type: integer
                      format: int64
                      description: At updatedAt, the standby had all writes of the source that were older than this many seconds.
                    sourceResponds:
                      type: boolean
                      description: Whether the source responds, even to a stalled standby. This rules out a forced promotion.
                    sourceIsEtcd:
                      type: boolean
                      description: Whether the source is etcd, which a user must stop during a promotion.
                    compared:
                      type: boolean
                      description: Whether all keys have been compared with the source. A planned promotion waits for this.
                    oldPasswords:
                      type: boolean
                      description: Whether users have changed in a source that does not reveal passwords. A promotion then needs an approval.
                    attempt:
                      type: integer
                      format: int64
                      description: Number of the latest planned promotion.
                    abandonedBecause:
                      type: string
                      description: Why that promotion was abandoned.
                    sourceMayBeFrozen:
                      type: boolean
                      description: Whether a promotion may have frozen the source, and the agent has not released it.
                    updatedAt:
                      type: string
                      format: date-time
                      description: Time at which the operator last updated the revisions and the lag.
                  description: State of a standby, or of a source that is frozen for the promotion of one.
                  x-kubernetes-map-type: atomic
                recovery:
                  type: object
                  properties:
                    state:
                      type: string
                      description: None, Proposed, Approved, Fencing, Reforming, Rebuilding or Done.
                    proposal:
                      type: string
                      description: Value of the annotation raft.io/approve-recovery that approves this recovery.
                    survivor:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the member and its pod.
                        clusterId:
                          type: string
                          description: ID of the cluster before the recovery, in hexadecimal.
                        memberId:
                          type: string
                          description: ID of the member before the recovery, in hexadecimal.
                        lastLogTerm:
                          type: integer
                          format: int64
                          description: Term of the last entry in the member's log.
                        lastLogIndex:
                          type: integer
                          format: int64
                          description: Index of the last entry in the member's log.
                      description: Member from which the cluster continues.
                    backup:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the RaftBackup or, in a restore in place, the ID of the backup.
                        store:
                          type: string
                          description: Name of the RaftBackupStore.
                        path:
                          type: string
                          description: Path of the backup in the store.
                        logIndex:
                          type: integer
                          format: int64
                          description: Index of the last log entry in the backup or, in a restore in place, in the state.
                        targetIndex:
                          type: integer
                          format: int64
                          description: Index at which the restore stops. If unset, it replays the entire archived log.
                        targetRevision:
                          type: integer
                          format: int64
                          description: Revision at which a restore in place stops instead.
                        access:
                          type: string
                          description: Object with the users, roles and quotas that a restore in place carries into the restored state.
                      description: Backup from which the cluster is restored if no member has survived.
                    startApprovedAt:
                      type: string
                      format: date-time
                      description: The annotation raft.io/approve-start of the PVCs that the recovery deletes.
                    source:
                      type: string
                      description: Their annotation raft.io/source. It counts until a new PVC has it.
                  description: State of the latest recovery from quorum loss. Unset if the operator has never proposed one.
                restoreInPlace:
                  type: object
                  properties:
                    state:
                      type: string
                      description: Verifying, Proposed, Saving, Restoring, Completed, Canceling or Canceled.
                    since:
                      type: string
                      format: date-time
                      description: Time at which the state was entered.
                    request:
                      type: string
                      description: Value of the annotation raft.io/restore-in-place that has requested this restore.
                    proposal:
                      type: string
                      description: Value of the annotation raft.io/approve-restore that approves it.
                    triedVolumes:
                      type: string
                      description: Storage class and size with which the trial of a replacement volume has succeeded.
                    target:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the RaftBackup or, in a restore in place, the ID of the backup.
                        store:
                          type: string
                          description: Name of the RaftBackupStore.
                        path:
                          type: string
                          description: Path of the backup in the store.
                        logIndex:
                          type: integer
                          format: int64
                          description: Index of the last log entry in the backup or, in a restore in place, in the state.
                        targetIndex:
                          type: integer
                          format: int64
                          description: Index at which the restore stops. If unset, it replays the entire archived log.
                        targetRevision:
                          type: integer
                          format: int64
                          description: Revision at which a restore in place stops instead.
                        access:
                          type: string
                          description: Object with the users, roles and quotas that a restore in place carries into the restored state.
                      description: The verified state that will be restored.
                    stateAt:
                      type: string
                      format: date-time
                      description: Time up to which that state has the writes.
                    revision:
                      type: integer
                      format: int64
                      description: Revision of that state.
                    writes:
                      type: integer
                      format: int64
                      description: Number of writes after that state, at the time of the preview.
                    keys:
                      type: integer
                      format: int64
                      description: Number of keys that differ from that state, at the time of the preview.
                    saveProblem:
                      type: string
                      description: Why the current state cannot be saved. The proposal then gives it up.
                    pause:
                      type: integer
                      format: int64
                      description: Number that distinguishes this pause of the writes from earlier ones.
                    saved:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the RaftBackup or, in a restore in place, the ID of the backup.
                        store:
                          type: string
                          description: Name of the RaftBackupStore.
                        path:
                          type: string
                          description: Path of the backup in the store.
                        logIndex:
                          type: integer
                          format: int64
                          description: Index of the last log entry in the backup or, in a restore in place, in the state.
                        targetIndex:
                          type: integer
                          format: int64
                          description: Index at which the restore stops. If unset, it replays the entire archived log.
                        targetRevision:
                          type: integer
                          format: int64
                          description: Revision at which a restore in place stops instead.
                        access:
                          type: string
                          description: Object with the users, roles and quotas that a restore in place carries into the restored state.
                      description: The state that the latest restore in place has replaced.
                    cause:
                      type: string
                      description: Why the restore was canceled.
                  description: State of the latest restore in place. Unset if none has been requested.
                fencedVolumes:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the PersistentVolume.
                      claimUid:
                        type: string
                        description: UID of the deleted PersistentVolumeClaim.
                      reclaimPolicy:
                        type: string
                        description: Original reclaim policy. The operator restores it after the recovery if spec.recovery.keepLostVolumes is false.
                  description: Persistent volumes of fenced members. They may contain writes that were lost in a recovery.
                leader:
                  type: string
                  description: Name of the leader.
                members:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the member and its pod.
                      ordinal:
                        type: integer
                        format: int32
                        minimum: -2147483648
                        maximum: 2147483647
                        description: Ordinal of the pod.
                      id:
                        type: string
                        description: ID of the member, in hexadecimal. IDs are never reused.
                      role:
                        type: string
                        description: Leader, Follower or Learner; None if the pod is not a member yet; Unknown if no quorum responds.
                      learner:
                        type: boolean
                        description: True if the member was a learner when a quorum last responded.
                      laggingSince:
                        type: string
                        format: date-time
                        description: Time since which the member has not kept up with the leader.
                      catchUp:
                        type: object
                        properties:
                          remainingEntries:
                            type: integer
                            format: int64
                            description: Number of log entries that the leader has applied, but the member has not.
                          remainingBytes:
                            type: integer
                            format: int64
                            description: Bytes of a snapshot that the leader still has to send. Unset unless a transfer is in progress.
                          lowestEntries:
                            type: integer
                            format: int64
                            description: Lowest remainingEntries so far. Only a lower value counts as progress.
                          lowestBytes:
                            type: integer
                            format: int64
                            description: Lowest remainingBytes so far. Only a lower value counts as progress, so a repeated transfer does not.
                          progressAt:
                            type: string
                            format: date-time
                            description: Time of the latest progress.
                        description: The data that the member still has to receive. Unset once it has caught up.
                        x-kubernetes-map-type: atomic
                      health:
                        type: string
                        description: Healthy, Lagging, Unhealthy, Waiting (uninitialized) or Unknown (no response).
                      ailment:
                        type: string
                        description: Fault of a member that is running, for example StalledDisk.
                      version:
                        type: string
                        description: Version of the server.
                      image:
                        type: string
                        description: Image of the pod.
                      appliedIndex:
                        type: integer
                        format: int64
                        description: Index of the last log entry that the member had applied when the status last changed for another reason.
                      podUid:
                        type: string
                        description: UID of the pod.
                      volumeUid:
                        type: string
                        description: UID of the PersistentVolumeClaim.
                      node:
                        type: string
                        description: Node that the pod is scheduled on. Without a quorum, the last known node of the member.
                      failure:
                        type: object
                        properties:
                          exitCode:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                            description: Exit code of the server.
                          sinceRestart:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                            description: Restart count of the container when the operator first observed this exit code.
                        description: Recent exits of the server that may indicate damaged data.
                        x-kubernetes-map-type: atomic
                    required:
                      - name
                  description: Members and pods of the cluster.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                replicas:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Number of pods.
                readyReplicas:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Number of healthy voting members.
                updatedReplicas:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Number of pods with the current template.
                selector:
                  type: string
                  description: Label selector of the pods, for kubectl scale and autoscalers.
                currentVersion:
                  type: string
                  description: Version of the members. During a rolling update, the previous version.
                currentImage:
                  type: string
                  description: Image of the members. During an upgrade, the previous image.
                clusterVersion:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Cluster version, which determines the features in use and the oldest software that can run.
                upgrade:
                  type: object
                  properties:
                    from:
                      type: string
                      description: Image before the upgrade.
                    to:
                      type: string
                      description: Image after the upgrade.
                    state:
                      type: string
                      description: BackingUp, Verifying, Rolling, Completed, Stopped or RolledBack.
                    failure:
                      type: string
                      description: Why the upgrade was stopped or rolled back.
                    backup:
                      type: string
                      description: Name of the RaftBackup that precedes the upgrade.
                    fromMaxClusterVersion:
                      type: integer
                      format: int32
                      minimum: -2147483648
                      maximum: 2147483647
                      description: Highest cluster version that the previous image supports.
                    rollbackPossible:
                      type: boolean
                      description: Whether the members can return to the previous image.
                  description: State of the latest upgrade.
                  x-kubernetes-map-type: atomic
                heldTemplate:
                  type: string
                  description: Pod template for new pods, as JSON, while that of the spec waits for a hold, an upgrade or the end of parking.
                secrets:
                  type: object
                  properties:
                    server:
                      type: string
                      description: Secret with the members' server certificate.
                    peer:
                      type: string
                      description: Secret with the members' peer certificate.
                    operator:
                      type: string
                      description: Secret with the operator's client certificate.
                    issuedByOperator:
                      type: boolean
                      description: Whether the operator issues and renews these certificates.
                    replacesExpired:
                      type: boolean
                      description: True while all members restart at once, because their previous certificates had expired.
                  description: Certificate Secrets in use. They follow spec.tls once the running members can work with the new ones.
                  x-kubernetes-map-type: atomic
                withdrawal:
                  type: object
                  properties:
                    cause:
                      type: string
                      description: The pod and its problem.
                    at:
                      type: string
                      format: date-time
                      description: Time of the withdrawal.
                    generation:
                      type: integer
                      format: int64
                      description: Generation of the spec at that time.
                    nodes:
                      type: integer
                      format: int32
                      minimum: -2147483648
                      maximum: 2147483647
                      description: Number of nodes that could take a member at that time.
                  description: Why the operator has withdrawn an additional pod that could not start.
                  x-kubernetes-map-type: atomic
                rebalancedAt:
                  type: string
                  format: date-time
                  description: Time at which the operator began to restart members for spec.placement.rebalance. Unset once they are spread.
                quotaCompactedAt:
                  type: string
                  format: date-time
                  description: Minute in which the members last compacted their oldest history, because the store was nearly full.
                backup:
                  type: object
                  properties:
                    lastCompletedAt:
                      type: string
                      format: date-time
                      description: Time at which the newest backup that is not known to be damaged was completed.
                    lastVerifiedAt:
                      type: string
                      format: date-time
                      description: Time of the last successful test restore.
                    recoverable:
                      type: object
                      properties:
                        from:
                          type: string
                          format: date-time
                          description: Start of the most recent continuous recovery window.
                        to:
                          type: string
                          format: date-time
                          description: Latest time to which the cluster can be restored.
                      description: Range for point-in-time recovery.
                    former:
                      type: array
                      items:
                        type: object
                        properties:
                          from:
                            type: string
                            format: date-time
                            description: Start of the most recent continuous recovery window.
                          to:
                            type: string
                            format: date-time
                            description: Latest time to which the cluster can be restored.
                      description: Ranges for point-in-time recovery from before the recoveries of the cluster, as of the last probe of each store.
                  description: Backups of the cluster. With a RaftBackupSchedule, the cluster also has the conditions BackedUp and Archiving.
                  x-kubernetes-map-type: atomic
                quorumMissingSince:
                  type: string
                  format: date-time
                  description: Time at which the cluster lost quorum. Unset while it has a quorum.
                access:
                  type: object
                  properties:
                    authEnabled:
                      type: boolean
                      description: Whether authentication is enabled.
                    rootPassword:
                      type: boolean
                      description: Whether root has the password from spec.auth.rootPasswordSecretRef.
                    networkPolicy:
                      type: boolean
                      description: Whether the operator has created the NetworkPolicy.
                    copiedUsers:
                      type: array
                      items:
                        type: string
                      description: After a promotion, the users from the source that no RaftUser has replaced. They keep their access.
                    copiedRoles:
                      type: array
                      items:
                        type: string
                      description: After a promotion, the roles from the source that no RaftRole has replaced.
                    problem:
                      type: string
                      description: Why spec.auth, spec.networkPolicy or the users have not been applied.
                  description: State of authentication and of the NetworkPolicy.
                hasQuotas:
                  type: boolean
                  description: Whether the cluster may contain quotas from RaftQuotas.
                actions:
                  type: array
                  items:
                    type: object
                    properties:
                      kind:
                        type: string
                        description: Kind of the action, such as RepairMember, ReplaceMember, ApproveRecovery or ApproveStart.
                      reason:
                        type: string
                        description: Reason of the condition that describes the problem.
                      member:
                        type: string
                        description: Name of the member that the action concerns. Unset if it concerns the whole cluster.
                      canLoseWrites:
                        type: boolean
                        description: Whether the action can lose acknowledged writes. The description then says which ones.
                      description:
                        type: string
                        description: Conditions and consequences of the action.
                      command:
                        type: string
                        description: Command that takes the action, or its first step. Unset if a guide has the steps.
                    required:
                      - kind
                  description: Actions that a person can take for the problems in the conditions, the most important one first.
                  x-kubernetes-list-type: atomic
                conditions:
                  type: array
                  items:
                    type: object
                    properties:
                      type:
                        type: string
                        description: Type of the condition, for example Available.
                      status:
                        type: string
                        description: True, False or Unknown.
                      reason:
                        type: string
                        description: Reason for the status, as one word in CamelCase.
                      message:
                        type: string
                        description: Human-readable explanation of the status.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: Time at which the status last changed.
                      observedGeneration:
                        type: integer
                        format: int64
                        description: Generation of the resource that this condition describes.
                    required:
                      - type
                      - status
                  description: Conditions of the cluster, such as Ready, Available, Progressing, Degraded, QuorumLost, QuorumAtRisk and SpecValid.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Observed state of the cluster. The operator writes it.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftCluster is a replicated key-value store with the etcd v3 API. The operator creates its members, updates them and replaces them when they fail.
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 40
              message: metadata.name must have at most 40 characters, because the names of pods and labels contain it
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: integer
          jsonPath: .status.readyReplicas
          description: Number of healthy voting members.
        - name: Desired
          type: integer
          jsonPath: .spec.replicas
          description: Desired number of members.
        - name: Phase
          type: string
          jsonPath: .status.summary
          description: Current activity, or why the cluster waits.
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: Name of the leader.
        - name: Version
          type: string
          jsonPath: .status.currentVersion
          description: Version of the members.
        - name: Available
          type: string
          jsonPath: .status.conditions[?(@.type=="Available")].status
          description: Whether the cluster accepts writes.
        - name: Tolerates
          type: integer
          jsonPath: .status.faultTolerance
          description: Number of members that can fail.
        - name: Verified
          type: date
          jsonPath: .status.backup.lastVerifiedAt
          description: Age of the last verified backup.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Doing
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].message
          description: Current step of the operator.
          priority: 1
        - name: Cluster Id
          type: string
          jsonPath: .status.clusterId
          priority: 1
