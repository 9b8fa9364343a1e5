# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftbackupstores.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftBackupStore
    listKind: RaftBackupStoreList
    plural: raftbackupstores
    singular: raftbackupstore
    shortNames:
      - rbst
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
                s3:
                  type: object
                  properties:
                    bucket:
                      type: string
                      description: Name of an existing bucket.
                      minLength: 1
                    prefix:
                      type: string
                      description: Path that is prepended to all object names.
                      pattern: ^([^./][^/]*/)*([^./][^/]*)?$
                    region:
                      type: string
                      description: Region of the bucket. If unset, requests are signed for us-east-1.
                    endpoint:
                      type: string
                      description: URL of an S3-compatible store. Leave it unset for Amazon S3.
                      pattern: ^https?://.+$
                    forcePathStyle:
                      type: boolean
                      description: Whether the bucket is part of the path instead of the host name. Defaults to true if endpoint is set.
                    caSecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the object, which must be in the same namespace.
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      required:
                        - name
                      description: Secret with the certificate authority of the endpoint in ca.crt.
                    credentialsSecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the object, which must be in the same namespace.
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      required:
                        - name
                      description: Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If unset, pods use their cloud identity.
                  required:
                    - bucket
                  description: Bucket in Amazon S3 or an S3-compatible store.
                gcs:
                  type: object
                  properties:
                    bucket:
                      type: string
                      description: Name of an existing bucket.
                      minLength: 1
                    prefix:
                      type: string
                      description: Path that is prepended to all object names.
                      pattern: ^([^./][^/]*/)*([^./][^/]*)?$
                    endpoint:
                      type: string
                      description: URL of a private or regional endpoint.
                      pattern: ^https?://.+$
                    credentialsSecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the object, which must be in the same namespace.
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      required:
                        - name
                      description: Secret with a service account key in credentials.json. If unset, pods use their cloud identity.
                  required:
                    - bucket
                  description: Bucket in Google Cloud Storage.
                azure:
                  type: object
                  properties:
                    accountUrl:
                      type: string
                      description: URL of the storage account's blob service.
                      pattern: ^https?://.+$
                    container:
                      type: string
                      description: Name of an existing container.
                      minLength: 1
                    prefix:
                      type: string
                      description: Path that is prepended to all object names.
                      pattern: ^([^./][^/]*/)*([^./][^/]*)?$
                    credentialsSecretRef:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the object, which must be in the same namespace.
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      required:
                        - name
                      description: Secret with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN. If unset, pods use their cloud identity.
                  required:
                    - accountUrl
                    - container
                  description: Container in Azure Blob Storage.
                volume:
                  type: object
                  properties:
                    claimName:
                      type: string
                      description: Name of the PVC. Several pods can mount it at the same time, so prefer the access mode ReadWriteMany.
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    subPath:
                      type: string
                      description: Directory within the volume.
                      pattern: ^([^./][^/]*/)*([^./][^/]*)?$
                  required:
                    - claimName
                  description: Existing PersistentVolumeClaim.
                serviceAccountName:
                  type: string
                  description: Service account of the pods that access the store. It provides their cloud identity.
                  pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                encryption:
                  type: object
                  properties:
                    keySecretRef:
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
                      description: '256-bit key for new objects: 32 bytes, or their hexadecimal or Base64 encoding.'
                    previousKeySecretRefs:
                      type: array
                      items:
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
                      description: Older keys that existing objects still need.
                  required:
                    - keySecretRef
                  description: Client-side encryption with AES-256-GCM. Keep a copy of the keys outside Kubernetes.
                pod:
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
                  description: Settings for the pods that access the store.
              description: Location of the store and the credentials for it. Set exactly one of s3, gcs, azure and volume.
              x-kubernetes-validations:
                - rule: '(has(self.s3) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.volume) ? 1 : 0) == 1'
                  message: set exactly one of s3, gcs, azure and volume
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: Generation of the resource that this status describes.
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
                  description: Conditions of the resource.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                jobs:
                  type: object
                  properties:
                    started:
                      type: integer
                      format: int64
                      description: Number of Jobs started so far.
                    active:
                      type: object
                      properties:
                        name:
                          type: string
                          description: Name of the Job.
                        uid:
                          type: string
                          description: UID of the Job. Unset until the Job exists.
                        purpose:
                          type: string
                          description: 'Task of the Job: probe, backup, verify, copy, retention, delete or rollback.'
                        store:
                          type: string
                          description: RaftBackupStore to which the task applies.
                        trigger:
                          type: string
                          description: Identifies the change or request that made the Job necessary.
                        startedAt:
                          type: string
                          format: date-time
                          description: Time from which the deadline of the Job is measured.
                        needsLimits:
                          type: boolean
                          description: True if a ResourceQuota requires limits.
                      description: The Job that is starting or running.
                    failures:
                      type: array
                      items:
                        type: object
                        properties:
                          name:
                            type: string
                            description: Name of the last failed Job. If its pod has ended, the operator keeps the Job for its logs.
                          purpose:
                            type: string
                            description: Task of the Job.
                          store:
                            type: string
                            description: RaftBackupStore to which the task applies.
                          trigger:
                            type: string
                            description: Identifies the change or request that made the Job necessary.
                          count:
                            type: integer
                            format: int32
                            minimum: -2147483648
                            maximum: 2147483647
                            description: Number of consecutive failures.
                          at:
                            type: string
                            format: date-time
                            description: Time of the last failure.
                          reason:
                            type: string
                            description: Cause of the last failure, as one word in CamelCase.
                          message:
                            type: string
                            description: Explanation of the last failure.
                      description: Tasks whose last Job has failed.
                  description: Jobs that the operator runs for this resource, one at a time.
                probedAt:
                  type: string
                  format: date-time
                  description: Time of the last successful probe.
                probeTrigger:
                  type: string
                  description: Resource generation and value of the annotation raft.io/probe at the last successful probe.
                clusters:
                  type: array
                  items:
                    type: object
                    properties:
                      namespace:
                        type: string
                        description: Namespace of the cluster.
                      name:
                        type: string
                        description: Name of the cluster.
                      clusterId:
                        type: string
                        description: ID of the cluster, in hexadecimal. A later history with the same ID has a suffix, such as .2.
                      backups:
                        type: integer
                        format: int32
                        minimum: -2147483648
                        maximum: 2147483647
                        description: Number of backups.
                      firstBackupAt:
                        type: string
                        format: date-time
                        description: Time of the oldest backup.
                      lastBackupAt:
                        type: string
                        format: date-time
                        description: Time of the newest backup.
                      storedBytes:
                        type: integer
                        format: int64
                        description: Size of the backups and the archive, in bytes.
                      keys:
                        type: integer
                        format: int64
                        description: Number of keys in the newest readable backup.
                      revision:
                        type: integer
                        format: int64
                        description: Revision of that backup.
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
                      ranges:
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
                        description: All ranges that can be restored, in order, if there are gaps between them.
                      parent:
                        type: string
                        description: ID of the history that this one continues.
                      forkAt:
                        type: string
                        format: date-time
                        description: Time of the parent's state from which it continues.
                      latest:
                        type: boolean
                        description: True if an automatic restore would select this history.
                      problem:
                        type: string
                        description: Why a backup cannot be read, for example KeyMissing.
                  description: 'Clusters with backups at the last successful probe: first those of this namespace, and the newest first.'
                partial:
                  type: boolean
                  description: Whether the last probe has listed only this namespace, for a new cluster. The other entries are from an earlier probe.
                omittedClusters:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Number of further clusters that do not fit into the list.
                newClusters:
                  type: array
                  items:
                    type: object
                    properties:
                      uid:
                        type: string
                        description: UID of the RaftCluster.
                      hasBackups:
                        type: boolean
                        description: Whether the store has backups of an earlier cluster with its namespace and name.
                  description: RaftClusters that were waiting for a probe before they form, with its answer.
              description: Observed state of the store, with the condition Reachable. The operator writes it.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftBackupStore is a bucket or volume that holds the backups of RaftClusters in the same namespace.
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Reachable
          type: string
          jsonPath: .status.conditions[?(@.type=="Reachable")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Reachable")].reason
        - name: Probed
          type: date
          jsonPath: .status.probedAt
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Reachable")].message
          priority: 1
