# A cluster for production. docs/how-to/run-in-production.md explains the values and the two Secrets that it needs.
apiVersion: raft.io/v1alpha1
kind: RaftCluster
metadata:
  name: production
spec:
  replicas: 3
  image: registry.example.com/team/raft-datastore
  version: "0.10.0"
  resources:
    requests: {cpu: 2, memory: 2Gi}
    limits: {memory: 2Gi}
  storage:
    size: 20Gi
    storageClassName: ssd
  serverOptions:
    quotaBackendBytes: 4294967296 # 4 GiB
  compaction: {retention: 1h}
  placement: {requireSpread: Zones}
  auth: {enabled: true}
  bootstrap: # restores the latest backup if the volumes are gone, and otherwise has no effect
    backup: {storeRef: {name: offsite}, optional: true}
---
apiVersion: raft.io/v1alpha1
kind: RaftBackupStore
metadata:
  name: offsite
spec:
  s3:
    bucket: raft-backups
    region: eu-central-1
    credentialsSecretRef: {name: backup-credentials}
  encryption:
    keySecretRef: {name: backup-key-1, key: key}
---
apiVersion: raft.io/v1alpha1
kind: RaftBackupSchedule
metadata:
  name: production
spec:
  clusterRef: {name: production}
  storeRef: {name: offsite}
  schedule: "0 */6 * * *"
  archiving: {enabled: true}
  verification: {interval: 24h, volumeSize: 20Gi}
---
apiVersion: raft.io/v1alpha1
kind: RaftUser # one for each application, which mounts the Secret NAME-credentials
metadata:
  name: orders
spec:
  clusterRef: {name: production}
  permissions: [{prefix: orders/, access: ReadWrite}]
