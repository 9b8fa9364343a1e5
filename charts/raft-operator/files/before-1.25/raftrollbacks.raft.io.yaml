# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftrollbacks.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftRollback
    listKind: RaftRollbackList
    plural: raftrollbacks
    singular: raftrollback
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
                  description: RaftCluster whose keys are rolled back.
                clusterId:
                  type: string
                  description: The cluster's status.clusterId. A cluster with another ID is refused, even if it has the same name.
                  pattern: ^[0-9a-f]{1,16}$
                prefix:
                  type: string
                  description: The rollback covers all keys that start with this text.
                  minLength: 1
                  maxLength: 8192
                target:
                  type: object
                  properties:
                    time:
                      type: string
                      format: date-time
                      description: The state at this time, according to the clocks of the members.
                      pattern: ^([0-9]{4})-([0-9]{2}-[0-9]{2})[Tt]([0-9]{2}:[0-9]{2}:[0-9]{2})([.,][0-9]+)?([Zz]|[+-][0-9]{2}:[0-9]{2})$
                    revision:
                      type: integer
                      format: int64
                      description: The state at this revision.
                      minimum: 1
                  description: The state to return to.
                requestedRevision:
                  type: integer
                  format: int64
                  description: The cluster's revision at the time of the request. Keys that change after it are left alone. Optional for a preview.
                  minimum: 1
                preview:
                  type: boolean
                  description: Whether to report the differences in the status, without writing any key.
                  default: false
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
                  description: "RaftBackupStore with the cluster's backups. Default: that of its schedule or newest backup, if reachable."
                deadlineSeconds:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2147483647
                  description: Time limit for each of the five attempts.
                  default: 3600
                pod:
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
                  description: Resources of the pod.
                valuesTokenHash:
                  type: string
                  description: 'Set by kubectl raft: the SHA-256 hash of a token with which it fetches the values of a preview from the pod.'
                  pattern: ^[0-9a-f]{64}$
              required:
                - clusterRef
                - clusterId
                - prefix
                - target
              description: The keys and their target state. Each change to the spec starts a new run.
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
                completedAt:
                  type: string
                  format: date-time
                  description: Time at which the rollback or the preview was complete.
                failedAt:
                  type: string
                  format: date-time
                  description: Time at which the operator gave up.
                source:
                  type: string
                  description: 'Where the target state came from: History or Backup.'
                targetRevision:
                  type: integer
                  format: int64
                  description: The revision of the target state.
                targetTime:
                  type: string
                  format: date-time
                  description: Time at which that revision was written, if known.
                warning:
                  type: string
                  description: A risk that the preview has found, such as objects with an earlier encryption key.
                needsLimits:
                  type: boolean
                  description: True if a ResourceQuota requires limits, so that the operator adds those that the pod lacks.
                requestedRevision:
                  type: integer
                  format: int64
                  description: The revision of the request. A rollback to it undoes this one.
                undo:
                  type: string
                  description: Whether the history or an archive will keep the revision of the request.
                counts:
                  type: object
                  properties:
                    created:
                      type: integer
                      format: int64
                      description: Keys that were missing.
                    changed:
                      type: integer
                      format: int64
                      description: Keys that had another value or lease.
                    deleted:
                      type: integer
                      format: int64
                      description: Keys that did not exist in the target state.
                    skippedModified:
                      type: integer
                      format: int64
                      description: Keys that were left alone, because they changed after the request.
                    skippedEndedLease:
                      type: integer
                      format: int64
                      description: Keys that were left alone, because their lease has ended.
                  description: The keys that the finished attempts have handled or, for a preview, the planned ones.
                countsIncomplete:
                  type: boolean
                  description: True if an attempt has ended without a result, so that the counts can lack its last writes.
                progress:
                  type: object
                  properties:
                    stage:
                      type: string
                      description: Restoring, Comparing, ServingValues or Writing.
                    done:
                      type: integer
                      format: int64
                      description: Number of keys that this stage has handled.
                    total:
                      type: integer
                      format: int64
                      description: Number of keys that differ from their target state.
                    counts:
                      type: object
                      properties:
                        created:
                          type: integer
                          format: int64
                          description: Keys that were missing.
                        changed:
                          type: integer
                          format: int64
                          description: Keys that had another value or lease.
                        deleted:
                          type: integer
                          format: int64
                          description: Keys that did not exist in the target state.
                        skippedModified:
                          type: integer
                          format: int64
                          description: Keys that were left alone, because they changed after the request.
                        skippedEndedLease:
                          type: integer
                          format: int64
                          description: Keys that were left alone, because their lease has ended.
                      description: The keys that this attempt has handled so far.
                    observedAt:
                      type: string
                      format: date-time
                      description: Time of this report.
                  description: The running attempt.
                keys:
                  type: array
                  items:
                    type: object
                    properties:
                      key:
                        type: string
                        description: The first 200 bytes of the key, as printable text.
                      action:
                        type: string
                        description: Create, Change, Delete, SkipModified or SkipEndedLease.
                      revision:
                        type: integer
                        format: int64
                        description: The revision of the key's last change, if known.
                      time:
                        type: string
                        format: date-time
                        description: The time of that change, if known.
                      user:
                        type: string
                        description: The user who made it. Unset without authentication, and for an expired lease.
                  description: Up to 20 of the keys in a preview.
              description: Observed state.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftRollback returns the keys under a prefix to an earlier state, in a running cluster.
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Prefix
          type: string
          jsonPath: .spec.prefix
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].message
