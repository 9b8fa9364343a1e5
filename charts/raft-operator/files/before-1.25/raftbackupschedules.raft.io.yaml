# Generated from operator/Api by `make crds`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftbackupschedules.raft.io
  annotations:
    helm.sh/resource-policy: keep
spec:
  group: raft.io
  names:
    kind: RaftBackupSchedule
    listKind: RaftBackupScheduleList
    plural: raftbackupschedules
    singular: raftbackupschedule
    shortNames:
      - rbs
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
                  description: RaftBackupStore for the backups and the archived log.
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
                  description: Additional RaftBackupStores that receive a copy of each full backup.
                  maxItems: 8
                schedule:
                  type: string
                  description: Cron expression with five fields, or a macro such as @daily.
                  minLength: 1
                  maxLength: 256
                timeZone:
                  type: string
                  description: IANA time zone of the cron expression.
                  pattern: ^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$
                  default: Etc/UTC
                suspend:
                  type: boolean
                  description: Stops new backups, verifications and retention. Running Jobs and log archiving continue.
                  default: false
                immediate:
                  type: boolean
                  description: Whether to take a backup at once if the cluster has none from this schedule, for example after a restore.
                  default: true
                startingDeadlineSeconds:
                  type: integer
                  format: int32
                  minimum: 10
                  maximum: 2147483647
                  description: Deadline for starting a missed backup, in seconds. Only the latest missed backup is taken.
                  default: 3600
                concurrencyPolicy:
                  type: string
                  description: Whether a due backup waits for an unfinished one (Forbid), runs concurrently (Allow) or cancels it (Replace).
                  enum:
                    - Allow
                    - Forbid
                    - Replace
                  default: Forbid
                deadlineSeconds:
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 2147483647
                  description: Time limit for each Job of this schedule and its backups.
                  default: 3600
                retention:
                  type: object
                  properties:
                    last:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                      description: Number of most recent backups to keep.
                      default: 8
                    daily:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                      description: Number of daily backups to keep (the newest of each UTC day).
                      default: 7
                    weekly:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                      description: Number of weekly backups to keep (the newest of each week).
                      default: 4
                    monthly:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                      description: Number of monthly backups to keep (the newest of each month).
                      default: 6
                    recoveryWindowDays:
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 36500
                      description: Number of days within which each point in time remains recoverable. It applies only if the store has an archived log.
                      default: 7
                  default:
                    last: 8
                    daily: 7
                    weekly: 4
                    monthly: 6
                    recoveryWindowDays: 7
                  description: A backup is kept if any of these rules selects it. The newest verified backup is always kept.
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
                    enabled:
                      type: boolean
                      description: Whether to verify backups.
                      default: true
                    interval:
                      type: string
                      description: Time between two test restores, as a whole number of s, m or h.
                      pattern: ^[1-9][0-9]{0,4}[smh]$
                      default: 168h
                  default:
                    enabled: true
                    interval: 168h
                  description: Periodic test restores.
                archiving:
                  type: object
                  properties:
                    enabled:
                      type: boolean
                      description: Whether to archive the log between full backups.
                      default: false
                    maxDelaySeconds:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 240
                      description: Maximum time for which entries are collected before they are uploaded. This is the recovery point objective.
                      default: 10
                    fullBackupAfterMiB:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 2147483647
                      description: Size of the archived log after which an additional full backup is taken, to limit the recovery time.
                      default: 4096
                  default:
                    enabled: false
                    maxDelaySeconds: 10
                    fullBackupAfterMiB: 4096
                  description: Continuous log archiving for point-in-time recovery.
              required:
                - clusterRef
                - storeRef
                - schedule
              description: Times and policies for the backups.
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
                clusterId:
                  type: string
                  description: ID of the Raft cluster that this status describes. It remains after the RaftCluster is deleted.
                lastScheduledAt:
                  type: string
                  format: date-time
                  description: Time at which the newest scheduled backup was due.
                nextAt:
                  type: string
                  format: date-time
                  description: Next time at which a backup is due.
                intervalSeconds:
                  type: integer
                  format: int64
                  description: Longest interval between consecutive scheduled backups, in seconds.
                lastCompleted:
                  type: string
                  description: Newest completed RaftBackup that is not known to be damaged.
                lastCompletedAt:
                  type: string
                  format: date-time
                  description: Completion time of the backup named in lastCompleted.
                lastVerified:
                  type: string
                  description: RaftBackup that was most recently restored with matching hashes.
                lastVerifiedAt:
                  type: string
                  format: date-time
                  description: Verification time of the backup named in lastVerified.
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
                archive:
                  type: object
                  properties:
                    state:
                      type: string
                      description: Starting, Archiving, AwaitingBackup or Gap, or the reason why the archiver fails.
                    message:
                      type: string
                      description: Explanation of a failure.
                    since:
                      type: string
                      format: date-time
                      description: Time at which the archiver entered its state.
                    index:
                      type: integer
                      format: int64
                      description: Index of the last archived log entry.
                    lagSeconds:
                      type: integer
                      format: int64
                      description: Time since the archive last contained all committed entries. It also grows while the archiver is down.
                    backupIndex:
                      type: integer
                      format: int64
                      description: Log index of the newest full backup that the archiver has found.
                    bytesSinceBackup:
                      type: integer
                      format: int64
                      description: Stored size of the archived log after backupIndex, in bytes.
                    rival:
                      type: string
                      description: ID of another history that has been written under the cluster's name since the newest backup.
                    observedAt:
                      type: string
                      format: date-time
                      description: Time at which the operator requested the report.
                  description: Last report of the archiver.
                pendingDeletions:
                  type: array
                  items:
                    type: string
                  description: IDs of the backups that retention deletes next, including those under an object lock.
                expired:
                  type: array
                  items:
                    type: string
                  description: RaftBackups whose objects no longer exist, and which the operator is about to delete.
                retention:
                  type: array
                  items:
                    type: object
                    properties:
                      store:
                        type: string
                        description: Name of the RaftBackupStore.
                      at:
                        type: string
                        format: date-time
                        description: Time at which the run ended.
                      trigger:
                        type: string
                        description: Identifies the policy and the backups to which the run applied.
                  description: Last successful retention run in each store.
              description: Observed state of the schedule, with the conditions Scheduled, Verified, RetentionApplied and Archiving. The operator writes it.
              default:
                observedGeneration: -1
          required:
            - spec
          description: A RaftBackupSchedule takes, verifies and expires the backups of a RaftCluster, and can archive its log between them.
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterRef.name
        - name: Schedule
          type: string
          jsonPath: .spec.schedule
        - name: State
          type: string
          jsonPath: .status.conditions[?(@.type=="Scheduled")].reason
        - name: Last Backup
          type: date
          jsonPath: .status.lastCompletedAt
        - name: Last Verified
          type: date
          jsonPath: .status.lastVerifiedAt
        - name: Archiving
          type: string
          jsonPath: .status.conditions[?(@.type=="Archiving")].status
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Next
          type: string
          jsonPath: .status.nextAt
          priority: 1
        - name: Recoverable From
          type: string
          jsonPath: .status.recoverable.from
          priority: 1
        - name: Recoverable To
          type: string
          jsonPath: .status.recoverable.to
          priority: 1
