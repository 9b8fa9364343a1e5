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
                  description: 'Number of voting members. Prefer odd numbers: 4 members tolerate no more failures than 3.'
                  minimum: 1
                  maximum: 9
                  default: 3
                image:
                  type: string
                  description: Datastore image without a tag, for example registry.example/raft-datastore.
                  minLength: 1
                  default: raft-datastore
                version:
                  type: string
                  description: Tag of the image. A change starts a rolling update, which restarts the leader last.
                  pattern: ^[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}$
                imagePullPolicy:
                  type: string
                  description: 'When nodes pull the image: Always, IfNotPresent or Never.'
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
                      description: Size of each volume, as a whole number of M, G, T, Mi, Gi or Ti. It can grow, but not shrink.
                      pattern: ^[1-9][0-9]{0,5}[MGT]i?$
                      maxLength: 8
                      default: 8Gi
                      x-kubernetes-validations:
                        - rule: "int(self.find('^[0-9]+')) * {'M': 1000000, 'Mi': 1048576, 'G': 1000000000, 'Gi': 1073741824, 'T': 1000000000000, 'Ti': 1099511627776}[self.find('[MGT]i?$')] >= int(oldSelf.find('^[0-9]+')) * {'M': 1000000, 'Mi': 1048576, 'G': 1000000000, 'Gi': 1073741824, 'T': 1000000000000, 'Ti': 1099511627776}[oldSelf.find('[MGT]i?$')]"
                          message: a volume can grow, but not shrink
                    storageClassName:
                      type: string
                      description: Storage class of the volumes. If unset, the default class of the Kubernetes cluster applies. It cannot be changed later.
                      maxLength: 253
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
                  x-kubernetes-validations:
                    - rule: has(self.storageClassName) == has(oldSelf.storageClassName) && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                      message: storageClassName cannot be changed
                  default:
                    size: 8Gi
                    retention:
                      whenScaled: Delete
                      whenDeleted: Retain
                  description: Volumes of the members.
                resources:
                  type: object
                  properties:
                    requests:
                      type: object
                      additionalProperties:
                        type: string
                      description: 'Reserved resources, for example cpu: 500m, memory: 512Mi.'
                    limits:
                      type: object
                      additionalProperties:
                        type: string
                      description: Maximum resources.
                  description: CPU and memory of each member.
                placement:
                  type: object
                  properties:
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
                      description: Affinity of the pods.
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
                          minDomains:
                            type: integer
                            format: int32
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
                serverOptions:
                  type: object
                  properties:
                    heartbeatIntervalMilliseconds:
                      type: integer
                      format: int32
                      description: Interval between leader heartbeats, in milliseconds.
                      minimum: 10
                      maximum: 10000
                    electionTimeoutMilliseconds:
                      type: integer
                      format: int32
                      description: Time without a heartbeat after which a member starts an election, in milliseconds. It must be at least five heartbeat intervals.
                      minimum: 50
                      maximum: 50000
                    snapshotCount:
                      type: integer
                      format: int64
                      description: Number of applied entries after which the store is flushed and the log compacted. Large entries trigger this sooner.
                      minimum: 1
                    quotaBackendBytes:
                      type: integer
                      format: int64
                      description: Maximum size of the store in bytes. Beyond it, the cluster rejects writes.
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
                        type: string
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
                      description: Whether members require TLS with client certificates. It cannot be changed later.
                      default: true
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
                      description: Lifetime of certificates, in days. The operator renews them after two thirds of their lifetime.
                      minimum: 1
                      maximum: 3650
                      default: 90
                    authorityDays:
                      type: integer
                      format: int32
                      description: Lifetime of certificate authorities, in days. The operator replaces them after two thirds of their lifetime.
                      minimum: 3
                      maximum: 36500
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
                  default:
                    enabled: true
                    certificateDays: 90
                    authorityDays: 3650
                  description: Encryption and authentication with TLS certificates.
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
                      description: Number of members that can be evicted at the same time. If unset, it is derived from the quorum size.
                      minimum: 0
                  default:
                    enabled: true
                  description: Limit on voluntary evictions, for example during node drains.
                updates:
                  type: object
                  properties:
                    hold:
                      type: boolean
                      description: Postpones rolling updates, whether this resource or an operator upgrade changed the pod template. Scaling and member replacement continue.
                      default: false
                  default:
                    hold: false
                  description: Rolling updates.
                restartAt:
                  type: string
                  format: date-time
                  description: Time at which to perform a rolling restart. If the time has already passed, the restart begins immediately. Running `kubectl rollout restart` on the StatefulSet has the same effect.
                recovery:
                  type: object
                  properties:
                    lostPodSeconds:
                      type: integer
                      format: int32
                      description: Seconds to wait, beyond the termination grace period, before replacing the member and volume of a pod on a lost node. The operator does not replace a member if the cluster could lose quorum as a result.
                      minimum: 10
                      default: 300
                    keepLostVolumes:
                      type: boolean
                      description: Whether to keep persistent volumes with damaged data for later analysis. The operator sets their reclaim policy to Retain; delete them when they are no longer needed.
                      default: true
                  default:
                    lostPodSeconds: 300
                    keepLostVolumes: true
                  description: Replacement of failed members.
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
                      description: Annotations of the Service, for example for the load balancer of a cloud provider.
                    externalNames:
                      type: array
                      items:
                        type: string
                      description: DNS names or IP addresses of the Service outside the Kubernetes cluster. Clients that synchronize their endpoints receive them instead of the internal names of the members. They are added to the server certificate. A change restarts the members one by one.
                  description: Service for clients.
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
                securityContext:
                  type: object
                  properties:
                    runAsUser:
                      type: integer
                      format: int64
                      description: ID of the user. It cannot be 0.
                      minimum: 1
                    runAsGroup:
                      type: integer
                      format: int64
                      description: ID of the primary group.
                      minimum: 0
                    fsGroup:
                      type: integer
                      format: int64
                      description: ID of the group that owns the files on the volumes.
                      minimum: 0
                  description: User and group IDs for the pods. If unset, all IDs are 65532. IDs omitted from this object are left to the platform. On OpenShift, which assigns its own IDs, use an empty object.
                priorityClassName:
                  type: string
                  description: Priority class of the pods.
                paused:
                  type: boolean
                  description: Pauses the operator for this cluster. It still updates the status.
                  default: false
              required:
                - version
              description: Desired state of the cluster.
            status:
              type: object
              properties:
                phase:
                  type: string
                  description: 'Current activity: Creating, Running, Scaling, Updating, Healing, Degraded, QuorumLost, Paused, Invalid or Deleting.'
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the resource that this status describes.
                clusterId:
                  type: string
                  description: ID of the Raft cluster, in hexadecimal. It never changes.
                firstMemberId:
                  type: string
                  description: ID of the first member, in hexadecimal. It never changes.
                bootstrapped:
                  type: boolean
                  description: Whether the cluster has been bootstrapped. Once true, the operator never bootstraps it again.
                formerClusterIds:
                  type: array
                  items:
                    type: string
                  description: Previous IDs of the Raft cluster, in hexadecimal. The operator replaces volumes that hold data from these clusters.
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
                        description: Ordinal of the pod.
                      id:
                        type: string
                        description: ID of the member, in hexadecimal. IDs are never reused.
                      role:
                        type: string
                        description: Leader, Follower or Learner; None if the pod is not a member yet; Unknown if no quorum responds.
                      health:
                        type: string
                        description: Healthy, Lagging, Unhealthy, Waiting (uninitialized) or Unknown (no response).
                      version:
                        type: string
                        description: Version of the server.
                      podUid:
                        type: string
                        description: UID of the pod.
                      volumeUid:
                        type: string
                        description: UID of the PersistentVolumeClaim.
                      node:
                        type: string
                        description: Node that the pod is scheduled on.
                      failure:
                        type: object
                        properties:
                          exitCode:
                            type: integer
                            format: int32
                            description: Exit code of the server.
                          sinceRestart:
                            type: integer
                            format: int32
                            description: Restart count of the container when the operator first observed this exit code.
                        description: Recent exits of the server that may indicate damaged data.
                    required:
                      - name
                  description: Members and pods of the cluster.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                replicas:
                  type: integer
                  format: int32
                  description: Number of pods.
                readyReplicas:
                  type: integer
                  format: int32
                  description: Number of healthy voting members.
                updatedReplicas:
                  type: integer
                  format: int32
                  description: Number of pods with the current template.
                selector:
                  type: string
                  description: Label selector of the pods, for kubectl scale and autoscalers.
                currentVersion:
                  type: string
                  description: Version of the members. During a rolling update, the previous version.
                quorumMissingSince:
                  type: string
                  format: date-time
                  description: Time at which the cluster lost quorum. Unset while it has a quorum.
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
                  description: 'Conditions of the cluster: Available, Progressing, Degraded, QuorumLost, NoSpace, SpecValid, ObjectsOwned, StorageResized and UpToDate.'
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
              description: Observed state of the cluster. The operator writes it.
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
          jsonPath: .status.phase
          description: Current activity of the cluster.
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
