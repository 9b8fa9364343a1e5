# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftbackups.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftBackup
    listKind: RaftBackupList
    plural: raftbackups
    singular: raftbackup
    shortNames:
      - rbk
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
                clusterRef:
                  type: object
                  properties:
                    name:
                      type: string
                      description: Name of the object, which must be in the same namespace.
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                  required:
                    - name
                  description: RaftCluster to back up. It cannot be changed later.
                  x-kubernetes-validations:
                    - rule: self.name == oldSelf.name
                      message: clusterRef cannot be changed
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
                  description: RaftBackupStore to write to. It cannot be changed later.
                  x-kubernetes-validations:
                    - rule: self.name == oldSelf.name
                      message: storeRef cannot be changed
                copyTo:
                  type: array
                  items:
                    type: object
                    properties:
                      name:
                        type: string
                        description: Name of the object, which must be in the same namespace.
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                    required:
                      - name
                  description: Additional RaftBackupStores that receive a copy of the backup.
                  maxItems: 8
                source:
                  type: string
                  description: 'Member to read from: PreferFollower or Leader.'
                  enum:
                    - PreferFollower
                    - Leader
                  default: PreferFollower
                deadlineSeconds:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2147483647
                  description: Time limit for each attempt to take, verify or copy the backup.
                  default: 3600
                verify:
                  type: boolean
                  description: Whether to verify the completed backup with a test restore. To verify it again, set the annotation raft.io/verify to a new value.
                  default: true
                verification:
                  type: object
                  properties:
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
                      description: CPU and memory of the pod. If unset, spec.pod.resources of the store applies.
                    volumeSize:
                      type: string
                      description: Size limit of the emptyDir volume that holds the restored data, for example 20Gi.
                      pattern: ^([1-9][0-9]{0,5}([.][0-9]{1,3})?|0[.][1-9][0-9]{0,2})[MGT]i?$
                  description: Resources of the pod that verifies the backup.
                deletionPolicy:
                  type: string
                  description: Whether the stored objects are kept (Retain) or deleted (Delete) when this resource is deleted.
                  enum:
                    - Retain
                    - Delete
                  default: Retain
                ttlSecondsAfterFinished:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 2147483647
                  description: Seconds to wait after completion or failure before the operator deletes this resource, subject to deletionPolicy.
              required:
                - clusterRef
                - storeRef
              description: Source and destination of the backup.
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
                phase:
                  type: string
                  description: Pending, Running, Completed or Failed.
                attempts:
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                  description: Number of attempts started so far, at most 3.
                store:
                  type: string
                  description: RaftBackupStore that holds the backup. It is recorded before the first attempt.
                path:
                  type: string
                  description: 'Location within the store: NAMESPACE/CLUSTER/CLUSTER-ID/full/BACKUP-ID. It is recorded before each attempt.'
                startedAt:
                  type: string
                  format: date-time
                  description: The backup contains every write that was acknowledged before this time.
                completedAt:
                  type: string
                  format: date-time
                  description: Time at which the manifest was stored.
                failedAt:
                  type: string
                  format: date-time
                  description: Time at which the last of the three attempts failed.
                uri:
                  type: string
                  description: Location of the stored objects.
                rival:
                  type: string
                  description: ID of another history that has been written under the cluster's name since the previous backup.
                position:
                  type: object
                  properties:
                    clusterId:
                      type: string
                      description: ID of the Raft cluster, in hexadecimal.
                    term:
                      type: integer
                      format: int64
                      description: Term of the last applied log entry.
                    logIndex:
                      type: integer
                      format: int64
                      description: Index of the last applied log entry.
                    revision:
                      type: integer
                      format: int64
                      description: Revision of the key-value store.
                  description: State of the cluster that the backup represents.
                content:
                  type: object
                  properties:
                    keys:
                      type: integer
                      format: int64
                      description: Number of keys.
                    bytes:
                      type: integer
                      format: int64
                      description: Size before compression, in bytes.
                    storedBytes:
                      type: integer
                      format: int64
                      description: Size in the store, in bytes.
                    sha256:
                      type: string
                      description: Checksum of the snapshot before compression.
                  description: Size and checksum of the backup.
                source:
                  type: object
                  properties:
                    member:
                      type: string
                      description: Name of the member.
                    softwareVersion:
                      type: string
                      description: Server version of the member.
                  description: Member that streamed the data.
                verification:
                  type: object
                  properties:
                    result:
                      type: string
                      description: Verified, Damaged or Inconclusive. An inconclusive attempt is retried and does not replace an earlier result.
                    at:
                      type: string
                      format: date-time
                      description: Time of the result.
                    seconds:
                      type: integer
                      format: int64
                      description: Duration of the restore, which is an estimate of the recovery time.
                    message:
                      type: string
                      description: Explanation of a result other than Verified.
                    logCompared:
                      type: boolean
                      description: Whether the archived log was replayed and the result compared with a running member.
                    logDamage:
                      type: string
                      description: Damage in the archived log. It limits point-in-time recovery, but the backup itself can be restored.
                    request:
                      type: string
                      description: Value of the annotation raft.io/verify when the restore started.
                  description: Last test restore of the backup.
                copiedTo:
                  type: array
                  items:
                    type: string
                  description: RaftBackupStores that have a copy.
                deletionStartedAt:
                  type: string
                  format: date-time
                  description: Time at which the operator began to delete the stored objects.
                deletedFrom:
                  type: array
                  items:
                    type: string
                  description: RaftBackupStores from which the objects have been removed while this resource is being deleted.
              description: Observed state of the backup, with the conditions Completed, Verified and Copied. The operator writes it.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftBackup is one full backup of a RaftCluster. It remains when the cluster is deleted.
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Store
          type: string
          jsonPath: .spec.storeRef.name
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Revision
          type: integer
          jsonPath: .status.position.revision
        - name: Keys
          type: integer
          jsonPath: .status.content.keys
        - name: Verification
          type: string
          jsonPath: .status.verification.result
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Completed")].message
          priority: 1
