# The cluster that `make up` creates. `kubectl explain raftcluster.spec` describes all fields.
apiVersion: raft.io/v1alpha1
kind: RaftCluster
metadata:
  name: sample
spec:
  replicas: 3
  image: localhost/raft-datastore
  version: dev
  storage:
    size: 8Gi
  resources:
    requests:
      cpu: 50m
      memory: 256Mi
